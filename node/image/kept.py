"""Persists membership across container restarts: a reconfig overrides ZOO_SERVERS.

The rest of zoo.cfg is regenerated at each start, so that changed variables take effect.
The member list is not: servers that restarted with the old members could form a quorum
that lacks acknowledged writes.
"""

from pathlib import Path

from node.config.dynamic_files import (
    DYNAMIC_SUFFIX,
    members_for_restart,
    point_to_dynamic_file,
    version_of,
    with_members,
)
from node.image.members import ImageError
from node.members.quorum import Ensemble, read_ensemble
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
    saved = saved.with_version(version_of(path.name))
    lines = [x for x in text.splitlines() if x.startswith(("server.", "version="))]
    configured_members = read_ensemble("\n".join(lines))
    if configured_members.version > saved.version:
        return text, ""
    if configured_members.with_version(saved.version).config == saved.config:
        return point_to_dynamic_file(text, path, saved, my_id), ""
    warning = (
        f"a reconfig has changed the members to {_format_sids(saved)}:"
        f" they count ({path}), not those of ZOO_SERVERS,"
        f" {_format_sids(configured_members)}"
    )
    own_server = configured_members.server(my_id)
    if saved.server(my_id) is not None or own_server is None:
        return point_to_dynamic_file(text, path, saved, my_id), warning
    warning += f"; server.{my_id} is none of them, and follows without a vote"
    return with_members(text, members_for_restart(saved.config, own_server)), warning


def _newest_dynamic_file(config: Path) -> Path | None:
    """Return the newest dynamic config file that a reconfig produced, if any."""
    dynamic_files = config.parent.glob(f"{config.name}{DYNAMIC_SUFFIX}.*")
    by_version = {version_of(path.name): path for path in dynamic_files}
    return by_version.get(max(filter(counter_of, by_version), default=-1))


def _format_sids(members: Ensemble) -> str:
    return ", ".join(str(server.sid) for server in members.servers)
