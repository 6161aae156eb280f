"""`labctl sessions` and `labctl watches`, from every node's AdminServer."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from labctl.console.console import Console
from labctl.console.content import Content
from labctl.console.results import Json, Result
from labctl.console.theme import Mark
from labctl.events.fault_kinds import ClientFault
from labctl.faults.active import Fault
from labctl.i18n.text import Text
from labctl.lab.open_lab import OpenLab
from labctl.lab.session_names import read_sessions
from node.zxid import show


class SessionInfo(NamedTuple):
    """One session, merged from the reports of all nodes."""

    session: str
    timeout_ms: int
    node: int  # where its client is connected, if it has an address; else 0
    address: str  # empty while the client is not connected
    ephemerals: tuple[str, ...]
    known_to: tuple[int, ...]


def _query_all(lab: OpenLab, name: str) -> dict[int, dict[str, Any]]:
    replies = {sid: lab.admin.fetch_json(sid, name) for sid in lab.topology.sids}
    return {sid: reply for sid, reply in replies.items() if reply is not None}


def sessions(lab: OpenLab) -> list[SessionInfo]:
    """Return every session that any node knows."""
    timeouts: dict[str, dict[int, int]] = defaultdict(dict)  # by session, then node
    ephemerals: dict[str, set[str]] = defaultdict(set)
    dumps = _query_all(lab, "dump")
    for sid, dump in dumps.items():
        owners = dump["session_id_to_ephemeral_paths"]
        # Java names a timeout only with the connection.
        known = dump.get("session_id_to_timeout_ms", dict.fromkeys(owners, 0))
        for session, timeout_ms in known.items():
            timeouts[session][sid] = timeout_ms
            ephemerals[session].update(owners.get(session, ()))
    connections: dict[str, tuple[int, str]] = {}
    for sid, document in _query_all(lab, "cons").items():
        for conn in document["connections"]:
            if conn.get("session_id"):
                session = str(conn["session_id"])
                connections[session] = (sid, conn["remote_socket_address"])
                if sid in lab.topology.java and sid in dumps:
                    timeouts[session][sid] = conn["session_timeout"]
    return sorted(
        SessionInfo(
            show(int(session)),
            max(by_node.values()),
            *connections.get(session, (0, "")),
            ephemerals=tuple(sorted(ephemerals[session])),
            known_to=tuple(sorted(by_node)),
        )
        for session, by_node in timeouts.items()
    )


@dataclass
class SessionList(Result):
    """The open sessions."""

    sessions: list[SessionInfo]
    faults: Sequence[Fault]
    names: Mapping[str, str]  # the short ones, by session id
    is_known: bool = True  # False: no server is serving

    def is_isolated(self, info: SessionInfo) -> bool:
        """Return whether a fault fully cuts this client off from the servers."""
        kinds = (fault.what for fault in self.faults)
        cuts = (
            k for k in kinds if isinstance(k, ClientFault) and k.action == "isolate"
        )
        name = self.names.get(info.session, "")
        return any(cut.selects(info.session, name) for cut in cuts)

    def show(self, console: Console) -> None:
        """Print one row for each session."""
        if not self.sessions:
            if self.is_known:
                console.result(Mark.NONE, Text("data.sessions.none"))
            else:
                console.result(Mark.BAD, Text("data.sessions.unknown"))
            return
        console.table([self._cells(info) for info in self.sessions])
        console.gap()
        console.note(Text("data.sessions.why"))

    def _cells(self, info: SessionInfo) -> dict[str, Content]:
        node = f"n{info.node}" if info.address else Text("data.sessions.nowhere")
        if self.is_isolated(info):
            node = Text("data.sessions.isolated", {"node": node})
        return {
            "client": self.names.get(info.session, "-"),
            "session": info.session,
            "timeout": f"{info.timeout_ms} ms",
            "node": node,
            "ephemerals": " ".join(info.ephemerals) or "-",
        }

    def document(self, console: Console) -> Json:
        """Return the sessions as JSON."""
        rows = [
            {
                **s._asdict(),
                "client": self.names.get(s.session),
                "isolated": self.is_isolated(s),
            }
            for s in self.sessions
        ]
        return {"sessions": rows, "known": self.is_known}


@dataclass
class WatchList(Result):
    """The watches that each node holds."""

    watches: dict[int, dict[str, list[str]]]  # session ids, by node and path
    names: Mapping[str, str]  # the short ones, by session id

    def show(self, console: Console) -> None:
        """Print one row for each watched path and node."""
        if not any(self.watches.values()):
            console.result(Mark.NONE, Text("data.watches.none"))
            return
        rows = sorted(
            (path, sid, watchers)
            for sid, paths in self.watches.items()
            for path, watchers in paths.items()
        )
        console.table(
            [
                {"path": path, "node": f"n{sid}", "watchers": self._named(watchers)}
                for path, sid, watchers in rows
            ]
        )
        console.gap()
        console.note(Text("data.watches.why"))

    def _named(self, watchers: Sequence[str]) -> str:
        names = self.names
        return " ".join(f"client:{names[it]}" if it in names else it for it in watchers)

    def document(self, console: Console) -> Json:
        """Return the watches by node."""
        return {"nodes": {str(sid): paths for sid, paths in self.watches.items()}}


def list_watches(lab: OpenLab) -> WatchList:
    """Query every node for its watches."""
    watches = {
        sid: {
            path: [show(int(session)) for session in watchers]
            for path, watchers in document["path_to_session_ids"].items()
        }
        for sid, document in _query_all(lab, "wchp").items()
    }
    return WatchList(watches, short_names(lab))


def short_names(lab: OpenLab) -> dict[str, str]:
    """Return the short name of each session, by its id."""
    return {show(key): name for key, name in read_sessions(lab.runtime).names.items()}
