"""Listings of a node's sessions, ephemeral nodes and watches.

Every server knows all sessions and their ephemerals, because those are in the tree; it
knows only its own clients' watches. Sessions are plain signed numbers here; the caller
formats them as decimal or hex.
"""

from typing import TypedDict

from node.clients.service import Service


class WatchSummary(TypedDict):
    """Watch counts, with ZooKeeper's field names."""

    num_connections: int
    num_paths: int
    num_total_watches: int


def ephemerals(service: Service) -> dict[int, list[str]]:
    """Return the paths of the ephemeral nodes, by owning session."""
    paths_by_owner = service.tree.ephemerals
    return {
        session: sorted(paths) for session, paths in paths_by_owner.items() if paths
    }


def paths_by_session(service: Service) -> dict[int, list[str]]:
    """Return the watched paths of each session, for the `wchc` command."""
    paths: dict[int, list[str]] = {}
    for path, sessions in sessions_by_path(service).items():
        for session in sessions:
            paths.setdefault(session, []).append(path)
    return paths


def sessions_by_path(service: Service) -> dict[str, list[int]]:
    """Return the sessions that watch each path, for the `wchp` command."""
    by_path: dict[str, dict[int, None]] = {}
    for table in service.watches.tables:
        for path, watchers in table.items():
            sessions = {conn.session: None for conn in watchers}
            by_path.setdefault(path, {}).update(sessions)
    return {path: list(sessions) for path, sessions in sorted(by_path.items())}


def watch_summary(service: Service) -> WatchSummary:
    """Return the counts that `wchs` reports."""
    table = sessions_by_path(service)
    return {
        "num_connections": len(
            {session for sessions in table.values() for session in sessions}
        ),
        "num_paths": len(table),
        "num_total_watches": sum(map(len, table.values())),
    }
