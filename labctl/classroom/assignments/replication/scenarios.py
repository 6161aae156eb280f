"""The fixed runs that a student's replication must survive, stage by stage.

The election is the lab's own, so `up` makes n2 the leader of two or three servers, and
n3 of four or five. Among equal histories, the highest id leads next.
"""

from labctl.classroom.assignments.rules.scenarios import deferred_write, unshared_write
from labctl.classroom.assignments.staged.scenario import (
    MEET_ZOOKEEPER,
    Scenario,
    scenario,
)

STAGES = ("shake-hands", "broadcast", "catch-up", "change-leaders", MEET_ZOOKEEPER)
SHAKE_HANDS, BROADCAST, CATCH_UP, CHANGE_LEADERS, _ = STAGES


def _writes(sid: int, names: str) -> str:
    """Prepare a write for each letter, which `send` then starts all at once."""
    return "; ".join(deferred_write(str(sid), f"/{name}") for name in names)


def _hold(link: str, message: str) -> str:
    return f'hold "{link}" --from {message}'


def _slow(sids: object, delay: str = "1s") -> str:
    return f"disk {sids} --fsync-delay {delay}"


_UP = "up --patient"  # no timeout ends a held write, or hides a forgotten one
_WRITE_A, _WRITE_B, _WRITE_C = (f'do "create /{name} 1"' for name in "abc")
_LONE_WRITE = unshared_write("2", "/a")
# n3 saves a snapshot when it begins to lead, and then restarts from that.
_FORGET_RECENT = "restart 2; restart 3"
_SHARED_FSYNC = (
    f"{_UP}; kill 3; {_writes(2, 'abcd')}; {{slow}}; send; wait 4s; heal --all"
)
_JOIN_DURING_WRITES = (
    f"{_UP}; {_WRITE_C}; kill 3; {_writes(2, 'ab')}; {_hold('1->2', 'ACK')}; send;"
    " start 3; heal --all"
)
_OLD_LEADER_RETURNS = f"{_UP}; {_LONE_WRITE}; kill 2; heal --all; start 2"
_OLD_LEADER_RETURNS_LATE = (
    f"{_UP}; {_LONE_WRITE}; kill 2; heal --all; {_WRITE_B}; start 2"
)
_ABSENCES = (
    f"{_UP}; kill 1; {_WRITE_A}; start 1; kill 1; {_WRITE_B}; start 1; {_WRITE_C}"
)

