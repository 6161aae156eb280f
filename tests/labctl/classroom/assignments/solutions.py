"""Sample student rules: typical mistakes, and correct alternatives to ours."""

from pathlib import Path

from node import rules

VOTE_SIGNATURE = "vote_beats(a, b)"
QUORUM_SIGNATURE = "is_quorum(servers, voters)"
EPOCH_SIGNATURE = "new_epoch(own, reported)"
FOLLOW_SIGNATURE = "may_follow(offered, own)"
SYNC = "sync_mode(last, history)"
COMMIT_SIGNATURE = "commit_point(on_disk, voters)"
EXPIRY_SIGNATURE = "session_expiry(now, timeout, tick)"


def rule_source(signature, expression):
    return f"def {signature}:\n    return {expression}\n"


def vote_rule_ranked_by(key):
    return rule_source(
        VOTE_SIGNATURE, f"({key.replace('X', 'a')}) > ({key.replace('X', 'b')})"
    )


WRONG_RULES = {
    "vote-id-only": vote_rule_ranked_by("X.leader"),
    "vote-no-epoch": vote_rule_ranked_by("X.zxid, X.leader"),
    "vote-no-tie-break": vote_rule_ranked_by("X.peer_epoch, X.zxid"),
    "vote-longest-log": vote_rule_ranked_by("X.zxid % 2**32, X.leader"),
    "vote-or-chain": rule_source(
        VOTE_SIGNATURE,
        "a.peer_epoch > b.peer_epoch or a.zxid > b.zxid or a.leader > b.leader",
    ),
    "vote-or-equal": vote_rule_ranked_by("X.peer_epoch, X.zxid, X.leader").replace(
        ">", ">="
    ),
    "quorum-floor-half": rule_source(
        QUORUM_SIGNATURE, "len(servers) >= len(voters) // 2"
    ),
    "quorum-half": rule_source(QUORUM_SIGNATURE, "len(servers) >= len(voters) / 2"),
    "quorum-two": rule_source(QUORUM_SIGNATURE, "len(servers) >= 2"),
    "quorum-all": rule_source(QUORUM_SIGNATURE, "servers == voters"),
    "epoch-no-plus-one": rule_source(
        EPOCH_SIGNATURE, "max([1, own.accepted, *reported])"
    ),
    "epoch-from-current": rule_source(EPOCH_SIGNATURE, "own.current + 1"),
    "follow-anybody": rule_source(FOLLOW_SIGNATURE, "True"),
    "follow-only-newer": rule_source(FOLLOW_SIGNATURE, "offered > own.accepted"),
    "sync-never-trunc": rule_source(SYNC, "'DIFF' if last >= history[0] else 'SNAP'"),
    "sync-trunc-if-ahead": rule_source(
        SYNC,
        "'TRUNC' if last > history[-1] else 'DIFF' if last >= history[0] else 'SNAP'",
    ),
    "sync-never-snap": rule_source(
        SYNC,
        "'TRUNC' if last not in history"
        " and any(z < last and z >> 32 == last >> 32 for z in history) else 'DIFF'",
    ),
    "commit-first-disk": rule_source(COMMIT_SIGNATURE, "max(on_disk.values())"),
    "commit-all-connected": rule_source(COMMIT_SIGNATURE, "min(on_disk.values())"),
    "commit-median-of-heard": rule_source(
        COMMIT_SIGNATURE, "sorted(on_disk.values())[(len(on_disk) - 1) // 2]"
    ),
    "ack-before-fsync": rule_source("proposal_steps()", "['write', 'ack', 'fsync']"),
    "epoch-before-history": rule_source(
        "newleader_steps()", "['save_epoch', 'write', 'fsync', 'ack']"
    ),
    "ack-before-history": rule_source(
        "newleader_steps()", "['ack', 'write', 'fsync', 'save_epoch']"
    ),
    "ack-before-epoch": rule_source(
        "newleader_steps()", "['write', 'fsync', 'ack', 'save_epoch']"
    ),
    "epoch-of-followers": rule_source(EPOCH_SIGNATURE, "max(reported) + 1"),
    "epoch-lowest": rule_source(EPOCH_SIGNATURE, "min([own.accepted, *reported]) + 1"),
    "follow-from-current": rule_source(FOLLOW_SIGNATURE, "offered >= own.current"),
    "session-rounded-down": rule_source(
        EXPIRY_SIGNATURE, "(now + timeout) // tick * tick"
    ),
    "session-in-ticks": rule_source(EXPIRY_SIGNATURE, "now + timeout * tick"),
}

