# Rules that install into .venv and node_modules what the other targets need.
IS_USABLE = import sys, ensurepip; sys.exit(sys.version_info < (3, 11))
PYTHON ?= $(shell for p in python3 python3.13 python3.12 python3.11 python3.14 python3.15; do \
            $$p -c '$(IS_USABLE)' >/dev/null 2>&1 && { echo $$p; break; }; done)

# READY installs the package, QUICK adds what the quick tests need, and DEV all tools.
define install
@test -n "$(PYTHON)" || { echo "Python 3.11 or newer with venv is needed (Debian: apt install python3-venv)"; exit 1; }
@echo "installing into .venv: this can take half a minute"
@$(PYTHON) tools/make/install.py '$1'
endef
INSTALL_INTO = $(BIN)/python -m pip install -q --disable-pip-version-check --upgrade --no-deps --target

$(READY): pyproject.toml
	$(call install,)
	@touch $@

$(QUICK): pyproject.toml
	$(call install,[test])
	@touch $(READY) $@

$(DEV): pyproject.toml
	$(call install,[dev])
	@$(INSTALL_INTO) .venv/released typer==0.28.0  # for tests/released
	@$(INSTALL_INTO) .venv/released/2b6a516e typer==0.30.1
	@$(INSTALL_INTO) .venv/oldest -r tests/e2e/oldest.txt
	@touch $(READY) $(QUICK) $@

node_modules/ready: package.json
	npm install --silent --no-package-lock --no-audit --no-fund --ignore-scripts
	touch $@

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

# Debian testing's Docker, for tests/docker/current-engine. Needs root and mmdebstrap.
.venv/current-docker/ready:
	rm -rf $(@D)
	mmdebstrap --variant=extract \
	  --include=docker.io,docker-cli,docker-buildx,docker-compose,dash,iproute2,procps \
	  --aptopt="$$(apt-config dump Acquire::Check-Valid-Until)" \
	  testing $(@D) http://deb.debian.org/debian
	ln -s /etc/alternatives/iptables /etc/alternatives/ip6tables $(@D)/usr/sbin/
	touch $@

# Debian 13's PyPy 3.11, since Debian 12 and conda-forge have only 3.9. It is patched to
# load the C library that is unpacked with it. Needs mmdebstrap and patchelf.
PYPY_ROOT = $(CURDIR)/.venv/pypy/debian
PYPY_LIBS = $(PYPY_ROOT)/usr/lib/$(shell uname -m)-linux-gnu
PYPY_PROGRAM = $(PYPY_ROOT)/usr/bin/pypy3.11
PYPY_PACKAGES = .venv/pypy/lib/pypy3.11/site-packages
.venv/pypy/ready: | $(READY)
	rm -rf $(@D) && mkdir -p $(PYPY_ROOT)
	mmdebstrap --quiet --variant=extract --include=pypy3,pypy3-dev \
	  trixie - http://deb.debian.org/debian | tar -x -C $(PYPY_ROOT) ./usr
	patchelf --set-interpreter $(PYPY_LIBS)/ld-linux-*.so.? $(PYPY_PROGRAM)
	patchelf --force-rpath --set-rpath $(PYPY_LIBS):$(PYPY_ROOT)/usr/lib $(PYPY_PROGRAM)
	$(PYPY_PROGRAM) -m venv --without-pip $(@D)
	$(INSTALL_INTO) $(PYPY_PACKAGES) --no-compile h11
	touch $@

# PyPy runs the tests with the pure Python packages of .venv. It needs its own psutil,
# which cc compiles, and a Hypothesis from before that had compiled parts.
.venv/pypy/test-ready: .venv/pypy/ready | $(QUICK)
	$(BIN)/python -m pip --python $(@D)/bin/python install -q --disable-pip-version-check \
	  --no-compile psutil
	$(INSTALL_INTO) $(PYPY_PACKAGES) --no-compile hypothesis==6.140.0 attrs
	echo $(CURDIR)/.venv/lib/python3*/site-packages >$(PYPY_PACKAGES)/shared.pth
	touch $@
