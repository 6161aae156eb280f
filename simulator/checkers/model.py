"""A simple reference model of the tree, written independently of the node's.

The node's tree applies what the leader decided without checking it again. The model
checks each transaction against the previous state: a version is one more than the last,
a sequence number is new, and closing a session removes its ephemerals and nothing else.
Server trees are compared with it by fingerprint.
"""

import re
from operator import attrgetter
from typing import NamedTuple

from node.tree.znodes import CONFIG_PATH, CONTAINER_OWNER, TTL_OWNER_BASE, Tree
from node.wire.client import Err, Op
from node.wire.jute import read
from node.wire.txn import (
    HEADER_BYTES,
    CheckVersionTxn,
    CloseSessionTxn,
    CreateContainerTxn,
    CreateSessionTxn,
    CreateTTLTxn,
    CreateTxn,
    DeleteTxn,
    ErrorTxn,
    MultiTxn,
    SetDataTxn,
    TxnHeader,
    header_of,
)
from simulator.checkers.violation import Violation

_SEQUENCE_SUFFIX = re.compile(r"\d{10}$")


class Node(NamedTuple):
    """The state of one znode in the reference model."""

    data: bytes | None
    owner: int
    version: int
    cversion: int  # children ever created
    czxid: int
    mzxid: int
    pzxid: int
    ctime: int
    mtime: int


_get_node_fields = attrgetter(*Node._fields)
_SYSTEM_NODE = Node(b"", 0, 0, 0, 0, 0, 0, 0, 0)


