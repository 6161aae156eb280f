"""`labctl sessions` and `labctl watches`, from every node's AdminServer."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.content import Content
from labctl.base.console.results import Json, Result
from labctl.base.console.theme import Mark
from labctl.base.i18n.text import Text
from labctl.core.events.fault_kinds import ClientFault
from labctl.core.faults.active import Fault, faults
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.session_names import read_owners
from labctl.core.lab.status import verdict
from node.zxid import show

Documents = dict[int, dict[str, Any]]  # the replies to one command, by node


class SessionInfo(NamedTuple):
    """One session, merged from the reports of all nodes."""

    session: str
    timeout_ms: int
    node: int  # where its client is connected, if it has an address; else 0
    address: str  # empty while the client is not connected
    ephemerals: tuple[str, ...]
    known_to: tuple[int, ...]


def _query_all(lab: OpenLab, name: str) -> Documents:
    replies = {sid: lab.admin.fetch_json(sid, name) for sid in lab.topology.sids}
    return {sid: reply for sid, reply in replies.items() if reply is not None}


def _unanswered(lab: OpenLab, documents: Documents) -> tuple[int, ...]:
    """Return the nodes that may have clients, but have sent no document."""
    sids = []
    for view in lab.look():
        is_idle = view.answer and not view.is_silent and not view.serving
        if view.up and not is_idle and view.node.sid not in documents:
            sids.append(view.node.sid)
    return tuple(sids)


def has_no_sessions(lab: OpenLab) -> bool:
    """Return whether some node lists its sessions, and none has any."""
    dumps = _query_all(lab, "dump")
    return bool(dumps) and not _merge(lab, dumps, _query_all(lab, "cons"))


def list_sessions(lab: OpenLab) -> "SessionList":
    """Query every node for its sessions and connections."""
    dumps, listings = _query_all(lab, "dump"), _query_all(lab, "cons")
    leader = verdict(lab.look()).leader
    has_local = lab.topology.settings.get("localSessionsEnabled") == "true"
    knows_all = not (has_local or leader in lab.topology.java)
    dumps = dict(sorted(dumps.items(), key=lambda item: item[0] == leader))
    return SessionList(
        _merge(lab, dumps, listings),
        faults(lab),
        short_names(lab),
        is_known=bool(dumps),
        unanswered=_unanswered(lab, listings if dumps else {}),
        leader=leader if leader in dumps and knows_all else None,
    )


def _merge(lab: OpenLab, dumps: Documents, listings: Documents) -> list[SessionInfo]:
    """Return every session that any node knows, with the last such node's znodes."""
    timeouts: dict[str, dict[int, int]] = defaultdict(dict)  # by session, then node
    ephemerals: dict[str, list[str]] = defaultdict(list)
    for sid, dump in dumps.items():
        owners = dump["session_id_to_ephemeral_paths"]
        # Java names a timeout only with the connection.
        known = dump.get("session_id_to_timeout_ms", dict.fromkeys(owners, 0))
        for session, timeout_ms in known.items():
            timeouts[session][sid] = timeout_ms
            ephemerals[session] = owners.get(session, [])
    connections: dict[str, tuple[int, str]] = {}
    for sid, document in listings.items():
        for conn in (*document["connections"], *document.get("secure_connections", ())):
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
    is_known: bool = True  # False: no server has listed its sessions
    unanswered: tuple[int, ...] = ()  # the nodes whose connections are unknown
    leader: int | None = None  # if it has listed every open session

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
        if self.sessions:
            console.table([self._cells(info) for info in self.sessions])
            console.gap()
            ended = [it for it in self.sessions if self._has_ended(it)]
            for info in ended:
                params = {"session": info.session, "nodes": info.known_to}
                console.warning(Text("data.sessions.behind", params))
            if not ended:
                console.note(Text("data.sessions.why"))
        elif self.is_known:
            console.result(Mark.NONE, Text("data.sessions.none"))
        elif self.unanswered:
            console.result(Mark.BAD, Text("data.sessions.unlisted"))
        else:
            console.result(Mark.BAD, Text("data.sessions.unknown"))
        if self.unanswered:
            console.warning(
                Text("data.sessions.unanswered", {"nodes": self.unanswered})
            )

    def _has_ended(self, info: SessionInfo) -> bool:
        return self.leader is not None and self.leader not in info.known_to

    def _cells(self, info: SessionInfo) -> dict[str, Content]:
        nowhere = (
            "data.sessions.unheard" if self.unanswered else "data.sessions.nowhere"
        )
        node = f"n{info.node}" if info.address else Text(nowhere)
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
        return {"sessions": rows, "known": self.is_known, "unanswered": self.unanswered}


@dataclass
class WatchList(Result):
    """The watches that each node holds."""

    watches: dict[int, dict[str, list[str]]]  # session ids, by node and path
    names: Mapping[str, str]  # the short ones, by session id
    unanswered: tuple[int, ...] = ()  # the nodes whose watches are unknown

    def show(self, console: Console) -> None:
        """Print one row for each watched path and node."""
        if any(self.watches.values()):
            self._show_table(console)
        elif not self.unanswered:
            console.result(Mark.NONE, Text("data.watches.none"))
        elif self.watches:
            params = {"nodes": tuple(self.watches)}
            console.result(Mark.NONE, Text("data.watches.none-on", params))
        if self.unanswered:
            console.warning(Text("data.watches.unanswered", {"nodes": self.unanswered}))

    def _show_table(self, console: Console) -> None:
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
        nodes = {str(sid): paths for sid, paths in self.watches.items()}
        return {"nodes": nodes, "unanswered": self.unanswered}


def list_watches(lab: OpenLab) -> WatchList:
    """Query every node for its watches."""
    documents = _query_all(lab, "wchp")
    watches = {
        sid: {
            path: [show(int(session)) for session in watchers]
            for path, watchers in document["path_to_session_ids"].items()
        }
        for sid, document in documents.items()
    }
    return WatchList(watches, short_names(lab), _unanswered(lab, documents))


def short_names(lab: OpenLab) -> dict[str, str]:
    """Return the short name of each session, by its id."""
    return {show(key): name for key, name in read_owners(lab.runtime).names.items()}
