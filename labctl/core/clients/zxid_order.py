"""The zxid checker: zxids define a total order, and every reply must agree with it.

Every reply carries a zxid.  Together they imply one history; this module checks
seven rules on that history, for all sessions, reads and watches.  What
happened to a write that was never answered is looked up in the final history,
the transaction log of the healed ensemble.
"""

from bisect import bisect_left, bisect_right
from collections import Counter, defaultdict, deque
from collections.abc import Iterable, Iterator

from labctl.core.clients.history import READ_OPS, Call, Event, History
from labctl.core.clients.model import Model, ZnodeHistory
from node.wire.client import Err, EventType, Op
from node.wire.txn import TxnHeader

# Refusals that depend on a session's fate, which the model does not follow.
SESSION_ERRORS = frozenset({Err.SESSION_EXPIRED, Err.SESSION_MOVED})
_DATA_EVENTS = (
    EventType.NODE_CREATED,
    EventType.NODE_DELETED,
    EventType.NODE_DATA_CHANGED,
)
_CHILD_EVENTS = (EventType.NODE_DELETED, EventType.NODE_CHILDREN_CHANGED)
TxnsByRequest = dict[tuple[int, int], list[TxnHeader]]  # by session and cxid
Writes = list[tuple[int, Call, int]]  # zxid, write, type in the log


def check(history: History, final_txns: Iterable[TxnHeader]) -> list[str]:
    """Return a message for each violation; none if the history is correct."""
    txns = sorted(final_txns, key=lambda txn: txn.zxid)
    logged: TxnsByRequest = defaultdict(list)
    for txn in txns:
        if txn.type > 0 or txn.type == Op.ERROR:
            logged[txn.session, txn.cxid].append(txn)
    problems = [*_check_durability(history, logged)]
    writes = _ordered_writes(history, logged)
    problems += _check_distinct(writes)
    problems += _check_real_time(writes)
    znodes = ZnodeHistory()
    problems += _replay(writes, txns, znodes)
    sessions = _replies_by_session(history)
    for calls in sessions.values():
        problems += _check_monotonic(calls)
        problems += _check_reads(calls, znodes)
    problems += _check_watches(history, sessions, znodes)
    return problems


def _ordered_writes(history: History, logged: TxnsByRequest) -> Writes:
    """Return the writes in the order of zxids.

    A reply takes precedence over the log; rule 7 checks that the two agree.
    """
    ordered_writes = []
    for write in history.writes:
        txns = logged.get((write.session, write.cxid))
        if write.returned is not None:
            ordered_writes.append((write.zxid, write, txns[-1].type if txns else 0))
        elif txns:
            ordered_writes.append((txns[-1].zxid, write, txns[-1].type))
    return sorted(ordered_writes, key=lambda item: item[0])


def _check_distinct(writes: Writes) -> Iterator[str]:
    """Rule 1: no two writes share a zxid."""
    for zxid, count in Counter(zxid for zxid, _, _ in writes).items():
        if count > 1:
            yield f"rule 1: {count} writes have zxid 0x{zxid:x}"


def _check_real_time(writes: Writes) -> Iterator[str]:
    """Rule 2: a write answered before another was sent has the smaller zxid."""
    reply_times = sorted(
        (call.returned, zxid) for zxid, call, _ in writes if call.returned is not None
    )
    index = 0
    newest = -1
    for zxid, call, _ in sorted(writes, key=lambda write: write[1].called):
        while index < len(reply_times) and reply_times[index][0] < call.called:
            newest = max(newest, reply_times[index][1])
            index += 1
        if zxid < newest:
            yield (
                f"rule 2: {_name(call)} has zxid 0x{zxid:x},"
                f" but 0x{newest:x} was answered before it was asked"
            )


def _replay(
    writes: Writes, txns: list[TxnHeader], znodes: ZnodeHistory
) -> Iterator[str]:
    """Rule 3: replaying the writes in zxid order gives the reported results."""
    model = Model(znodes)
    close_txns = deque((t.zxid, t.session) for t in txns if t.type == Op.CLOSE_SESSION)
    for zxid, call, logged_type in writes:
        while close_txns and close_txns[0][0] < zxid:
            model.close(*close_txns.popleft())
        has_returned = call.returned is not None
        if (has_returned and call.err in SESSION_ERRORS) or (
            not has_returned and logged_type == Op.ERROR
        ):
            continue
        err, value, stat = model.write(zxid, call)
        if not has_returned:
            continue
        if call.err != err:
            yield f"rule 3: {_name(call)} said {call.err}, history says {err}"
        elif not err and (call.value or value) != value:
            yield f"rule 3: {_name(call)} made {call.value}, history says {value}"
        elif call.stat is not None and call.stat != stat:
            yield f"rule 3: {_name(call)} said {call.stat}, history says {stat}"
    for closing in close_txns:
        model.close(*closing)


