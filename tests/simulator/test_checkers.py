"""Each checker rejects histories that violate its guarantee, and accepts others."""

import pytest

from node.clients.reads import event_frame
from node.events import events
from node.events.events import EpochAcked
from node.tree.apply import apply
from node.tree.znodes import Tree
from node.wire.client import ACL, STAT, Err, EventType, Id, Op, reply
from node.wire.jute import pack, ustring_bytes
from node.wire.txn import (
    CloseSessionTxn,
    CreateContainerTxn,
    CreateSessionTxn,
    CreateTTLTxn,
    CreateTxn,
    DeleteTxn,
    ErrorTxn,
    MultiTxn,
    SetDataTxn,
    SubTxn,
    TxnHeader,
)
from simulator.checkers.history import AgreedHistory
from simulator.checkers.model import Model, difference, fingerprint
from simulator.checkers.replies import PendingRequest, ReplyChecker
from simulator.checkers.sessions import SessionChecker
from simulator.checkers.spec import SpecChecker
from simulator.checkers.violation import Violation
from tests.simulator.test_spec import EMPTY_RECOVERY, record
from tests.support.txns import pack_entry

OPEN_ACL = (ACL(31, Id("world", "anyone")),)
SESSION, OTHER_SESSION = 0x100000000000001, 0x200000000000001
BASE_ZXID = 1 << 32


def entry(
    counter: int,
    kind: int,
    expected_events: object,
    session: int = SESSION,
    cxid: int = 0,
) -> bytes:
    body = pack(expected_events)  # type: ignore[arg-type]
    return pack_entry(TxnHeader(session, cxid, BASE_ZXID + counter, 7, kind), body)


def create_session_txn(counter: int = 1, session: int = SESSION) -> bytes:
    return entry(counter, Op.CREATE_SESSION, CreateSessionTxn(1200), session)


def close_session_txn(counter: int, *paths: str, session: int = SESSION) -> bytes:
    return entry(counter, Op.CLOSE_SESSION, CloseSessionTxn(paths), session)


def create_txn(
    counter: int, path: str, cversion: int, *, ephemeral: bool = False
) -> bytes:
    txn = CreateTxn(path, b"x", OPEN_ACL, ephemeral, cversion)
    return entry(counter, Op.CREATE, txn)


def create_container_txn(counter: int, path: str, cversion: int) -> bytes:
    txn = CreateContainerTxn(path, b"x", OPEN_ACL, cversion)
    return entry(counter, Op.CREATE_CONTAINER, txn)


def create_ttl_txn(counter: int, path: str, cversion: int, ttl_ms: int) -> bytes:
    txn = CreateTTLTxn(path, b"x", OPEN_ACL, cversion, ttl_ms)
    return entry(counter, Op.CREATE_TTL, txn)


def delete_txn(counter: int, path: str) -> bytes:
    return entry(counter, Op.DELETE, DeleteTxn(path))


def delete_container_txn(
    counter: int, path: str, time_ms: int = 7, session: int = 0
) -> bytes:
    header = TxnHeader(session, 0, BASE_ZXID + counter, time_ms, Op.DELETE_CONTAINER)
    return pack_entry(header, pack(DeleteTxn(path)))


def set_data_txn(counter: int, path: str, version: int, cxid: int = 0) -> bytes:
    return entry(counter, Op.SET_DATA, SetDataTxn(path, b"y", version), cxid=cxid)


def apply_to_model(*entries: bytes) -> Model:
    model = Model()
    for entry in entries:
        model.apply(entry)
    return model


def history_of(*entries: bytes) -> AgreedHistory:
    agreed_history = AgreedHistory()
    for number, entry in enumerate(entries, 1):
        agreed_history.extend((BASE_ZXID + number, entry))
    return agreed_history


# --- the model ----------------------------------------------------------------------


def test_model_and_node_produce_the_same_tree() -> None:
    multi = MultiTxn(
        (
            SubTxn(Op.SET_DATA, pack(SetDataTxn("/a", b"z", 1))),
            SubTxn(Op.DELETE, pack(DeleteTxn("/b"))),
        )
    )
    entries = (
        create_session_txn(),
        create_txn(2, "/a", 1),
        create_txn(3, "/b", 2, ephemeral=True),
        create_txn(4, "/a/q-0000000000", 1, ephemeral=True),
        entry(5, Op.MULTI, multi),
        entry(6, Op.ERROR, ErrorTxn(Err.NO_NODE)),
    )
    tree, model = Tree(), Model()
    for item in (*entries, close_session_txn(7, "/a/q-0000000000")):
        apply(tree, item)
        model.apply(item)
        assert fingerprint(tree) == model.fingerprint, difference(tree, model)
    tree.nodes["/a"].version += 1
    assert fingerprint(tree) != model.fingerprint
    assert "/a: v2" in difference(tree, model)


