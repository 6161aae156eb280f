"""Validation of znode paths.

Reads are not checked: a malformed path just does not exist. Based on ZooKeeper's
PathUtils.
"""

import re

# Control characters, surrogates with the private area, and the specials at the end of
# the plane; Java counts in UTF-16 units, so characters beyond it are pairs of
# surrogates and are rejected as well.
_FORBIDDEN_IN_PATH = re.compile(
    "[\x00-\x1f\x7f-\x9f\ud800-\uf8ff\ufff0-\uffff\U00010000-\U0010ffff]"
)


def is_valid(path: str) -> bool:
    """Return whether a path is absolute and has no illegal parts or characters."""
    if path == "/":
        return True
    if path[:1] != "/" or path[-1] == "/":
        return False
    if not (path.isascii() and path.isprintable()) and _FORBIDDEN_IN_PATH.search(path):
        return False
    # Most paths can skip the check of each part.
    if "//" not in path and "/." not in path:
        return True
    return not any(part in ("", ".", "..") for part in path[1:].split("/"))
