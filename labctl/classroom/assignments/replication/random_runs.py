"""Random runs of a student's Zab.

Nearly every mistake is a step taken too soon, and shows only while a leader is one
server short of a majority. So a run stalls a write or a handshake at that point, lets
servers leave and return meanwhile, and then removes the obstacles one by one.
"""

from collections import defaultdict
from collections.abc import Callable, Generator, Sequence

from labctl.classroom.assignments.replication.scenarios import (
    BROADCAST,
    CATCH_UP,
    CHANGE_LEADERS,
    SHAKE_HANDS,
)
from labctl.classroom.assignments.rules.scenarios import deferred_write
from labctl.classroom.assignments.rules.trial import nodes_of
from labctl.classroom.assignments.staged.lab import CodeLab
from labctl.classroom.assignments.staged.random_run import (
    Commands,
    RandomRun,
    listed,
    without,
)
from labctl.classroom.assignments.staged.scenario import Scenario

# Chosen for the variety of their situations by tests/mutation/assignments/seeds.py.
SEEDS: dict[str, tuple[int, ...]] = {
    "shake-hands": (20, 2, 27, 30, 5, 328, 384, 312),
    "broadcast": (8, 16, 9),
    "catch-up": (30, 7, 28, 6, 2, 305, 403, 351, 406, 373, 306),
    "change-leaders": (
        61, 154, 111, 76, 243, 64, 21, 172, 265, 124, 131, 73, 51, 244, 278, 105, 279,
        177, 86, 24, 215, 168, 314, 313,
    ),
    "meet-zookeeper": (10, 7, 1),
}  # fmt: skip

# An obstacle is a slow disk, or the message from which a link is held.
_SLOW_DISK = "fsync"
_TO_LEADER = ("FOLLOWERINFO", "ACKEPOCH", "ACK")  # the first ACK is ACKLEADER
_HANDSHAKE = (*_TO_LEADER, "LEADERINFO", "NEWLEADER", "UPTODATE")
_NEW_EPOCH = (*_TO_LEADER, "LEADERINFO", "ACKEPOCH", "NEWLEADER", _SLOW_DISK)
_SYNC = ("NEWLEADER", "PROPOSAL", "COMMIT", "ACK", _SLOW_DISK, _SLOW_DISK)
_WRITE = ("PROPOSAL", "PROPOSAL", "ACK", _SLOW_DISK)
_FSYNC_DELAYS = ("300ms", "2s", "5s")
_BURST = "load --mix r0w100 --rate 1000 --for 500ms"  # more than `lab.recent` holds


def _has_timeouts(stage: str, seed: int | None) -> bool:
    """Timeouts would end most stalls too soon, but a partition needs them."""
    return stage not in (SHAKE_HANDS, BROADCAST, CATCH_UP) and (seed or 0) % 7 == 3


def _wastes_epochs(seed: int | None) -> bool:
    """One run in eleven; drawing a number instead would change every other run."""
    return (seed or 0) % 11 == 10


