"""Persists membership across container restarts: a reconfig overrides ZOO_SERVERS.

The rest of zoo.cfg is regenerated at each start, so that changed variables take effect.
The member list is not: servers that restarted with the old members could form a quorum
that lacks acknowledged writes.
"""

from pathlib import Path

from node.dynamic_files import (
    DYNAMIC_SUFFIX,
    point_to_dynamic_file,
    version_of,
    without_members,
)
from node.image.members import ImageError
from node.members import OBSERVER
from node.quorum import Ensemble, ensemble_of, read_ensemble
from node.zxid import counter_of


def with_saved_members(text: str, config: Path, my_id: int) -> tuple[str, str]:
    """Return zoo.cfg with the member list of the last reconfig, if there was one.

    Also return a warning if ZOO_SERVERS differs.  A server that is not among those
    members (not yet, or no longer) connects as an observer, so that a reconfig can add
    it.
    """
    path = _newest_dynamic_file(config)
    if path is None:
        return text, ""
    try:
        saved = read_ensemble(path.read_text())
    except (OSError, ValueError) as error:
        broken = f"{path}, the members that a reconfig left, cannot be read: {error}"
        raise ImageError(broken) from None
    lines = [line for line in text.splitlines() if line.startswith("server.")]
    configured_members = read_ensemble("\n".join(lines))
    if configured_members.config == saved.config:
        return point_to_dynamic_file(text, path, saved, my_id), ""
    warning = (
        f"a reconfig has changed the members to {_format_sids(saved)}:"
        f" they count ({path}), not those of ZOO_SERVERS,"
        f" {_format_sids(configured_members)}"
    )
    own_server = configured_members.server(my_id)
    if saved.server(my_id) is not None or own_server is None:
        return point_to_dynamic_file(text, path, saved, my_id), warning
    observer = own_server._replace(role=OBSERVER)
    known = ensemble_of([*saved.servers, observer], 0, saved.quorum.groups)
    member_lines = known.config.rpartition("\n")[0]
    warning += f"; server.{my_id} is none of them, and follows without a vote"
    return f"{without_members(text)}{member_lines}\n", warning


def _newest_dynamic_file(config: Path) -> Path | None:
    """Return the newest dynamic config file; None if no reconfig produced it."""
    dynamic_files = config.parent.glob(f"{config.name}{DYNAMIC_SUFFIX}.*")
    newest = max(dynamic_files, key=lambda path: version_of(path.name), default=None)
    if newest is None or not counter_of(version_of(newest.name)):
        return None
    return newest


def _format_sids(members: Ensemble) -> str:
    return ", ".join(str(server.sid) for server in members.servers)
