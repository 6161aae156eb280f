"""The oracle of a two-server ensemble: an externally written file (`oraclePath`).

If the file starts with `1`, the other server is known to be down and this server may
continue alone.  After ZooKeeper's QuorumOracleMaj.
"""

from collections.abc import Callable
from pathlib import Path


class OracleFile:
    """Polls the oracle file and reports when its answer changes."""

    def __init__(self, path: str, on_change: Callable[[bool], None]) -> None:
        """Start with the answer "no", which is permanent if there is no `path`."""
        self.path = path
        self.on_change = on_change
        self.alone = False

    def poll(self) -> None:
        """Read the file; an unreadable file means no."""
        try:
            alone = bool(self.path) and Path(self.path).read_bytes()[:1] == b"1"
        except OSError:
            alone = False
        if alone is not self.alone:
            self.alone = alone
            self.on_change(alone)
