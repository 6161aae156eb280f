"""Each of the zxid checker's seven rules detects a planted violation."""

from pathlib import Path

from labctl.core.clients.history import Call, Event, History, ZnodeStat, load
from labctl.core.clients.zxid_order import check
from node.wire.client import Err, EventType, Op
from node.wire.txn import TxnHeader

ALICE_SESSION, BOB_SESSION = 0xA, 0xB
CREATE_CALL = Call(
    *(1, ALICE_SESSION, 1, "create", "/k", 0.0, 1.0),
    order=1,
    zxid=11,
    data="a",
    value="/k",
    stat=ZnodeStat(11, 11, 0, 0, 0, 0, 11),
)
CHANGE_CALL = Call(
    *(2, BOB_SESSION, 1, "set", "/k", 2.0, 3.0),
    order=1,
    zxid=12,
    data="b",
    stat=ZnodeStat(11, 12, 1, 0, 0, 0, 11),
)
READ_CALL = Call(
    *(1, ALICE_SESSION, 2, "get", "/k", 4.0, 5.0),
    order=2,
    zxid=12,
    value="b",
    stat=ZnodeStat(11, 12, 1, 0, 0, 0, 11),
)


def txn(zxid: int, session: int, cxid: int, op: int) -> TxnHeader:
    return TxnHeader(session, cxid, zxid, 0, op)


LOG = [txn(11, ALICE_SESSION, 1, Op.CREATE2), txn(12, BOB_SESSION, 1, Op.SET_DATA)]


def broken_rules(calls: list[Call], log: list[TxnHeader], *events: Event) -> set[str]:
    """Return the numbers of the zxid checker's rules that a history violates."""
    return {problem.split(":")[0] for problem in check(History(calls, events), log)}


def test_valid_history_breaks_no_rule() -> None:
    assert broken_rules([CREATE_CALL, CHANGE_CALL, READ_CALL], LOG) == set()


def test_checker_detects_two_writes_with_one_zxid() -> None:
    duplicate_call = CHANGE_CALL._replace(zxid=11, stat=None)
    assert "rule 1" in broken_rules([CREATE_CALL, duplicate_call], LOG)


def test_checker_detects_a_later_write_with_a_smaller_zxid() -> None:
    late_call = CHANGE_CALL._replace(called=0.1, returned=0.2)
    early_call = CREATE_CALL._replace(called=0.5, returned=0.9)
    assert "rule 2" in broken_rules([early_call, late_call], LOG)


def test_checker_detects_an_impossible_znode_version() -> None:
    assert CREATE_CALL.stat is not None
    bad_call = CHANGE_CALL._replace(stat=CREATE_CALL.stat._replace(mzxid=12, version=2))
    assert broken_rules([CREATE_CALL, bad_call], LOG) == {"rule 3"}


def test_checker_detects_an_impossible_error_code() -> None:
    bad_call = CHANGE_CALL._replace(err=Err.NO_NODE, stat=None)
    assert broken_rules([CREATE_CALL, bad_call], LOG) == {"rule 3"}


def test_checker_detects_a_duplicate_sequence_number() -> None:
    sequential_create = CREATE_CALL._replace(path="/k", flags=2, value="/k0000000000")
    second = sequential_create._replace(
        cxid=2, zxid=12, order=2, called=2.0, returned=3.0, stat=None
    )
    log = [LOG[0], txn(12, ALICE_SESSION, 2, Op.CREATE2)]
    assert "rule 3" in broken_rules([sequential_create, second], log)


def test_checker_detects_a_value_that_was_never_written() -> None:
    assert broken_rules(
        [CREATE_CALL, CHANGE_CALL, READ_CALL._replace(value="z")], LOG
    ) == {"rule 4"}


def test_checker_detects_a_read_your_writes_violation() -> None:
    """Alice reads a value that is older than her own write."""
    own_write = CHANGE_CALL._replace(client=1, session=ALICE_SESSION, cxid=3, order=2)
    old = READ_CALL._replace(cxid=4, order=3, value="a", stat=CREATE_CALL.stat)
    log = [LOG[0], txn(12, ALICE_SESSION, 3, Op.SET_DATA)]
    assert broken_rules([CREATE_CALL, own_write, old], log) == {"rule 4"}