def test_model_and_node_agree_on_container_and_ttl_cleanup() -> None:
    entries = (
        create_session_txn(),
        create_container_txn(2, "/box", 1),
        create_txn(3, "/box/x", 1),
        create_ttl_txn(4, "/ttl", 2, 10),
        create_txn(5, "/ttl/x", 1),
        delete_txn(6, "/box/x"),
        delete_container_txn(7, "/box"),
        delete_txn(8, "/ttl/x"),
        delete_container_txn(9, "/ttl", 18),
    )
    tree, model = Tree(), Model()
    for entry in entries:
        apply(tree, entry)
        model.apply(entry)
        assert fingerprint(tree) == model.fingerprint, difference(tree, model)
    assert (model.cleaned_count, tree.cleanable_paths) == (2, {})
    tree.cleanable_paths["/box"] = None
    assert fingerprint(tree) != model.fingerprint, "it would be looked at for ever"


@pytest.mark.parametrize(
    ("entries", "reason"),
    [
        (
            [create_txn(2, "/a", 1), set_data_txn(3, "/a", 2)],
            "brings /a to 2, 1 is due",
        ),
        ([set_data_txn(2, "/a", 1)], "is not there"),
        ([create_txn(2, "/a", 1), create_txn(3, "/a", 2)], "which is there"),
        (
            [
                create_txn(2, "/a", 1),
                create_txn(3, "/a/b", 1),
                entry(4, Op.DELETE, DeleteTxn("/a")),
            ],
            "which has children",
        ),
        (
            [create_txn(2, "/a", 1, ephemeral=True), create_txn(3, "/a/b", 1)],
            "below an ephemeral",
        ),
        (
            [create_txn(2, "/q-0000000001", 1), create_txn(3, "/r-0000000001", 2)],
            "Sequence",
        ),
        (
            [create_txn(2, "/q-0000000004", 1), create_txn(3, "/q-0000000003", 2)],
            "Sequence",
        ),
        ([create_txn(2, "/e", 1, ephemeral=True), close_session_txn(3)], "Ephemerals"),
        ([create_txn(2, "/a", 1), close_session_txn(3, "/a")], "Ephemerals"),
        ([create_session_txn(2)], "again"),
        ([close_session_txn(2), set_data_txn(3, "/zookeeper", 1)], "Session death"),
        ([entry(2, Op.DELETE, DeleteTxn("/zookeeper"), OTHER_SESSION)], "never began"),
        (
            [create_container_txn(2, "/box", 1), delete_container_txn(3, "/box")],
            "Cleaner.*0 children",
        ),
        (
            [
                create_container_txn(2, "/b", 1),
                create_txn(3, "/b/x", 1),
                delete_container_txn(4, "/b"),
            ],
            "Cleaner.*1 child",
        ),
        (
            [create_ttl_txn(2, "/t", 1, 10), delete_container_txn(3, "/t", 17)],
            "Cleaner.* 10 ms old",
        ),
        (
            [
                create_ttl_txn(2, "/t", 1, 10),
                delete_container_txn(3, "/t", 99, SESSION),
            ],
            "Cleaner: .* is of",
        ),
        ([create_txn(2, "/a", 1), delete_container_txn(3, "/a", 99)], "Cleaner"),
        (
            [create_txn(2, "/e", 1, ephemeral=True), delete_container_txn(3, "/e", 99)],
            "Cleaner",
        ),
        ([delete_container_txn(2, "/none")], "which is not there"),
        (
            [
                entry(
                    2,
                    Op.MULTI,
                    MultiTxn(
                        (
                            SubTxn(Op.ERROR, pack(ErrorTxn(Err.OK))),
                            SubTxn(Op.ERROR, pack(ErrorTxn(Err.NO_NODE))),
                        )
                    ),
                )
            ],
            "Multi",
        ),
    ],
)
def test_model_rejects_invalid_transactions(entries: list[bytes], reason: str) -> None:
    with pytest.raises(Violation, match=reason):
        apply_to_model(create_session_txn(), *entries)


# --- what one session sees ----------------------------------------------------------


def pending_request(
    op: int, path: str = "/a", *, watch: bool = False, **kwargs: object
) -> PendingRequest:
    defaults: dict[str, object] = {
        "data": None,
        "acked_zxid_at_send": 0,
        "seen": {},
        **kwargs,
    }
    return PendingRequest(5, op, path, watch, **defaults)  # type: ignore[arg-type]


def reply_frame(counter: int, body: bytes = b"", err: int = 0, xid: int = 5) -> bytes:
    return reply(xid, BASE_ZXID + counter, err, body)[4:]


