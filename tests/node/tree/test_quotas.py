"""Quota usage tracking, enforcement by the leader, and recounting on load."""

import pytest

from node.clients.quota_reports import QuotaReporter
from node.events.service_events import QuotaExceeded
from node.storage.snapshot import file_chunks, load_file
from node.tree.quotas import (
    QuotaViolation,
    format_quota,
    namespace_metrics,
    parse_quota,
)
from node.wire.client import DeleteRequest, Err, Op, SetDataRequest
from tests.node.clients.preparing import Leader, err_of, multi

LIMITS_PATH = "/zookeeper/quota/a/zookeeper_limits"
STATS_PATH = "/zookeeper/quota/a/zookeeper_stats"


def leader_with_quota(limits: bytes, *, enforce_quota: bool = True) -> Leader:
    """Return a leader with /a, /a/x of two bytes, and a quota on /a."""
    leader = Leader(enforce_quota=enforce_quota)
    for path, data in (
        *(("/a", b""), ("/a/x", b"12"), ("/zookeeper/quota/a", b"")),
        *((LIMITS_PATH, limits), (STATS_PATH, b"count=0,bytes=0")),
    ):
        assert err_of(leader.create(path, data=data)) == 0
    leader.commit()
    return leader


def commit_write(leader: Leader, op: int, record: tuple[object, ...]) -> int:
    """Send a write and commit it; return its error code."""
    err = err_of(leader.ask(op, record))
    leader.commit()
    return err


def stats(leader: Leader) -> bytes | None:
    return leader.tree.nodes[STATS_PATH].data


def test_new_quota_counts_existing_znodes() -> None:
    assert stats(leader_with_quota(b"count=9,bytes=-1")) == b"count=2,bytes=2"


def test_quota_usage_tracks_every_change_in_the_subtree() -> None:
    leader = leader_with_quota(b"count=-1,bytes=-1")
    leader.create("/a/y", data=b"345")
    leader.create("/b", data=b"not below")
    leader.commit()
    assert stats(leader) == b"count=3,bytes=5"
    commit_write(leader, Op.SET_DATA, SetDataRequest("/a/x", b"6", -1))
    assert stats(leader) == b"count=3,bytes=4"
    commit_write(leader, Op.SET_DATA, SetDataRequest("/a/x", None, -1))
    commit_write(leader, Op.DELETE, DeleteRequest("/a/y", -1))
    assert stats(leader) == b"count=2,bytes=0"


def test_stat_of_the_quota_stats_znode_is_refreshed() -> None:
    leader = leader_with_quota(b"")
    node = leader.tree.nodes[STATS_PATH]
    before = node.packed_stat()
    leader.create("/a/long", data=b"x" * 1000)
    leader.commit()
    assert node.packed_stat() != before


def test_hard_limit_rejects_and_soft_limit_only_reports() -> None:
    hard_quota_leader = leader_with_quota(
        b"count=-1,bytes=-1=;byteHardLimit=4;countHardLimit=3"
    )
    assert err_of(hard_quota_leader.create("/a/y", data=b"345")) == Err.QUOTA_EXCEEDED
    assert err_of(hard_quota_leader.create("/a/y", data=b"34")) == 0
    hard_quota_leader.commit()
    assert err_of(hard_quota_leader.create("/a/z")) == Err.QUOTA_EXCEEDED
    larger_write = SetDataRequest("/a/y", b"345", -1)
    assert (
        commit_write(hard_quota_leader, Op.SET_DATA, larger_write) == Err.QUOTA_EXCEEDED
    )
    assert [violation.hard for violation in hard_quota_leader.preparer.excesses] == [
        True
    ] * 3

    soft_quota_leader = leader_with_quota(b"count=2,bytes=4")
    assert err_of(soft_quota_leader.create("/a/y", data=b"345")) == 0
    assert soft_quota_leader.preparer.excesses == [
        QuotaViolation("/a", "count", 3, 2, hard=False),
        QuotaViolation("/a", "bytes", 5, 4, hard=False),
    ]


def test_unenforced_quota_only_tracks_usage() -> None:
    leader = leader_with_quota(
        b"count=1,bytes=1=;countHardLimit=1", enforce_quota=False
    )
    assert err_of(leader.create("/a/y")) == 0
    assert leader.preparer.excesses == []
    leader.commit()
    assert stats(leader) == b"count=3,bytes=2"


def test_quota_check_includes_uncommitted_data() -> None:
    leader = leader_with_quota(b"count=-1,bytes=-1=;byteHardLimit=4")
    assert err_of(leader.ask(Op.SET_DATA, SetDataRequest("/a/x", b"1234", -1))) == 0
    same_size_write = SetDataRequest("/a/x", b"4321", -1)
    assert err_of(leader.ask(Op.SET_DATA, same_size_write)) == 0


