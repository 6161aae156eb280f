"""Names the situations in which a run has called a student's code.

A situation is what a design could base its decision on, made coarse enough to count.
None of them describes a mistake, so wrong files remain a fair test of the chosen seeds.
"""

from collections import Counter, defaultdict

from node.usercode.replication_lab import FOLLOWER, LEADER
from node.zxid import counter_of, epoch_of

# Ordinary situations that a run reaches only by a long story. The check must have each
# in RUNS_MIN of the runs that earn points.
MISSED_END = "recent begins an epoch, and a follower lacks the end of the one before"
CUT_SYNC = "a follower returns to the leader whose history it did not acknowledge"
HIGHEST_FIRST = "of five servers, the one with the highest accepted epoch reports first"
LONE_MINORITY = "a minority is alone for a minute"
OUTBID = "of five servers, one waits to decide, and then has a vote without a majority"
EVERYDAY = {
    "server-election": (LONE_MINORITY, OUTBID),
    "server-replication": (MISSED_END, CUT_SYNC, HIGHEST_FIRST),
}
RUNS_MIN = 3

# The call that counts toward each of a term's majorities, and the action after it.
_WAITS = (
    ("on_followerinfo", "save_accepted_epoch"),
    ("on_ackepoch", "save_current_epoch"),
    ("on_ackleader", "serve"),
    ("on_ack", None),
)


def _compare(a, b):
    return (a > b) - (a < b)


def _few(items):
    return min(len(items), 2)


