"""Computes a frame from the sessions and the trees of a recording."""

import math
import re
import shlex
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property

from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.fault_kinds import Hold
from labctl.core.events.requests import shortened
from labctl.core.events.session import CHILDREN
from labctl.core.events.trees import Stat, Tree, Trees, is_sequential, parent_of
from labctl.core.events.verdict.ensemble import links_of
from labctl.web.pictures.client_view.card import Card
from labctl.web.pictures.client_view.frame import (
    Claim,
    Client,
    Copy,
    Frame,
    Handle,
    Lease,
    Link,
    Program,
    Watch,
    Znode,
)
from node.wire.txn_changes import OMITTED_DATA
from node.zxid import show

CLIENTS_MAX = 10
ZNODES_MAX = 20
_TEXT_MAX = 48  # characters of a request or a reply
_LOCK_NAME = re.compile(r"(?<![a-z])locks?(?![a-z])", re.IGNORECASE)


@dataclass
class Scene:
    """Everything that one frame is computed from."""

    state: ClusterState
    trees: Trees
    cards: Mapping[int, Card]
    former_names: Mapping[int, str]  # by session
    programs: Mapping[str, Program]  # the latest run of each, by name
    earlier: Tree  # the decided tree before its znodes last changed
    closed: frozenset[int]  # the sessions that ended with that change
    values: Mapping[int, str]  # by zxid: data that only its writer has recorded
    now_ms: float
    has_java: bool  # a client may reconnect to such a server without a record

    def frame(self) -> Frame:
        """Return the frame, with as many clients and znodes as stay legible."""
        shown = self._shown_cards
        clients = tuple(self._client(key, card) for key, card in shown.items())
        watches = sorted({w for s in shown.values() for w in self._watches(s)})
        mentioned = {watch.path for watch in watches}
        mentioned |= {client.notice.path for client in clients if client.notice}
        paths = self._shown_paths(mentioned)
        znodes = map(self._decided_znode, paths)
        decided = self.trees.decided
        hidden = {k: s for k, s in self.cards.items() if k not in shown and not s.end}
        untracked = decided.sessions - self.cards.keys()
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
            more_notified=sum(bool(card.notice) for card in hidden.values()),
            more_znodes=len(decided.znodes.keys() - {"/", *paths}),
        )

    # --- clients ----------------------------------------------------------------

    @cached_property
    def _shown_cards(self) -> dict[int, Card]:
        """The sessions to draw, by name; those in a queue by their place."""

        def name_order(key: int) -> tuple[bool, int, str]:
            card = self.cards[key]
            digits = 0 if card.is_named else len(card.name)
            return not card.is_named, digits, card.name

        keys = sorted((k for k, s in self.cards.items() if s.name), key=name_order)
        if len(keys) > CLIENTS_MAX:
            keys = sorted(sorted(keys, key=self._rank)[:CLIENTS_MAX], key=name_order)
        tickets = self._tickets
        queued = iter(sorted(tickets.keys() & keys, key=lambda key: tickets[key]))
        keys = [next(queued) if key in tickets else key for key in keys]
        return {key: self.cards[key] for key in keys}

    def _rank(self, key: int) -> tuple[bool, bool, int, bool]:
        """Sort a crowd: holders, other owners by their place, watchers, the rest."""
        card = self.cards[key]
        owns = key in self._ephemerals or card.owned
        _, place = self._tickets.get(key, ("", 0))
        is_idle = not (card.watches or card.notice)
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
        for key, card in self.cards.items():
            if key not in self._shown_cards:
                counts.update(sorted({watch.path for watch in self._watches(card)}))
        return counts

    def _client(self, key: int, card: Card) -> Client:
        reply = None if card.request else card.reply
        faults = {} if card.end == "closed" else card.session.faults(self.state)
        return Client(
            card.name,
            status="crashed" if card.has_crashed else "",
            session=card.number,
            link=self._link(card),
            line=0,
            last_call=_last_call(card),
            claim=self._claim(key, card),
            server=card.server,
            lease=self._lease(card),
            notice=card.notice,
            waits_for=self._awaited_owner(key, card),
            is_unanswered=reply is not None and reply.outcome.is_unknown,
            stale_on=reply.node if reply and card.is_stale else None,
            faults=tuple(
                fault.kind for fault in faults.values() if fault.action != "isolate"
            ),
            handle=self._handle(key, card),
            program=card.program,
            is_outside=card.session.is_outside,
        )

    def _handle(self, key: int, card: Card) -> Handle | None:
        handle = self._session_handle(key, card)
        if card.program is None:
            return handle
        target = f"client:{card.program.name}"
        if self.programs[card.program.name].end:
            return Handle("", self._cut_of(card), start=target)
        if card.session.is_orphan:  # of an earlier run
            return None
        return (handle or Handle("", ""))._replace(kill=target)

    def _session_handle(self, key: int, card: Card) -> Handle | None:
        if card.has_crashed or card.end in ("closed", "expired"):
            return None
        cut_by = self._cut_of(card)
        if card.end:
            return Handle("", cut_by)
        if not card.is_named:
            return Handle(show(key), cut_by)
        handle = Handle(f"client:{card.name}", cut_by)
        if card.program or not card.owned:  # a program sends its own requests
            return handle
        path, _ = card.owned[0]
        return handle._replace(
            release=shlex.join(["delete", path]),
            look=shlex.join(["ls", parent_of(path)]),
        )

    def _cut_of(self, card: Card) -> str:
        """Return the id of a fault that isolates a client, if any."""
        faults = card.session.faults(self.state).items()
        return next((name for name, fault in faults if fault.action == "isolate"), "")

    def _link(self, card: Card) -> Link:
        if card.end in ("closed", "expired"):
            return "closed"
        if card.is_given_up:
            return ""
        if self._cut_of(card):
            return "cut-off"
        if card.server is None:
            return "" if self.has_java else "disconnected"
        return "lagging" if card.server in self._copies else "connected"

    def _lease(self, card: Card) -> Lease | None:
        if card.end and (
            card.has_crashed or (card.is_given_up and card.end == "unnoticed")
        ):
            return Lease("ended", card.session.timeout_ms)
        if card.end:
            return Lease(card.end, card.session.timeout_ms)
        if not card.session.timeout_ms or (self.has_java and card.server is None):
            return None
        if card.silent_since_ms is None:
            is_hindered = self._may_lose_pings(card.server)
            return Lease(
                "uncertain" if is_hindered else "renewed", card.session.timeout_ms
            )
        if self.state.leader() is None:
            return Lease("frozen", card.session.timeout_ms)
        ends_ms = round(card.silent_since_ms + card.session.timeout_ms)
        left_s = max(0, round((ends_ms - self.now_ms) / 1000))
        return Lease("silent", card.session.timeout_ms, left_s, ends_ms)

    def _may_lose_pings(self, sid: int | None) -> bool:
        """Return whether a hold may have begun; that is known only for COMMIT."""
        leader = self.state.leader()
        return leader is not None and any(
            {*link} == {sid, leader.sid}
            for fault in self.state.faults.values()
            if isinstance(fault.what, Hold) and fault.what.from_type != "COMMIT"
            for link in links_of(fault)
        )

    def _claim(self, key: int, card: Card) -> Claim | None:
        """Return the ephemeral znode that matters most to a client."""
        if card.is_given_up:
            return None
        decided = self.trees.decided
        for path, czxid in card.owned:
            if (
                czxid <= decided.zxid
                and decided.znodes.get(path, Stat()).czxid != czxid
            ):
                return Claim("owns", path, is_outdated=True)
        paths = [path for path, _ in card.owned]
        if card.reply is None and not card.is_named:  # no replies are recorded
            paths = self._ephemerals.get(key, [])
        if not paths:
            return None
        place = self._places.get(paths[0], 0)
        # A client learns of its turn from a listing; if no replies are recorded,
        # the notification stands for the listing that follows.
        queue = parent_of(paths[0])
        awaited = [w.path for w in self._watches(card) if w.path not in decided.znodes]
        awaited += card.ahead - decided.znodes.keys()
        if place > 1 or (place and queue in map(parent_of, awaited)):
            return Claim("queued", str(place))
        return Claim("holds") if _is_lock(paths[0], place) else Claim("owns", paths[0])

    def _awaited_owner(self, key: int, card: Card) -> str:
        for watch in card.watches:
            owner = self.trees.decided.znodes.get(watch.path, Stat()).owner
            if owner not in (0, key) and watch.kind != CHILDREN:
                return self._name_of(owner)
        return ""

    def _watches(self, card: Card) -> Iterator[Watch]:
        for watch in card.watches:
            yield Watch(card.name, watch.path, watch.kind == CHILDREN, has_fired=False)
        for sent in card.notifications:
            yield Watch(
                card.name, sent.notice.path, sent.is_for_children, has_fired=True
            )

    def _name_of(self, key: int) -> str:
        card = self.cards.get(key)
        return (card and card.name) or self.former_names.get(key, "?")

    # --- znodes -----------------------------------------------------------------

    @cached_property
    def _ephemerals(self) -> dict[int, list[str]]:
        by_owner: dict[int, list[str]] = {}
        for path, owner in self.trees.decided.ephemerals.items():
            by_owner.setdefault(owner, []).append(path)
        return by_owner

    @cached_property
    def _places(self) -> dict[str, int]:
        """Each ephemeral sequential znode's place among its sequential siblings."""
        lengths: dict[str, int] = {}
        places = {}
        for path, stat in self.trees.decided.znodes.items():  # in order of creation
            if is_sequential(path):
                parent = parent_of(path)
                lengths[parent] = lengths.get(parent, 0) + 1
                places[path] = lengths[parent] if stat.owner else 0
        return places

    def _shown_paths(self, mentioned: set[str]) -> list[str]:
        """Return the paths to draw, in tree order; those with a wire are preferred."""
        now, before = self.trees.decided.znodes, self.earlier.znodes
        known = {**before, **now}
        owned = [p for key in self._shown_cards for p in self._ephemerals.get(key, ())]
        changed = [path for path in known if now.get(path) != before.get(path)]
        paths = {"/"} & mentioned
        held = [p for key, p in self._holders.items() if key in self._shown_cards]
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
            return Znode(path, "missing" if tree.lacks(path) else "")
        data = stat.data
        if data == OMITTED_DATA:
            data = shortened(self.values.get(stat.mzxid, data), _TEXT_MAX)
        owner = self._name_of(stat.owner) if stat.owner else ""
        return Znode(path, "", data, stat.version, owner)

    def _decided_znode(self, path: str) -> Znode:
        now = self.trees.decided.znodes.get(path)
        before = self.earlier.znodes.get(path)
        if before and not now:
            owner = self.cards.get(before.owner)
            has_expired = bool(
                owner and owner.session.expiry and before.owner in self.closed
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
        hindered = {s.reply.node for s in self.cards.values() if s.reply and s.is_stale}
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
                cards = () if peer.paused else self._shown_cards.values()
                readers = _readers(sid, cards)
                copies[sid] = Copy(sid, readers, znodes, has_diverged)
        return copies


def _is_lock(path: str, place: int) -> bool:
    """Return whether a znode, or the queue that it stands in, is named as a lock."""
    return bool(_LOCK_NAME.search(path.rpartition("/")[0 if place else 2]))


def _readers(sid: int, cards: Iterable[Card]) -> tuple[str, ...]:
    return tuple(card.name for card in cards if card.server == sid)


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


def _last_call(card: Card) -> str:
    reply = card.reply
    if card.request:
        return f"{shortened(card.request, _TEXT_MAX)} …"
    if reply is None:
        return ""
    request = shortened(card.asked, _TEXT_MAX)
    if reply.outcome.is_unknown:
        return request
    if not reply.outcome.is_ok:
        return f"{request} → {reply.result}"
    if reply.op == "get":
        return f'{request} → "{shortened(reply.value, _TEXT_MAX)}"'
    if card.czxid:
        return f"{request} → czxid {card.czxid:#x}"
    if reply.children:
        return f"{request} → {shortened(reply.children, _TEXT_MAX)}"
    if card.created not in ("", reply.path):
        return f"create → {shortened(card.created, _TEXT_MAX)}"
    return f"{request} ✓"
