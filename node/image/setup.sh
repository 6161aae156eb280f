# Run by the Dockerfile: prepares everything in the image except the node's source.
set -e
cd /opt/quorumlab
fail() { echo "quorumlab: $*"; exit 1; }
if ! command -v python3 >/dev/null && pypy=$(command -v pypy3); then
  ln -s "$pypy" /usr/local/bin/python3
fi
python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))' ||
  fail "the base image has no Python 3.11 or newer"

# The protocols need only the standard library. h11 serves the AdminServer, and is
# required; uvloop adds speed, and is not worth a long download. Each comes from wheels/,
# where labctl puts its own h11, or else from a package index, as pinned.txt pins it.
unpack() {
  for wheel in "$@"; do
    if [ -f "$wheel" ]; then python3 -m zipfile -e "$wheel" lib; fi
  done
}
pip_install() {
  timeout 30 python3 -m pip install --quiet --no-cache-dir --no-deps --no-compile \
    --disable-pip-version-check --retries 0 --timeout 5 --root-user-action=ignore \
    --only-binary :all: --target lib "$@"
}
if python3 -c 'import pip' 2>/dev/null; then
  unpack wheels/h11-*.whl
  if ls wheels/uvloop-* >/dev/null 2>&1; then  # pip knows whether it fits this Python
    pip_install --no-index --find-links wheels uvloop || true
  fi
  for name in h11 uvloop; do
    [ ! -d lib/$name ] || continue
    echo "downloading $name"
    grep "^$name==" wheels/pinned.txt >wheels/one.txt
    pip_install --require-hashes -r wheels/one.txt || echo "going on without $name"
  done
  # A server installs nothing. A pip that belongs to the system refuses to go.
  python3 -m pip uninstall --quiet --yes --root-user-action=ignore pip || true
else
  unpack wheels/*.whl
fi
h11_pin=$(grep -o '^h11==[^ ]*' wheels/pinned.txt)
rm -rf wheels "$(dirname "$(python3 -c 'import os; print(os.__file__)')")/ensurepip"
[ -d lib/h11 ] || python3 -c 'import h11' 2>/dev/null ||
  fail "h11 is missing: put it into wheels/ (python3 -m pip download -d wheels $h11_pin)"

mkdir -p /data /datalog /conf /logs /bitnami/zookeeper /opt/bitnami/zookeeper /opt/zookeeper/bin
chown 1000:1000 /data /datalog /conf /logs /bitnami/zookeeper /opt/zookeeper

# Stand-ins for what health checks and tutorials call in the official image, and in Bitnami's.
stand_in() {
  printf '#!/bin/sh\nexec python3 -m %s "$@"\n' "$2" >"$1"
  chmod 755 "$1"
}
stand_in /docker-entrypoint.sh node.image
for tool in zkServer.sh zkCli.sh nc curl wget; do
  command -v $tool >/dev/null || stand_in /usr/local/bin/$tool "node.image.tools $tool"
done
ln -s /usr/local/bin/zkServer.sh /usr/local/bin/zkCli.sh /opt/zookeeper/bin
ln -s /usr/local/bin /opt/bitnami/zookeeper/bin

# Relative paths reach the data from the working folder, too: `docker exec C cat myid`.
ln -s /data/myid /data/version-2 /data/events.jsonl /data/initialize /data/zoo.cfg /opt/zookeeper
