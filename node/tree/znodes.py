"""The data tree: every znode by its path, and the owners of ephemeral nodes.

A dictionary from path to znode, since clients name whole paths; each znode also
knows its children's paths, which are the same objects and so take no memory.  The root
goes by two names, "/" and "": the parent of "/a" is the part before its last slash.
After DataTree.
"""

import struct
from collections.abc import Callable
from typing import TypeAlias
from zlib import crc32

from node.tree.acl import OPEN_ACL, OPEN_ACL_ID, READ_ACL, AclTable
from node.tree.digest import TreeDigest
from node.wire.client import STAT

CONTAINER_OWNER = -(1 << 63)
TTL_OWNER_BASE = -(1 << 56)  # 0xff in the highest byte, then the milliseconds
TTL_MAX_MS = 0xFFFFFFFFFF

CONFIG_PATH = "/zookeeper/config"
QUOTA_PATH = "/zookeeper/quota"
RESERVED_PATHS = frozenset(("/", "/zookeeper", QUOTA_PATH, CONFIG_PATH))

PathSet: TypeAlias = dict[str, None]  # an ordered set, so runs are reproducible

# czxid mzxid pzxid ctime mtime, version cversion aversion, owner
_CHECKSUM_FIELDS = struct.Struct(">qqqqqiiiq")


class SessionOwner(int):
    """A znode's owner that is known to be a session, whatever its number.

    A Java server with id 255 issues session ids that read as TTL marks.
    """

    __slots__ = ()


class Znode:
    """One znode: its data, its ACL, and the fields of `Stat`.

    To keep a million znodes small and reads fast, it uses `__slots__`, allocates
    `children` only for the first child, and caches the packed Stat until it changes.
    """

    __slots__ = (
        "acl",  # number in the AclTable
        "aversion",
        "children",  # their paths
        "ctime",
        "cversion",  # children ever created; clients are shown a different number
        "czxid",
        "data",
        "mtime",
        "mzxid",
        "owner",  # session of an ephemeral; or container, or time to live; or 0
        "pzxid",
        "stat",  # the packed Stat, or None if it must be packed again
        "version",
    )

    def __init__(
        self, data: bytes | None, acl: int, owner: int, zxid: int, time_ms: int = 0
    ) -> None:
        self.data = data
        self.acl = acl
        self.owner = owner
        self.czxid = self.mzxid = self.pzxid = zxid
        self.ctime = self.mtime = time_ms
        self.version = self.cversion = self.aversion = 0
        self.children: PathSet | None = None
        self.stat: bytes | None = None

    @staticmethod
    def restored(data: bytes | None, fields: tuple[int, ...]) -> "Znode":
        """Build a znode from the fields of a snapshot record, in snapshot order."""
        node = _new_znode(Znode)
        (
            node.acl,
            czxid,
            mzxid,
            ctime,
            mtime,
            node.version,
            node.cversion,
            node.aversion,
            node.owner,
            pzxid,
        ) = fields
        node.czxid = czxid
        node.ctime = ctime
        # Equal numbers share one object: with a million znodes that saves a tenth of
        # the memory.
        node.mzxid = czxid if mzxid == czxid else mzxid
        node.pzxid = czxid if pzxid == czxid else pzxid
        node.mtime = ctime if mtime == ctime else mtime
        node.data = data
        node.children = node.stat = None
        return node

    def copy(self) -> "Znode":
        """Return a node with the same data and versions, but without children."""
        clone = Znode(self.data, self.acl, self.owner, self.czxid, self.ctime)
        clone.mzxid = self.mzxid
        clone.pzxid = self.pzxid
        clone.mtime = self.mtime
        clone.version = self.version
        clone.cversion = self.cversion
        clone.aversion = self.aversion
        return clone

    def packed_stat(self) -> bytes:
        """Return the encoded Stat (68 bytes); the caller must not cache it.

        The cversion that clients see counts both creations and deletions: twice the
        creations minus the children that are left.
        """
        if self.stat is None:
            data = self.data
            children = len(self.children or ())
            self.stat = STAT.pack(
                self.czxid,
                self.mzxid,
                self.ctime,
                self.mtime,
                self.version,
                (2 * self.cversion - children + 0x80000000 & 0xFFFFFFFF) - 0x80000000,
                self.aversion,
                self.owner and (self.owner if is_session_owner(self.owner) else 0),
                len(data) if data else 0,
                children,
                self.pzxid,
            )
        return self.stat

    def names(self) -> list[str]:
        """Return the names of the children."""
        return [path[path.rfind("/") + 1 :] for path in self.children or ()]

    def checksum(self, path: str) -> int:
        """Return this node's part of the tree's digest: a CRC-32 of all but its ACL.

        Nodes under /zookeeper have none, because each server counts quotas itself.
        """
        if path.startswith("/zookeeper/"):
            return 0
        fields = _CHECKSUM_FIELDS.pack(
            self.czxid,
            self.mzxid,
            self.pzxid,
            self.ctime,
            self.mtime,
            self.version,
            self.cversion,
            self.aversion,
            self.owner,
        )
        raw = path.encode("utf-8", "replace") if path != "/" else b""
        return crc32(raw + (self.data or b"") + fields)