def test_checker_allows_a_stale_read_by_another_session() -> None:
    stale_read = READ_CALL._replace(
        client=3, session=0xC, value="a", zxid=11, stat=CREATE_CALL.stat
    )
    assert broken_rules([CREATE_CALL, CHANGE_CALL, stale_read], LOG) == set()


def test_checker_detects_a_decreasing_zxid() -> None:
    old = READ_CALL._replace(order=3, cxid=3, zxid=11, value="a", stat=CREATE_CALL.stat)
    assert "rule 5" in broken_rules([CREATE_CALL, CHANGE_CALL, READ_CALL, old], LOG)


WATCHING_READ = READ_CALL._replace(
    called=1.1, returned=1.2, zxid=11, value="a", stat=CREATE_CALL.stat, watch=True
)
LATER_READ = READ_CALL._replace(cxid=3, order=4)
WATCH_EVENT = Event(1, ALICE_SESSION, EventType.NODE_DATA_CHANGED, "/k", 3.5, 3)


def test_checker_requires_the_watch_event_before_the_new_data() -> None:
    calls = [CREATE_CALL, WATCHING_READ, CHANGE_CALL, LATER_READ]
    assert broken_rules(calls, LOG, WATCH_EVENT) == set()
    assert broken_rules(calls, LOG) == {"rule 6"}
    assert broken_rules(calls, LOG, WATCH_EVENT._replace(order=5)) == {"rule 6"}
    assert broken_rules(calls, LOG, WATCH_EVENT._replace(path="/other")) == {"rule 6"}


def test_checker_detects_a_lost_acknowledged_write() -> None:
    assert broken_rules([CREATE_CALL, CHANGE_CALL], LOG[:1]) == {"rule 7"}


def test_checker_detects_a_duplicated_write() -> None:
    assert "rule 7" in broken_rules(
        [CREATE_CALL, CHANGE_CALL], [*LOG, txn(13, BOB_SESSION, 1, Op.SET_DATA)]
    )


def test_checker_detects_an_unrequested_write() -> None:
    assert broken_rules([CREATE_CALL], LOG) == {"rule 7"}


def test_an_unanswered_write_may_have_happened_or_not() -> None:
    lost_write = CHANGE_CALL._replace(returned=None, order=-1, zxid=-1, stat=None)
    old = READ_CALL._replace(zxid=11, value="a", stat=CREATE_CALL.stat)
    assert broken_rules([CREATE_CALL, lost_write, READ_CALL], LOG) == set()
    assert broken_rules([CREATE_CALL, lost_write, old], LOG[:1]) == set()
    assert broken_rules([CREATE_CALL, lost_write, READ_CALL], LOG[:1]) == {"rule 4"}


def test_ephemeral_may_disappear_only_when_its_session_closes() -> None:
    own_call = CREATE_CALL._replace(
        flags=1, stat=ZnodeStat(11, 11, 0, 0, ALICE_SESSION, 0, 11)
    )
    no_node_read = Call(
        3, 0xC, 2, "get", "/k", 4.0, 5.0, order=2, err=Err.NO_NODE, zxid=12
    )
    seen = READ_CALL._replace(
        session=0xC, order=1, zxid=11, value="a", stat=own_call.stat
    )
    log = [LOG[0], txn(12, ALICE_SESSION, 0, Op.CLOSE_SESSION)]
    assert broken_rules([own_call, seen, no_node_read], log) == set()
    assert broken_rules([own_call, seen, no_node_read], log[:1]) == {"rule 4"}


def test_history_round_trips_through_a_file(tmp_path: Path) -> None:
    history = History(
        [CREATE_CALL, WATCHING_READ, CHANGE_CALL._replace(names=("x",))], [WATCH_EVENT]
    )
    (tmp_path / "history.jsonl").write_text("".join(history.lines()))
    loaded_history = load(tmp_path / "history.jsonl")
    assert (loaded_history.calls, loaded_history.events) == (
        history.calls,
        history.events,
    )