_HANDSHAKES = {
    "two of two": f"{_UP} --nodes 2",
    "three servers": f"{_UP}; restart 1; kill 2; start 2",
    "three of four": f"{_UP} --nodes 4",
    "five at once": f"{_UP} --nodes 5; kill 3",
    "a follower knows a higher epoch": (
        f"{_UP}; {_hold('1->3', 'ACKEPOCH')}; kill 2; kill 3; heal --all; start 2"
    ),
    "the leader knows a higher epoch": f"{_UP}; kill 1; restart 2; kill 2,3; start 1,3",
    "a follower reports twice": (
        f"{_UP} --nodes 5; {_hold('2,4->5', 'FOLLOWERINFO')}; kill 3; restart 1;"
        " heal --all"
    ),
    "a follower promises and reconnects": (
        f"{_UP} --nodes 5; {_hold('2,4->5', 'ACKEPOCH')}; kill 3;"
        f" {_hold('1->5', 'ACKEPOCH')}; restart 1; heal 5-2; heal 5-4; heal --all"
    ),
    "a follower acknowledges twice": (
        f"{_UP} --nodes 5; {_hold('5->2,4', 'NEWLEADER')}; kill 3; restart 1;"
        " heal --all"
    ),
    "a follower acknowledges and reconnects": (
        f"{_UP} --nodes 5; {_hold('5->2,4', 'NEWLEADER')}; kill 3;"
        f" {_hold('1->5', 'ACKEPOCH')}; restart 1; heal 5-2; heal 5-4; heal --all"
    ),
}
_BROADCASTS = {
    "one write after another": f"{_UP}; {_WRITE_A}; kill 3; {_WRITE_B}",
    "the leader's disk is slow": _SHARED_FSYNC.format(slow=_slow(2)),
    "the follower's disk is slow": _SHARED_FSYNC.format(slow=_slow(1)),
    "the others commit first": (
        f'up; {_slow(1)}; do --node 2 "create /a 1"; heal --all; wait 2s; {_slow(2)};'
        f" {_WRITE_B}; heal --all; wait 2s; kill 3; {_WRITE_C}"
    ),
    "two of four have a write": (
        f"{_UP} --nodes 4; {_writes(1, 'ab')}; {_hold('3->2,4', 'PROPOSAL')}; send;"
        " heal --all"
    ),
}
_CATCH_UPS = {
    "a follower misses writes": f"{_ABSENCES}; restart 1",
    "the history meets a slow disk": (
        f"{_UP}; {_WRITE_A}; kill 1; {_WRITE_B}; {_slow(1)}; start 1; heal --all"
    ),
    "a joining follower makes no majority": (
        f"{_UP} --nodes 5; {_writes(3, 'a')}; kill 4,5; {_hold('3->1,2', 'PROPOSAL')};"
        " send; start 4; heal --all"
    ),
    "a follower joins during writes": _JOIN_DURING_WRITES,
    "writes commit before a follower's promise": (
        f"{_UP}; {_writes(2, 'a')}; kill 1; {_hold('1->2', 'ACKEPOCH')}; start 1; send;"
        " heal --all"
    ),
    "writes commit while the history is on its way": (
        f"{_UP}; {_writes(2, 'a')}; kill 1; {_WRITE_B}; {_hold('2->1', 'NEWLEADER')};"
        " start 1; send; heal --all"
    ),
    "a write is on disk before NEWLEADER arrives": (
        f"{_UP}; {_writes(2, 'a')}; kill 1; {_hold('2->3', 'PROPOSAL')}; send;"
        f" {_hold('2->1', 'NEWLEADER')}; start 1; heal 2-1"
    ),
    "a write waits for a follower that is joining": (
        f"{_UP}; {_writes(2, 'a')}; kill 1; {_hold('2->3', 'PROPOSAL')};"
        f" {_hold('1->2', 'ACK')}; start 1; send; heal 2-1"
    ),
    "the leader remembers no txn": (
        f"{_UP}; kill 1; {_WRITE_A}; {_FORGET_RECENT}; start 1"
    ),
    "the leader remembers too few txns": (
        f"{_UP}; {_WRITE_A}; kill 1; {_WRITE_B}; {_FORGET_RECENT}; {_WRITE_C}; start 1"
    ),
    "the leader remembers too few for an empty log": (
        f"{_UP}; kill 1; {_WRITE_A}; {_FORGET_RECENT}; {_WRITE_B}; start 1"
    ),
    "an empty follower joins during writes": (
        f"{_UP}; kill 3; {_writes(2, 'a')}; {_hold('1->2', 'ACK')}; send; {_slow(3)};"
        " start 3; heal --all"
    ),
}
_LEADER_CHANGES = {
    "the old leader has a write of its own": f"{_OLD_LEADER_RETURNS}; {_WRITE_B}",
    "the old leader has also missed writes": _OLD_LEADER_RETURNS_LATE,
    "a follower has a longer log": (
        f"{_UP}; {_LONE_WRITE}; {_hold('1->3', 'ACKEPOCH')}; kill 2; start 2;"
        " heal --all"
    ),
    "a promise is repeated": (
        f"{_UP}; {_hold('*->3', 'ACKEPOCH')}; kill 2; start 2; kill 1; heal 1-3;"
        " start 1; heal --all"
    ),
    "a leader offers an older epoch": (
        f"{_UP} --nodes 5; {_hold('5->2,4', 'LEADERINFO')}; kill 3; kill 4,5;"
        " start 5; kill 1,5; heal --all; start 3,4; start 1"
    ),
    "a follower has a newer epoch": (
        f"{_UP} --nodes 5; {_hold('5->2,4', 'NEWLEADER')}; kill 3; kill 1,5;"
        f" heal --all; {_hold('2->4', 'ACKEPOCH')}; start 3; start 1; heal --all"
    ),
    "a longer log of an older epoch": (
        f"{_UP}; {_LONE_WRITE}; kill 2; heal --all; kill 3; start 2; {_WRITE_B}"
    ),
    "the new leader has a write of its own": (
        f"{_UP}; {_LONE_WRITE}; crash all; heal --all; start 1,2; {_WRITE_B}"
    ),
    "an epoch's only write is dropped": (
        f"{_UP}; {_WRITE_A}; kill 2; {_hold('3->1', 'PROPOSAL')}; {_WRITE_B};"
        f" kill 3; heal --all; start 2; start 3; {_WRITE_C}"
    ),
    "a follower returns with a write in flight": (
        f"{_UP} --nodes 5; {_writes(3, 'a')}; {_hold('3->2,4,5', 'PROPOSAL')}; send;"
        f" kill 1; {_hold('3->1', 'PROPOSAL')}; start 1; heal 3-2; heal --all"
    ),
    "a follower returns before the leader's fsync": (
        f"{_UP}; {_writes(2, 'a')}; {_slow(2, '3s')}; send; restart 1; heal --all"
    ),
    "the power fails during recovery": (
        f"{_UP}; {_WRITE_A}; kill 1; {_WRITE_B}; {_hold('3->1', 'NEWLEADER')}; crash 2;"
        f" start 1; crash 1,3; heal --all; start 1,2; {_WRITE_C}; start 3"
    ),
}
_MEETINGS = {  # with the servers that run the file
    "it follows with a slow disk": (_SHARED_FSYNC.format(slow=_slow(1)), "1"),
    "it leads with a slow disk": (_SHARED_FSYNC.format(slow=_slow(2)), "2"),
    "it leads a follower that joins": (_JOIN_DURING_WRITES, "2"),
    "it joins during writes": (_JOIN_DURING_WRITES, "3"),
    "it is sent a SNAP and a DIFF": (_ABSENCES, "1"),
    "it is sent a TRUNC": (f"{_OLD_LEADER_RETURNS}; {_WRITE_B}", "2"),
    "it repairs the old leader": (_OLD_LEADER_RETURNS_LATE, "3"),
}
JAVA_LEADER = Scenario(MEET_ZOOKEEPER, "it joins a Java leader", ())  # needs no lab

