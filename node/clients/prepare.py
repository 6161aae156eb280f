"""The leader's first request stage: turn a request into a transaction or an error.

Requests are validated one after another, before the earlier ones are committed; so the
leader checks them against the tree *as it will be*: the tree, overlaid with the changes
that are in flight. A transaction holds the outcome (the new version, the final name),
so it is safe to apply twice. A refused write becomes an error transaction and takes its
place in the order. Where clients can notice it, the order of the checks is that of
ZooKeeper's PrepRequestProcessor.
"""

import struct
from collections.abc import Callable, KeysView
from dataclasses import replace

from node.clients.multi import CONTAINER_FLAG, EPHEMERAL_FLAGS, TTL_FLAGS, operations
from node.clients.outstanding import (
    Change,
    OutstandingChanges,
    child_count,
    data_bytes,
    wrap_int32,
)
from node.clients.paths import is_valid
from node.clients.reconfig import Reconfig, requested_config
from node.clients.request import Refused, Request
from node.clients.session import SessionTracker
from node.tree import quotas
from node.tree.acl import OPEN_ACL, RequestedAclList, acl_bytes, normalize_acl, skip_acl
from node.tree.znodes import (
    CONFIG_PATH,
    CONTAINER_OWNER,
    RESERVED_PATHS,
    TTL_MAX_MS,
    TTL_OWNER_BASE,
    Tree,
    Znode,
    is_session_owner,
    owner_of,
    parent_of,
)
from node.wire import limits
from node.wire.client import (
    CheckVersionRequest,
    DeleteRequest,
    Err,
    Op,
    Perm,
    ReconfigRequest,
    SetACLRequest,
    SetDataRequest,
)
from node.wire.jute import (
    INT,
    LONG,
    MalformedRecord,
    buffer_bytes,
    pack,
    read,
    read_buffer,
    read_ustring,
    ustring_bytes,
)
from node.wire.txn import HEADER, pack_close_session

SEQUENTIAL_FLAGS = (2, 3, 6)
TXN_OVERHEAD_BYTES = 100  # the most bytes that we add around what a client sent

_unpack_int, _unpack_long = INT.unpack_from, LONG.unpack_from
Outcome = tuple[int, bytes]  # type of the transaction, its record


