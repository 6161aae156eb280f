# The systems and the versions of Python and Node.js that .ci/run does not cover.
name: systems
on: [push, pull_request, workflow_dispatch]
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - run: make check

  test:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: macos-latest, make: make }
          - { os: windows-latest, make: .\make.cmd }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    env:
      QUORUMLAB_SCRATCH_DRIVE: "D:" # the article's files may write to D:\zookeeper
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - run: ${{ matrix.make }} test
      - run: ${{ matrix.make }} test-system
        env: { ARGS: '-m "not slow"' }

  # The jobs above run on 3.11 and 3.13.
  other-pythons:
    strategy:
      fail-fast: false
      matrix:
        python: ["3.12", "3.14", "3.15"]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: ${{ matrix.python }}
      - run: make test
      - run: make test-system ARGS="-m system"
      - run: make test-system ARGS="tests/systems/test_lab.py tests/labctl/api"
