"""The audit log: records each write's user, address and result.

Only the server that a client is connected to logs its requests, as in ZooKeeper
(AuditHelper); reads are not logged.
"""

from collections.abc import Iterable, Iterator
from typing import Any

from node.cli_grammar import permission_letters
from node.clients.connection import Connection, Pending
from node.clients.multi import operations
from node.events.login_events import Audited
from node.tree.apply import TxnResult
from node.wire.client import (
    ACL,
    CreateRequest,
    DeleteRequest,
    EventType,
    Id,
    Op,
    RequestedACL,
    SetACLRequest,
    SetDataRequest,
)
from node.wire.jute import MalformedRecord, read

_CREATE_OPS = (Op.CREATE, Op.CREATE2, Op.CREATE_CONTAINER, Op.CREATE_TTL)
_OPERATIONS = {
    **dict.fromkeys(_CREATE_OPS, ("create", CreateRequest)),
    Op.DELETE: ("delete", DeleteRequest),
    Op.SET_DATA: ("setData", SetDataRequest),
    Op.SET_ACL: ("setAcl", SetACLRequest),
}
_CREATE_MODES = (
    "persistent",
    "ephemeral",
    "persistent_sequential",
    "ephemeral_sequential",
    "container",
    "persistent_with_ttl",
    "persistent_sequential_with_ttl",
)
SUCCESS, FAILURE = "success", "failure"


def audit_events(
    conn: Connection, request: Pending, applied: TxnResult
) -> Iterator[Audited]:
    """Return the audit events for a finished write."""
    template = Audited(conn.session, ",".join(_user_names(conn.ids)), conn.ip)
    if request.op == Op.RECONFIG:
        yield template._replace(operation="reconfig", result=_audit_result(applied))
    elif request.op != Op.MULTI:
        yield from _operation_event(template, request.op, request.body, applied)
    elif applied.err or any(
        result.type == Op.ERROR for result in applied.results or ()
    ):
        yield template._replace(operation="multiOperation", result=FAILURE)
    else:
        results = applied.results or ()
        for (op, body), result in zip(operations(request.body), results, strict=True):
            yield from _operation_event(template, op, body, result)


def session_end_events(user: str, applied: TxnResult) -> Iterator[Audited]:
    """Return audit events for the ephemeral nodes deleted with a session."""
    operation = "ephemeralZNodeDeletionOnSessionCloseOrExpire"
    for event_type, path, _ in applied.triggers:
        if event_type == EventType.NODE_DELETED:
            yield Audited(applied.session, user, operation=operation, znode=path)


def _operation_event(
    template: Audited, op: int, body: bytes, applied: TxnResult
) -> Iterator[Audited]:
    if op not in _OPERATIONS:
        return
    operation, record_type = _OPERATIONS[op]
    try:
        parsed: Any = read(record_type, body, 0)[0]
    except MalformedRecord:
        return  # too malformed to audit
    mode = acl = ""
    if isinstance(parsed, CreateRequest) and 0 <= parsed.flags < len(_CREATE_MODES):
        mode = _CREATE_MODES[parsed.flags]
    if isinstance(parsed, SetACLRequest):
        acl = "".join(map(_format_acl_entry, parsed.acl))
    yield template._replace(
        operation=operation,
        znode=parsed.path if applied.err else applied.path,
        znode_type=mode,
        acl=acl,
        result=_audit_result(applied),
    )


def _audit_result(applied: TxnResult) -> str:
    return FAILURE if applied.err else SUCCESS


def _user_names(ids: Iterable[Id]) -> Iterator[str]:
    for scheme, name in ids:
        if scheme != "super":
            yield name.partition(":")[0] if scheme == "digest" else name


def _format_acl_entry(entry: RequestedACL | ACL) -> str:
    perms = permission_letters(entry.perms)
    name = entry.id.id
    if entry.id.scheme in ("digest", "auth") and name and ":" in name:
        name = name.partition(":")[0] + ":x"  # a password or its hash, as getACL masks
    return f"{entry.id.scheme}:{name}:{perms}"