def test_only_the_nearest_quota_applies() -> None:
    leader = leader_with_quota(b"count=-1,bytes=-1=;countHardLimit=2")
    leader.create("/zookeeper/quota/a/x")
    leader.create("/zookeeper/quota/a/x/zookeeper_limits", data=b"count=5,bytes=5")
    leader.create("/zookeeper/quota/a/x/zookeeper_stats")
    leader.commit()
    assert err_of(leader.create("/a/x/deep")) == 0
    leader.commit()
    assert stats(leader) == b"count=2,bytes=2"
    child_quota_stats = leader.tree.nodes["/zookeeper/quota/a/x/zookeeper_stats"].data
    assert child_quota_stats == b"count=2,bytes=2"
    assert namespace_metrics(leader.tree) == {
        "quota_count_limit_per_namespace": {"a": 2 + 5},
        "quota_count_usage_per_namespace": {"a": 4},
        "quota_bytes_limit_per_namespace": {"a": -1 + 5},
        "quota_bytes_usage_per_namespace": {"a": 4},
    }


def test_deleting_the_limits_znode_removes_the_quota() -> None:
    leader = leader_with_quota(b"count=-1,bytes=-1=;countHardLimit=2")
    assert commit_write(leader, Op.DELETE, DeleteRequest(LIMITS_PATH, -1)) == 0
    assert err_of(leader.create("/a/y")) == 0
    leader.commit()
    assert stats(leader) == b"count=2,bytes=2"


def test_multi_over_quota_is_rejected_entirely() -> None:
    leader = leader_with_quota(b"count=-1,bytes=-1=;byteHardLimit=2")
    larger_write = (Op.SET_DATA, SetDataRequest("/a/x", b"345", -1))
    smaller_write = (Op.SET_DATA, SetDataRequest("/a/x", b"3", -1))
    leader.ask(Op.MULTI, multi(smaller_write, larger_write))
    leader.commit()
    assert leader.tree.nodes["/a/x"].data == b"12"


def test_quota_usage_is_recomputed_on_load() -> None:
    leader = leader_with_quota(b"count=-1,bytes=-1")
    leader.tree.nodes[STATS_PATH].data = b"count=77,bytes=77"
    tree = load_file(b"".join(file_chunks(leader.tree, 0)))
    assert tree.nodes[STATS_PATH].data == b"count=2,bytes=2"
    assert list(tree.quotas) == ["/a"]


@pytest.mark.parametrize(
    "path",
    [
        "/zookeeper/quota/zookeeper_limits",
        "/zookeeper/quota/zookeeper_stats",
        "/zookeeper/quota/zookeeper_limitsX",
    ],
)
def test_limits_znode_without_a_target_path_creates_no_quota(path: str) -> None:
    leader = Leader(enforce_quota=True)
    leader.create(path, data=b"count=0,bytes=0=;countHardLimit=0")
    leader.commit()
    assert leader.tree.quotas == {}
    assert err_of(leader.create("/a")) == 0
    assert commit_write(leader, Op.DELETE, DeleteRequest(path, -1)) == 0


@pytest.mark.parametrize(
    ("data", "numbers"),
    [
        (b"count=4,bytes=5", {"count": 4, "bytes": 5}),
        (
            b"count=4,bytes=5=;countHardLimit=10;byteHardLimit=-1",
            {"count": 4, "bytes": 5, "countHardLimit": 10, "byteHardLimit": -1},
        ),
        (b"count=many,bytes=5", {"bytes": 5}),
        (b"count=" + b"9" * 40, {}),
        (b"\xff\xfe", {}),
        (None, {}),
    ],
)
def test_quota_data_is_parsed_and_invalid_values_are_ignored(
    data: bytes | None, numbers: dict[str, int]
) -> None:
    assert parse_quota(data) == numbers


def test_quota_format_is_readable_by_old_zookeeper_releases() -> None:
    numbers = {"byteHardLimit": 3, "bytes": 2, "count": 1}
    assert format_quota(numbers) == b"count=1,bytes=2=;byteHardLimit=3"
    assert format_quota({}) == b"count=-1,bytes=-1"


def test_first_quota_violation_is_reported_at_once_and_later_ones_batched() -> None:
    reporter = QuotaReporter()
    violation = QuotaViolation("/a", "count", 3, 2, hard=True)
    first = QuotaExceeded("/a", "count", 3, 2, hard=True, writes=1)
    assert reporter.add(violation) == first
    assert [reporter.add(violation) for _ in range(4)] == [None] * 4
    assert reporter.take() == [first._replace(writes=4)]
    assert reporter.add(violation) is None
    assert reporter.take() == [first]
    assert reporter.take() == []
    assert reporter.add(violation) == first
