"""`labctl tree`: a node's znodes, or where two nodes' trees differ."""

import asyncio
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled
from labctl.base.console.glyphs import one_line
from labctl.base.console.results import Json, Result
from labctl.base.console.theme import NOTE, Mark
from labctl.base.errors import ASKED_FALSE, DONE, INCONCLUSIVE, NO_MATCH, LabError
from labctl.base.i18n.text import Text
from labctl.core.clients.client import Client
from labctl.core.clients.endpoints import run_in_session, select_nodes, with_timeout
from labctl.core.clients.history import Call
from labctl.core.clients.node_reads import inspect_znodes, is_truncated
from labctl.core.lab.open_lab import OpenLab
from node.zxid import epoch_of, show

_DATA_SHOWN = 40  # characters
_IN_FLIGHT_MAX = 500  # requests
_OWN_SUBTREE = "/zookeeper/"  # each server fills it in from its own files


class Znode(NamedTuple):
    """One node's copy of a znode."""

    data: str
    version: int
    owner: int  # session, if ephemeral
    mzxid: int


@dataclass
class Tree(Result):
    """One node's znodes below a path, as of a zxid."""

    node: int
    zxid: int
    znodes: Mapping[str, Znode]
    root: str = "/"
    first_zxid: int | None = None  # when a client began to read; None: read at once
    is_complete: bool = True  # False: the node left out part of a large subtree
    shortened: tuple[str, ...] = ()  # the znodes of whose data it sent only the start

    @property
    def since(self) -> int:
        """The zxid that the node had reached before any of the znodes was read."""
        return self.zxid if self.first_zxid is None else self.first_zxid

    def show(self, console: Console) -> None:
        """Print one line for each znode."""
        params = {"node": self.node, "zxid": show(self.zxid), "count": len(self.znodes)}
        console.heading(Text("data.tree.head", params))
        console.print_all(
            _format_znode(path, self.root, self.znodes[path])
            for path in sorted(self.znodes, key=_path_sort_key)
        )
        _print_if_incomplete(console, self)

    def document(self, console: Console) -> Json:
        """Return the znodes by path."""
        znodes = {path: znode._asdict() for path, znode in self.znodes.items()}
        return {
            "node": self.node,
            "zxid": show(self.zxid),
            "znodes": znodes,
            "complete": self.is_complete,
            "shortened": self.shortened,
        }


def fetch(lab: OpenLab, node: str | None, root: str) -> Tree:
    """Read the subtree at `root` from the selected node."""
    sid = select_nodes(lab, node)[0]
    reply = inspect_znodes(lab, sid, root, recursive=True)
    if reply is None:
        return run_in_session(lab, [sid], lambda client: _walk(client, sid, root))
    znodes = {
        path: Znode(z["data"], z["version"], z["ephemeral_owner"], z["mzxid"])
        for path, z in reply["znodes"].items()
    }
    is_complete = not is_truncated(reply["znodes"])
    shortened = tuple(path for path, z in reply["znodes"].items() if "shortened" in z)
    return Tree(
        sid, reply["zxid"], znodes, root, is_complete=is_complete, shortened=shortened
    )


async def _walk(client: Client, sid: int, root: str) -> Tree:
    znodes: dict[str, Znode] = {}
    children: dict[str, list[str]] = {}
    zxids = []
    unvisited = [root]
    while unvisited:
        paths = unvisited[-_IN_FLIGHT_MAX:]
        del unvisited[-_IN_FLIGHT_MAX:]
        parents = []
        for reply in await _call_all(client, sid, "get", paths):
            zxids.append(reply.zxid)
            if (stat := reply.stat) and not reply.err:
                data = reply.value or ""
                znodes[reply.path] = Znode(data, stat.version, stat.owner, stat.mzxid)
                if stat.num_children:
                    parents.append(reply.path)
        for reply in await _call_all(client, sid, "children", parents):
            prefix = reply.path.rstrip("/")
            children[reply.path] = [f"{prefix}/{name}" for name in reply.names]
            unvisited += children[reply.path]
    ordered = {p: znodes[p] for p in _depth_first(root, children) if p in znodes}
    return Tree(sid, max(zxids), ordered, root, first_zxid=min(zxids))


async def _call_all(
    client: Client, sid: int, kind: str, paths: Sequence[str]
) -> list[Call]:
    """Send the requests without waiting for replies; each reply has its own limit."""

    async def send_all() -> list[asyncio.Future[Call]]:
        return [await client.send(kind, path) for path in paths]

    replies = await with_timeout(send_all(), [sid])
    asyncio.gather(*replies, return_exceptions=True)  # only the first error is reported
    return [await with_timeout(reply, [sid]) for reply in replies]


def _depth_first(root: str, children: Mapping[str, Sequence[str]]) -> Iterator[str]:
    unvisited = [root]
    while unvisited:
        path = unvisited.pop()
        yield path
        unvisited += children.get(path, ())


def list_tree(lab: OpenLab, root: str, node: str | None) -> Tree:
    """Read one node's tree."""
    tree = fetch(lab, node, root)
    if not tree.znodes:
        raise LabError.of("data.tree.none", NO_MATCH, path=root, node=tree.node)
    return tree


def _print_if_incomplete(console: Console, tree: Tree) -> None:
    if not tree.is_complete:
        params = {"node": tree.node, "count": len(tree.znodes)}
        console.warning(Text("data.tree.cut", params))


def _path_sort_key(path: str) -> list[str]:
    return path.split("/")


