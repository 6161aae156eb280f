"""Checks leadership: at most one working leader, and one whenever a quorum is up."""

from collections.abc import Mapping
from itertools import permutations

from node.server import Server
from node.wire.notification import PeerState
from simulator.monitor.verdict import Report, Verdict, epoch

STALLED_MS = 30_000
Links = frozenset[tuple[int, int]]  # source, target


class ServiceMonitor:
    """Checks that there is at most one leader, and that a healthy majority has one."""

    def __init__(self, report: Report) -> None:
        self.report = report
        self.waiting: tuple[int, ...] = ()  # a healthy majority without a leader
        self.waiting_since_ms = 0.0

    def check_leaders(self, serving: Mapping[int, Server]) -> None:
        """Report two leaders that can both commit.

        A deposed leader that has not noticed yet cannot: its followers have left.
        """
        can_commit = []
        for sid, leader in serving.items():
            followers = [
                other
                for other, server in serving.items()
                if (server.peer.leader, epoch(server)) == (sid, epoch(leader))
            ]
            is_leading = leader.peer.state is PeerState.LEADING
            if is_leading and leader.membership.quorum.agrees([sid, *followers]):
                can_commit.append(sid)
        if len(can_commit) > 1:
            self.report(Verdict("two-leaders", tuple(can_commit[:2])))

    def check_progress(
        self, healthy: Mapping[int, Server], impaired: Links, now_ms: float
    ) -> None:
        """Report a connected majority of healthy servers in which none is serving."""
        waiting = _idle_majority(healthy, impaired)
        if waiting != self.waiting:
            self.waiting = waiting
            self.waiting_since_ms = now_ms
        elif waiting and now_ms - self.waiting_since_ms >= STALLED_MS:
            self.report(Verdict("stalled", waiting))

    def check_starts(self, voters: frozenset[int], refusing: set[int]) -> None:
        """Report voters that refuse to start on their data, if that loses quorum."""
        if voters and 2 * len(voters - refusing) <= len(voters):
            self.report(Verdict("cannot-start", tuple(sorted(voters & refusing))))


def _idle_majority(healthy: Mapping[int, Server], impaired: Links) -> tuple[int, ...]:
    for sid, server in healthy.items():
        quorum = server.membership.committed.quorum
        voters = sorted(quorum.voters & healthy.keys())
        group = [v for v in voters if not {(sid, v), (v, sid)} & impaired]
        connected = impaired.isdisjoint(permutations(group, 2))
        idle = not any(healthy[voter].peer.serving for voter in group)
        # A server outside the group that has a fault may keep winning their votes.
        misled = any(healthy[v].peer.leader not in (None, *group) for v in group)
        quorate = 2 * len(group) > len(quorum.voters)  # the server's rule may be wrong
        if quorum.groups is None and quorate and connected and idle and not misled:
            return tuple(group)
    return ()
