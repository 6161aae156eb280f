"""Computes a frame from the sessions and the trees of a recording."""

import math
import re
import shlex
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property

from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.ensemble import links_of
from labctl.core.events.fault_kinds import Hold
from labctl.core.events.requests import shortened
from labctl.web.pictures.client_view.frame import (
    Claim,
    Client,
    Copy,
    Frame,
    Handle,
    Lease,
    Link,
    Watch,
    Znode,
)
from labctl.web.pictures.client_view.session import Session, is_built_in
from labctl.web.pictures.client_view.tracker import cuts_of, faults_of, is_cut_off
from labctl.web.pictures.client_view.trees import Stat, Tree, Trees, parent_of
from node.wire.txn_changes import OMITTED_DATA
from node.zxid import show

CLIENTS_MAX = 10
ZNODES_MAX = 20
_TEXT_MAX = 48  # characters of a request or a reply
_SEQUENCE = re.compile(r"\d{10}$")
_LOCK_NAME = re.compile(r"(?<![a-z])locks?(?![a-z])", re.IGNORECASE)


@dataclass
class Scene:
    """Everything that one frame is computed from."""

    state: ClusterState
    trees: Trees
    sessions: Mapping[int, Session]
    former_names: Mapping[int, str]  # by session
    earlier: Tree  # the decided tree before its znodes last changed
    closed: frozenset[int]  # the sessions that ended with that change
    values: Mapping[int, str]  # by zxid: data that only its writer has recorded
    now_ms: float
    has_java: bool  # a client may reconnect to such a server without a record

    def frame(self) -> Frame:
        """Return the frame, with as many clients and znodes as stay legible."""
        shown = self._shown_sessions
        clients = tuple(self._client(key, session) for key, session in shown.items())
        watches = sorted({w for s in shown.values() for w in self._watches(s)})
        mentioned = {watch.path for watch in watches}
        mentioned |= {client.notice.path for client in clients if client.notice}
        paths = self._shown_paths(mentioned)
        znodes = map(self._decided_znode, paths)
        decided = self.trees.decided
        hidden = {
            k: s for k, s in self.sessions.items() if k not in shown and not s.end
        }
        untracked = decided.sessions - self.sessions.keys()
        is_crowded = len(shown) == CLIENTS_MAX and decided.is_complete
        return Frame(
            clients,
            tuple(
                z._replace(more_watchers=self._hidden_watchers[z.path]) for z in znodes
            ),
            tuple(watch for watch in watches if watch.path in paths),
            storage=None,
            copies=tuple(self._copies.values()),
            more_clients=len(hidden) + (len(untracked) if is_crowded else 0),
            more_notified=sum(bool(session.notice) for session in hidden.values()),
            more_znodes=len(decided.znodes.keys() - {"/", *paths}),
        )

    # --- clients ----------------------------------------------------------------

    @cached_property
    def _shown_sessions(self) -> dict[int, Session]:
        """The sessions to draw, by name; those in a queue by their place."""

        def name_order(key: int) -> tuple[bool, int, str]:
            session = self.sessions[key]
            digits = 0 if session.is_named else len(session.name)
            return not session.is_named, digits, session.name

        keys = sorted((k for k, s in self.sessions.items() if s.name), key=name_order)
        if len(keys) > CLIENTS_MAX:
            keys = sorted(sorted(keys, key=self._rank)[:CLIENTS_MAX], key=name_order)
        tickets = self._tickets
        queued = iter(sorted(tickets.keys() & keys, key=lambda key: tickets[key]))
        keys = [next(queued) if key in tickets else key for key in keys]
        return {key: self.sessions[key] for key in keys}

    def _rank(self, key: int) -> tuple[bool, bool, int, bool]:
        """Sort a crowd: holders, other owners by their place, watchers, the rest."""
        session = self.sessions[key]
        owns = key in self._ephemerals or session.owned
        _, place = self._tickets.get(key, ("", 0))
        is_idle = not (session.watches or session.notice)
        return key not in self._holders, not owns, place, is_idle

    @cached_property
    def _holders(self) -> dict[int, str]:
        """The sessions that own a lock or the head of a queue, with that znode."""
        return {
            key: path
            for key, paths in self._ephemerals.items()
            for path in paths
            if self._places.get(path) == 1
            or (path not in self._places and _is_lock(path, place=0))
        }

    @cached_property
    def _tickets(self) -> dict[int, tuple[str, int]]:
        """The sessions that stand in a queue: the first such queue, and the place."""
        return {
            key: (parent_of(path), self._places[path])
            for key, paths in self._ephemerals.items()
            for path in reversed(paths)
            if path in self._places
        }

    @cached_property
    def _hidden_watchers(self) -> Counter[str]:
        """By path, the number of sessions that watch it and are not drawn."""
        counts: Counter[str] = Counter()
        for key, session in self.sessions.items():
            if key not in self._shown_sessions:
                counts.update(sorted({watch.path for watch in self._watches(session)}))
        return counts

    def _client(self, key: int, session: Session) -> Client:
        reply = None if session.request else session.reply
        faults = [] if session.end == "closed" else faults_of(key, session, self.state)
        return Client(
            session.name,
            status="crashed" if session.has_crashed else "",
            session=session.number,
            link=self._link(key, session),
            line=0,
            last_call=_last_call(session),
            claim=self._claim(key, session),
            server=session.server,
            lease=self._lease(session),
            notice=session.notice,
            waits_for=self._awaited_owner(key, session),
            is_unanswered=reply is not None and reply.result == "unknown",
            stale_on=reply.node if reply and session.is_stale else None,
            faults=tuple(fault.kind for fault in faults if fault.action != "isolate"),
            handle=self._handle(key, session),
            program=session.program,
        )

    def _handle(self, key: int, session: Session) -> Handle | None:
        if session.has_crashed or session.end in ("closed", "expired"):
            return None
        cut_by = next(iter(cuts_of(key, session, self.state)), "")
        if session.end:
            return Handle("", cut_by)
        if not session.is_named:
            return Handle(show(key), cut_by)
        handle = Handle(f"client:{session.name}", cut_by)
        if session.program or not session.owned:  # a program sends its own requests
            return handle
        path, _ = session.owned[0]
        return handle._replace(
            release=shlex.join(["delete", path]),
            look=shlex.join(["ls", parent_of(path)]),
        )

    def _link(self, key: int, session: Session) -> Link:
        if session.end in ("closed", "expired"):
            return "closed"
        if session.has_crashed:
            return ""
        if is_cut_off(key, session, self.state):
            return "cut-off"
        if session.server is None:
            return "" if self.has_java else "disconnected"
        return "lagging" if session.server in self._copies else "connected"

    def _lease(self, session: Session) -> Lease | None:
        if session.end and session.has_crashed:
            return Lease("ended", session.timeout_ms)
        if session.end:
            return Lease(session.end, session.timeout_ms)
        if not session.timeout_ms or (self.has_java and session.server is None):
            return None
        if session.silent_since_ms is None:
            is_hindered = self._may_lose_pings(session.server)
            return Lease("uncertain" if is_hindered else "renewed", session.timeout_ms)
        if self.state.leader() is None:
            return Lease("frozen", session.timeout_ms)
        ends_ms = round(session.silent_since_ms + session.timeout_ms)
        left_s = max(0, round((ends_ms - self.now_ms) / 1000))
        return Lease("silent", session.timeout_ms, left_s, ends_ms)

    def _may_lose_pings(self, sid: int | None) -> bool:
        """Return whether a hold may have begun; that is known only for COMMIT."""
        leader = self.state.leader()
        return leader is not None and any(
            {*link} == {sid, leader.sid}
            for fault in self.state.faults.values()
            if isinstance(fault.what, Hold) and fault.what.from_type != "COMMIT"
            for link in links_of(fault)
        )

    def _claim(self, key: int, session: Session) -> Claim | None:
        """Return the ephemeral znode that matters most to a client."""
        if session.has_crashed:
            return None
        decided = self.trees.decided
        for path, czxid in session.owned:
            if (
                czxid <= decided.zxid
                and decided.znodes.get(path, Stat()).czxid != czxid
            ):
                return Claim("owns", path, is_outdated=True)
        paths = [path for path, _ in session.owned]
        if session.reply is None and not session.is_named:  # no replies are recorded
            paths = self._ephemerals.get(key, [])
        if not paths:
            return None
        place = self._places.get(paths[0], 0)
        # A client learns of its turn from a listing; if no replies are recorded,
        # the notification stands for the listing that follows.
        queue = parent_of(paths[0])
        awaited = [w.path for w in session.watches if w.path not in decided.znodes]
        awaited += session.ahead - decided.znodes.keys()
        if place > 1 or (place and queue in map(parent_of, awaited)):
            return Claim("queued", str(place))
        return Claim("holds") if _is_lock(paths[0], place) else Claim("owns", paths[0])

    def _awaited_owner(self, key: int, session: Session) -> str:
        for watch in session.watches:
            owner = self.trees.decided.znodes.get(watch.path, Stat()).owner
            if owner not in (0, key) and not watch.fired and watch.op != "children":
                return self._name_of(owner)
        return ""

    def _watches(self, session: Session) -> Iterator[Watch]:
        if session.server is None:  # a server drops them with the connection
            return
        tree = self.trees.on(session.server)
        for watch in session.watches:
            on_children = watch.op == "children"
            yield Watch(
                session.name, watch.path, on_children, watch.is_on_its_way(tree)
            )

    def _name_of(self, key: int) -> str:
        session = self.sessions.get(key)
        return (session and session.name) or self.former_names.get(key, "?")

    # --- znodes -----------------------------------------------------------------

    @cached_property
    def _ephemerals(self) -> dict[int, list[str]]:
        by_owner: dict[int, list[str]] = {}
        for path, stat in self.trees.decided.znodes.items():
            if stat.owner:
                by_owner.setdefault(stat.owner, []).append(path)
        return by_owner

    @cached_property
    def _places(self) -> dict[str, int]:
        """Each ephemeral sequential znode's place among its sequential siblings."""
        lengths: dict[str, int] = {}
        places = {}
        for path, stat in self.trees.decided.znodes.items():  # in order of creation
            if _SEQUENCE.search(path):
                parent = parent_of(path)
                lengths[parent] = lengths.get(parent, 0) + 1
                places[path] = lengths[parent] if stat.owner else 0
        return places

    def _shown_paths(self, mentioned: set[str]) -> list[str]:
        """Return the paths to draw, in tree order; those with a wire are preferred."""
        now, before = self.trees.decided.znodes, self.earlier.znodes
        known = {**before, **now}
        owned = [
            p for key in self._shown_sessions for p in self._ephemerals.get(key, ())
        ]
        changed = [path for path in known if now.get(path) != before.get(path)]
        paths = {"/"} & mentioned
        held = [p for key, p in self._holders.items() if key in self._shown_sessions]
        wired = (*held, *sorted(mentioned), *owned)
        for path in (*wired, *changed, *self._hidden_watchers, *known):
            if len(paths) >= ZNODES_MAX:
                break
            paths |= {p for p in _lineage(path) if p in known or p == path}

        def tree_order(path: str) -> list[tuple[float, str]]:
            return [
                (known[p].czxid if p in known else math.inf, p) for p in _lineage(path)
            ]

        return sorted(paths, key=tree_order)

    def _znode(self, path: str, tree: Tree) -> Znode:
        stat = tree.znodes.get(path)
        if stat is None:
            is_missing = tree.is_complete and not is_built_in(path)
            return Znode(path, "missing" if is_missing else "")
        data = stat.data
        if data == OMITTED_DATA:
            data = shortened(self.values.get(stat.mzxid, data), _TEXT_MAX)
        owner = self._name_of(stat.owner) if stat.owner else ""
        return Znode(path, "", data, stat.version, owner)

    def _decided_znode(self, path: str) -> Znode:
        now = self.trees.decided.znodes.get(path)
        before = self.earlier.znodes.get(path)
        if before and not now:
            owner = self.sessions.get(before.owner)
            has_expired = bool(
                owner and owner.is_expiring and before.owner in self.closed
            )
            znode = self._znode(path, self.earlier)
            return znode._replace(change="deleted", has_expired=has_expired)
        znode = self._znode(path, self.trees.decided)
        if now and (not before or before.mzxid != now.mzxid):
            znode = znode._replace(change="changed" if now.version else "created")
        return znode._replace(place=self._places.get(path, 0))

    @cached_property
    def _copies(self) -> dict[int, Copy]:
        """The trees that differ for longer than a healthy COMMIT travels, by server."""
        decided = self.trees.decided
        hindered = {
            s.reply.node for s in self.sessions.values() if s.reply and s.is_stale
        }
        for fault in self.state.faults.values():
            hindered.update([to for _, to in links_of(fault)] or fault.nodes)
        copies = {}
        for sid, tree in sorted(self.trees.by_server.items()):
            peer = self.state.peers[sid]
            has_diverged = tree.zxid >= decided.zxid
            answers = peer.serving or peer.phase == "read-only"
            if not answers or not (sid in hindered or has_diverged):
                continue
            if paths := _differing_paths(tree, decided)[:ZNODES_MAX]:
                znodes = tuple(self._znode(path, tree) for path in paths)
                readers = _readers(sid, self._shown_sessions.values())
                copies[sid] = Copy(sid, readers, znodes, has_diverged)
        return copies


