"""The names of dynamic configuration files, and zoo.cfg's pointer to them.

zoo.cfg                     settings, and where the members are listed
zoo.cfg.dynamic.100000002   the members in force, with their version
zoo.cfg.dynamic.next        members that a reconfig proposed
"""

from pathlib import Path

from node.config.properties import parse_properties
from node.members.members import OBSERVER, ServerSpec
from node.members.quorum import Ensemble, ensemble_of, read_ensemble

DYNAMIC_SUFFIX, NEXT_SUFFIX = ".dynamic", ".dynamic.next"  # appended to zoo.cfg's name
DYNAMIC_FILE_KEY = "dynamicConfigFile"
_MEMBER_PREFIXES = ("server.", "group.", "weight.")
_OTHER_DYNAMIC_KEYS = (DYNAMIC_FILE_KEY, "peerType", "version")
_CLIENT_KEYS = ("clientPort", "clientPortAddress")


def version_of(path: str) -> int:
    """Return the version in a dynamic config's file name; 0 if it has none."""
    try:
        return int(path.rpartition(".")[2], 16)
    except ValueError:
        return 0


def next_ensemble(path: str) -> Ensemble | None:
    """Read the membership proposed in zoo.cfg.dynamic.next; None if absent.

    OSError or ValueError if the file is there and cannot be read.
    """
    try:
        text = Path(path + NEXT_SUFFIX).read_text(encoding="utf-8")
    except FileNotFoundError:
        return None
    return read_ensemble(text)


def members_for_restart(text: str, own_server: ServerSpec) -> str:
    """Return the list with which a server restarts, even if a reconfig removed it.

    A server starts only if its list names it, so a removed one is added as an observer.
    The list keeps a version: without one, the server would adopt older members from a
    peer that missed the reconfig, and the two could elect a second leader. The version
    is one too low, so that the real list replaces it in the first election.
    """
    members = read_ensemble(text)
    if own_server.sid in members.members:
        return text
    servers = [*members.servers, own_server._replace(role=OBSERVER)]
    return ensemble_of(servers, members.version - 1, members.quorum.groups).config


def point_to_dynamic_file(text: str, path: Path, members: Ensemble, my_id: int) -> str:
    """Return zoo.cfg with its member lines replaced by a pointer to their file.

    Comments are kept; our client port is dropped if our server line has it.  A
    backslash would be read as an escape, so the path has none, even on Windows.
    """
    own_server = members.server(my_id)
    moved_keys = (
        _CLIENT_KEYS if own_server is not None and own_server.client_port else ()
    )
    return f"{without_members(text, moved_keys)}{DYNAMIC_FILE_KEY}={path.as_posix()}\n"


def with_members(text: str, members: str) -> str:
    """Return zoo.cfg with this list, and its version, in place of its members."""
    return f"{without_members(text)}{members}\n"


def without_members(text: str, extra_keys: tuple[str, ...] = ()) -> str:
    """Return zoo.cfg without its membership lines, keeping comments."""
    kept_lines = []
    for line in text.splitlines():
        line_keys = [prop.key for prop in parse_properties(line)]
        removed_keys = (*_OTHER_DYNAMIC_KEYS, *extra_keys)
        if not any(
            key in removed_keys or key.startswith(_MEMBER_PREFIXES) for key in line_keys
        ):
            kept_lines.append(line)
    return "".join(f"{line}\n" for line in kept_lines)
