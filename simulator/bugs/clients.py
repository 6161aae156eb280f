"""Bugs visible to clients: ordering, sync, watches, multi and ephemerals."""

from collections.abc import Iterable
from typing import Any

from node.clients import reads
from node.clients.connection import Connection, Pending
from node.clients.finish import FinalProcessor
from node.clients.handshake import Handshaker
from node.clients.outstanding import OutstandingChanges
from node.clients.service import Service
from node.tree import apply as application
from node.tree.apply import Applied, Trigger
from node.tree.watches import CHILD, DATA, Watches
from node.tree.znodes import Tree, parent_of
from node.wire.client import ConnectRequest, EventType, Op
from simulator.bugs.bug import Bugs, Swap

BUGS = Bugs()


@BUGS.add("follower-expires", "ZOOKEEPER-5010")
def _follower_expires() -> list[Swap]:
    """Bug: a server removes ephemerals by itself when a connection ends."""
    disconnect = Service.disconnect

    def expire(self: Service, conn: Connection) -> None:
        disconnect(self, conn)
        for path in tuple(self.tree.ephemerals.get(conn.session, ())):
            self.tree.remove(path)

    return [(Service, "disconnect", expire)]


@BUGS.add("time-runs-back", "classic")
def _time_runs_back() -> list[Swap]:
    """Bug: a server accepts a client that has seen a newer zxid than its own."""
    open_session = Handshaker._open_session

    def open_any(
        self: Handshaker, conn: Connection, request: ConnectRequest, now_ms: int
    ) -> None:
        open_session(self, conn, request._replace(last_zxid_seen=0), now_ms)

    return [(Handshaker, "_open_session", open_any)]


@BUGS.add("read-overtakes-write", "classic")
def _read_overtakes_write() -> list[Swap]:
    """Bug: a read is answered before the same session's earlier write."""
    handle_request = Service._request

    def answer_early(self: Service, conn: Connection, request: Pending) -> None:
        if self.state.reads.knows(request.op):
            self.state.answer(conn, request, request.at_ms)
        else:
            handle_request(self, conn, request)

    return [(Service, "_request", answer_early)]


@BUGS.add("sync-at-once", "ZOOKEEPER-2136")
def _sync_at_once() -> list[Swap]:
    """Bug: a server answers a sync without the leader, however far it lags."""
    handle_request = Service._request

    def answer_early(self: Service, conn: Connection, request: Pending) -> None:
        if request.op != Op.SYNC:
            handle_request(self, conn, request)
            return
        conn.pending.append(request)
        self.state.outstanding += 1
        conn.syncs_done += 1
        self._final_processor._drain(conn, request.at_ms)

    return [(Service, "_request", answer_early)]


@BUGS.add("event-after-answer", "classic")
def _event_after_answer() -> list[Swap]:
    """Bug: the reply to a write is sent before the watch event that it triggers."""
    notify = FinalProcessor._notify
    deliver = FinalProcessor.deliver

    def answer_first(
        self: FinalProcessor, entries: Iterable[bytes], now_ms: int
    ) -> list[Applied]:
        results = deliver(self, entries, now_ms)
        for applied in results:
            notify(self, applied)
        return results

    return [
        (FinalProcessor, "_notify", lambda _self, _applied: None),
        (FinalProcessor, "deliver", answer_first),
    ]


@BUGS.add("watch-fires-again", "classic")
def _watch_fires_again() -> list[Swap]:
    """Bug: a one-time watch is not removed after it fires."""

    def fire(self: Watches[Any], event_type: int, path: str) -> list[Any]:
        kinds = CHILD if event_type == EventType.NODE_CHILDREN_CHANGED else DATA
        return list(self.tables[kinds].get(path, ()))

    return [(Watches, "fire", fire)]


@BUGS.add("watch-lost-in-move", "classic")
def _watch_lost_in_move() -> list[Swap]:
    """Bug: restoring watches does not fire the events that the client missed."""
    return [(reads, "_missed_event", lambda _list_index, _node, _since_zxid: 0)]


@BUGS.add("refused-multi-stays", "ZOOKEEPER-1624")
def _refused_multi_stays() -> list[Swap]:
    """Bug: a failed multi is not rolled back, so later requests see part of it."""

    def keep_changes(self: OutstandingChanges) -> None:
        self._undo = []

    return [(OutstandingChanges, "undo", keep_changes)]


@BUGS.add("sequence-number-again", "classic")
def _sequence_number_again() -> list[Swap]:
    """Bug: a delete decrements the parent's counter, so a sequence number repeats."""
    remove = OutstandingChanges.remove

    def remove_and_decrement(self: OutstandingChanges, path: str, zxid: int) -> None:
        remove(self, path, zxid)
        self.edit(parent_of(path), zxid).cversion -= 1

    return [(OutstandingChanges, "remove", remove_and_decrement)]


@BUGS.add("ephemerals-on-their-way", "classic")
def _ephemerals_on_their_way() -> list[Swap]:
    """Bug: closing a session misses its ephemerals that are not committed yet."""

    def committed_ephemerals(self: OutstandingChanges, session: int) -> list[str]:
        return [p for p in self.tree.ephemerals.get(session, ()) if self.at(p)]

    return [(OutstandingChanges, "ephemerals_of", committed_ephemerals)]


@BUGS.add("ephemerals-stay", "classic")
def _ephemerals_stay() -> list[Swap]:
    """Bug: no server deletes the ephemerals of a session that has ended."""
    take_out = application._delete_node

    def keep(tree: Tree, path: str, zxid: int) -> tuple[Trigger, ...]:
        node = tree.nodes.get(path)
        if node is not None and node.owner and node.owner not in tree.sessions:
            return ()
        return take_out(tree, path, zxid)

    return [(application, "_delete_node", keep)]
