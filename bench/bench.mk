# `make bench`.
.PHONY: bench
BENCH_ENV = .venv/python

# Each suite is a module in bench/:
#   compare     this server on CPython and PyPy, and Apache ZooKeeper, side by side
#   pythons     this server on several Python interpreters
#   scale       ensembles with more voters and observers
#   steps       the calls, allocations and system calls of one write
#   stalls      the longest stalls of the event loop, with a million znodes
#   commands    `up` and `kill 2` on real servers; `code check` and `sim`
#   long_lab    `log`, `why` and `down` after 100,000 writes
#   busy_clients  what recording its clients costs a lab, beside another version
#   large_labs  the longest waits of old labs and large classes, beside another version
#   first_run   `make up` in a fresh clone, on a current Docker engine
#   simulated   commands in a simulated lab
#   code_check  `labctl code check`, in a terminal and in a browser
#   assignments  the tests of the program assignments, on right programs
#   programs    `run`, `restart`, `kill` and `why` with programs, beside another version
#   lint        `labctl ex lint` of each exercise
#   feedback    forty feedback pages, beside grading the same submissions
#   slides      writing the first lesson's slides: time and size
#   class_size  grading 30 and 300 students in one folder
#   junit_results  grading 300 students' test results
#   page        the live page: load time, latency and frame rate
#   site        the browser lab: start time, frame rate and size
SUITE = compare
SERVER_SUITES = compare pythons scale steps
OTHER_SUITES = stalls commands long_lab first_run simulated code_check lint feedback \
  assignments programs large_labs \
  busy_clients class_size junit_results slides page site
ifneq ($(filter $(SERVER_SUITES),$(SUITE)),)
bench: $(BENCH_ENV)/ready  ## run a benchmark: make bench SUITE=steps ARGS=--help
	$(BENCH_ENV)/bin/python -m bench.$(SUITE) $(ARGS)
else ifneq ($(filter $(OTHER_SUITES),$(SUITE)),)
bench: $(DEV)
	$(BIN)/python -m bench.$(SUITE) $(ARGS)
else
bench:
	$(error no suite '$(SUITE)'; choose one of: $(SERVER_SUITES) $(OTHER_SUITES))
endif

ifeq ($(SUITE),compare)
bench: $(shell command -v mmdebstrap >/dev/null && command -v patchelf >/dev/null && echo .venv/pypy/ready)
endif

# The server benchmarks run on the image's CPython version, built with PGO and LTO like
# the image's. Without micromamba they use $(PYTHON). The results record the version.
$(BENCH_ENV)/ready: pyproject.toml
	if command -v micromamba >/dev/null; then \
	  micromamba create -q -y -p $(@D) -c conda-forge python=3.14 pip; \
	else $(PYTHON) -m venv $(@D); fi
	$(@D)/bin/python -m pip install -q --disable-pip-version-check -e . && touch $@