def test_sync_older_than_an_observed_write_is_a_violation() -> None:
    reply_checker = ReplyChecker(history_of(create_session_txn()))
    reply_checker.epoch = 1
    sync_request = pending_request(Op.SYNC, seen={1: BASE_ZXID + 3})
    reply_checker.answer(SESSION, sync_request, reply_frame(3, ustring_bytes("/a")))
    late_checker = ReplyChecker(history_of(create_session_txn()))
    late_checker.epoch = 1
    with pytest.raises(Violation, match="Sync"):
        late_checker.answer(SESSION, sync_request, reply_frame(2, ustring_bytes("/a")))
    deposed_checker = ReplyChecker(
        history_of(create_session_txn())
    )  # its leader cannot know what came after it
    deposed_checker.answer(
        SESSION, pending_request(Op.SYNC, seen={7: 7 << 32 | 3}), reply_frame(2)
    )


def stat(version: int) -> bytes:
    return STAT.pack(0, 0, 0, 0, version, 0, 0, 0, 0, 0, 0)


def test_write_stored_with_different_data_is_a_violation() -> None:
    agreed_history = history_of(
        create_session_txn(), create_txn(2, "/a", 1), set_data_txn(3, "/a", 1, cxid=5)
    )
    ReplyChecker(agreed_history).answer(
        SESSION, pending_request(Op.SET_DATA, data=b"y"), reply_frame(3, stat(1))
    )
    with pytest.raises(Violation, match="not as acked"):
        ReplyChecker(agreed_history).answer(
            SESSION, pending_request(Op.SET_DATA, data=b"z"), reply_frame(3, stat(1))
        )


def test_unjustified_error_reply_is_a_violation() -> None:
    error = entry(3, Op.ERROR, ErrorTxn(Err.NODE_EXISTS), cxid=5)
    agreed_history = history_of(create_session_txn(), create_txn(2, "/a", 1), error)
    body = reply_frame(3, err=Err.NODE_EXISTS)
    ReplyChecker(agreed_history).answer(SESSION, pending_request(Op.CREATE), body)
    with pytest.raises(Violation, match="Refusal"):
        ReplyChecker(agreed_history).answer(
            SESSION, pending_request(Op.CREATE, "/b"), body
        )


def test_partly_failed_multi_is_a_violation() -> None:
    sub_txn = SubTxn(Op.SET_DATA, pack(SetDataTxn("/a", b"y", 1)))
    multi = entry(3, Op.MULTI, MultiTxn((sub_txn, sub_txn._replace(
        record=pack(SetDataTxn("/a", b"y", 2)))),
    ), cxid=5)  # fmt: skip
    agreed_history = history_of(create_session_txn(), create_txn(2, "/a", 1), multi)
    op_result = Op.SET_DATA.to_bytes(4, "big") + b"\0" + bytes(4) + stat(1)
    error = b"\xff\xff\xff\xff\0" + bytes(4) + (-101).to_bytes(4, "big", signed=True)
    end = b"\xff\xff\xff\xff\1" + b"\xff" * 4
    ReplyChecker(agreed_history).answer(
        SESSION, pending_request(Op.MULTI), reply_frame(3, op_result + op_result + end)
    )
    with pytest.raises(Violation, match="Multi"):
        ReplyChecker(agreed_history).answer(
            SESSION, pending_request(Op.MULTI), reply_frame(3, op_result + error + end)
        )


# --- watches ------------------------------------------------------------------------


def watch_checker() -> ReplyChecker:
    """Return a checker with a watch on /a since zxid 2; /a changes at 3 and 4."""
    agreed_history = history_of(
        create_session_txn(),
        create_txn(2, "/a", 1),
        set_data_txn(3, "/a", 1),
        set_data_txn(4, "/a", 2),
    )
    reply_checker = ReplyChecker(agreed_history)
    reply_checker.watch_checker.register("data", "/a", BASE_ZXID + 2, existed=True)
    return reply_checker


def event(counter: int, kind: int = EventType.NODE_DATA_CHANGED) -> bytes:
    return event_frame(kind, "/a", BASE_ZXID + counter)[4:]


def test_a_watch_fires_once_in_order_and_for_the_first_change() -> None:
    reply_checker = watch_checker()
    reply_checker.event(event(3))
    with pytest.raises(Violation, match="nobody waits"):
        reply_checker.event(event(4))
    with pytest.raises(Violation, match="changed before"):
        watch_checker().event(event(4))
    with pytest.raises(Violation, match="did not change"):
        watch_checker().event(event(2))
    with pytest.raises(Violation, match="event 1"):
        watch_checker().event(event(3, EventType.NODE_CREATED))
    with pytest.raises(Violation, match="was shown before the event"):
        watch_checker().observe_zxid(reply_frame(3))


