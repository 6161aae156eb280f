"""Ephemeral ports: the system gives them to outgoing connections, so a lab avoids them.

Between our check that such a port is free and our listening on it, the system may
give it to an outgoing connection of any program.
"""

import contextlib
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from labctl.base.i18n.text import Text

_SYSCTL_DIR = Path("/proc/sys/net/ipv4")
_SUGGESTED_PORTS_END = 22_400  # a lab at the base port that we suggest ends below this


class EphemeralRange(NamedTuple):
    """The ephemeral port range, and the reserved ports within it."""

    first: int
    last: int
    reserved: frozenset[int] = frozenset()

    def of(self, ports: Iterable[int]) -> list[int]:
        """Return those of the given ports that are ephemeral, in ascending order."""
        in_range = [port for port in ports if self.first <= port <= self.last]
        return sorted(port for port in in_range if port not in self.reserved)

    def params(self, ports: list[int]) -> dict[str, object]:
        """Return the text parameters for a warning about these ports."""
        low = self.first > _SUGGESTED_PORTS_END
        key = "ephemeral.below" if low else "ephemeral.reserve"
        port_range = f"{ports[0]}-{ports[-1]}" if len(ports) > 1 else str(ports[0])
        params = {"ports": port_range, "first": self.first, "last": self.last}
        return {**params, "instead": Text(key, {"first": self.first})}


def ephemeral_range(sysctl_dir: Path = _SYSCTL_DIR) -> EphemeralRange | None:
    """Return this system's ephemeral port range; None if it is unknown."""
    if sys.platform in ("darwin", "win32") and sysctl_dir == _SYSCTL_DIR:
        return EphemeralRange(49_152, 65_535)  # the default of both
    try:
        first, last = map(int, (sysctl_dir / "ip_local_port_range").read_text().split())
    except (OSError, ValueError):
        return None
    reserved: set[int] = set()
    with contextlib.suppress(OSError, ValueError):
        for part in (sysctl_dir / "ip_local_reserved_ports").read_text().split(","):
            low, _, high = part.strip().partition("-")
            if low:
                reserved.update(range(int(low), int(high or low) + 1))
    return EphemeralRange(first, last, frozenset(reserved))
