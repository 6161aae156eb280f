"""Sample student rules: typical mistakes, and correct alternatives to ours."""

from pathlib import Path

from node import rules

VOTE = "vote_beats(a, b)"
QUORUM = "is_quorum(servers, voters)"
EPOCH = "new_epoch(own, reported)"
FOLLOW = "may_follow(offered, own)"
SYNC = "sync_mode(last, history)"
COMMIT = "commit_point(on_disk, voters)"
EXPIRY = "session_expiry(now, timeout, tick)"


def file(signature, expression):
    return f"def {signature}:\n    return {expression}\n"


def ranked_by(key):
    return file(VOTE, f"({key.replace('X', 'a')}) > ({key.replace('X', 'b')})")


WRONG_RULES = {
    "vote-id-only": ranked_by("X.leader"),
    "vote-no-epoch": ranked_by("X.zxid, X.leader"),
    "vote-no-tie-break": ranked_by("X.peer_epoch, X.zxid"),
    "vote-longest-log": ranked_by("X.zxid % 2**32, X.leader"),
    "vote-or-chain": file(
        VOTE, "a.peer_epoch > b.peer_epoch or a.zxid > b.zxid or a.leader > b.leader"
    ),
    "vote-or-equal": ranked_by("X.peer_epoch, X.zxid, X.leader").replace(">", ">="),
    "quorum-floor-half": file(QUORUM, "len(servers) >= len(voters) // 2"),
    "quorum-half": file(QUORUM, "len(servers) >= len(voters) / 2"),
    "quorum-two": file(QUORUM, "len(servers) >= 2"),
    "quorum-all": file(QUORUM, "servers == voters"),
    "epoch-no-plus-one": file(EPOCH, "max([1, own.accepted, *reported])"),
    "epoch-from-current": file(EPOCH, "own.current + 1"),
    "follow-anybody": file(FOLLOW, "True"),
    "follow-only-newer": file(FOLLOW, "offered > own.accepted"),
    "sync-never-trunc": file(SYNC, "'DIFF' if last >= history[0] else 'SNAP'"),
    "sync-trunc-if-ahead": file(
        SYNC,
        "'TRUNC' if last > history[-1] else 'DIFF' if last >= history[0] else 'SNAP'",
    ),
    "sync-never-snap": file(
        SYNC,
        "'TRUNC' if last not in history"
        " and any(z < last and z >> 32 == last >> 32 for z in history) else 'DIFF'",
    ),
    "commit-first-disk": file(COMMIT, "max(on_disk.values())"),
    "commit-all-connected": file(COMMIT, "min(on_disk.values())"),
    "commit-median-of-heard": file(
        COMMIT, "sorted(on_disk.values())[(len(on_disk) - 1) // 2]"
    ),
    "ack-before-fsync": file("proposal_steps()", "['write', 'ack', 'fsync']"),
    "epoch-before-history": file(
        "newleader_steps()", "['save_epoch', 'write', 'fsync', 'ack']"
    ),
    "ack-before-history": file(
        "newleader_steps()", "['ack', 'write', 'fsync', 'save_epoch']"
    ),
    "ack-before-epoch": file(
        "newleader_steps()", "['write', 'fsync', 'ack', 'save_epoch']"
    ),
    "epoch-of-followers": file(EPOCH, "max(reported) + 1"),
    "epoch-lowest": file(EPOCH, "min([own.accepted, *reported]) + 1"),
    "follow-from-current": file(FOLLOW, "offered >= own.current"),
    "session-rounded-down": file(EXPIRY, "(now + timeout) // tick * tick"),
    "session-in-ticks": file(EXPIRY, "now + timeout * tick"),
}

CORRECT_RULES = {
    "reference": Path(rules.__file__).read_text(encoding="utf-8"),
    "lowest-id-wins": ranked_by("X.peer_epoch, X.zxid, -X.leader"),
    "epoch-plus-ten": file(EPOCH, "max([own.accepted, *reported]) + 10"),
    "epoch-own-plus-one": file(EPOCH, "own.accepted + 1"),
    "always-snap": file(SYNC, "'SNAP'"),
    "session-exact": file(EXPIRY, "now + timeout"),
    "casting-vote": file(
        QUORUM, "2 * len(servers) + 0.5 * (2 in servers) > len(voters)"
    ),
}

# Written after the scenarios, to see whether those catch more than they were tuned on.
# A twelfth one, "epoch-lowest" above, was missed and needed a new scenario.
HARD_TO_BREAK = {
    "vote-id-first": ranked_by("X.leader, X.peer_epoch, X.zxid"),
    "vote-no-zxid": ranked_by("X.peer_epoch, X.leader"),
    "vote-shorter-log": ranked_by("X.peer_epoch, -X.zxid, X.leader"),
    "quorum-one-more": file(QUORUM, "len(servers) > len(voters) // 2 + 1"),
    "quorum-all-but-one": file(QUORUM, "len(servers) >= len(voters) - 1"),
    "follow-next-only": file(FOLLOW, "offered == own.current + 1"),
    "sync-diff-unless-empty": file(SYNC, "'DIFF' if last else 'SNAP'"),
    "commit-second-highest": file(
        COMMIT, "sorted(on_disk.values())[-2] if len(on_disk) > 1 else None"
    ),
    "commit-needs-everyone": file(
        COMMIT, "min(on_disk.values()) if set(on_disk) == voters else None"
    ),
    "fsync-before-write": file("proposal_steps()", "['fsync', 'write', 'ack']"),
    "session-one-tick": file(EXPIRY, "now + tick"),
}