class Model:
    """All znodes and sessions, updated one transaction at a time."""

    def __init__(self) -> None:
        self.nodes: dict[str, Node] = {}
        self.sessions: dict[int, int] = {}  # live sessions -> timeout in ms
        self.created: dict[int, int] = {}  # session -> zxid, including ended ones
        self.ended: dict[int, int] = {}  # session -> zxid
        self.numbers: dict[str, int] = {}  # parent -> highest sequence number given
        self.local_sessions = False  # whether a session may write before it begins
        self.fingerprint = 0
        self.changed: list[str] = []  # the paths that the last transaction changed
        self.cleaned_count = 0  # containers and TTL nodes that a leader deleted
        for path in ("/", "/zookeeper", "/zookeeper/quota"):
            self._put(path, _SYSTEM_NODE)

    def apply(self, entry: bytes) -> TxnHeader:
        """Apply a transaction; Violation if the current state does not allow it."""
        header = header_of(entry)
        self.changed = []
        record = entry[HEADER_BYTES:]
        match header.type:
            case Op.CREATE_SESSION:
                self._begin_session(header, record)
            case Op.ERROR | Op.RECONFIG:
                pass  # servers may show the config znode differently
            case Op.CLOSE_SESSION:
                self._end_session(header, record)
            case Op.MULTI:
                self._apply_multi(header, record)
            case Op.DELETE_CONTAINER:
                self._delete_expired(header, read(DeleteTxn, record, 0)[0].path)
            case _:
                self._check_session(header)
                self._apply_operation(header, header.type, record)
        return header

    def children_of(self, path: str) -> list[str]:
        """Return the paths of a znode's children."""
        return [p for p in self.nodes if p != "/" and parent_of(p) == path]

    # --- sessions -----------------------------------------------------------------

    def _begin_session(self, header: TxnHeader, record: bytes) -> None:
        session = header.session
        if session in self.created:
            raise Violation(
                f"{header.zxid:#x} gives session {session:#x} again, which"
                f" {self.created[session]:#x} gave"
            )
        timeout_ms = read(CreateSessionTxn, record, 0)[0].timeout_ms
        self.created[session] = header.zxid
        self.sessions[session] = timeout_ms
        self.fingerprint ^= hash((session, timeout_ms))

    def _end_session(self, header: TxnHeader, record: bytes) -> None:
        session = header.session
        owned = {path for path, node in self.nodes.items() if node.owner == session}
        paths = read(CloseSessionTxn, record, 0)[0].paths
        if set(paths) != owned or len(paths) != len(owned):
            raise Violation(
                f"Ephemerals: {header.zxid:#x} ends {session:#x}, which owns"
                f" {sorted(owned)}, and deletes {sorted(paths)}"
            )
        for path in paths:
            self._remove(header, path)
        timeout_ms = self.sessions.pop(session, None)
        if timeout_ms is not None:
            self.fingerprint ^= hash((session, timeout_ms))
            self.ended[session] = header.zxid

    def _check_session(self, header: TxnHeader) -> None:
        session = header.session
        if session in self.ended:
            raise Violation(
                f"Session death: {header.zxid:#x} is of {session:#x}, which"
                f" {self.ended[session]:#x} ended"
            )
        if session not in self.sessions and not self.local_sessions:
            raise Violation(f"{header.zxid:#x} is of {session:#x}, which never began")

    # --- znodes -------------------------------------------------------------------

    def _apply_multi(self, header: TxnHeader, record: bytes) -> None:
        """Apply all operations or none: one failure fails them all."""
        operations = read(MultiTxn, record, 0)[0].operations
        failed = [op for op in operations if op.type == Op.ERROR]
        if errors := [read(ErrorTxn, op.record or b"", 0)[0].err for op in failed]:
            if errors[0] == Err.OK or set(errors[1:]) - {Err.RUNTIME_INCONSISTENCY}:
                raise Violation(f"Multi: {header.zxid:#x} is refused by {errors}")
            return
        self._check_session(header)
        for operation in operations:
            self._apply_operation(header, operation.type, operation.record or b"")

    def _apply_operation(self, header: TxnHeader, kind: int, record: bytes) -> None:
        match kind:
            case Op.CREATE | Op.CREATE2:
                txn = read(CreateTxn, record, 0)[0]
                self._create(header, txn, header.session if txn.ephemeral else 0)
            case Op.CREATE_CONTAINER:
                container = read(CreateContainerTxn, record, 0)[0]
                self._create(header, container, CONTAINER_OWNER)
            case Op.CREATE_TTL:
                ttl_txn = read(CreateTTLTxn, record, 0)[0]
                self._create(header, ttl_txn, TTL_OWNER_BASE + ttl_txn.ttl_ms)
            case Op.DELETE:
                self._delete(header, read(DeleteTxn, record, 0)[0].path)
            case Op.SET_DATA:
                self._set_data(header, read(SetDataTxn, record, 0)[0])
            case Op.CHECK:
                check = read(CheckVersionTxn, record, 0)[0]
                node = self._existing_node(header, check.path)
                self._check_version(header, check.path, check.version, node.version + 1)
            case _:
                raise Violation(f"{header.zxid:#x} is of type {kind}")

    def _create(
        self,
        header: TxnHeader,
        txn: CreateTxn | CreateContainerTxn | CreateTTLTxn,
        owner: int,
    ) -> None:
        path = txn.path
        parent_path = parent_of(path)
        if path in self.nodes:
            raise Violation(f"{header.zxid:#x} creates {path}, which is there")
        parent = self._existing_node(header, parent_path)
        if parent.owner > 0:
            raise Violation(f"{header.zxid:#x} creates {path} below an ephemeral")
        cversion = parent.cversion + 1
        self._check_version(header, parent_path, txn.parent_cversion, cversion)
        if _SEQUENCE_SUFFIX.search(path):
            number = int(path[-10:])
            last = self.numbers.get(parent_path, -1)
            if number <= last:
                raise Violation(f"Sequence: {path} of {header.zxid:#x} after {last}")
            self.numbers[parent_path] = number
        zxid = header.zxid
        time = header.time_ms
        self._put(parent_path, parent._replace(cversion=cversion, pzxid=zxid))
        self._put(path, Node(txn.data, owner, 0, 0, zxid, zxid, zxid, time, time))

    def _delete(self, header: TxnHeader, path: str) -> None:
        self._existing_node(header, path)
        if self.children_of(path):
            raise Violation(f"{header.zxid:#x} deletes {path}, which has children")
        self._remove(header, path)

    def _delete_expired(self, header: TxnHeader, path: str) -> None:
        """Check and apply a leader's deletion of an empty container or TTL node."""
        node = self._existing_node(header, path)
        age_ms = header.time_ms - node.mtime
        if header.session:
            raise Violation(f"Cleaner: {header.zxid:#x} is of {header.session:#x}")
        if node.owner == CONTAINER_OWNER:
            expired = node.cversion > 0
        else:
            expired = node.owner < 0 and age_ms > node.owner - TTL_OWNER_BASE
        if not expired or self.children_of(path):
            raise Violation(
                f"Cleaner: {header.zxid:#x} deletes {path}, {age_ms} ms old, with"
                f" {len(self.children_of(path))} children: {_describe(node)}"
            )
        self._remove(header, path)
        self.cleaned_count += 1

    def _remove(self, header: TxnHeader, path: str) -> None:
        parent_path = parent_of(path)
        self._put(path, None)
        parent = self._existing_node(header, parent_path)
        self._put(parent_path, parent._replace(pzxid=header.zxid))

    def _set_data(self, header: TxnHeader, txn: SetDataTxn) -> None:
        node = self._existing_node(header, txn.path)
        self._check_version(header, txn.path, txn.version, node.version + 1)
        new_node = node._replace(
            data=txn.data, version=txn.version, mzxid=header.zxid, mtime=header.time_ms
        )
        self._put(txn.path, new_node)

    def _existing_node(self, header: TxnHeader, path: str) -> Node:
        node = self.nodes.get(path)
        if node is None:
            raise Violation(f"{header.zxid:#x} concerns {path}, which is not there")
        return node

    def _check_version(
        self, header: TxnHeader, path: str, actual: int, expected: int
    ) -> None:
        if actual != expected:
            raise Violation(
                f"{header.zxid:#x} brings {path} to {actual}, {expected} is due"
            )

    def _put(self, path: str, node: Node | None) -> None:
        before = self.nodes.pop(path, None)
        if before is not None:
            self.fingerprint ^= hash((path, before))
        if node is not None:
            self.nodes[path] = node
            self.fingerprint ^= hash((path, node))
        self.changed.append(path)