SCENARIOS = (
    *(scenario(SHAKE_HANDS, *item) for item in _HANDSHAKES.items()),
    *(scenario(BROADCAST, *item) for item in _BROADCASTS.items()),
    *(scenario(CATCH_UP, *item) for item in _CATCH_UPS.items()),
    *(scenario(CHANGE_LEADERS, *item) for item in _LEADER_CHANGES.items()),
    *(
        scenario(MEET_ZOOKEEPER, name, commands, nodes=nodes)
        for name, (commands, nodes) in _MEETINGS.items()
    ),
    JAVA_LEADER,
)


def _power_cut(slow: int, other: int) -> str:
    """Return a run in which one of two servers loses a write before its fsync."""
    return (
        f"{_UP}; {_writes(other, 'a')}; kill 3; {_slow(slow, '3s')}; send;"
        f" crash {slow}; kill {other}; heal --all; start {slow},3"
    )


_MINORITY_DIES = (f"{_UP}; {_LONE_WRITE}; kill 2", _power_cut(2, 1))
_HISTORY_NEVER_ARRIVES = (
    f"{_UP}; {_LONE_WRITE}; kill 1,3; heal --all;"
    f" {_hold('2->1', 'DIFF')}; start 1; kill 2; heal --all; start 3"
)


def _history_is_cut_short(fault: str) -> str:
    """Return a run in which a follower that lacks a write meets the only other copy."""
    return (
        f"{_UP}; {_WRITE_A}; kill 1; {_WRITE_B}; kill 3; {fault}; start 1; kill 2;"
        " heal --all; start 1,3"
    )


# By kind of mistake: the runs that may turn it into a lost write.
HARMFUL_RUNS = {
    "ack-early": (_power_cut(1, 2),),
    "commit-early": _MINORITY_DIES,
    "commit-unlogged": _MINORITY_DIES,
    "apply-uncommitted": (_power_cut(2, 1),),
    "leader-serves-early": (_HISTORY_NEVER_ARRIVES,),
    "epoch-early": (_history_is_cut_short(_hold("2->1", "PROPOSAL")),),
    "history-not-durable": (_history_is_cut_short("disk 1 --full-after 2"),),
}
