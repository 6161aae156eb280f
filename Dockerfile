# One quorum server.  The default base comes from a registry; where none can be
# reached, .ci/docker-base makes one from Debian packages:
#   docker build --build-arg BASE_IMAGE=quorumlab-base:local -t quorumlab .
ARG BASE_IMAGE=python:3.14-slim
FROM ${BASE_IMAGE}
ARG VERSION=0.2.0
LABEL org.opencontainers.image.title="quorumlab" \
      org.opencontainers.image.description="A ZooKeeper server in readable Python" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.licenses="Apache-2.0"
WORKDIR /opt/quorumlab

# The protocols need the standard library alone.  h11 serves the AdminServer, and
# the image is refused without it; uvloop adds speed.  Both come from wheels/, where
# labctl puts its own h11, else from a registry, as node/image/pinned.txt pins them.
# What is started here installs nothing: no pip stays.
# wheels/ may be missing, and BuildKit accepts that only of a folder named by a pattern.
COPY node/image/pinned.txt wheel[s]/*.whl wheels/
RUN if python3 -m pip --version >/dev/null 2>&1; then \
      install="python3 -m pip install --quiet --no-cache-dir --no-deps --retries 0 \
        --timeout 10 --root-user-action=ignore --target lib"; \
      for name in h11 uvloop; do \
        grep "^$name==" wheels/pinned.txt >wheels/one.txt; \
        $install --no-index --find-links wheels "$name" 2>/dev/null \
          || $install --only-binary :all: --require-hashes -r wheels/one.txt \
          || echo "going on without $name"; \
      done; \
      python3 -m pip uninstall --quiet --yes --root-user-action=ignore pip; \
    else \
      for wheel in wheels/*.whl; do \
        if [ -f "$wheel" ]; then python3 -m zipfile -e "$wheel" lib; fi; \
      done; \
    fi; \
    rm -rf wheels "$(dirname "$(python3 -c 'import os; print(os.__file__)')")/ensurepip"; \
    PYTHONPATH=lib python3 -c 'import h11' 2>/dev/null || { \
      echo "quorumlab: h11 is missing: put it into wheels/ (pip download -d wheels" \
        "-r node/image/pinned.txt)"; \
      exit 1; \
    }

# Bytecode that names no date is the same in every build.  The official base image has
# none for the standard library, so one import writes what each start would compile.
COPY node/ node/
RUN python3 -m compileall -q --invalidation-mode unchecked-hash node lib; \
    PYTHONPATH=lib python3 -c 'import node.__main__, node.image.__main__'; \
    mkdir -p /data /datalog /conf /logs /bitnami/zookeeper \
 && chown 1000:1000 /data /datalog /conf /logs /bitnami/zookeeper
# Stand-ins for what health checks call in the official image, and in Bitnami's.
RUN mkdir -p /opt/bitnami/zookeeper && ln -s /usr/local/bin /opt/bitnami/zookeeper/bin \
 && for tool in zkServer.sh zkCli.sh nc curl wget; do \
      command -v $tool >/dev/null && continue; \
      printf '#!/bin/sh\nexec python3 -m node.image.tools %s "$@"\n' $tool >/usr/local/bin/$tool; \
      chmod 755 /usr/local/bin/$tool; \
    done
# Modules come from here alone, never from the folder that it is started in.
ENV PYTHONPATH=/opt/quorumlab:/opt/quorumlab/lib PYTHONSAFEPATH=1 PYTHONUNBUFFERED=1
USER 1000:1000
WORKDIR /data
VOLUME ["/data", "/datalog"]

# client, quorum, election, AdminServer
EXPOSE 2181 2888 3888 8080
STOPSIGNAL SIGTERM
# Healthy means serving in a quorum; in a swarm, alive is enough.
HEALTHCHECK --interval=5s --timeout=5s --start-period=20s --retries=3 \
  CMD ["python3", "-S", "-E", "/opt/quorumlab/node/image/quick_health.py", "auto"]

# It writes zoo.cfg from the ZOO_* variables unless one is mounted, and becomes the
# node: the engine's signals reach it, and no shell stands between.
ENTRYPOINT ["python3", "-m", "node.image"]
CMD ["zkServer.sh", "start-foreground"]
