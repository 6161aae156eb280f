"""The runs that a student's rules must survive, as lists of `labctl` commands.

Each directed scenario sets up one situation and targets no particular bug.  It names
servers by role, because a correct rule may break ties differently from ours:

    {A}         the first leader
    {B}, {C}…   its followers; each wins a tie against those before it
"""

from collections.abc import Iterator
from random import Random
from typing import NamedTuple

ROLES = "ABCDEFGHI"
RANDOM_RUNS = 16
_RANDOM_STEPS = 10
_HELD_MESSAGES = ("PROPOSAL", "PROPOSAL", "ACK", "LEADERINFO", "NEWLEADER", "ACKEPOCH")


class Scenario(NamedTuple):
    """A list of commands that tests the student's rules in one situation."""

    name: str
    tests: frozenset[str]  # the rules that decide it
    commands: tuple[str, ...]  # `up` first


def scenario(name: str, tests: str, *lines: str) -> Scenario:
    """Return a scenario; `tests` names rules, and `;` separates commands."""
    commands = [command.strip() for line in lines for command in line.split(";")]
    return Scenario(name, frozenset(tests.split()), tuple(commands))


def deferred_write(node: str, path: str) -> str:
    """Open a session whose write waits for `send`, so that faults can come between."""
    options = "--async --later --session-timeout 40s"
    return f'do {options} --node {node} "create {path} 1"'


def unshared_write(leader: str, path: str) -> str:
    """Return commands for a write that only the leader logs."""
    return f'{deferred_write(leader, path)}; hold "{leader}->*" --from PROPOSAL; send'


def _full_disk_scenarios(syncs: int) -> Iterator[Scenario]:
    """Yield scenarios that fill a follower's disk at each stage of its sync."""
    fill = f"disk {{B}} --full-after {syncs}"
    yield scenario(
        f"a follower that missed a write fails while synchronizing ({syncs})",
        "newleader_steps",
        'up; do "create /a 1"; kill {B}; do "create /b 1"; kill {C}',
        f"{fill}; start {{B}}; kill {{A}}; heal --all; start {{B}},{{C}}",
    )


