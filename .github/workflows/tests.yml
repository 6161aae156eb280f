# What .ci/run does on one machine, in parallel jobs.
name: tests
on: [push, pull_request]
permissions:
  contents: read
jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        args:
          - check docs-site test
          - test-system PART=browser
          - test-system PART=docker
          - test-system PART=java
          - test-system PART=processes
          - test-system PART=python SHARD=1/2
          - test-system PART=python SHARD=2/2
    uses: ./.github/workflows/debian.yml
    with:
      args: ${{ matrix.args }}