def _format_znode(path: str, root: str, znode: Znode) -> Content:
    depth = 0 if path == root else path.rstrip("/")[len(root.rstrip("/")) :].count("/")
    name = path if path == root else path.rpartition("/")[2]
    line = "  " * depth + name
    if znode.data:
        data = one_line(znode.data)
        short_data = data if len(data) <= _DATA_SHOWN else data[: _DATA_SHOWN - 1] + "…"
        line += f" = {short_data}"
    owner = f"  ephemeral 0x{znode.owner:x}" if znode.owner else ""
    return [line, Styled(f"  v{znode.version}{owner}", NOTE)]


def differences(
    first: Tree, second: Tree
) -> dict[str, tuple[Znode | None, Znode | None]]:
    """Return the paths whose znodes differ, each with both versions."""
    paths = sorted(first.znodes.keys() | second.znodes.keys(), key=_path_sort_key)
    pairs = {path: (first.znodes.get(path), second.znodes.get(path)) for path in paths}
    return {
        path: (left, right)
        for path, (left, right) in pairs.items()
        if left != right
        and (left or first.is_complete)
        and (right or second.is_complete)
    }


def contradictions(first: Tree, second: Tree) -> set[str]:
    """Return the paths that differ although neither node is behind on them.

    A znode has been as it is from its mzxid until it was read. Two nodes contradict
    each other if there is a zxid at which they had different znodes, or only one had.
    """
    paths = set()
    for path, (left, right) in differences(first, second).items():
        if left and right:
            differs = max(left.mzxid, right.mzxid) <= min(first.since, second.since)
        else:
            has, lacks = (first, second) if left else (second, first)
            written = has.znodes[path].mzxid
            differs = written <= lacks.since and lacks.zxid <= has.since
        if differs and not path.startswith(_OWN_SUBTREE):
            paths.add(path)
    return paths


def diff_trees(lab: OpenLab, pair: tuple[str, str], root: str) -> "TreeDiff":
    """Read the trees of two nodes."""
    first, second = (fetch(lab, node, root) for node in pair)
    if not differences(first, second):
        return TreeDiff(first, second)
    diverged = contradictions(first, second)
    if second.first_zxid is not None and first.znodes.keys() - second.znodes.keys():
        # Our session moved the second node on, so it may have deleted them since.
        diverged |= contradictions(fetch(lab, str(first.node), root), second)
    behind, ahead = sorted((first, second), key=lambda tree: tree.zxid)
    if epoch_of(behind.zxid) < epoch_of(ahead.zxid):
        serving = [view.node.sid for view in lab.look() if view.serving]
        if behind.node not in serving:
            return TreeDiff(first, second, has_missed_epoch=True)
    return TreeDiff(first, second, frozenset(diverged))


@dataclass
class TreeDiff(Result):
    """The trees of two nodes, to be compared."""

    first: Tree
    second: Tree
    diverged: frozenset[str] = frozenset()  # the paths that no lag explains
    has_missed_epoch: bool = False  # the node that is behind may have to truncate

    @property
    def code(self) -> int:
        """The exit code: 1 if the two trees differ, 9 if only an unread part may."""
        if differences(self.first, self.second):
            return ASKED_FALSE
        return DONE if self.is_complete else INCONCLUSIVE

    @property
    def is_complete(self) -> bool:
        """Whether both trees were read whole."""
        return self.first.is_complete and self.second.is_complete

    def show(self, console: Console) -> None:
        """Print the znodes that differ between the two trees."""
        first, second = self.first, self.second
        differing = differences(first, second)
        params: dict[str, object] = {
            "one": first.node,
            "other": second.node,
            "one_zxid": show(first.zxid),
            "other_zxid": show(second.zxid),
            "count": len(differing),
            "behind": first.node if first.zxid < second.zxid else second.node,
        }
        for tree in (first, second):
            _print_if_incomplete(console, tree)
        if not differing:
            params["count"] = len(first.znodes)
            if self.is_complete:
                console.result(Mark.GOOD, Text("data.diff.same", params))
            else:
                console.result(Mark.WARNING, Text("data.diff.same-so-far", params))
            return
        one, other = f"n{first.node}", f"n{second.node}"
        console.table(
            [
                {"path": path, one: _brief(left), other: _brief(right)}
                for path, (left, right) in differing.items()
            ]
        )
        mark = Mark.BAD if self.diverged else Mark.WARNING
        console.result(mark, Text("data.diff.head", params))
        if self.diverged:
            params["path"] = min(self.diverged, key=_path_sort_key)
            console.print(Text("data.diff.diverged", params))
            console.print(Text("data.diff.diverged.repair"))
        elif all(path.startswith(_OWN_SUBTREE) for path in differing):
            console.print(Text("data.diff.own"))
        elif self.has_missed_epoch:
            console.print(Text("data.diff.old-epoch", params))
        elif first.zxid != second.zxid:
            console.print(Text("data.diff.why", params))

    def document(self, console: Console) -> Json:
        """Return both sides of each difference."""
        return {
            "nodes": [self.first.node, self.second.node],
            "zxids": [show(self.first.zxid), show(self.second.zxid)],
            "differ": {
                path: [znode and znode._asdict() for znode in pair]
                for path, pair in differences(self.first, self.second).items()
            },
            "diverged": sorted(self.diverged, key=_path_sort_key),
            "complete": self.is_complete,
        }


def _brief(znode: Znode | None) -> Content:
    return f"{znode.data!r} v{znode.version}" if znode else Text("data.diff.absent")
