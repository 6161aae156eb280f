"""Opens the lab behind a `ZooKeeperLab` in the test's own process.

It needs quorumlab's `node` package, so it is imported only when a test uses `.lab`.
"""

from dataclasses import dataclass
from pathlib import Path

from labctl.cluster.lab import OpenLab, make_runtime
from labctl.config.topology import load
from labctl.console.console import Console
from labctl.runtimes.process import Child, ProcessRuntime
from labctl.testing.keeper import keeper


@dataclass
class _Kept:
    """A node that the keeper started."""

    pid: int
    returncode: int | None

    def poll(self) -> int | None:
        """Return its exit code at the time of the lookup."""
        return self.returncode


class _KeptRuntime(ProcessRuntime):
    """Asks the keeper about nodes: forked ones share the fork server's command line."""

    def child(self, sid: int) -> Child | None:
        """Return the node's process, whether this process or the keeper started it."""
        own = super().child(sid)
        if own is not None and own.poll() is None:
            return own
        return _Kept(*keeper().ask(str(self.folder), "child", sid))


def opened(folder: Path, language: str) -> OpenLab:
    """Open the lab in this folder."""
    topology = load(folder)
    assert topology is not None
    forked = topology.runtime == "process"
    runtime = (_KeptRuntime if forked else make_runtime)(topology, folder)
    return OpenLab(topology, runtime, folder, Console(language, plain=True))
