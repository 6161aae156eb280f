"""Tells the user when a command replaces a zoo.cfg, which they may have edited."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from labctl.base.errors import LabError
from labctl.base.i18n.text import Text
from labctl.core.config.lab_configs import config_text
from labctl.core.config.server_files import settings_in
from node.config.config_keys import MEMBERSHIP_PREFIXES, hide_secret

# With reconfig, a server moves these between zoo.cfg and its dynamic file by itself.
_MEMBERSHIP = (
    *MEMBERSHIP_PREFIXES,
    "clientPort",
    "dynamicConfigFile",
    "peerType",
    "version=",
)


@contextmanager
def reporting_rewrites(folder: Path, report: Callable[[Text], None]) -> Iterator[None]:
    """Report the lines that the block changes in a lab's existing zoo.cfg files."""
    before = _texts_by_node(folder)
    try:
        yield
    finally:
        for node, new in _texts_by_node(folder).items():
            changes = changed_lines(before.get(node, new), new)
            if changes:
                report(Text("config.rewritten", {"node": node}))
            for change in changes:
                report(Text("as-is", {"text": f"  {hide_secret(change)}"}))


def changed_lines(old_text: str, new_text: str) -> list[str]:
    """Return the lines that were removed, after `-`, and added, after `+`."""
    old, new = _own_lines(old_text), _own_lines(new_text)
    removed = [f"- {line}" for line in old if line not in new]
    return removed + [f"+ {line}" for line in new if line not in old]


def _own_lines(text: str) -> dict[str, None]:
    """Return the lines that only a user or the lab changes, as an ordered set."""
    settings = settings_in(text)
    if settings.get("reconfigEnabled", "").lower() != "true":
        return dict.fromkeys(filter(str.strip, text.splitlines()))
    # Java writes the file anew, without comments and spaces.
    lines = (f"{key}={value}" for key, value in settings.items())
    return dict.fromkeys(line for line in lines if not line.startswith(_MEMBERSHIP))


def _texts_by_node(folder: Path) -> dict[str, str]:
    found = {}
    for path in sorted(folder.glob("n*/zoo.cfg")):
        with suppress(OSError, LabError):
            found[path.parent.name] = config_text(path)
    return found
