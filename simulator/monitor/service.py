"""Checks that the ensemble has at most one working leader, and makes progress."""

from collections.abc import Mapping
from itertools import permutations

from node.server import Server
from node.wire.notification import PeerState
from simulator.monitor.sessions import SessionMonitor
from simulator.monitor.verdict import ReportCallback, Verdict, epoch

STALL_LIMIT_MS = 30_000
_WRITE_LIMIT_MS = 3000
Links = frozenset[tuple[int, int]]  # source, target


class ServiceMonitor:
    """Checks that there is at most one leader, and that a healthy majority has one."""

    def __init__(self, report: ReportCallback, sessions: SessionMonitor) -> None:
        self.report = report
        self.sessions = sessions
        self.strict = False  # for servers that run a student's rules
        self.since_ms: dict[Verdict, float] = {}  # conditions that hold, and since when

    def check_leaders(self, serving_servers: Mapping[int, Server]) -> None:
        """Report two leaders that can both commit.

        A deposed leader that has not noticed yet does not count: it has no followers.
        """
        leaders_with_quorum = []
        for sid, leader in serving_servers.items():
            if leader.peer.state is not PeerState.LEADING:
                continue
            followers = _followers(sid, serving_servers)
            if leader.membership.quorum.agrees([sid, *followers]):
                leaders_with_quorum.append(sid)
        if len(leaders_with_quorum) > 1:
            self.report(Verdict("two-leaders", tuple(leaders_with_quorum[:2])))

    def check_progress(
        self, healthy: Mapping[int, Server], impaired: Links, now_ms: float
    ) -> None:
        """Report a connected majority of healthy servers in which none is serving.

        If `strict`, servers must also join, writes commit and silent sessions expire.
        """
        limits_ms: dict[Verdict, int] = {}
        if idle_sids := _idle_majority(healthy, impaired):
            limits_ms[Verdict("stalled", idle_sids)] = STALL_LIMIT_MS
        for sid, server in healthy.items():
            is_leading = server.peer.state is PeerState.LEADING and server.peer.serving
            if self.strict and is_leading:
                self.sessions.check_expiry(server, now_ms)
                limits_ms |= _progress_limits_ms(sid, healthy, impaired)
        self.since_ms = {key: self.since_ms.get(key, now_ms) for key in limits_ms}
        for verdict, limit_ms in limits_ms.items():
            if now_ms - self.since_ms[verdict] >= limit_ms:
                self.report(verdict)

    def check_starts(self, voters: frozenset[int], refusing_sids: set[int]) -> None:
        """Report voters that refuse to start on their data, if that loses quorum."""
        if voters and 2 * len(voters - refusing_sids) <= len(voters):
            self.report(Verdict("cannot-start", tuple(sorted(voters & refusing_sids))))


def _followers(sid: int, servers: Mapping[int, Server]) -> list[int]:
    """Return the servers that follow this one in its epoch, itself included."""
    own_epoch = epoch(servers[sid])
    return [
        other
        for other, server in servers.items()
        if server.peer.leader == sid and epoch(server) == own_epoch
    ]


def _progress_limits_ms(
    sid: int, healthy: Mapping[int, Server], impaired: Links
) -> dict[Verdict, int]:
    """Return the pending commits and joins under leader `sid`, with limits in ms.

    A commit is pending once a healthy majority has logged the write. A server that has
    accepted a newer epoch is not expected to join.
    """
    leader = healthy[sid]
    committed = leader.peer.history.committed_zxid
    holder_sids = [
        other
        for other in _followers(sid, healthy)
        if healthy[other].peer.serving
        and healthy[other].peer.history.last_zxid > committed
        and impaired.isdisjoint({(sid, other), (other, sid)})
    ]
    limits_ms = {}
    if 2 * len(holder_sids) > len(leader.config.voters):
        limits_ms[Verdict("write-stuck", (sid,), zxid=committed)] = _WRITE_LIMIT_MS
    for other, server in healthy.items():
        may_join = not impaired and server.peer.history.accepted_epoch <= epoch(leader)
        if may_join and not server.peer.serving:
            limits_ms[Verdict("cannot-join", (other,))] = STALL_LIMIT_MS
    return limits_ms


def _idle_majority(healthy: Mapping[int, Server], impaired: Links) -> tuple[int, ...]:
    for sid, server in healthy.items():
        quorum = server.membership.committed.quorum
        if quorum.groups is not None or (server.peer.serving and sid in quorum.voters):
            continue
        voters = sorted(quorum.voters & healthy.keys())
        group = [v for v in voters if impaired.isdisjoint([(sid, v), (v, sid)])]
        # Counted here, because the server's own rule may be wrong.
        if 2 * len(group) <= len(quorum.voters):
            continue
        connected = impaired.isdisjoint(permutations(group, 2))
        idle = not any(healthy[voter].peer.serving for voter in group)
        # A server outside the group that has a fault may keep winning their votes.
        is_misled = any(healthy[v].peer.leader not in (None, *group) for v in group)
        if connected and idle and not is_misled:
            return tuple(group)
    return ()
