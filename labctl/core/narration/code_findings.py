"""What a recording shows of a student's code: failures, early steps, and their harm."""

from collections.abc import Iterator, Sequence

from labctl.base.i18n.text import Text
from labctl.core.events.divergence import recorded_mismatches
from labctl.core.events.lab_events import GuaranteeBroken
from labctl.core.events.log_comparison import (
    Spans,
    spans_contain,
    spans_up_to,
    subtract_spans,
)
from labctl.core.narration.guarantees import verdict_line
from labctl.core.narration.student_replication import step_facts, zxids_text
from labctl.core.narration.timeline import Timeline
from node.events.events import (
    LeaderEstablished,
    NodeStarted,
    Record,
    TxnsProposed,
    UpToDate,
)
from node.events.service_events import CodeFailed, ReplicationCodeStep
from node.zxid import make_zxid, show


def code_failures(records: Sequence[Record]) -> dict[int, CodeFailed]:
    """Return, by server, the failure that stopped it, unless it has started since."""
    failures = {}
    for record in records:
        if isinstance(record.event, CodeFailed):
            failures[record.node] = record.event
        elif isinstance(record.event, NodeStarted):
            failures.pop(record.node, None)
    return failures


def code_problems(timeline: Timeline) -> list[Text]:
    """Return the early steps and the harm of a student's Zab, and then the advice."""
    file = timeline.at(timeline.end).replication_file
    if not file:
        return []
    records = timeline.recording.records
    lines = [*_early_steps(timeline), *harms(timeline)]
    events = (record.event for record in records)
    lines += [verdict_line(e) for e in events if isinstance(e, GuaranteeBroken)]
    if lines or recorded_mismatches(records):
        lines.append(Text("replication.check", {"file": file}))
    return [*_unapplied(timeline), *lines]


def _unapplied(timeline: Timeline) -> Iterator[Text]:
    """Say who has logged the oldest request that a student's leader has not applied."""
    cluster = timeline.at(timeline.end)
    leader = cluster.leader()
    if leader is None or not leader.replication_file:
        return
    zxid = max(leader.log.last_committed, make_zxid(leader.epoch, 0)) + 1
    events = (r.event for r in timeline.recording.records if r.node == leader.sid)
    if any(isinstance(e, TxnsProposed) and e.first <= zxid <= e.last for e in events):
        peers = cluster.peers.values()
        nodes = tuple(p.sid for p in peers if spans_contain(p.log.logged, zxid))
        key = "replication.unapplied" if nodes else "replication.unapplied.unlogged"
        yield Text(key, {"sid": leader.sid, "zxid": show(zxid), "nodes": nodes})


def harms(timeline: Timeline) -> list[Text]:
    """Describe the first lost transactions, and the first that only a follower kept.

    A leader's history has no zxid between the end of its log and its new epoch.
    """
    gaps: dict[tuple[int, int], tuple[int, int]] = {}  # by leader and epoch
    found: dict[str, Text] = {}
    for number, record in enumerate(timeline.recording.records, start=1):
        sid, event = record.node, record.event
        if not isinstance(event, LeaderEstablished | UpToDate):
            continue
        cluster = timeline.at(number)
        peer = cluster.peers[sid]
        is_java = record.src.endswith(".java")  # only its vote shows its log
        if isinstance(event, LeaderEstablished) and peer.ballots.decided:
            last = peer.ballots.decided.zxid if is_java else peer.log.last
            gap = gaps[sid, event.epoch] = last, make_zxid(event.epoch, 0)
            key, spans = "replication.lost", _between(cluster.agreed, *gap)
        elif isinstance(event, UpToDate) and not is_java:
            gap = gaps.get((event.leader, event.epoch), (0, 0))
            key, spans = "replication.stray", _between(peer.log.logged, *gap)
        else:
            continue
        if spans:
            params = {**event._asdict(), "sid": sid, "which": zxids_text(*spans[0])}
            found.setdefault(key, Text(key, params))
    return list(found.values())


def _between(spans: Spans, after: int, last: int) -> Spans:
    return subtract_spans(spans_up_to(spans, last), ((0, after),))


def _early_steps(timeline: Timeline) -> Iterator[Text]:
    """Yield the latest ACK before its fsync, and `apply` without a majority's word."""
    cluster = timeline.at(timeline.end)
    latest: dict[str, Record] = {}
    for record in _steps(timeline, "ACK"):
        if not record.event.on_disk:
            latest["replication.early.ack"] = record
    need = cluster.need
    for record in _steps(timeline, "apply"):
        if len(_confirmers(record)) < need:
            latest["replication.early.apply"] = record
    for key, record in latest.items():
        step = record.event
        params = {"sid": record.node, "place": record.src, "facts": step_facts(step)}
        yield Text(key, {**params, "which": zxids_text(step.first, step.last)})


def confirmations(timeline: Timeline, zxids: Sequence[int]) -> dict[int, list[int]]:
    """Return who had confirmed each zxid when the student's leader applied it."""
    return {
        zxid: _confirmers(record)
        for record in _steps(timeline, "apply")
        for zxid in zxids
        if record.event.first <= zxid <= record.event.last
    }


def _confirmers(record: Record) -> list[int]:
    own = [record.node] if record.event.on_disk else []
    return sorted([*own, *record.event.acked])


def _steps(timeline: Timeline, action: str) -> Iterator[Record]:
    for record in timeline.recording.records:
        event = record.event
        if isinstance(event, ReplicationCodeStep) and event.action == action:
            yield record