_new_znode = Znode.__new__  # looked up once: a restart calls it for every node


class Tree:
    """Everything a server stores: nodes, sessions and the last applied zxid."""

    def __init__(self) -> None:
        self.acls = AclTable()
        self.sessions: dict[int, int] = {}  # id to timeout in milliseconds
        self.ephemerals: dict[int, PathSet] = {}  # session to its paths
        self.cleanable_paths: PathSet = {}  # paths of containers and TTL nodes
        self.quotas: PathSet = {}  # paths that have one (node.tree.quotas)
        self.processed_zxid = 0  # the last transaction that is in here
        # Called with each node before it changes: see node.storage.image.
        self.before_change: Callable[[str, Znode], None] | None = None
        root = Znode(b"", OPEN_ACL_ID, 0, 0)
        self.nodes: dict[str, Znode] = {"": root, "/": root}
        self.digest = TreeDigest(self.nodes, root.checksum(""))
        self._add_system_nodes()

    def set_config(self, text: str, version: int = 0, time_ms: int = 0) -> None:
        """Store the ensemble's configuration in /zookeeper/config, if it differs.

        A standalone server has none, and its node is empty.
        """
        if not text:
            return
        node = self.begin_change(CONFIG_PATH)
        data = text.encode()
        node.version = node.aversion = -1
        if node.data == data:
            return
        node.data = data
        node.mzxid = version
        node.mtime = time_ms
        node.stat = None

    def begin_change(self, path: str) -> Znode:
        """Notify the digest and `before_change` that a node will change; return it."""
        node = self.nodes[path]
        self.digest.touch(path, node)
        if self.before_change is not None:
            self.before_change(path if path != "/" else "", node)
        return node

    def insert(self, path: str, node: Znode, parent: Znode | None = None) -> None:
        """Insert a node under its parent, which must exist and may be passed in."""
        parent_node = parent or self.nodes[path[: path.rfind("/")]]
        if parent_node.children is None:
            parent_node.children = {}
        parent_node.children[path] = None
        parent_node.stat = None
        self.nodes[path] = node
        if not node.owner:
            return
        if node.owner in self.sessions:  # a snapshot has no other sign of it
            node.owner = owner_of(node.owner)
        if is_session_owner(node.owner):
            self.ephemerals.setdefault(node.owner, {})[path] = None
        else:
            self.cleanable_paths[path] = None

    def remove(self, path: str) -> Znode | None:
        """Remove a node and return it; None if it does not exist."""
        if self.before_change is not None and path in self.nodes:
            self.begin_change(path)
        node = self.nodes.pop(path, None)
        parent_node = self.nodes.get(path[: path.rfind("/")])
        if parent_node is not None and parent_node.children is not None:
            parent_node.children.pop(path, None)
            parent_node.stat = None
        if node is not None and node.owner:
            self.cleanable_paths.pop(path, None)
            owner_paths = self.ephemerals.get(node.owner)
            if owner_paths is not None:
                owner_paths.pop(path, None)
                if not owner_paths:
                    del self.ephemerals[node.owner]
        return node

    def drop_unused_acls(self) -> None:
        """Forget the ACLs that no node has (ZOOKEEPER-2141).

        The open ACL stays: a leader's changes in flight refer to it by number.
        """
        used_acl_ids = {node.acl for node in self.nodes.values()}
        used_acl_ids.add(self.acls.find(OPEN_ACL) or OPEN_ACL_ID)
        self.acls.keep(used_acl_ids, len(self.nodes))

    def add_missing_system_nodes(self) -> None:
        """Create the system nodes that an old release's snapshot may lack."""
        self._add_system_nodes()

    def data_bytes(self) -> int:
        """Return the size of all paths and data, as `mntr` reports it."""
        return sum(
            len(path) + len(node.data or b"") for path, node in self.nodes.items()
        )

    def _add_system_nodes(self) -> None:
        for path in ("/zookeeper", QUOTA_PATH, CONFIG_PATH):
            if path not in self.nodes:
                config = path == CONFIG_PATH
                acl = self.acls.number(READ_ACL) if config else OPEN_ACL_ID
                node = Znode(b"", acl, 0, 0)
                node.aversion = -1 if config else 0
                self.digest.touch(path, None)
                self.insert(path, node)


def owner_of(session: int) -> int:
    """Return the owner field of a session's ephemeral nodes."""
    return session if session >= 0 else SessionOwner(session)


def is_session_owner(owner: int) -> bool:
    """Return whether an ephemeralOwner is a session, not a container or TTL mark."""
    if owner >= 0 or isinstance(owner, SessionOwner):
        return True
    return (
        owner != CONTAINER_OWNER
        and not TTL_OWNER_BASE <= owner <= TTL_OWNER_BASE + TTL_MAX_MS
    )


def is_path(path: str) -> bool:
    """Return whether this is a well-formed path of a node other than the root."""
    return path[:1] == "/" and path[-1] != "/" and "//" not in path


def parent_of(path: str) -> str:
    """Return a path's parent as watch events name it: "/" for "/a"."""
    return path[: path.rfind("/")] or "/"