def _check_reads(calls: list[Call], znodes: ZnodeHistory) -> Iterator[str]:
    """Rule 4: a read returns a state between the session's last zxid and its own."""
    highest = 0
    for call in calls:
        if call.kind in READ_OPS and not znodes.explains_read(call, highest):
            yield (
                f"rule 4: {_name(call)} saw {call.value!r} {call.stat} err {call.err},"
                f" true at no zxid in 0x{highest:x}..0x{call.zxid:x}"
            )
        highest = max(highest, call.zxid)


def _check_monotonic(calls: list[Call]) -> Iterator[str]:
    """Rule 5: a session's zxids never go back, whatever server it talks to."""
    highest = 0
    for call in calls:
        if call.zxid < highest:
            yield f"rule 5: {_name(call)} came with 0x{call.zxid:x} after 0x{highest:x}"
        highest = max(highest, call.zxid)


def _check_watches(
    history: History, sessions: dict[int, list[Call]], znodes: ZnodeHistory
) -> Iterator[str]:
    """Rule 6: a watch event arrives before any reply newer than its change."""
    events_by_watch: dict[tuple[int, str], list[Event]] = defaultdict(list)
    for event in history.events:
        events_by_watch[event.session, event.path].append(event)
    for session, calls in sessions.items():
        zxids = [call.zxid for call in calls]
        for index, call in enumerate(calls):
            change = _watched_change(call, znodes)
            if change is None:
                continue
            first = max(bisect_left(zxids, change), index + 1)
            if first >= len(calls) or zxids[first] < change:
                continue  # the session has not looked since
            later_call = calls[first]
            if call.err and later_call.link != call.link:
                continue  # it came and went while nobody could watch for it
            kinds = _CHILD_EVENTS if call.kind == "children" else _DATA_EVENTS
            if not any(
                call.order < event.order < later_call.order and event.kind in kinds
                for event in events_by_watch[session, call.path]
            ):
                yield (
                    f"rule 6: {_name(call)} left a watch, 0x{change:x} changed that,"
                    f" and {_name(later_call)} came before any event"
                )


def _watched_change(call: Call, znodes: ZnodeHistory) -> int | None:
    """Return the zxid of the first change that this call's watch must report."""
    if not call.watch or (call.err and call.kind != "exists"):
        return None
    children = call.kind == "children"
    changes = (znodes.child_changes if children else znodes.changes)[call.path]
    index = bisect_right(changes, call.zxid)
    return changes[index] if index < len(changes) else None


def _check_durability(history: History, logged: TxnsByRequest) -> Iterator[str]:
    """Rule 7: each acknowledged write is in the log at its zxid, and only once."""
    for write in history.writes:
        zxids = [txn.zxid for txn in logged.get((write.session, write.cxid), ())]
        if len(zxids) > 1:
            yield f"rule 7: {_name(write)} was done {len(zxids)} times"
        if write.returned is None:
            continue
        if not zxids:
            yield f"rule 7: {_name(write)}, answered at 0x{write.zxid:x}, is lost"
        elif write.zxid not in zxids:
            yield f"rule 7: {_name(write)} was answered at 0x{write.zxid:x}, is another"
    request_ids = {(write.session, write.cxid) for write in history.writes}
    for session, cxid in logged.keys() - request_ids:
        yield f"rule 7: nobody asked for 0x{session:x}/{cxid}"


def _replies_by_session(history: History) -> dict[int, list[Call]]:
    """Return each session's replies, in order of arrival."""
    sessions: dict[int, list[Call]] = defaultdict(list)
    for call in history.calls:
        if call.returned is not None:
            sessions[call.session].append(call)
    for calls in sessions.values():
        calls.sort(key=lambda call: call.order)
    return sessions


def _name(call: Call) -> str:
    return f"client {call.client}'s {call.kind} {call.path} (#{call.cxid})"
