# Every target installs the Python packages that it needs. `up`, `play`, `down` and `test`
# require only make and Python 3.11 or newer; .ci/run lists the programs for the others.
IS_USABLE = import sys, ensurepip; sys.exit(sys.version_info < (3, 11))
PYTHON ?= $(shell for p in python3 python3.13 python3.12 python3.11 python3.14 python3.15; do \
            $$p -c '$(IS_USABLE)' >/dev/null 2>&1 && { echo $$p; break; }; done)
BIN     = .venv/bin
READY   = .venv/ready
DEV     = .venv/dev-ready
BENCH_ENV = .venv/python
PATH_HINT = command -v labctl >/dev/null || \
  echo " first    source .venv/bin/activate puts labctl on the PATH"
# LANES is the number of pytest workers. Three suit two cores, because tests of real
# servers wait half of the time. Files run in their given order: xdist would sort them
# by their number of tests, which leaves the slowest for last.
LANES  ?= 3
FAST_TESTS = $(BIN)/python -m pytest -n $(LANES) --dist loadfile --no-loadscope-reorder
test: LANES = 4  # none of its tests starts a JVM or a browser
STYLE_TESTS = tests/style
PYTHON_ONLY = -m "not (torture or slow or interop or browser)"
# To end within five minutes, `make test` runs only the main end-to-end tests, and
# `make test-external` the others. `make test ARGS=…` selects among all of them.
MAIN_E2E = $(addprefix tests/e2e/test_,$(addsuffix .py,kazoo up_kill_start up_kill_start_docker))
SYSTEM_TESTS = tests/docker $(filter-out $(MAIN_E2E),$(wildcard tests/e2e/test_*.py)) \
  tests/labctl/api tests/labctl/site tests/labctl/testing tests/released
# It also leaves these searches to `make test-external`, which runs them whole.
SEARCH_TESTS = tests/decoders tests/simulator/test_reconfig.py \
  $(addprefix tests/node/durability/test_,planted_bugs.py real_files.py torn_log.py) \
  $(addprefix tests/labctl/,classroom/test_lint.py diagnosis/test_slips.py glossary/test_questions.py)
LATER_TESTS = $(SYSTEM_TESTS) $(SEARCH_TESTS)
# `make check` and `make test-external` run these.
NOT_IN_TEST = $(addprefix --ignore=,$(STYLE_TESTS) tests/browser $(if $(ARGS),,$(LATER_TESTS)))
# With ARGS, temporary files stay on disk, where a failed test's can be read.
IN_MEMORY = $(if $(ARGS),,$(BIN)/python -m tests.support.in_memory)
# The tests start thousands of processes, which are slow without cached bytecode.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: up play down site test test-external check fix sim slow torture mutants \
  windows macos docs docs-site pictures bench all clean \
  bench-code bench-compiled bench-page bench-scale bench-sim bench-site bench-steps \
  stalls stories

up: $(READY)  ## start a lab of three servers
	$(BIN)/labctl up --nodes 3
	@$(PATH_HINT)

play: $(READY)  ## take the five-minute tour
	@$(BIN)/labctl play
	@$(PATH_HINT)

down: $(READY)  ## stop the lab and delete its data
	$(BIN)/labctl down --yes

test: $(DEV)  ## run the unit tests, the simulator and the main end-to-end tests
	@$(IN_MEMORY) $(FAST_TESTS) $(NOT_IN_TEST) $(PYTHON_ONLY) $(ARGS)

test-external: $(DEV)  ## run the other fast tests: Java, browsers, the image, releases, searches
	$(if $(ARGS),,@$(FAST_TESTS) -n 4 $(PYTHON_ONLY) $(LATER_TESTS))
	$(FAST_TESTS) -m "(interop or browser) and not (torture or slow)" $(ARGS)

check: $(DEV) node_modules/ready  ## check style, types and import rules
	$(BIN)/ruff check . && $(BIN)/ruff format --check . && $(BIN)/mypy
	$(BIN)/mypy --platform darwin --cache-dir .mypy_cache/darwin
	$(BIN)/mypy --platform win32 --cache-dir .mypy_cache/win32
	$(BIN)/lint-imports && $(BIN)/python -m pytest -q $(STYLE_TESTS)
	npm run --silent check  # the front end: tsc, eslint and its unit tests

node_modules/ready: package.json
	npm install --silent --no-package-lock --no-audit --no-fund --ignore-scripts
	touch $@

fix: $(DEV)  ## fix lint errors and format the code
	$(BIN)/ruff check --fix . ; $(BIN)/ruff format .

# Each suite is a module in bench/:
#   compare     this server and Apache ZooKeeper, side by side
#   pythons     this server on several Python interpreters
#   scale       ensembles with more voters and observers
#   steps       the calls, allocations and system calls of one write
#   stalls      the longest stalls of the event loop, with a million znodes
#   commands    `up` and `kill 2` on real servers; `code check` and `sim`
#   simulated   commands in a simulated lab
#   code_check  `labctl code check`, in a terminal and in a browser
#   lint        `labctl ex lint` of each exercise
#   page        the live page: load time, latency and frame rate
#   site        the browser lab: start time, frame rate and size
SUITE = compare
SERVER_SUITES = compare pythons scale steps
OTHER_SUITES = stalls commands simulated code_check lint page site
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

