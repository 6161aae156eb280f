"""The address at which `labctl site --serve` is serving a class, for the slides."""

import json
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress

from labctl.core.files.home import home
from labctl.core.files.lock import lock_holder, locked_in_turn
from node.system.folder_lock import LockHeldError

_LOCK = ".site.lock"  # so the address goes with its server, however that ends


@contextmanager
def announcing(link: str) -> Iterator[None]:
    """Make a link known, unless it is empty or another site was served first."""
    with ExitStack() as stack:
        if link:
            with suppress(LockHeldError):
                stack.enter_context(locked_in_turn(home() / _LOCK, link, 0))
        yield


def served_site() -> str:
    """Return the link of the site that is being served, or ""."""
    with suppress(ValueError):
        return str(json.loads(lock_holder(home() / _LOCK))["verb"])
    return ""
