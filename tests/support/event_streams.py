"""Event streams as a real lab would write them, for the narrator's tests."""

from collections.abc import Iterator

from node.events import events
from node.events.events import Record

NodeEvents = Iterator[tuple[int, object]]
ElectionDecided = events.ElectionDecided
ElectionStarted = events.ElectionStarted
SyncPlanned = events.SyncPlanned
LOOKING, FOLLOWING, LEADING = "LOOKING", "FOLLOWING", "LEADING"
EPOCH_1 = 0x100000000


class EventStream:
    """Builds a list of event records in time order."""

    def __init__(self) -> None:
        self.records: list[Record] = []
        self.seqs: dict[int, int] = {}

    def at(self, second: float, node: int, *new_events: object) -> None:
        for event in new_events:
            seq = self.seqs[node] = self.seqs.get(node, 0) + 1
            self.records.append(
                Record(
                    id=f"{node}.{seq}",
                    lab="default",
                    node=node,
                    boot=f"b{node}",
                    seq=seq,
                    at_ms=second * 1000,
                    cause=(),
                    src="node/shell/server.py:1",
                    event=event,
                )
            )


def started(sid: int, role: str = "participant") -> events.NodeStarted:
    return events.NodeStarted(
        role, (1, 2, 3), (), 2180 + sid, 8080 + sid, 2000, 10, 5, 100 + sid
    )


def votes_for_itself(
    sid: int, round_: int, zxid: int = 0, epoch: int = 0
) -> ElectionStarted:
    return events.ElectionStarted(round_, sid, zxid, epoch)


def vote_from(sender, leader, round_, zxid=0, epoch=0):
    return events.NotificationReceived(
        sender, LOOKING, round_, leader, zxid, epoch, 2, 0, LOOKING
    )


def election_decided(
    sid: int, leader: int, round_: int, *, how: str = "vote"
) -> ElectionDecided:
    state = LEADING if sid == leader else FOLLOWING
    return events.ElectionDecided(
        state, round_, leader, 0, 0, tuple(sorted({1, leader})), 2, 3, how, 250
    )


def synced(
    leader: int, learner: int, epoch: int, plan: events.SyncPlanned
) -> NodeEvents:
    """Yield (node, event) pairs of one learner's synchronization."""
    yield leader, plan
    yield learner, events.PhaseChanged(FOLLOWING, "synchronization", epoch)
    yield learner, events.SyncReceived(plan.mode, plan.max_committed, plan.learner_last)
    yield learner, events.NewLeaderReceived(epoch)
    yield learner, events.EpochSaved(epoch, FOLLOWING)
    yield leader, events.NewLeaderAcked(learner, epoch)


def serving_events(leader: int, learner: int, epoch: int) -> NodeEvents:
    yield leader, events.LearnerSynced(learner, observer=False)
    yield learner, events.UpToDate(epoch, leader)
    yield learner, events.PhaseChanged(FOLLOWING, "broadcast", epoch)
    yield learner, events.ServingClients(FOLLOWING, epoch)


def diff(sid: int, last: int = 0, reason: str = "same") -> events.SyncPlanned:
    return events.SyncPlanned(sid, "DIFF", reason, last, 0, last, -1, 0)


