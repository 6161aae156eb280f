"""`labctl sessions` and `labctl watches`: asked of every node's AdminServer."""

from typing import Any, NamedTuple

from labctl.cluster.lab import OpenLab
from labctl.i18n.text import Text

_ID_MASK = 0xFFFFFFFFFFFFFFFF


class SessionInfo(NamedTuple):
    """One session, put together from what all nodes say."""

    session: str
    timeout_ms: int
    node: int  # where its client is connected; 0: nowhere now
    address: str
    ephemerals: tuple[str, ...]
    known_to: tuple[int, ...]


def _query_all(lab: OpenLab, name: str) -> dict[int, dict[str, Any]]:
    documents = {sid: lab.admin.look_at(sid, name) for sid in lab.topology.sids}
    return {
        sid: document for sid, document in documents.items() if document is not None
    }


def sessions(lab: OpenLab) -> list[SessionInfo]:
    """Return every session that any node knows."""
    dumps = _query_all(lab, "dump")
    for dump in dumps.values():  # Java names a timeout only with the connection
        owners = dump["session_id_to_ephemeral_paths"]
        dump.setdefault("session_id_to_timeout_ms", dict.fromkeys(owners, 0))
    homes: dict[str, tuple[int, str]] = {}
    for sid, document in _query_all(lab, "cons").items():
        for conn in document["connections"]:
            if conn.get("session_id"):
                homes[str(conn["session_id"])] = (sid, conn["remote_socket_address"])
                if sid in lab.topology.java and sid in dumps:
                    timeouts = dumps[sid]["session_id_to_timeout_ms"]
                    timeouts[str(conn["session_id"])] = conn["session_timeout"]
    ids = {n for dump in dumps.values() for n in dump["session_id_to_timeout_ms"]}
    seen = [
        _merge_session(session, dumps, homes.get(session, (0, ""))) for session in ids
    ]
    return sorted(seen)


def _merge_session(
    session: str, dumps: dict[int, dict[str, Any]], home: tuple[int, str]
) -> SessionInfo:
    timeouts = {
        sid: dump["session_id_to_timeout_ms"][session]
        for sid, dump in dumps.items()
        if session in dump["session_id_to_timeout_ms"]
    }
    paths = {
        path
        for sid in timeouts
        for path in dumps[sid]["session_id_to_ephemeral_paths"].get(session, ())
    }
    timeout_ms = max(timeouts.values())
    held = tuple(sorted(paths))
    return SessionInfo(_hex_id(session), timeout_ms, *home, held, tuple(timeouts))


def _hex_id(session: int | str) -> str:
    """Return a session id as logs write it; AdminServers write it in decimal."""
    return f"0x{int(session) & _ID_MASK:x}"


def show_sessions(lab: OpenLab) -> None:
    """Print a table with one row per session."""
    console = lab.console
    open_sessions = sessions(lab)
    if console.quiet:
        rows = [session._asdict() for session in open_sessions]
        console.document({"v": 1, "sessions": rows})
        return
    if not open_sessions:
        console.print(Text("data.sessions.none"))
        return
    table = console.table("session", "timeout", "node", "ephemerals", overflow="fold")
    nobody = console.text(Text("data.sessions.nowhere"))
    for seen in open_sessions:
        node = f"n{seen.node}" if seen.node else nobody
        held = " ".join(seen.ephemerals) or "-"
        table.add_row(seen.session, f"{seen.timeout_ms} ms", node, held)
    console.show(table)
    console.print(Text("data.sessions.why"))


def show_watches(lab: OpenLab) -> None:
    """Print a table with one row per watched path and node."""
    console = lab.console
    watches = {
        sid: {
            path: [_hex_id(session) for session in who]
            for path, who in document["path_to_session_ids"].items()
        }
        for sid, document in _query_all(lab, "wchp").items()
    }
    if console.quiet:
        nodes = {str(sid): paths for sid, paths in watches.items()}
        console.document({"v": 1, "nodes": nodes})
        return
    if not any(watches.values()):
        console.print(Text("data.watches.none"))
        return
    table = console.table("path", "node", "watchers", overflow="fold")
    rows = sorted(
        (path, sid, who)
        for sid, paths in watches.items()
        for path, who in paths.items()
    )
    for path, sid, who in rows:
        table.add_row(path, f"n{sid}", " ".join(who))
    console.show(table)
    console.print(Text("data.watches.why"))