site: $(READY)  ## build the browser lab and serve it from this machine
	@$(BIN)/labctl site --serve $(ARGS)

sim: $(DEV)  ## run the simulator's tests: elections and random schedules
	$(BIN)/python -m pytest -q -m sim $(ARGS)

slow: $(DEV)  ## run the slow tests: the manual's commands, containers, faults under load
	$(BIN)/python -m pytest -n $(LANES) --dist worksteal -m slow tests $(ARGS)

docs: $(DEV)  ## regenerate the reference pages and the transcripts
	$(BIN)/python -m pytest -q --rewrite tests/docs/test_*reference*.py \
	  tests/docs/test_*_docs.py tests/docs/test_transcripts.py $(ARGS)

docs-site: $(READY)  ## build the manual as a site in build/docs; a broken link fails it
	@$(BIN)/python -m pip install -q --disable-pip-version-check -e '.[docs]'
	NO_MKDOCS_2_WARNING=1 $(BIN)/mkdocs build

pictures: $(DEV)  ## retake the screenshots in docs/pictures, and print the handouts
	$(BIN)/python -m pytest -q --rewrite tests/browser -k "screenshot or handout" $(ARGS)
	$(BIN)/python -m tests.browser.animation

torture: $(DEV)  ## run minutes of kills, partitions and pauses, and print a summary table
	$(BIN)/python -m pytest -q --durations=12 -m "torture or counted" $(if $(ARGS),,--whole) tests/torture tests $(ARGS)

windows: $(DEV)  ## run the README's commands and tests/systems on CPython for Windows, under wine
	tests/systems/wine $(ARGS)

macos: $(DEV)  ## run the end-to-end tests with Linux-only features disabled
	$(BIN)/python -m tests.support.without_linux pytest -n $(LANES) --dist loadfile \
	  -m "not (slow or docker or compose or engine or cluster or interop or browser)" \
	  $(or $(ARGS),tests/systems tests/e2e tests/labctl/testing)

mutants: $(DEV)  ## run mutation tests on the node
	PYTHONHASHSEED=0 $(BIN)/python -m tests.mutation $(ARGS)

all: check test bench

# Target names of earlier releases.
stories: slow
bench-page bench-scale bench-site bench-steps stalls:
	@$(MAKE) --no-print-directory bench SUITE=$(@:bench-%=%)
bench-code:
	@$(MAKE) --no-print-directory bench SUITE=code_check
bench-sim:
	@$(MAKE) --no-print-directory bench SUITE=simulated
bench-compiled:
	@echo "mypyc raised throughput by 20 %, too little to maintain a second build."
	@echo "See docs/design/performance.md. This is no longer measured."

# The server benchmarks run on the image's CPython version, built with PGO and LTO like
# the image's. Without micromamba they use $(PYTHON). The results record the version.
$(BENCH_ENV)/ready: pyproject.toml
	if command -v micromamba >/dev/null; then \
	  micromamba create -q -y -p $(@D) -c conda-forge python=3.14 pip; \
	else $(PYTHON) -m venv $(@D); fi
	$(@D)/bin/python -m pip install -q --disable-pip-version-check -e . kazoo && touch $@

# The tests build a Kubernetes cluster from these programs. A kubelet newer than 1.34
# refuses the feature gate that tests/support/kubernetes/host.sh needs.
.venv/kubernetes/ready:
	micromamba create -q -y -p $(@D) -c conda-forge kubernetes-server=1.34 \
	  kubernetes-client=1.34 etcd coredns cni-plugins
	touch $@

# Selenium drives Firefox through geckodriver, which Debian does not package.  The tests
# of the manual and of the image install the other packages below on demand.
CONDA_PACKAGES = geckodriver fish powershell kubernetes-helm docker-buildx docker-compose
$(CONDA_PACKAGES:%=.venv/%/ready):
	micromamba create -q -y -p $(@D) -c conda-forge $(notdir $(@D))
	touch $@

clean:
	rm -rf .venv node_modules .pytest_cache .mypy_cache .ruff_cache .import_linter_cache

# READY installs the package; DEV also installs the development tools.
$(READY): EXTRAS =
$(DEV):   EXTRAS = [dev]
$(READY) $(DEV): pyproject.toml
	@test -n "$(PYTHON)" || { echo "Python 3.11 or newer with venv is needed (Debian: apt install python3-venv)"; exit 1; }
	@echo "installing into .venv: about half a minute"
	@test -x $(BIN)/python || $(PYTHON) -m venv .venv
	@test -z '$(EXTRAS)' || $(BIN)/python -m pip install -q --disable-pip-version-check \
	  --upgrade --no-deps --target .venv/released typer==0.28.0  # for tests/released
	@$(BIN)/python -m pip install -q --disable-pip-version-check -e '.$(EXTRAS)' && touch $(READY) $@