FIXED_SCENARIOS = (
    scenario(
        "a follower is down, and returns",
        "is_quorum may_follow commit_point sync_mode",
        'up; kill {B}; do "create /a 1"; start {B}',
        'kill {B}; do "create /b 1"; start {B}',
    ),
    scenario(
        "the leader dies while the next in line is behind",
        "vote_beats new_epoch",
        'up; kill {C}; do "create /a 1"; kill {A}; start {C}',
    ),
    scenario(
        "a long old log meets a short new one",
        "vote_beats",
        'up; do "create /a 1" "create /b 1" "create /c 1"; kill {A}',
        'do "create /d 1"; kill {B},{C}; start {A}; start {B}',
    ),
    scenario(
        "the leader is cut off",
        "is_quorum commit_point",
        f'up; {deferred_write("{A}", "/a")}; cut "{{A}}-*" --for 60s; send',
        "heal --all",
    ),
    scenario(
        "a write reaches only the leader, which dies",
        "commit_point is_quorum",
        f"up; {unshared_write('{A}', '/a')}; kill {{A}}",
    ),
    scenario(
        "two of five are down, and a write reaches two of the rest",
        "commit_point",
        f"up --nodes 5; kill {{D}},{{E}}; {deferred_write('{A}', '/a')}",
        'hold "{A}->{C}" --from PROPOSAL; send; kill {A},{B}; start {D},{E}',
    ),
    scenario(
        "one follower is slow",
        "commit_point",
        'up; hold "{A}->{B}" --from PROPOSAL; do --node {A} "create /a 1"',
    ),
    scenario(
        "four servers split in halves",
        "is_quorum commit_point",
        'up --nodes 4; partition {A},{B} / {C},{D}; do --node {A} "create /a 1"',
        'do --node {D} "create /b 1"; heal --all',
    ),
    scenario(
        "five servers split two against three",
        "is_quorum commit_point",
        'up --nodes 5; partition {A},{B} / {C},{D},{E}; do --node {A} "create /a 1"',
        'do --node {E} "create /b 1"; heal --all',
    ),
    scenario(
        "a write reaches two of five servers, which die",
        "commit_point is_quorum",
        f"up --nodes 5; {deferred_write('{A}', '/a')}",
        'hold "{A}->{C},{D},{E}" --from PROPOSAL; send; kill {A},{B}',
    ),
    scenario(
        "a slow disk loses power",
        "proposal_steps",
        'up; kill {C}; disk {B} --fsync-delay 3s; do --node {A} "create /a 1"',
        "crash {B}; kill {A}; heal --all; start {B},{C}",
    ),
    scenario(
        "the old leader returns with a write that nobody else has",
        "sync_mode",
        f"up; {unshared_write('{A}', '/lost')}; kill {{A}}; heal --all; start {{A}}",
    ),
    scenario(
        "the old leader returns after newer writes",
        "sync_mode",
        f"up; {unshared_write('{A}', '/lost')}; kill {{A}}; heal --all",
        'do "create /a 1"; start {A}',
    ),
    scenario(
        "a follower is further behind than the leader remembers",
        "sync_mode",
        'up; kill {B}; do "create /a 1"; restart {A}; kill {A},{C}',
        "start {C},{A}; start {B}",
    ),
    scenario(
        "a leader that began from a snapshot meets an empty follower",
        "sync_mode",
        'up; kill {C}; do "create /a 1"; start {C}; kill {A}; wipe {A}; start {A}',
    ),
    scenario(
        "uncommitted writes of two epochs compete",
        "vote_beats sync_mode",
        f"up; {unshared_write('{A}', '/old')}; kill {{A}}",
        'hold "{C}->*" --from PROPOSAL; do --node {C} "create /new 1"; kill {C}',
        "heal --all; start {A}; kill {A}; start {C}",
    ),
    scenario(
        "a leader dies before its epoch begins",
        "new_epoch may_follow",
        'up; hold "{B}->{C}" --from ACKEPOCH; kill {A}; kill {C}; heal --all',
        "start {A}",
    ),
    scenario(
        "a leader's only follower has missed an epoch",
        "new_epoch",
        f"up; kill {{B}}; {deferred_write('{C}', '/a')}; restart {{A}}; wait 3s",
        'hold "{C}->*" --from PROPOSAL; send; kill {C}; heal --all; start {B}',
        'do "create /b 1"; start {C}',
    ),
    scenario(
        "a client is cut off",
        "session_expiry",
        'up; do --async --session-timeout 5900ms --hold 60m "create -e /lock 1"',
        "cut clients; wait 20s",
    ),
    *_full_disk_scenarios(1),
    *_full_disk_scenarios(2),
    *_full_disk_scenarios(3),
    scenario(
        "a follower fails while it adopts a write that only the leader has",
        "newleader_steps",
        f"up; kill {{C}}; {unshared_write('{A}', '/a')}; kill {{B}}; heal --all",
        "disk {B} --full-after 1; start {B}; kill {A}; heal --all; start {B},{C}",
    ),
    scenario(
        "a follower fails to save its epoch, and a rival has a newer one",
        "newleader_steps",
        f"up; {unshared_write('{A}', '/a')}",
        'hold "{C}->{B}" --from NEWLEADER; kill {A}; kill {B},{C}; heal --all',
        "disk {B} --full-after 3; start {A},{B}; kill {A}; heal --all; start {B},{C}",
    ),
    scenario(
        "late votes lead a server back to a leader with an older epoch",
        "may_follow",
        'up; kill {B}; hold "{A}->{B}"; start {B}; hold "{C}->{B}"; kill {A}',
        'step 0; start {A}; step 10; kill {A}; heal "{A}->{B}"; hold "{C}->{A}"',
        'start {A}; step 10; kill {A}; heal "{C}->{B}"; heal --all',
        'do --node {C} "create /a 1"; kill {C}; start {A}',
    ),
)


def random_scenario(seed: int) -> Scenario:
    """Return a random mix of writes and faults that ends with everything repaired."""
    rng = Random(seed)
    count = rng.choice((3, 3, 3, 4, 5))
    lines = [f"up --nodes {count}"]
    for number in range(_RANDOM_STEPS):
        node = rng.randint(1, count)
        target = rng.choice((str(node), "leader"))
        weights = {
            f'do --node {target} "create /k{number} 1"': 4,
            f"kill {target}": 2,
            f"crash {target}": 2,
            f"start {node}": 2,
            "start down": 2,
            "heal --all": 2,
            f"partition {target} / rest": 1,
            f"disk {node} --fsync-delay 3s": 1,
            f'hold "{target}->*" --from {rng.choice(_HELD_MESSAGES)}': 1,
            f"{unshared_write('leader', f'/k{number}')}; kill leader": 1,
        }
        lines += rng.choices(list(weights), list(weights.values()))
    return scenario(f"random run {seed}", "", *lines, "heal --all", "start down")


RANDOM_SCENARIOS = tuple(random_scenario(seed) for seed in range(1, RANDOM_RUNS + 1))
