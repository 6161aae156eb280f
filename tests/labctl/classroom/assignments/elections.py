"""Students' elections, right and wrong."""

from pathlib import Path

FOLDER = Path(__file__).parents[3] / "data" / "elections"


def _read(kind):
    paths = sorted((FOLDER / kind).glob("*.txt"))
    return {path.stem: path.read_text("utf-8") for path in paths}


RIGHT = _read("right")
EAGER = RIGHT["eager"]
JOINS = "if leads and self.is_majority(len(backers)):"
RANK = "(vote.peer_epoch, vote.zxid, vote.leader)"
ON_BALLOT = "self.settled.pop(sender, None)"


def edited(*changes):
    """Return the eager election with pairs of old and new text."""
    source = EAGER
    for old, new in zip(changes[::2], changes[1::2], strict=True):
        assert old in source, old
        source = source.replace(old, new, 1)
    return source


def line_of(source, code):
    return source[: source.index(code)].count("\n") + 1


RIGHT["leaders-word"] = edited(JOINS, "if leads:")
RIGHT["no-wait"] = edited(
    'self.lab.set_timer("finalize", 200)',
    "self.finish(self.vote)",
    "        backers =",
    "        if self.decided:\n            return\n        backers =",
)

# Its leader never sees it vote, only follow.
FOLLOWS_AT_ONCE = edited(
    ON_BALLOT, "self.finish(vote); return self.lab.send(sender, round, vote)"
)

# Each with the stage at which it must fail, and the kind of failure.
WRONG = {
    "half": (edited("count > len", "count >= len"), "agree", "no-majority"),
    "only-zxids": (edited(RANK, "vote.zxid"), "agree", "vote-flood"),
    "silent-after": (
        edited('if state == "LOOKING":', "if False:"),
        "arrive-late",
        "left-out",
    ),
    "one-word": (
        edited(JOINS, "if vote.leader != self.lab.me:"),
        "arrive-late",
        "no-majority",
    ),
    "only-ids": (edited(RANK, "vote.leader"), "elect-again", "older-vote"),
    "no-zxid": (
        edited(RANK, "(vote.peer_epoch, vote.leader)"),
        "elect-again",
        "older-vote",
    ),
    "zxid-first": (
        edited(RANK, "(vote.zxid, vote.peer_epoch, vote.leader)"),
        "elect-again",
        "older-vote",
    ),
    "old-ballots": (
        edited(
            "self.ballots = {}", "", "self.mine =", "self.ballots = {}; self.mine ="
        ),
        "elect-again",
        "mixed-rounds",
    ),
    "no-timer": (
        edited('self.lab.set_timer("resend", 400)', ""),
        "lose-votes",
        "no-leader",
    ),
    "no-rounds": (
        edited("self.round + 1", "1", "if self.dec", "round = 1\n        if self.dec"),
        "meet-zookeeper",
        "no-leader",
    ),
    "lowest-id": (
        edited("zxid, vote.leader)", "zxid, -vote.leader)"),
        "meet-zookeeper",
        "vote-flood",
    ),
}
# Earlier versions of the right files. Their first line is "# STAGE KIND".
for _name, _source in _read("wrong").items():
    WRONG[_name] = (_source, *_source.split()[1:3])
WRONG["made-up-votes"] = (
    WRONG["like-raft-no-history"][0]
    .replace("term, vote)\n", "term, self.mine._replace(leader=sender))\n")
    .replace("vote == self.mine", "vote.leader == self.lab.me and self.mine"),
    "elect-again",
    "older-vote",
)

# By the run that catches it: a right file, its old and new text, and the failure.
RARELY_WRONG = {
    "an older epoch in a newer round": (
        "backs-off",
        "max(self.mine, vote, key=rank)",
        "vote",
        "older-vote",
    ),
    "a shorter log asks first": ("like-raft", " v.zxid", "", "older-vote"),
    "two candidates ask": (
        "like-raft",
        "(*history(vote), sender) > (*history(self.voted), self.voted.leader)",
        "sender > self.voted.leader",
        "older-vote",
    ),
    "the majority has a broken link": (
        "backs-off",
        "self.votes = {}  # a new election",
        "",
        "no-majority",
    ),
    "a vote of an older round": (
        "backs-off",
        "round < self.round",
        "False",
        "mixed-rounds",
    ),
    "a paused leader returns": (
        "ticking",
        'elif state == "LOOKING"',
        "else",
        "vote-flood",
    ),
    "it hears votes for others": (
        "like-raft",
        "vote == self.mine == self.voted",
        "True",
        "no-majority",
    ),
    "votes wait for a paused server": (
        "like-raft",
        " or term < self.term",
        "",
        "mixed-rounds",
    ),
    "the leader of five returns": (
        "like-raft",
        "None\n        self.term += 1",
        "None\n        self.term -= 1",
        "error",
    ),
    "it stands while others agree": (
        "like-raft",
        "vote == self.mine ==",
        "self.mine ==",
        "no-majority",
    ),
    "its changed vote is needed": (
        "backs-off",
        "= vote\n                self.tell_all()",
        "= vote",
        "no-leader",
    ),
    "it must say that it leads": (
        "like-raft",
        "decide(self.mine)",
        "decide(self.mine); return",
        "no-leader",
    ),
    "it answers with the leader that it joined": (
        "backs-off",
        ", self.vote = True, vote",
        " = True",
        "left-out",
    ),
}
