"""Checks the form of a student's replication file, without running it."""

from functools import lru_cache

from labctl.base.usercode.classes import checked_methods, has_method
from labctl.base.usercode.source import Source
from node.usercode.parts import REPLICATION
from node.usercode.replication_lab import FOLLOWER, LEADER

METHODS: dict[str, dict[str, tuple[str, ...]]] = {
    LEADER: {
        "__init__": ("self", "lab"),
        "on_followerinfo": ("self", "sid", "accepted_epoch"),
        "on_ackepoch": ("self", "sid", "current_epoch", "last_zxid"),
        "on_ackleader": ("self", "sid"),
        "on_request": ("self", "txn"),
        "on_logged": ("self", "zxid"),
        "on_ack": ("self", "sid", "zxid"),
        "on_disconnect": ("self", "sid"),
    },
    FOLLOWER: {
        "__init__": ("self", "lab"),
        "on_connect": ("self",),
        "on_leaderinfo": ("self", "epoch"),
        "on_trunc": ("self", "zxid"),
        "on_snap": ("self", "zxid"),
        "on_proposal": ("self", "txn"),
        "on_commit": ("self", "zxid"),
        "on_newleader": ("self",),
        "on_logged": ("self", "zxid"),
        "on_uptodate": ("self",),
    },
}


def is_replication(source: Source) -> bool:
    """Return whether a file has a class for Zab's discovery, however it is named."""
    return has_method(source, "on_followerinfo") or has_method(source, "on_leaderinfo")


@lru_cache(maxsize=1)  # a check starts hundreds of servers
def method_lines(source: Source) -> dict[str, int]:
    """Return the line of each `CLASS.METHOD`; CodeError if the lab cannot call one."""
    lines: dict[str, int] = {}
    for role, signatures in METHODS.items():
        methods = checked_methods(source, REPLICATION, role, signatures)
        lines |= {f"{role}.{name}": line for name, line in methods.items()}
    return lines
