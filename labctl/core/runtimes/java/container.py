"""Runs Apache ZooKeeper in a container, from its image or from local files."""

import platform
from pathlib import Path
from typing import Any

from labctl.core.runtimes.java import distribution

_RM_EMPTY_LOGS = 'for f in /data/version-2/log.*; do [ -s "$f" ] || rm -f "$f"; done'
# Where the official image, Bitnami's and self-made ones keep their jars.
_ZK_DIRS = '"$ZOOKEEPER_HOME" /apache-zookeeper-* /opt/bitnami/zookeeper /opt/zookeeper'
_CONTAINER_SCRIPT = f"""\
jars={":".join(path.as_posix() for path in distribution.debian_jars())}
for home in {_ZK_DIRS}; do
  if [ -n "$home" ] && [ -d "$home/lib" ]; then jars="$home/lib/*"; break; fi
done
exec java -cp "/conf:$jars" "$@"
"""


def options(name: str, folder: Path) -> dict[str, Any]:
    """Return the options of a Java node's container; `folder` is the node's."""
    distribution.prepare(folder)
    args = [*distribution.jvm_arguments(folder / "zoo.cfg"), "/conf/zoo.cfg"]
    script = _CONTAINER_SCRIPT
    if not distribution.is_image(name):
        path = ":".join(["/conf", *distribution.jars(name)])
        args = [str(distribution.find_jvm()), "-cp", path, *args]
        script = 'exec "$@"'
    return {
        "entrypoint": ["sh", "-c", f"{_RM_EMPTY_LOGS}\n{script}", "zookeeper"],
        "command": args,
        "user": "1000:1000",  # as in our image: they share the volume
    }


def files() -> dict[str, bytes]:
    """Return the extra files for a Java container, besides zoo.cfg and myid."""
    loggers = {f"conf/{n}": text.encode() for n, text in distribution.LOG_CONFS.items()}
    return {"conf/": b"", "data/": b"", **loggers}


def mounts(name: str) -> list[str]:
    """Return bind mounts for the local JVM, the jars, and their symlink targets."""
    if distribution.is_image(name):
        return []
    folders = [distribution.find_jvm().parents[1], Path(name)]
    links = [*folders[0].rglob("*"), *map(Path, distribution.jars(name))]
    targets = {link.resolve() for link in links if link.is_symlink() and link.is_file()}
    outside = [item for item in targets if not any(map(item.is_relative_to, folders))]
    binds = [f"{path}:{path}:ro" for path in (*folders, *sorted(outside))]
    if library := cpp_library():  # /usr/lib is searched last: the image's own wins
        binds.append(f"{library}:/usr/lib/{library.name}:ro")
    return binds


def cpp_library() -> Path | None:
    """Return the C++ runtime library, which a JVM needs and slim images lack."""
    folders = (f"lib/{platform.machine()}-linux-gnu", "lib64", "lib")
    paths = (Path("/usr", folder, "libstdc++.so.6") for folder in folders)
    return next(filter(Path.exists, paths), None)