class _Leader:
    def __init__(self, call, size, committed):
        self.me, self.term, self.size = call.sid, call.args[0], size
        self.committed = committed  # by any leader of the run
        self.ends = {}  # by follower: its last zxid, as it has reported it
        self.syncs = {}  # by follower: the kind, its log's end, and the leader's
        self.left_at = {}  # by follower: the leader's last zxid at its disconnection
        self.need = size // 2 + 1
        self.waits = list(_WAITS)
        self.steps = {}  # by follower: its latest call
        self.counted = {self.me}  # for the present wait, on the present connection
        self.former = set()  # on an earlier connection
        self.reports = [self.term.accepted_epoch]
        self.applied = [txn.zxid for txn in self.term.recent]
        self.in_flight = []
        self.acks = defaultdict(int)
        self.promised = {self.me}  # afresh, on any connection
        self.was_deserted = False  # by its majority, with writes in flight
        self.applied_before = {}  # by follower: how many, at its latest step

    def situations(self, call):
        method, awaited = call.method, self.waits[0][0]
        sid, *values = call.args
        if method == "on_request":
            yield method, _few(self.in_flight), frozenset(self.steps.values())
            self.in_flight.append(sid.zxid)
            self._recount()
            return
        if method == "on_logged":
            method, sid, values = "on_ack", self.me, [sid]
        yield method, awaited, self._status(sid), _few(self.in_flight)
        yield method, self.was_deserted
        yield from self._observe(method, sid, values)
        missing = self.need - len(self.counted)
        is_waiting = awaited != "on_ack" or self.in_flight
        if is_waiting and method in (awaited, "on_disconnect") and missing in (0, 1):
            moment = method, awaited, missing
            yield *moment, self.size, self._connected(), self.me in self.counted
            yield *moment, self.counted <= self.promised, self._connected() < self.need
            if method == "on_followerinfo":
                rivals = self.term.current_epoch, max(self.reports[1:])
                yield *moment, *(_compare(self.reports[0], rival) for rival in rivals)
            yield from ((*moment, self._status(other)) for other in self.steps)

    def _connected(self):
        return sum(step != "on_disconnect" for step in self.steps.values())

    def _status(self, sid):
        return self.steps.get(sid), sid in self.counted, sid in self.former

    def _observe(self, method, sid, values):
        awaited = self.waits[0][0]
        if method == "on_ack":
            self.acks[sid] = values[0]
            if self.in_flight:
                zxid = self.in_flight[0]
                yield method, _compare(values[0], zxid), epoch_of(zxid - values[0]) > 0
            self._recount()
            return
        yield from self._everyday(method, sid, values)
        self.steps[sid] = method
        since = len(self.applied) - self.applied_before.get(sid, len(self.applied))
        self.applied_before[sid] = len(self.applied)
        yield method, bool(since), since > self.term.window
        if method == "on_disconnect":
            self.acks.pop(sid, None)
            self.former |= self.counted & {sid}
            self.counted.discard(sid)
            if self.in_flight and self._connected() + 1 < self.need:
                self.was_deserted = True
        elif method == awaited:
            self.counted.add(sid)
        if method == "on_followerinfo":
            others = self.reports[0], max(self.reports), max(self.reports) + 1
            yield method, awaited, *(_compare(values[0], epoch) for epoch in others)
            self.reports.append(values[0])
        if method == "on_ackepoch":
            epoch, zxid = values
            self.promised |= set() if epoch == -1 else {sid}
            age = None if epoch == -1 else _compare(epoch, self.term.current_epoch)
            yield method, awaited, age, _compare(zxid, self.term.last_zxid)
            yield method, awaited == "on_ack", self._log(zxid), _few(self.in_flight)

    def _everyday(self, method, sid, values):
        if method == "on_followerinfo" and (self.size, len(self.reports)) == (5, 2):
            lead = self.reports[1] - max(self.reports[0], values[0])
            if lead > 0 and sid not in self.steps:
                yield HIGHEST_FIRST, lead
        if method == "on_ackleader":
            self.syncs.pop(sid, None)
        if method == "on_disconnect":
            self.left_at[sid] = self._end()
        if method != "on_ackepoch":
            return
        zxid = self.ends[sid] = values[1]
        if sid in self.syncs:
            kind, before, goal = self.syncs.pop(sid)
            if before != goal:
                left_at = self.left_at.get(sid)
                yield CUT_SYNC, kind, zxid == before, zxid >= goal
                yield CUT_SYNC, left_at == goal, left_at == self._end()
        first = self.applied[0] if self.applied else 0
        begins_next = (epoch_of(first), counter_of(first)) == (epoch_of(zxid) + 1, 1)
        if begins_next and zxid + 1 in self.committed:
            yield (
                MISSED_END,
                bool(self.term.recent),
                self._end() > self.term.last_zxid,
            )

    def _end(self):
        return max([self.term.last_zxid, *self.applied])

    def _log(self, zxid):
        """Say where a follower's log ends, as seen from the leader's."""
        return (
            zxid == 0,
            _compare(zxid, self._end()),
            zxid in self.applied,
            zxid in self.in_flight,
            bool(self.applied) and zxid > self.applied[0],
            epoch_of(zxid) in map(epoch_of, self.applied),
        )

    def _recount(self):
        oldest = self.in_flight[0] if self.in_flight else float("inf")
        self.counted = {sid for sid, zxid in self.acks.items() if zxid >= oldest}

    def act(self, action):
        if action.name == self.waits[0][1]:
            del self.waits[0]
            self.counted, self.former = {self.me}, set()
        elif action.name == "apply":
            self.applied.append(self.in_flight.pop(0))
            self.committed.add(self.applied[-1])
            self.former = set()
            self._recount()
        elif action.name == "send" and action.args[1] in ("DIFF", "TRUNC", "SNAP"):
            sid, kind, *_ = action.args
            self.syncs[sid] = kind, self.ends[sid], self._end()


class _Follower:
    def __init__(self, call, _size, _committed):
        self.term = call.args[0]
        self.step = self.repair = None
        self.unsynced, self.uncommitted = [], []

    def situations(self, call):
        match call.method, *call.args:
            case "on_leaderinfo", epoch:
                epochs = self.term.accepted_epoch, self.term.current_epoch + 1
                yield call.method, *(_compare(epoch, other) for other in epochs)
            case "on_trunc" | "on_snap", zxid:
                self.repair = call.method, _compare(zxid, self.term.last_zxid)
            case "on_proposal", txn:
                self.unsynced.append(txn.zxid)
                self.uncommitted.append(txn.zxid)
            case "on_logged", zxid:
                self.unsynced = [later for later in self.unsynced if later > zxid]
            case "on_commit", zxid:
                self.uncommitted = [later for later in self.uncommitted if later > zxid]
        yield call.method, self.step, _few(self.unsynced), _few(self.uncommitted)
        yield call.method, self.step, self.repair, bool(self.unsynced)
        if self.unsynced:  # perhaps in the place of txns that were cut off
            yield call.method, self.repair, self.unsynced[0] <= self.term.last_zxid
        if call.method in ("on_newleader", "on_uptodate"):
            self.step = call.method

    def act(self, action):
        if action.args == ("ACKLEADER",):
            self.step = "ACKLEADER"