CORRECT_RULES = {
    "reference": Path(rules.__file__).read_text(encoding="utf-8"),
    "lowest-id-wins": vote_rule_ranked_by("X.peer_epoch, X.zxid, -X.leader"),
    "epoch-plus-ten": rule_source(
        EPOCH_SIGNATURE, "max([own.accepted, *reported]) + 10"
    ),
    "epoch-own-plus-one": rule_source(EPOCH_SIGNATURE, "own.accepted + 1"),
    "always-snap": rule_source(SYNC, "'SNAP'"),
    "session-exact": rule_source(EXPIRY_SIGNATURE, "now + timeout"),
    "casting-vote": rule_source(
        QUORUM_SIGNATURE, "2 * len(servers) + 0.5 * (2 in servers) > len(voters)"
    ),
}

# Each is safe, although it differs from ours in more than a free choice.
UNUSUAL_RULES = {
    "commit-on-half": rule_source(
        COMMIT_SIGNATURE,
        "(sorted(on_disk.values())[::-1] + [0] * 9)[(len(voters) - 1) // 2]",
    ),
    "vote-epoch-start-as-zxid": vote_rule_ranked_by(
        "max(X.zxid, X.peer_epoch << 32), X.leader"
    ),
    "sync-trunc-across-epochs": rule_source(
        SYNC, "'DIFF' if last in history else 'SNAP' if last < history[0] else 'TRUNC'"
    ),
}

# No fixed scenario reaches the inputs on which these are wrong. With each is the harm
# that a scenario built from such an input shows.
RARELY_WRONG_RULES = {
    "quorum-three-at-most": (
        rule_source(QUORUM_SIGNATURE, "len(servers) > min(2, len(voters) // 2)"),
        "conflict",
    ),
    "quorum-more-if-large": (
        rule_source(
            QUORUM_SIGNATURE, "len(servers) > len(voters) // 2 + (len(voters) > 5)"
        ),
        "stalled",
    ),
    "commit-three-at-most": (
        rule_source(
            COMMIT_SIGNATURE,
            "(sorted(on_disk.values())[::-1] + [None] * 9)[min(2, len(voters) // 2)]",
        ),
        "lost",
    ),
    "vote-counter-only": (
        vote_rule_ranked_by("X.peer_epoch, X.zxid % 2**32, X.leader"),
        "lost",
    ),
    "epoch-forgets-own-promise": (
        rule_source(EPOCH_SIGNATURE, "max([own.current, *reported]) + 1"),
        "lost",
    ),
    "follow-near-epochs": (
        rule_source(FOLLOW_SIGNATURE, "0 <= offered - own.accepted <= 4"),
        "cannot-join",
    ),
    "sync-diff-from-just-before": (
        rule_source(
            SYNC, "'DIFF' if last in history or last + 1 == history[0] else 'SNAP'"
        ),
        "lost",
    ),
    "sync-diff-within-epoch": (
        rule_source(
            SYNC,
            "'DIFF' if last in history or len(history) > 1"
            " and history[0] >> 32 << 32 < last < history[0] else 'SNAP'",
        ),
        "cannot-join",
    ),
    "sync-trunc-for-diff": (
        rule_source(SYNC, "'TRUNC' if last > history[0] else 'SNAP'"),
        "lost",
    ),
    "session-capped": (
        rule_source(EXPIRY_SIGNATURE, "now + min(timeout, 20_000)"),
        "session-cut-short",
    ),
}

# Written after the scenarios, to see whether those catch more than they were tuned on.
# A twelfth one, "epoch-lowest" above, was missed and needed a new scenario.
SUBTLY_WRONG_RULES = {
    "vote-id-first": vote_rule_ranked_by("X.leader, X.peer_epoch, X.zxid"),
    "vote-no-zxid": vote_rule_ranked_by("X.peer_epoch, X.leader"),
    "vote-shorter-log": vote_rule_ranked_by("X.peer_epoch, -X.zxid, X.leader"),
    "quorum-one-more": rule_source(
        QUORUM_SIGNATURE, "len(servers) > len(voters) // 2 + 1"
    ),
    "quorum-all-but-one": rule_source(
        QUORUM_SIGNATURE, "len(servers) >= len(voters) - 1"
    ),
    "follow-next-only": rule_source(FOLLOW_SIGNATURE, "offered == own.current + 1"),
    "sync-diff-unless-empty": rule_source(SYNC, "'DIFF' if last else 'SNAP'"),
    "commit-second-highest": rule_source(
        COMMIT_SIGNATURE, "sorted(on_disk.values())[-2] if len(on_disk) > 1 else None"
    ),
    "commit-needs-everyone": rule_source(
        COMMIT_SIGNATURE, "min(on_disk.values()) if set(on_disk) == voters else None"
    ),
    "fsync-before-write": rule_source("proposal_steps()", "['fsync', 'write', 'ack']"),
    "session-one-tick": rule_source(EXPIRY_SIGNATURE, "now + tick"),
}