def _is_lock(path: str, place: int) -> bool:
    """Return whether a znode, or the queue that it stands in, is named as a lock."""
    return bool(_LOCK_NAME.search(path.rpartition("/")[0 if place else 2]))


def _readers(sid: int, sessions: Iterable[Session]) -> tuple[str, ...]:
    return tuple(session.name for session in sessions if session.server == sid)


def _differing_paths(one: Tree, other: Tree) -> list[str]:
    if one.znodes == other.znodes:
        return []

    def contents(tree: Tree) -> set[tuple[str, str, int]]:
        return {(path, stat.data, stat.mzxid) for path, stat in tree.znodes.items()}

    return sorted({path for path, _, _ in contents(one) ^ contents(other)})


def _lineage(path: str) -> list[str]:
    """Return `/a` and `/a/b` for `/a/b`."""
    names = path.rstrip("/").split("/")
    return ["/".join(names[:end]) for end in range(2, len(names) + 1)]


def _last_call(session: Session) -> str:
    reply = session.reply
    if session.request:
        return f"{shortened(session.request, _TEXT_MAX)} …"
    if reply is None:
        return ""
    request = shortened(session.asked, _TEXT_MAX)
    if reply.result == "unknown":
        return request
    if not reply.result.startswith("ok"):
        return f"{request} → {reply.result}"
    if reply.op == "get":
        return f'{request} → "{shortened(reply.value, _TEXT_MAX)}"'
    if session.czxid:
        return f"{request} → czxid {session.czxid:#x}"
    if reply.children:
        return f"{request} → {shortened(reply.children, _TEXT_MAX)}"
    if session.created not in ("", reply.path):
        return f"create → {shortened(session.created, _TEXT_MAX)}"
    return f"{request} ✓"
