"""Refuses what a recipe may not use, with the reason and an alternative."""

from typing import NoReturn

from labctl.base.i18n.text import Text
from labctl.classroom.assignments.recipes.runtime.process import current

KAZOO_RECIPES = (
    *("Lock", "ReadLock", "WriteLock", "Semaphore", "Election", "Counter", "Party"),
    *("ShallowParty", "Barrier", "DoubleBarrier", "Queue", "LockingQueue"),
    *("NonBlockingLease", "MultiNonBlockingLease", "SetPartitioner"),
)
# Modules that cannot be imported, and why.
REFUSED_MODULES = {
    **dict.fromkeys(("asyncio", "concurrent", "multiprocessing"), "concurrency"),
    **dict.fromkeys(
        ("_thread", "gevent", "eventlet", "signal", "sched"), "concurrency"
    ),
    "datetime": "clock",
    "secrets": "random",
}
_SESSION_METHODS = ("start", "stop", "restart", "close", "KazooClient()", "set_hosts")


def refuse(owner: str, name: str, members: tuple[str, ...] = ()) -> NoReturn:
    """Stop the program, which has used `owner.name`; `members` are those it may use."""
    if name.startswith("__"):
        raise AttributeError(name)
    full_name = f"{owner}.{name}".lstrip(".")
    reason = _reason(owner, name)
    hint = Text(f"recipes.unavailable.{reason}.hint")
    if reason == "other" and members:
        hint = Text("recipes.unavailable.names", {"module": owner, "names": members})
    elif reason == "other" and owner == "zk":
        hint = Text("recipes.unavailable.methods")
    current().fail(Text(f"recipes.unavailable.{reason}", {"name": full_name}), hint)


def _reason(owner: str, name: str) -> str:
    if not owner:
        return REFUSED_MODULES[name.partition(".")[0]]
    if name.endswith("_async") or name == "async_result":
        return "async"
    if name in _SESSION_METHODS:
        return "session"
    is_recipe = owner == "zk" and name in KAZOO_RECIPES
    if is_recipe or f"{owner}.{name}".startswith("kazoo.recipe."):
        return "recipe"
    return "random" if name in ("SystemRandom", "urandom") else "other"
