"""The latency metrics of a write's path through the ensemble."""

from node.clients.write_times import WriteTimes
from node.measures import Summary
from node.wire.client import Op
from node.wire.txn import TxnHeader
from tests.support.txns import pack_entry


def txns_at(*times_ms: int) -> list[bytes]:
    """Return transactions that a leader made at these times."""
    return [
        pack_entry(TxnHeader(7, 1, zxid, time_ms, Op.ERROR), b"\0\0\0\0")
        for zxid, time_ms in enumerate(times_ms, 1)
    ]


def latency_summaries(times: WriteTimes) -> dict[str, tuple[int, float]]:
    """Return the count and maximum of each latency summary."""
    summaries = times.summarize().summaries.items()
    return {name: (item.count, item.maximum) for name, item in summaries if item.count}


def test_follower_records_proposal_and_commit_latencies() -> None:
    answered = Summary()
    times = WriteTimes(lambda: 1_040, answered)
    answered.add(3)
    times.applied(txns_at(1_040), 0, is_leader=False)

    times.proposed(list(enumerate(txns_at(1_030, 1_030))))
    answered.add(9)
    times.applied(txns_at(1_000, 1_000, 1_000), 4, is_leader=False)

    assert latency_summaries(times) == {
        "proposal_latency": (2, 10),
        "commit_propagation_latency": (4, 36),
        "propagation_latency": (4, 40),
        "local_write_committed_time_ms": (2, 4),  # one in each run
        "server_write_committed_time_ms": (2, 4),
    }


def test_leader_records_quorum_ack_latency() -> None:
    times = WriteTimes(lambda: 1_040, Summary())
    times.applied(txns_at(1_000), 4, is_leader=True)
    assert latency_summaries(times)["quorum_ack_latency"] == (1, 36)
    assert "commit_propagation_latency" not in latency_summaries(times)


def test_latency_is_not_recorded_when_the_leader_clock_is_ahead() -> None:
    times = WriteTimes(lambda: 1_000, Summary())
    times.proposed(list(enumerate(txns_at(1_001))))
    times.applied(txns_at(1_001), 0, is_leader=False)
    assert set(latency_summaries(times)) == {"server_write_committed_time_ms"}
