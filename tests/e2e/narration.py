"""Finds events in a command's narration."""

import re

from tests.support.messages import says


def assert_in_order(narration: str, *patterns: str) -> None:
    """Assert that the narration matches these regular expressions, in this order."""
    index = 0
    for pattern in patterns:
        match = re.compile(pattern).search(narration, index)
        assert match, (
            f"not told after {narration[:index][-80:]!r}: {pattern}\n{narration}"
        )
        index = match.end()


def shows_sync(narration: str, sid: int, *modes: str) -> bool:
    """Return whether the leader syncs a server in one of these modes, or in any."""
    return any(
        says(narration, key, sid=sid, mode=mode)
        for key in ("SyncPlanned", "SyncPlanned.with-txns")
        for mode in modes or ("DIFF", "TRUNC", "SNAP")
    )