def fingerprint(tree: Tree) -> int:
    """Return a server tree's fingerprint, which equals the model's if they match."""
    digest = 0
    for path, node in tree.nodes.items():
        if path not in ("", CONFIG_PATH):
            digest ^= hash((path, _get_node_fields(node)))
        if node.owner > 0:
            digest ^= hash((node.owner, path))  # it must also be in `ephemerals`
        elif node.owner:
            digest ^= hash((True, path))  # it must also be in `cleanable_paths`
    for owner, paths in tree.ephemerals.items():
        for path in paths:
            digest ^= hash((owner, path))
    for path in tree.cleanable_paths:
        digest ^= hash((True, path))
    for session in tree.sessions.items():
        digest ^= hash(session)
    return digest


def difference(tree: Tree, model: Model) -> str:
    """Describe how a server's tree differs from the model."""
    differences = []
    for path in sorted((tree.nodes.keys() - {"", CONFIG_PATH}) | model.nodes.keys()):
        node = tree.nodes.get(path)
        actual = Node(*_get_node_fields(node)) if node is not None else None
        if actual != model.nodes.get(path):
            differences.append(
                f"{path}: {_describe(actual)} or {_describe(model.nodes.get(path))}"
            )
    if tree.sessions != model.sessions:
        differences.append(
            f"sessions: {sorted(tree.sessions)} or {sorted(model.sessions)}"
        )
    return "; ".join(differences) or "nothing"


def parent_of(path: str) -> str:
    """Return the parent's path."""
    return path.rpartition("/")[0] or "/"


def _describe(node: Node | None) -> str:
    if node is None:
        return "absent"
    return (
        f"v{node.version} c{node.cversion} {node.czxid:#x} {node.mzxid:#x}"
        f" {node.pzxid:#x} owner {node.owner:#x} {(node.data or b'')[:8]!r}"
    )
