"""The servers that a benchmark compares: ours on some Python, and Java's."""

import re
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

from tools.harness import java

JVM_HEAP = "-Xmx1000m"  # as in zkServer.sh

_DESCRIBE_PYTHON = """
import importlib.util, platform, sys, sysconfig
jit = hasattr(sys, "_jit") and sys._jit.is_enabled()
name = platform.python_implementation()
print("{} {}.{}".format(name, *sys.version_info) + (" JIT" if jit else ""))
# Without PGO and LTO, CPython takes about a third more time for the same work.
built = sysconfig.get_config_var("CONFIG_ARGS") or ""
options = {"--enable-optimizations": "PGO", "--with-lto": "LTO"}
used = " and ".join(name for option, name in options.items() if option in built)
loop = "uvloop" if importlib.util.find_spec("uvloop") else "asyncio"
if name == "PyPy":
    used = "release {}.{}.{}".format(*sys.pypy_version_info)
print(f"{name} {platform.python_version()} ({used or 'neither PGO nor LTO'}), {loop}")
"""


class Side(NamedTuple):
    """One column of a comparison."""

    name: str
    runtime: str  # the interpreter or the JVM, for the method's description
    command: tuple[str, ...]
    is_java: bool = False

    @property
    def warms_up_slowly(self) -> bool:
        """Whether it needs a long load to compile its hot code."""
        return self.is_java or "PyPy" in self.name

    def launch(self, config: Path) -> list[str]:
        """Return the command that runs one server with this zoo.cfg."""
        return [*self.command, str(config)]


def python_side(
    python: str = sys.executable, *, jit: bool = False, checkout: Path | None = None
) -> Side:
    """Return our server on this interpreter; `checkout` holds another version of it."""
    command = ["env", f"PYTHON_JIT={int(jit)}", python]
    name, runtime = _output([*command, "-c", _DESCRIBE_PYTHON]).splitlines()
    if jit and not name.endswith("JIT"):
        sys.exit(f"bench: {python} was built without the JIT; leave out --jit")
    if checkout:
        command[1:1] = ["-C", str(checkout)]
        name = f"{checkout.name}, {name}"
    # As pip leaves it when it installs: Java comes compiled, too.
    sources = (checkout or Path(__file__).parents[1]) / "node"
    _output([python, "-m", "compileall", "-q", str(sources)])
    return Side(name, runtime, (*command, "-m", "node"))


def java_side(jars: Path | None = None) -> Side:
    """Return the Apache ZooKeeper whose jars are in this folder, or else Debian's."""
    if jars is None and (lack := java.missing()):
        sys.exit(f"bench: {lack}")
    if jars and not any(jars.glob("zookeeper*.jar")):
        sys.exit(f"bench: {jars} has no zookeeper jar; name a release's `lib` folder")
    jvm = ("java", JVM_HEAP, "-cp", f"{jars.resolve()}/*" if jars else java.classpath())
    about = _output([*jvm, "org.apache.zookeeper.version.VersionInfoMain"])
    version = re.findall(r"version (\d+\.\d+\.\d+)", about)[0]
    runtime = _output(["java", "-version"]).partition("\n")[0]
    main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
    return Side(f"Java {version}", f"{runtime}, {JVM_HEAP}", (*jvm, main), is_java=True)


def _output(command: list[str]) -> str:
    try:
        run = subprocess.run(command, capture_output=True, text=True, check=False)
    except OSError as error:
        sys.exit(f"bench: cannot run {command[0]}: {error.strerror}")
    if run.returncode:
        sys.exit(f"bench: {(run.stderr or run.stdout).strip()}")
    return (run.stdout + run.stderr).strip()