def first_quorum() -> EventStream:
    """Return a stream in which n1, n2 and n3 start in order, and n2 leads."""
    stream = EventStream()
    stream.at(
        0.0,
        1,
        started(1),
        events.Recovered(-1, 0, 0, 0, 0, torn=False),
        events.ListenerOpened("election", "127.0.0.1", 3888),
        events.StateChanged("", LOOKING, "start"),
        votes_for_itself(1, 1),
        events.PeerUnreachable(2, "127.0.0.1", 3889, "Connection refused"),
        events.PeerUnreachable(3, "127.0.0.1", 3890, "Connection refused"),
        events.NotificationTimedOut(400),
    )
    stream.at(0.60, 2, started(2), events.StateChanged("", LOOKING, "start"))
    stream.at(0.61, 2, votes_for_itself(2, 1), events.ConnectionYielded(3))
    stream.at(0.62, 1, events.PeerConnected(2))
    stream.at(0.62, 2, events.PeerConnected(1))
    stream.at(0.63, 2, events.NotificationSent(1, LOOKING, 1, 2, 0, 0))
    stream.at(
        0.64,
        1,
        events.NotificationReceived(2, LOOKING, 1, 2, 0, 0, 2, 0, LOOKING),
        events.VoteChanged(1, 1, 2, "higher id", 2, 0, 0, 0, 0),
        events.QuorumAgreed(1, 2, (1, 2), 2, 3),
    )
    stream.at(0.65, 2, vote_from(1, 2, 1), events.QuorumAgreed(1, 2, (1, 2), 2, 3))
    _become_leader(stream, 0.85, leader=2, learner=1, epoch=1, plan=diff(1))
    stream.at(1.2, 3, started(3), events.StateChanged("", LOOKING, "start"))
    stream.at(1.21, 3, votes_for_itself(3, 1), election_decided(3, 2, 1, how="join"))
    stream.at(1.22, 3, events.StateChanged(LOOKING, FOLLOWING, "elected"))
    _join(stream, 1.25, leader=2, learner=3, epoch=1, plan=diff(3, EPOCH_1))
    return stream


def leader_killed() -> EventStream:
    """Return a stream in which leader n2 dies, and n3 leads epoch 2."""
    stream = EventStream()
    for sid in (1, 3):
        stream.at(
            0.01,
            sid,
            events.LeaderLost(2, "closed", 9000),
            events.ServingStopped("leader-lost"),
            events.StateChanged(FOLLOWING, LOOKING, "leader-lost"),
            votes_for_itself(sid, 2, EPOCH_1, 1),
            events.PeerUnreachable(2, "127.0.0.1", 3889, "Connection refused"),
        )
    stream.at(
        0.02,
        1,
        vote_from(3, 3, 2, EPOCH_1, 1),
        events.VoteChanged(2, 1, 3, "higher id", 3, EPOCH_1, EPOCH_1, 1, 1),
    )
    stream.at(0.03, 3, vote_from(1, 3, 2, EPOCH_1, 1))
    _become_leader(stream, 0.25, leader=3, learner=1, epoch=2, plan=diff(1, EPOCH_1))
    return stream


def _become_leader(
    stream: EventStream,
    time_s: float,
    *,
    leader: int,
    learner: int,
    epoch: int,
    plan: events.SyncPlanned,
) -> None:
    round_ = epoch
    for sid in (leader, learner):
        state = LEADING if sid == leader else FOLLOWING
        stream.at(time_s, sid, election_decided(sid, leader, round_))
        stream.at(time_s, sid, events.StateChanged(LOOKING, state, "elected"))
    time_s += 0.05
    stream.at(time_s, leader, events.PhaseChanged(LEADING, "discovery", 0))
    stream.at(
        time_s, leader, events.LearnerJoined(learner, observer=False, accepted_epoch=0)
    )
    voter_ids = tuple(sorted((leader, learner)))
    stream.at(time_s, leader, events.EpochProposed(epoch, voter_ids, 2))
    stream.at(time_s, learner, events.EpochAccepted(epoch, leader, already=False))
    time_s += 0.02
    for number, (node, event) in enumerate(synced(leader, learner, epoch, plan)):
        stream.at(time_s + number / 1000, node, event)
    time_s += 0.02
    stream.at(time_s, leader, events.LeaderEstablished(epoch, voter_ids, 2, 3))
    stream.at(time_s, leader, events.ServingClients(LEADING, epoch))
    for number, (node, event) in enumerate(serving_events(leader, learner, epoch)):
        stream.at(time_s + 0.001 + number / 1000, node, event)


def _join(
    stream: EventStream,
    time_s: float,
    *,
    leader: int,
    learner: int,
    epoch: int,
    plan: events.SyncPlanned,
) -> None:
    event_pairs = [
        *synced(leader, learner, epoch, plan),
        *serving_events(leader, learner, epoch),
    ]
    for number, (node, event) in enumerate(event_pairs):
        stream.at(time_s + number / 1000, node, event)
