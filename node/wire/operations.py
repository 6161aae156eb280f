"""Short names for client requests, for a lab's faults and reports, and debuggers."""

from collections.abc import Iterable
from contextlib import suppress

from node.wire.client import Op
from node.wire.jute import MalformedRecord, read_buffer

WRITE_OP_NAMES = {
    Op.CREATE: "create",
    Op.CREATE2: "create",
    Op.CREATE_CONTAINER: "create",
    Op.CREATE_TTL: "create",
    Op.DELETE: "delete",
    Op.SET_DATA: "set",
    Op.SET_ACL: "setacl",
    Op.MULTI: "multi",
}
READ_OP_NAMES = {
    Op.GET_DATA: "get",
    Op.EXISTS: "exists",
    Op.GET_CHILDREN: "children",
    Op.GET_CHILDREN2: "children",
    Op.GET_ACL: "getacl",
    Op.ADD_WATCH: "addwatch",
    Op.SYNC: "sync",
}
# What a fault may select: a group of operations, or one by its name.
OP_SELECTORS = (
    "write",
    "read",
    "any",
    *dict.fromkeys([*WRITE_OP_NAMES.values(), *READ_OP_NAMES.values()]),
)

_NAMES = {
    **{op: name.lower() for name, op in vars(Op).items() if name.isupper()},
    **WRITE_OP_NAMES,
    **READ_OP_NAMES,
}
_OPS_WITH_PATH = {*WRITE_OP_NAMES, *READ_OP_NAMES, Op.DELETE_CONTAINER} - {Op.MULTI}
_LISTING_MAX = 500  # characters


def show_operation(op: int, record: bytes) -> str:
    """Return the operation and path of a request or transaction: `create /a`."""
    name = _NAMES.get(op, f"op {op}")
    if op in _OPS_WITH_PATH:
        with suppress(MalformedRecord):
            path, _ = read_buffer(record, 0)
            return f"{name} {(path or b'').decode('utf-8', 'replace')}"
    return name


def listing(names: Iterable[str]) -> str:
    """Return the first of these children in sorted order, as an event has them."""
    joined = " ".join(sorted(names))
    if len(joined) <= _LISTING_MAX:
        return joined
    return f"{joined[:_LISTING_MAX].rpartition(' ')[0]} …".lstrip()