def test_watch_lost_on_reconnect_is_a_violation() -> None:
    reply_checker = watch_checker()
    reply_checker.on_disconnect()
    with pytest.raises(Violation, match="changed unheard"):
        reply_checker.on_watches_set(reply_frame(4))
    checker = watch_checker()
    checker.on_disconnect()
    checker.event(event_frame(EventType.NODE_DATA_CHANGED, "/a", -1)[4:])
    checker.on_watches_set(reply_frame(4))


def test_missed_child_watch_event_is_a_violation() -> None:
    reply_checker = ReplyChecker(
        history_of(create_session_txn(), create_txn(2, "/a", 1))
    )
    reply_checker.watch_checker.register("child", "/", BASE_ZXID + 1, existed=True)
    with pytest.raises(Violation, match="was shown before the event of /,"):
        reply_checker.observe_zxid(reply_frame(2))


# --- sessions -----------------------------------------------------------------------


def sessions(*entries: bytes) -> SessionChecker:
    checker = SessionChecker(apply_to_model(create_session_txn(), *entries))
    checker.proposed(3, create_session_txn(), 1000)
    return checker


def test_early_session_expiry_is_a_violation() -> None:
    checker = sessions()
    checker.expired(3, SESSION, 2200)
    with pytest.raises(Violation, match="after 1199 of 1200 ms"):
        checker.expired(3, SESSION, 2199)
    checker.leader_heard(3, SESSION, 2000)
    with pytest.raises(Violation, match="Session life"):
        checker.expired(3, SESSION, 3000)
    checker.on_start_serving(2, leading=True, now_ms=5000)
    with pytest.raises(Violation, match="n2 expired"):
        checker.expired(2, SESSION, 6000)


def test_learner_ping_that_omits_an_active_session_is_a_violation() -> None:
    checker = sessions()
    checker.on_touch_at_learner(1, SESSION)
    checker.check_ping(1, {SESSION: 1200})
    checker.check_ping(1, {})
    checker.on_touch_at_learner(1, SESSION)
    with pytest.raises(Violation, match="in vain"):
        checker.check_ping(1, {OTHER_SESSION: 1200})


def test_resuming_a_dead_session_or_refusing_a_live_one_is_a_violation() -> None:
    alive = sessions()
    alive.resumed(alive.resume_requested(SESSION), SESSION, 1)
    with pytest.raises(Violation, match="nothing ended it"):
        alive.refused(alive.resume_requested(SESSION), 1)
    alive.proposed(3, close_session_txn(2), 1500)
    alive.refused(alive.resume_requested(SESSION), 1)  # its end is on its way
    closed_checker = sessions(close_session_txn(2))
    closed_checker.refused(closed_checker.resume_requested(SESSION), 1)
    closed_checker.resumed(
        closed_checker.resume_requested(SESSION), SESSION, 0
    )  # by a leader deposed before it ended
    with pytest.raises(Violation, match="Session death"):
        closed_checker.resumed(closed_checker.resume_requested(SESSION), SESSION, 1)


def test_write_from_the_old_connection_of_a_moved_session_is_a_violation() -> None:
    checker = sessions()
    checker.on_session_moved(SESSION, 1, connection=9)
    checker.agreed(TxnHeader(SESSION, 1, BASE_ZXID + 2, 0, Op.SET_DATA), 9)
    checker.agreed(
        TxnHeader(SESSION, 1, BASE_ZXID + 1, 0, Op.SET_DATA), 8
    )  # proposed before
    checker.agreed(
        TxnHeader(SESSION, 1, 2 << 32 | 1, 0, Op.SET_DATA), 8
    )  # another leader
    with pytest.raises(Violation, match="Ownership"):
        checker.agreed(TxnHeader(SESSION, 1, BASE_ZXID + 2, 0, Op.SET_DATA), 8)


# --- Zab ----------------------------------------------------------------------------


def test_a_leader_behind_its_follower_is_illegal() -> None:
    spec = SpecChecker((1, 2, 3))
    for item in (
        EMPTY_RECOVERY,
        events.StateChanged("LOOKING", "LEADING", "elected"),
        events.PhaseChanged("LEADING", "discovery", 0),
    ):
        spec.feed(record(1, item))
    spec.feed(record(1, EpochAcked(2, -1, BASE_ZXID)))  # promised before: not counted
    with pytest.raises(Violation, match="PrimaryIntegrity: n1 ends at 0x0"):
        spec.feed(record(1, EpochAcked(3, 0, BASE_ZXID)))


def test_a_commit_that_a_killed_leader_never_proposed_is_illegal() -> None:
    spec = SpecChecker((1, 2, 3))
    spec.committed[1] = 2, BASE_ZXID + 4
    spec.finish()  # its last proposals may not have been published
    spec.finish({1: BASE_ZXID + 4})
    with pytest.raises(Violation, match="never proposed"):
        spec.finish({1: BASE_ZXID + 3})
