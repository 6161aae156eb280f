# Runs .ci/run on Debian, which packages Apache ZooKeeper and the three browsers.
name: debian
on:
  workflow_call:
    inputs:
      args:
        description: arguments for .ci/run
        type: string
        required: true
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests run the code of earlier releases
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: ${{ runner.temp }}/bin/micromamba
      # Privileged, because the tests start Docker engines and mount small disks.
      - run: >-
          docker run --init --privileged --cgroupns host --shm-size 4g --env CI_ARGS
          --volume /var/lib/docker --volume /var/lib/containers --volume /tmp
          --volume "$RUNNER_TEMP/bin/micromamba:/usr/local/bin/micromamba:ro"
          --volume "$PWD:/checkout:ro" node:22-bookworm
          sh -c "cp -r /checkout /quorumlab && /quorumlab/.ci/run \$CI_ARGS"
        env:
          CI_ARGS: ${{ inputs.args }}