def _history(vote):
    return vote.peer_epoch, epoch_of(vote.zxid), counter_of(vote.zxid)


def _rank(vote):
    return vote.peer_epoch, vote.zxid, vote.leader


class _Election:
    def __init__(self, call, size, _committed):
        self.me, self.size = call.sid, size
        self.mine = self.vote = call.args[0]
        self.round = 0
        self.has_decided = False
        self.idle_timers = 0  # since the latest vote that arrived
        self.heard = {}  # by sender: its state, round and candidate
        self.timers = {}  # by name: the latest duration
        self.elapsed_ms = Counter()  # by the name of the timer that measures it
        self.outbid = None  # the candidate that had a majority, until the next timer

    def situations(self, call):
        if call.method == "on_timer":
            states = frozenset(state for state, _, _ in self.heard.values())
            yield *call.args, *self._missing(self.vote.leader), states
            yield from self._everyday(*call.args)
            self.idle_timers += 1
            return
        sender, state, round_, vote = call.args
        moment = self.has_decided, state, _compare(round_, self.round)
        yield *moment[:2], "after a silence", self.idle_timers.bit_length() // 3
        message = state, round_, vote.leader
        if before := self.heard.get(sender):
            change = before[0], before[1] == round_, before[2] == vote.leader
            yield *moment, *change, bool(self.idle_timers)
        self.idle_timers = 0
        self.heard[sender] = message
        is_own = self.vote.leader == self.me
        yield *moment, is_own, _compare(_rank(vote), _rank(self.vote))
        if not self.has_decided:
            yield *moment, *map(_compare, _rank(vote)[:2], _rank(self.mine))
            yield tuple(map(_compare, _history(vote), _history(self.mine)))
            yield *moment, vote.leader == sender, vote.leader == self.me, None
            yield *moment, self._missing(vote.leader)

    def _everyday(self, timer):
        self.elapsed_ms[timer] += self.timers[timer]
        if self.elapsed_ms[timer] > 60_000 and len(self.heard) < self.size // 2:
            yield LONE_MINORITY, self.size, len(self.heard), self.vote == self.mine
        if self.outbid and self.size == 5 and self._missing(self.vote.leader)[1]:
            yield OUTBID, self.me, self.outbid
        self.outbid = None

    def _missing(self, leader):
        """Return how many votes a candidate lacks in this round, and in all rounds."""
        rounds = [round_ for _, round_, sid in self.heard.values() if sid == leader]
        counts = rounds.count(self.round), len(rounds)
        return tuple(max(self.size // 2 - count, 0) for count in counts)

    def act(self, action):
        if action.name == "send":
            leader = self.vote.leader
            if action.args[2].leader != leader and not self._missing(leader)[0]:
                self.outbid = leader
            _, self.round, self.vote = action.args
        elif action.name == "set_timer":
            name, ms = action.args
            self.timers[name] = ms
        elif action.name == "decide":
            self.has_decided, self.vote = True, action.args[0]


_BEGINNINGS = {LEADER: _Leader, FOLLOWER: _Follower, "on_start": _Election}


def situations_in(calls, size):
    """Return the situations of a run's calls, on `size` servers."""
    found = set()
    roles = {}
    committed = set()
    for call in calls:
        if call.method in _BEGINNINGS:
            roles[call.sid] = _BEGINNINGS[call.method](call, size, committed)
        elif call.sid in roles:
            role = roles[call.sid]
            found |= {(type(role), *situation) for situation in role.situations(call)}
        for action in call.actions:
            if call.sid in roles:
                roles[call.sid].act(action)
    return found


def everyday_in(situations):
    """Return the names of the everyday situations among these."""
    names = {name for names in EVERYDAY.values() for name in names}
    return names & {situation[1] for situation in situations}


def everyday_counts(runs):
    """Return how many different runs, given as their situations, reach each name."""
    different = set(map(frozenset, runs))
    return Counter(name for situations in different for name in everyday_in(situations))
