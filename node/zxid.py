"""The transaction id: an epoch and a counter in one 64-bit number.

The high 32 bits are the epoch, one per established leader, the low 32
bits count within it.  Compare two zxids as plain integers and you compare
epochs first: that is the key property, and the reason it is an `int` here.
"""

from collections.abc import Iterable
from itertools import pairwise
from typing import Any, TypeVar

COUNTER_MAX = 0xFFFFFFFF
EPOCH_MAX = 0x7FFFFFFF  # a zxid is a signed number on the wire

_Class = TypeVar("_Class", bound=type)


def make_zxid(epoch: int, counter: int) -> int:
    """Return the zxid of the `counter`-th transaction of `epoch`."""
    return epoch << 32 | counter


def epoch_of(zxid: int) -> int:
    """Return the epoch in which this transaction was proposed."""
    return zxid >> 32


def counter_of(zxid: int) -> int:
    """Return a zxid's counter within its epoch; counter 0 is not a write."""
    return zxid & COUNTER_MAX


def is_next_zxid(last: int, zxid: int) -> bool:
    """Return whether `zxid` is `last` + 1, or the first write of a newer epoch."""
    starts_new_epoch = epoch_of(zxid) > epoch_of(last) and counter_of(zxid) == 1
    return zxid == last + 1 or starts_new_epoch


def gaps_between(zxids: Iterable[int]) -> tuple[int, ...]:
    """Return the first and last zxid of each range that ascending zxids jump over."""
    bounds: list[int] = []
    for before, after in pairwise(zxids):
        if after > before + 1:
            bounds += (before + 1, after - 1)
    return tuple(bounds)


def show(zxid: int) -> str:
    """Format a zxid or session id as ZooKeeper does: `0x100000002`; -1 is all ones."""
    return f"0x{zxid & 0xFFFFFFFFFFFFFFFF:x}"


def show_value(name: str, value: object) -> str:
    """Return a variable's `repr` with zxids in hex, for reading in a debugger.

    A number counts as a zxid if its name says so, or if it is large enough to have an
    epoch and is neither a time nor a server id.
    """
    if type(value) is int and value >= 0:
        has_epoch = epoch_of(value) > 0 and not name.endswith(("_ms", "leader", "sid"))
        return show(value) if name.endswith("zxid") or has_epoch else repr(value)
    if type(value) is dict:
        entries = (f"{key!r}: {show_value('', item)}" for key, item in value.items())
        return f"{{{', '.join(entries)}}}"
    if type(value) is list:
        return f"[{', '.join(show_value('', item) for item in value)}]"
    if type(value) is tuple and len(value) > 1:
        return f"({', '.join(show_value('', item) for item in value)})"
    return repr(value)


def hex_repr(named_tuple: _Class) -> _Class:
    """Make a named tuple's `repr` show zxids in hex."""
    named_tuple.__repr__ = show_fields  # type: ignore[method-assign, assignment]
    return named_tuple


def show_fields(record: Any) -> str:
    """Return a named tuple's `repr` with zxids in hex."""
    fields = record._asdict().items()
    text = ", ".join(f"{name}={show_value(name, value)}" for name, value in fields)
    return f"{type(record).__name__}({text})"
