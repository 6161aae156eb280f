"""The fixed runs that a student's election must survive, stage by stage."""

from labctl.classroom.assignments.staged.scenario import MEET_ZOOKEEPER, scenario

STAGES = ("agree", "arrive-late", "elect-again", "lose-votes", MEET_ZOOKEEPER)
AGREE, ARRIVE_LATE, ELECT_AGAIN, LOSE_VOTES, _ = STAGES


def _lose(link: str, count: int) -> str:
    return f'cut "{link}" --lose NOTIFICATION --count {count} --out-of-model'


# n5 has n4's vote of round 1 when n1 brings round 2.
_LEFT_OVER_VOTE = (
    "up --nodes 5; kill 2,3,4,5; pause 1; start 4,5; kill 4; resume 1; start 2"
)

_RUNS = (
    scenario(AGREE, "two of two", "up --nodes 2"),
    scenario(AGREE, "three of four", "up --nodes 4"),
    scenario(ARRIVE_LATE, "the third server", "up; restart 1"),
    scenario(ARRIVE_LATE, "two of five", "up --nodes 5; restart 1"),
    scenario(ELECT_AGAIN, "a newer epoch", "up; kill 2; kill 3; start 2; start 3"),
    scenario(ELECT_AGAIN, "a follower returns", 'up; do "create /a 1"; restart 1'),
    scenario(
        ELECT_AGAIN,
        "a newer write",
        'up; kill 3; do "create /a 1"; kill 2; start 3',
    ),
    scenario(
        ELECT_AGAIN,
        "a longer log of an older epoch",
        'up; do --async --later --session-timeout 40s --node 2 "create /a 1"',
        'hold "2->*" --from PROPOSAL; send; kill 2; heal --all; kill 3; start 2',
    ),
    scenario(
        ELECT_AGAIN,
        "the leader is left alone",
        "up; kill 1,3; wait 1s; start 1; start 3; kill leader; start down",
    ),
    scenario(
        ELECT_AGAIN,
        "one leader after another",
        "up --nodes 5; kill leader; kill leader; kill leader; start down",
    ),
    scenario(ELECT_AGAIN, "two of five remain", "up --nodes 5; kill 1,4,5; wait 3s"),
    scenario(ELECT_AGAIN, "a vote is left over", _LEFT_OVER_VOTE),
    scenario(LOSE_VOTES, "both are lost", f"up; {_lose('1-3', 3)}; kill 2"),
    scenario(LOSE_VOTES, "answers are lost", f"up; {_lose('*->3', 3)}; restart 3"),
    scenario(LOSE_VOTES, "the leader is cut off", "up; partition 2 / 1,3; heal --all"),
    scenario(LOSE_VOTES, "hearsay", "up; restart 2; cut 1-3; kill 3"),
    scenario(
        LOSE_VOTES,
        "a vote outlives its candidate",
        "up --nodes 5; kill 2,3,4; kill 5; delay 1-2 300ms; start 2,3",
    ),
    scenario(
        MEET_ZOOKEEPER,
        "it follows",
        "up; kill 2; restart 1; start 2; restart 1",
        nodes="1",
    ),
    scenario(
        MEET_ZOOKEEPER,
        "it leads",
        "up; kill 2; restart 1; start 2; kill 3; start 3",
        nodes="3",
    ),
    scenario(MEET_ZOOKEEPER, "it is joined", "up; kill 2; start 2", nodes="1,2"),
    scenario(MEET_ZOOKEEPER, "it changes rounds", _LEFT_OVER_VOTE, nodes="5"),
    # Each of the rest catches a mistake that passes these: see `make code-mutants`.
    scenario(
        ELECT_AGAIN,
        "an older epoch in a newer round",
        "up; kill 1,2; pause 3; start 1,2; kill 1,2; resume 3; wait 2s; start 1",
    ),
    scenario(
        ELECT_AGAIN,
        "a shorter log asks first",
        'up; kill 3; do "create /a 1"; kill 1,2; start 3; wait 2s; start 1',
    ),
    scenario(LOSE_VOTES, "two candidates ask", "up --nodes 4; kill 3; restart 1"),
    scenario(
        LOSE_VOTES,
        "the majority has a broken link",
        "up --nodes 4; cut 4-1; partition leader / rest",
    ),
    scenario(
        LOSE_VOTES,
        "a vote of an older round",
        f"up --nodes 4; {_lose('2->4', 4)}; kill 1,4; start down",
        "heal --all; kill leader",
    ),
    scenario(
        LOSE_VOTES,
        "votes wait for a paused server",
        'up --nodes 4; pause 2; pause 1; delay "1->*" 50ms',
        "pause 3; resume 1; resume 3",
    ),
    scenario(
        LOSE_VOTES,
        "the leader of five returns",
        'up --nodes 5; delay "1->*" 50ms; heal --all; kill leader; start down',
    ),
    scenario(
        MEET_ZOOKEEPER,
        "a paused leader returns",
        "up --nodes 5; pause 3; resume 3",
        nodes="1,2,3",
    ),
    scenario(
        MEET_ZOOKEEPER,
        "it hears votes for others",
        "up --nodes 5; restart 2; kill leader; kill 5,4,1; start down --together",
        nodes="4",
    ),
    scenario(
        MEET_ZOOKEEPER,
        "it stands while others agree",
        "up --nodes 5; kill leader; start down --together; kill 2,3,5; start 2",
        f"start down; {_lose('2->*', 4)}; partition leader / rest; heal --all",
        nodes="4",
    ),
    scenario(
        MEET_ZOOKEEPER,
        "its changed vote is needed",
        "up --nodes 5; pause 5; kill 2,5,3; pause 4; start 3; heal --all",
        nodes="1",
    ),
    scenario(
        MEET_ZOOKEEPER,
        "it must say that it leads",
        f"up --nodes 5; {_lose('1->5', 3)}; kill leader; kill 2",
        nodes="2,3,5",
    ),
    scenario(
        MEET_ZOOKEEPER,
        "it answers with the leader that it joined",
        "up --nodes 4; pause 4; pause 3; heal --all",
        nodes="1,2,3",
    ),
)

SCENARIOS = tuple(sorted(_RUNS, key=lambda item: STAGES.index(item.stage)))
