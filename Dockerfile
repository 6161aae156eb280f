# One quorum server. The base can be any image with CPython or PyPy 3.11 or newer:
#   docker build --build-arg BASE_IMAGE=MIRROR/library/python:3.14-slim -t quorumlab .
ARG BASE_IMAGE=python:3.14-slim
FROM ${BASE_IMAGE}
ARG VERSION=0.11.0.dev0
LABEL org.opencontainers.image.title="quorumlab" \
      org.opencontainers.image.description="A ZooKeeper server in readable Python" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.licenses="Apache-2.0" \
      quorumlab.reads="QUORUMLAB_LAB"

# wheels/ may be missing, and BuildKit accepts that only of a folder named by a pattern.
COPY node/image/setup.sh node/image/pinned.txt wheel[s]/*.whl /opt/quorumlab/wheels/
RUN sh /opt/quorumlab/wheels/setup.sh

# Modules come from here alone, never from the folder that it is started in.
ENV PYTHONPATH=/opt/quorumlab:/opt/quorumlab/lib PYTHONSAFEPATH=1 PYTHONUNBUFFERED=1
# As in the official image, bin/zkServer.sh and bin/zkCli.sh are in the working folder.
WORKDIR /opt/zookeeper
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

# The source comes last, so that an edit repeats few steps. Bytecode that names no date
# is the same in every build. The official base image has none for the standard library,
# so one import writes what each start would compile.
COPY node/ /opt/quorumlab/node/
RUN python3 -m compileall -q --invalidation-mode unchecked-hash /opt/quorumlab \
 && python3 -c 'import node.__main__, node.image.__main__'
USER 1000:1000
