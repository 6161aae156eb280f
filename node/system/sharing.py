"""Retries file operations on Windows, which cannot rename or delete open files.

The other process (a reader, indexer or virus scanner) usually closes the file soon.
"""

import sys
import time
from collections.abc import Callable
from contextlib import suppress
from typing import TypeVar

T = TypeVar("T")

LOCKS_FILES = sys.platform == "win32"  # whether an open file is in other people's way
_RETRIES = 250 if LOCKS_FILES else 0
_RETRY_DELAY_S = 0.02


def retry_while_in_use(operation: Callable[[], T]) -> T:
    """Do a file operation; wait up to five seconds for others to close the file."""
    for _ in range(_RETRIES):
        with suppress(PermissionError):
            return operation()
        time.sleep(_RETRY_DELAY_S)
    return operation()
