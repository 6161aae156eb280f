"""Short names for client requests, by which a lab selects and reports them."""

from node.wire.client import Op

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