class ReplicationRandomRun(RandomRun):
    """A few stalls, of the kinds that its stage covers."""

    def __init__(self, lab: CodeLab, scenario: Scenario) -> None:
        super().__init__(lab, scenario)
        self._is_obstructed = False
        self._held: list[str] = []  # links
        self._ranks: dict[int, tuple[int, int, int]] = {}  # in an election, by server

    @staticmethod
    def up_options(stage: str, seed: int) -> Sequence[str]:
        """Return the options of the run's `up`, besides its size."""
        return () if _has_timeouts(stage, seed) else ("--patient",)

    def __iter__(self) -> Commands:
        """Yield each command once the one before it has been played."""
        for episode in self._episodes():
            yield from episode()
        yield "heal --all"
        if self.stage != BROADCAST and self.down:
            if self.stage != SHAKE_HANDS and self.happens(0.6):
                yield from self.write()
            yield from self.start(self.down)
        if self.stage != SHAKE_HANDS and self.happens(0.3):
            yield from self._write_on_bare_majority()

    def _episodes(self) -> Sequence[Callable[[], Commands]]:
        writes, handshake = self._stall_writes, self._stall_handshake
        has_timeouts = _has_timeouts(self.stage, self.seed)
        if self.is_everyday and self.stage != BROADCAST and not has_timeouts:
            return self._everyday_episodes()
        if self.stage == SHAKE_HANDS:
            return [handshake] * self.rng.choice((1, 2))
        if self.stage in (BROADCAST, CATCH_UP):
            return [writes]
        if has_timeouts:
            return [self._split_during_writes] * 2
        if _wastes_epochs(self.seed):
            return [self._waste_epochs, handshake]
        if self.happens(0.04):  # it takes as long as several other runs
            return [self._outrun_handshakes]
        plans = (
            [writes, handshake],
            [writes, handshake],
            [writes, handshake, writes],
            [writes, handshake, handshake],
            [handshake, handshake],
        )
        return self.rng.choice(plans)

    def _everyday_episodes(self) -> Sequence[Callable[[], Commands]]:
        reports = [self._waste_epochs, self._report_in_turn]
        if self.stage == SHAKE_HANDS:
            return reports
        plans = [[self._miss_epochs], [self._miss_epochs, self._interrupt_sync]]
        if self.stage != CATCH_UP:
            plans += [reports, [self._stall_writes, self._interrupt_sync]]
        return self.rng.choice(plans)

    # --- episodes -------------------------------------------------------------------

    def _stall_writes(self) -> Commands:
        yield from self._restore_service()
        if leader := self.leader:
            free = yield from self._send_writes(leader)
            # A follower that has logged a write in flight returns with a conflict.
            yield from self._stir(leader, [] if self.stage == CATCH_UP else free)

    def _split_during_writes(self) -> Commands:
        yield from self._restore_service()
        if leader := self.leader:
            yield from self._send_writes(leader)
            yield from self.partition()
            yield from self.write()

    def _outrun_handshakes(self) -> Commands:
        """Let a bare majority commit a burst, while the others stall as they join."""
        if leader := self.leader:
            followers = without(self.sids, [leader])
            late = self.rng.sample(followers, len(self.sids) - self.lab.majority)
            yield from self._stop(late)
            for sid in late:
                yield from self._obstruct(leader, [sid], self.rng.choice(_HANDSHAKE))
            yield from self.start(late)
            yield _BURST

    def _waste_epochs(self) -> Commands:
        """Let the next leader die with epochs that few followers have heard of."""
        followers = without(self.sids, [self.leader])
        members = self.rng.sample(followers, self.lab.majority)
        successor = max(members)
        uninformed = self.rng.choice(sorted(members)[:-1]) if self.is_everyday else "*"
        yield f'hold "{successor}->{uninformed}" --from LEADERINFO'
        yield from self._stop(without(self.sids, members))
        for _ in range(self.rng.choice((0, 1, 1))):
            yield f"restart {successor}"
        yield from self._stop([successor])
        yield "heal --all"

    def _report_in_turn(self) -> Commands:
        """Complete a bare majority, whose followers report in any order."""
        newcomer = min(self.down)  # the last successor would lead again
        *followers, successor = sorted([*self.running, newcomer])
        self.rng.shuffle(followers)
        yield f'hold "*->{successor}" --from FOLLOWERINFO'
        yield f"start {newcomer}"
        yield from (f'heal "{sid}->{successor}"' for sid in followers)

    def _miss_epochs(self) -> Commands:
        """Keep a follower away while the others write, and restart from snapshots."""
        if self.happens(0.8):
            yield from self.write()
        yield from self._stop([self.rng.choice(without(self.sids, [self.leader]))])
        for _ in range(self.rng.choice((0, 1, 2, 2))):
            if self.happens(0.8):
                yield from self.write()
            yield f"restart {listed(self.running)}"
        if self.happens(0.6):
            yield from self.write()

    def _interrupt_sync(self) -> Commands:
        """Let a follower die with a part of the history; it returns as the run ends."""
        if (leader := self.leader) and self.down:
            sid = self.rng.choice(self.down)
            yield from self._obstruct(leader, [sid], self.rng.choice(_SYNC))
            yield f"start {sid}"
            if self.happens(0.4):
                yield from self.write()
            yield from self._stop([sid])

    def _stall_handshake(self) -> Commands:
        """Replace the leader, and hold up its successor at one of the steps."""
        if self.happens(0.25):
            yield from self.delay()
        majority = self.lab.majority
        nodes = nodes_of(self.lab)
        leaders = [sid for sid, node in nodes.items() if node.peer.leader == sid]
        candidates = self.sids
        if len(leaders) == 1 and self.happens(0.6):
            candidates = without(self.sids, leaders)
        size = self.rng.randint(majority, len(candidates))
        members = self.rng.sample(candidates, size)
        survivors = without(members, [*self.down, *leaders])
        if len(leaders) == 1 and leaders[0] in members and self.happens(0.5):
            survivors = leaders  # it steps down when it is left alone
        victims = without(self.running, survivors)
        self._note_ranks()
        voters = survivors if len(survivors) >= majority else members
        successor = max(voters, key=self._ranks.__getitem__)
        followers = without(members, [successor])
        free, blocked = followers[: majority - 2], followers[majority - 2 :]
        yield from self._obstruct(successor, blocked, self.rng.choice(_NEW_EPOCH))
        yield from self._stop(victims)
        yield from self.start(without(members, survivors))
        yield from self._stir(successor, free)

    # --- their parts ----------------------------------------------------------------

    def _write_on_bare_majority(self) -> Commands:
        """Make a write depend on each follower that is left, however it has joined."""
        spare = len(self.running) - self.lab.majority
        if (leader := self.leader) and spare > 0:
            followers = without(self.running, [leader])
            yield from self._stop(self.rng.sample(followers, spare))
            yield from self.write()

    def _restore_service(self) -> Commands:
        if self._is_obstructed:
            self._is_obstructed = False
            self._held.clear()
            yield "heal --all"
        if self.down and (not self.leader or self.happens(0.5)):
            yield from self.start(self.down)

    def _send_writes(self, leader: int) -> Generator[str, None, list[int]]:
        """Send writes that lack one disk; return the followers that log them."""
        if self.happens(0.25):
            yield from self.delay()
        followers = without(self.running, [leader])
        spare = len(self.running) - self.lab.majority
        if spare > 0 and (self.stage == CATCH_UP or self.happens(0.5)):
            yield from self._stop(self.some(followers, spare))
        for _ in range(self.rng.choice((1, 1, 2, 3))):
            yield deferred_write(str(leader), self.new_path())
        followers = without(self.running, [leader])
        self.rng.shuffle(followers)
        free_count = self.lab.majority - 2
        if self.happens(0.3):
            free_count += 1
            yield from self._obstruct(leader, [leader], _SLOW_DISK)
        blocked: defaultdict[str, list[int]] = defaultdict(list)
        obstacles = self.rng.choices(_WRITE, k=2)
        for sid in followers[free_count:]:
            blocked[self.rng.choice(obstacles)].append(sid)
        for obstacle, sids in blocked.items():
            yield from self._obstruct(leader, sids, obstacle)
        yield "send"
        return followers[:free_count]

    def _stir(self, leader: int, free: Sequence[int]) -> Commands:
        """Let followers reconnect during a stall, and then end it link by link."""
        if self.stage != BROADCAST:
            for _ in range(self.rng.choice((0, 1, 1, 2, 2))):
                yield from self._reconnect(leader, free)
        if self.stage == CHANGE_LEADERS and self._held and self.happens(0.2):
            yield from self._lose_follower_as_stall_ends(leader)
        for _ in range(self.rng.choice((0, 1, 1, 2))):
            if self._held:
                yield f'heal "{self._held.pop(self.rng.randrange(len(self._held)))}"'
            else:
                yield "wait 3s"  # for a slow disk
        if self.stage != SHAKE_HANDS and self.happens(0.2):
            yield from self.write()

    def _lose_follower_as_stall_ends(self, leader: int) -> Commands:
        """A paused leader learns both at once, before it can give up its majority."""
        nodes = nodes_of(self.lab)
        serving = [sid for sid, node in nodes.items() if node.peer.serving]
        if leader in serving and (followers := without(serving, [leader])):
            yield f"pause {leader}"
            yield from self._stop([self.rng.choice(followers)])
            self._held.clear()
            yield "heal --all"

    def _reconnect(self, leader: int, free: Sequence[int]) -> Commands:
        """Start or restart a follower, often with an obstacle in its handshake."""
        candidates = [*without(self.sids, [leader]), *(*free, *self.down) * 2]
        is_bare = leader == self.leader and len(self.running) <= self.lab.majority
        sid = self.rng.choice(self.down if is_bare and self.down else candidates)
        yield from self._stop(without([sid], self.down))
        if self.happens(0.7):
            obstacles = _HANDSHAKE if self.stage == SHAKE_HANDS else _HANDSHAKE + _SYNC
            yield from self._obstruct(leader, [sid], self.rng.choice(obstacles))
        yield f"start {sid}"

    def _obstruct(self, leader: int, sids: Sequence[int], obstacle: str) -> Commands:
        self._is_obstructed = True
        if obstacle == _SLOW_DISK:
            yield f"disk {listed(sids)} --fsync-delay {self.rng.choice(_FSYNC_DELAYS)}"
            return
        link = "{sid}->{leader}" if obstacle in _TO_LEADER else "{leader}->{sid}"
        self._held += [link.format(sid=sid, leader=leader) for sid in sids]
        links = link.format(sid=listed(sids), leader=leader)
        yield f'hold "{links}" --from {obstacle}'

    def _stop(self, sids: Sequence[int]) -> Commands:
        if sids:
            self._note_ranks()
            yield f"{self.rng.choice(('kill', 'kill', 'crash'))} {listed(sids)}"

    def _note_ranks(self) -> None:
        for sid, node in nodes_of(self.lab).items():
            history = node.peer.history
            self._ranks[sid] = history.current_epoch, history.last_zxid, sid
