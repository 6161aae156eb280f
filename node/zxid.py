"""The transaction id: an epoch and a counter in one 64-bit number.

The high 32 bits are the epoch, one per established leader, the low 32
bits count within it.  Compare two zxids as plain integers and you compare
epochs first: that is the key property, and the reason it is an `int` here.
"""

COUNTER_MAX = 0xFFFFFFFF
EPOCH_MAX = 0x7FFFFFFF  # a zxid is a signed number on the wire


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


def show(zxid: int) -> str:
    """Format a zxid as ZooKeeper does: `0x100000002`; -1 is all ones."""
    return f"0x{zxid & 0xFFFFFFFFFFFFFFFF:x}"