class Preparer:
    """Turns requests into transactions, in the order of their zxids."""

    def __init__(
        self,
        tree: Tree,
        tracker: SessionTracker | None = None,
        *,
        ttl_nodes: bool = False,
        reconfig: Reconfig | None = None,
        enforce_quota: bool = False,
    ) -> None:
        self.tree = tree
        self.tracker = tracker  # None: every session may do everything (tests)
        self.ttl_nodes = ttl_nodes  # extendedTypesEnabled
        self.reconfig = reconfig  # None: in a test
        self.enforce_quota = enforce_quota
        self.excesses: list[quotas.QuotaViolation] = []  # for the owner to empty
        self._outstanding = OutstandingChanges(tree)
        self._session_err = Err.OK  # of the request that is being prepared
        self._handlers: dict[int, Callable[[Request, int], Outcome]] = {
            Op.SET_DATA: self._set_data,
            Op.CREATE: self._create,
            Op.CREATE2: self._create,
            Op.CREATE_CONTAINER: self._create,
            Op.CREATE_TTL: self._create,
            Op.DELETE: self._delete,
            Op.DELETE_CONTAINER: self._delete_container,
            Op.SET_ACL: self._set_acl,
            Op.CHECK: self._check,
            Op.MULTI: self._multi,
            Op.CREATE_SESSION: self._create_session,
            Op.CLOSE_SESSION: self._close_session,
            Op.RECONFIG: self._reconfig,
        }

    def prepare(self, request: Request, zxid: int, now_ms: int) -> bytes:
        """Return the entry for a request: a transaction, or an error.

        `now_ms` is the wall clock, which becomes ctime or mtime.  Whatever the
        client sent, this returns an entry.
        """
        op = request.op
        self._session_err = Err.OK
        if self.tracker is not None and op != Op.CLOSE_SESSION:  # anybody may close one
            self._session_err = self.tracker.check(request.session, request.owner)
        try:
            if self._session_err == Err.SESSION_MOVED:
                # Any other result could reach the session's new connection as a reply.
                raise Refused(Err.SESSION_MOVED)
            handler = self._handlers.get(op)
            if handler is None or op == Op.CHECK:  # only valid in a multi
                raise Refused(Err.UNIMPLEMENTED)
            kind, record = handler(request, zxid)
        except Refused as refused:
            kind, record = Op.ERROR, INT.pack(refused.err)
        except (MalformedRecord, struct.error):
            kind, record = Op.ERROR, INT.pack(Err.MARSHALLING)
        return HEADER.pack(request.session, request.cxid, zxid, now_ms, kind) + record

    def committed(self, zxid: int) -> None:
        """Drop the changes up to `zxid`, which have been applied to the tree."""
        self._outstanding.committed(zxid)

    def pending_paths(self) -> KeysView[str]:
        """Return the paths of all nodes with a change in flight."""
        return self._outstanding.paths()

    def is_public(self, path: str) -> bool:
        """Return whether a node and its ancestors will be world-readable."""
        while True:
            known = self._outstanding.at(path)
            if known is None or not self.tree.acls.world_may_read(known.acl):
                return False
            if path == "/":
                return True
            path = parent_of(path)

    def forget(self) -> None:
        """Drop all changes in flight when this server starts or stops leading."""
        self._outstanding.forget()

    def use_tree(self, tree: Tree) -> None:
        """Switch to the tree that a SNAP or TRUNC has put in place."""
        self.tree = tree
        self._outstanding = OutstandingChanges(tree)

    # --- request types --------------------------------------------------------

    def _set_data(self, request: Request, zxid: int) -> Outcome:
        # The most common write.  Its transaction is the request's own bytes with the
        # version replaced, so only the necessary fields are decoded.
        body = request.body
        (length,) = _unpack_int(body)
        if length == -1:
            read(SetDataRequest, body, 0)
            self._check_session()
            raise Refused(Err.BAD_ARGUMENTS)  # setData without a path
        (size,) = _unpack_int(body, 4 + length) if length >= 0 else (-2,)
        if size < -1:
            raise MalformedRecord("setData")
        if size == -1:  # null
            size = 0
        end = 8 + length + size
        (expected,) = _unpack_int(body, end)
        path = body[4 : 4 + length].decode("utf-8", "replace")
        self._check_session()
        known = self._accessible_node(path, Perm.WRITE, request)
        if self.enforce_quota:
            self._check_quota(path, 0, size - data_bytes(known))
        change = self._outstanding.edit(path, zxid)
        change.version = version = _next_version(change.version, expected)
        change.size = size
        return Op.SET_DATA, body[:end] + INT.pack(version)

    def _create(self, request: Request, zxid: int) -> Outcome:
        body = request.body
        raw_path, data_offset = read_buffer(body, 0)
        data, at = read_buffer(body, data_offset)
        size = len(data or b"")
        acl_end = skip_acl(body, at)
        (flags,) = _unpack_int(body, acl_end)
        with_ttl = request.op == Op.CREATE_TTL
        ttl_ms = _unpack_long(body, acl_end + INT.size)[0] if with_ttl else -1
        if flags or with_ttl:
            self._check_mode(flags, ttl_ms, with_ttl=with_ttl)
        ephemeral = flags in EPHEMERAL_FLAGS
        if ephemeral:
            self._check_global_session(request)
        self._check_session()
        if raw_path is None:
            raise MalformedRecord("create without a path")
        path = raw_path.decode("utf-8", "replace")
        if "/" not in path or "\0" in path:
            raise Refused(Err.BAD_ARGUMENTS)
        acl = self._normalized_acl(body[at:acl_end], request)
        parent = self._accessible_parent(path, Perm.CREATE, request)
        path_field = body[:data_offset]
        if flags in SEQUENTIAL_FLAGS:
            path += f"{parent.cversion:010d}"
            path_field = ustring_bytes(path)
        self._check_can_create(path, parent)
        if self.enforce_quota:
            self._check_quota(path, 1, size)
        owner = owner_of(request.session) if ephemeral else 0
        if request.op == Op.CREATE_CONTAINER:
            owner = CONTAINER_OWNER
        elif with_ttl:
            owner = TTL_OWNER_BASE + ttl_ms
        cversion = INT.pack(self._outstanding.create(path, zxid, owner, acl, size))
        record = path_field + body[data_offset:at] + acl
        if with_ttl:
            return request.op, record + cversion + LONG.pack(ttl_ms)
        if request.op != Op.CREATE_CONTAINER:
            record += b"\1" if ephemeral else b"\0"
        return request.op, record + cversion

    def _check_mode(self, flags: int, ttl_ms: int, *, with_ttl: bool) -> None:
        """Refuse a create mode that is invalid or belongs to another request type."""
        if flags in TTL_FLAGS and not self.ttl_nodes:
            raise Refused(Err.UNIMPLEMENTED)
        known = TTL_FLAGS if with_ttl else range(CONTAINER_FLAG + 1)
        if flags not in known or (with_ttl and not 0 < ttl_ms <= TTL_MAX_MS):
            raise Refused(Err.BAD_ARGUMENTS)

    def _delete(self, request: Request, zxid: int) -> Outcome:
        parsed_request = read(DeleteRequest, request.body, 0)[0]
        self._check_session()
        path = parsed_request.path
        if path is None:
            raise MalformedRecord("delete without a path")
        if "/" not in path or "\0" in path or path in RESERVED_PATHS:
            raise Refused(Err.BAD_ARGUMENTS)
        self._accessible_parent(path, Perm.DELETE, request)
        known = self._outstanding.at(path)
        if known is None:
            raise Refused(Err.NO_NODE)
        _next_version(known.version, parsed_request.version)
        if child_count(known):
            raise Refused(Err.NOT_EMPTY)
        self._outstanding.remove(path, zxid)
        return Op.DELETE, ustring_bytes(path)

    def _delete_container(self, request: Request, zxid: int) -> Outcome:
        """Remove a container or TTL node for the cleaner, which has no session."""
        if request.session:
            raise Refused(Err.BAD_ARGUMENTS)
        path = read_ustring(request.body, 0)[0] or ""
        known = self._outstanding.at(path)
        if known is None or not path:
            raise _no_node_error(path)
        if child_count(known):
            raise Refused(Err.NOT_EMPTY)
        if not known.owner or is_session_owner(known.owner):
            raise Refused(Err.BAD_VERSION)
        self._outstanding.remove(path, zxid)
        return Op.DELETE_CONTAINER, ustring_bytes(path)

    def _set_acl(self, request: Request, zxid: int) -> Outcome:
        parsed_request = read(SetACLRequest, request.body, 0)[0]
        self._check_session()
        path = parsed_request.path or ""
        if not is_valid(path):
            raise Refused(Err.BAD_ARGUMENTS)
        acl = self._normalized_acl(pack(RequestedAclList(parsed_request.acl)), request)
        known = self._accessible_node(path, Perm.ADMIN, request)
        version = _next_version(known.aversion, parsed_request.version)
        change = self._outstanding.edit(path, zxid)
        change.aversion = version
        change.acl = self._outstanding.number(acl)
        return Op.SET_ACL, ustring_bytes(path) + acl + INT.pack(version)

    def _check(self, request: Request, _zxid: int) -> Outcome:
        parsed_request = read(CheckVersionRequest, request.body, 0)[0]
        self._check_session()
        path = parsed_request.path or ""
        known = self._accessible_node(path, Perm.READ, request)
        version = _next_version(known.version, parsed_request.version)
        return Op.CHECK, ustring_bytes(path) + INT.pack(version)

    def _multi(self, request: Request, zxid: int) -> Outcome:
        """Prepare all operations, or refuse all because of the first that fails."""
        members = [
            replace(request, op=kind, body=body)
            for kind, body in operations(request.body)
        ]
        self._outstanding.begin()
        outcomes: list[Outcome] = []
        size = 0
        try:
            for member in members:
                outcome = self._handlers[member.op](member, zxid)
                outcomes.append(outcome)
                size += 2 * INT.size + len(outcome[1])
                _check_size(size)
        except Refused as refused:
            self._outstanding.undo()
            after = len(members) - len(outcomes) - 1
            outcomes.append((Op.ERROR, INT.pack(refused.err)))
            outcomes += [(Op.ERROR, INT.pack(Err.RUNTIME_INCONSISTENCY))] * after
        except (MalformedRecord, struct.error):
            self._outstanding.undo()
            raise
        finally:
            self._outstanding.keep()
        txns = [INT.pack(kind) + buffer_bytes(record) for kind, record in outcomes]
        return Op.MULTI, INT.pack(len(txns)) + b"".join(txns)

    def _create_session(self, request: Request, _zxid: int) -> Outcome:
        (timeout_ms,) = _unpack_int(request.body)
        if self.tracker is not None:
            self.tracker.add(request.session, timeout_ms)
            self.tracker.set_owner(request.session, request.owner)
        return Op.CREATE_SESSION, request.body[:4]

    def _close_session(self, request: Request, zxid: int) -> Outcome:
        """Close a session and list its ephemerals, including those in flight."""
        session = request.session
        paths = self._outstanding.ephemerals_of(session)
        for path in paths:
            self._outstanding.remove(path, zxid)
        if self.tracker is not None:
            self.tracker.close(session)
        return Op.CLOSE_SESSION, pack_close_session(paths)

    def _reconfig(self, request: Request, zxid: int) -> Outcome:
        """Validate a reconfig request and return its transaction."""
        reconfig = self.reconfig
        read(ReconfigRequest, request.body, 0)  # a malformed one is refused first
        if reconfig is None or not reconfig.enabled:
            raise Refused(Err.RECONFIG_DISABLED)
        self._check_session()
        if reconfig.membership.standalone:
            raise Refused(Err.UNIMPLEMENTED)
        ensemble = requested_config(reconfig, request.body, zxid)
        if isinstance(ensemble, int):
            raise Refused(ensemble)
        self._accessible_node(CONFIG_PATH, Perm.WRITE, request)
        change = self._outstanding.edit(CONFIG_PATH, zxid)
        change.version = -1
        data = ustring_bytes(CONFIG_PATH) + buffer_bytes(ensemble.config.encode())
        return Op.RECONFIG, data + INT.pack(-1)

    # --- checks ---------------------------------------------------------------

    def _check_session(self) -> None:
        """Refuse the request that is being prepared if its session has ended."""
        if self._session_err:
            raise Refused(self._session_err)

    def _check_global_session(self, request: Request) -> None:
        """Refuse a request unless its session is global (not a local session)."""
        if self.tracker is not None:
            err = self.tracker.check(
                request.session, request.owner, include_local=False
            )
            if err:
                raise Refused(err)

    def _accessible_node(
        self, path: str, perm: int, request: Request
    ) -> Change | Znode:
        """Return a node's pending state, if it exists and the request has `perm`."""
        known = self._outstanding.at(path)
        if known is None or not path:
            raise _no_node_error(path)
        if not self.tree.acls.allows(known.acl, perm, request.ids):
            raise Refused(Err.NO_AUTH)
        return known

    def _accessible_parent(
        self, path: str, perm: int, request: Request
    ) -> Change | Znode:
        """Return a node's parent, if that exists and the request has `perm` on it."""
        parent = self._outstanding.at(parent_of(path))
        if parent is None:
            raise Refused(Err.NO_NODE)
        if not self.tree.acls.allows(parent.acl, perm, request.ids):
            raise Refused(Err.NO_AUTH)
        return parent

    def _check_quota(self, path: str, nodes: int, size: int) -> None:
        """Refuse a write that exceeds a hard quota; only report a soft one."""
        if not self.tree.quotas:
            return
        for violation in quotas.find_violations(self.tree, path, nodes, size):
            self.excesses.append(violation)
            if violation.hard:
                raise Refused(Err.QUOTA_EXCEEDED)

    def _check_can_create(self, path: str, parent: Change | Znode) -> None:
        if not is_valid(path):
            raise Refused(Err.BAD_ARGUMENTS)
        if self._outstanding.at(path) is not None:
            raise Refused(Err.NODE_EXISTS)
        if parent.owner and is_session_owner(parent.owner):
            raise Refused(Err.NO_CHILDREN_FOR_EPHEMERALS)

    def _normalized_acl(self, raw: bytes, request: Request) -> bytes:
        """Return an ACL in its stored form; refuse an invalid one."""
        if raw == OPEN_ACL:  # nearly always
            return OPEN_ACL  # whose hash is known
        schemes = self.tree.acls.rules.schemes
        entries = normalize_acl(
            read(RequestedAclList, raw, 0)[0].entries, request.ids, schemes
        )
        if entries is None:
            raise Refused(Err.INVALID_ACL)
        normalized = acl_bytes(entries)
        _check_size(len(request.body) + len(normalized))
        return normalized


def _no_node_error(path: str) -> Refused:
    """Return the error for a path that has no node."""
    return Refused(Err.NO_NODE if is_valid(path) else Err.BAD_ARGUMENTS)


def _check_size(size: int) -> None:
    """Refuse a transaction that exceeds the maximum record size.

    A transaction can outgrow its request: each `auth` ACL entry expands to all of the
    client's identities.
    """
    if size > limits.record_max() - TXN_OVERHEAD_BYTES:
        raise MalformedRecord("a transaction larger than jute.maxbuffer allows")


def _next_version(current: int, expected: int) -> int:
    """Check the client's expected version and return the next version."""
    if expected not in (-1, current):
        raise Refused(Err.BAD_VERSION)
    if current != -2:
        return wrap_int32(current + 1)
    return 0  # -1 means "any" in a request
