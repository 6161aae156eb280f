"""Replaying the log over a random fuzzy snapshot restores the tree."""

import random
from collections.abc import Callable

import pytest

from node.storage.recovery import recover
from node.storage.snapshot import StreamReader
from node.tree.acl import digest_id
from node.tree.apply import apply
from node.tree.znodes import parent_of
from node.wire.client import (
    ACL,
    CreateRequest,
    CreateTTLRequest,
    DeleteRequest,
    Id,
    Op,
    SetACLRequest,
    SetDataRequest,
)
from node.wire.jute import INT, ustring_bytes
from tests.node.clients.preparing import OPEN, multi
from tests.node.tree.history import TreeHistory, full_state

NAMES = ["/a", "/a/b", "/a/b/c", "/a/d", "/e", "/e/f", "/e/f/g", "/h"]
WORLD_ID = Id("world", "anyone")
ACL_LISTS = [(ACL(31, WORLD_ID), ACL(1, digest_id(f"u{n}:p"))) for n in range(6)] + [
    OPEN
]
LIMITS_PATH, STATS_PATH = (
    f"/zookeeper/quota/a/zookeeper_{kind}" for kind in ("limits", "stats")
)


class RandomHistory:
    """Generates a seeded random history with every kind of tree operation."""

    def __init__(self, seed: int) -> None:
        self.rng = random.Random(seed)
        self.history = TreeHistory()
        self.sessions = [1]
        self.history.ask(Op.CREATE_SESSION, INT.pack(4000), 1)

    def run_steps(self, steps: int) -> TreeHistory:
        for _ in range(steps):
            self._random_step()
            self.history.commit()
        return self.history

    def _random_step(self) -> None:
        rng, ask = self.rng, self.history.ask
        session, acl = rng.choice(self.sessions), rng.choice(ACL_LISTS)
        match rng.randrange(12):
            case 0 | 1 | 2:
                ask(Op.CREATE, self._create_request(self._unused_path()), session)
            case 3:
                container = CreateRequest(self._unused_path(), b"", acl, 4)
                ask(Op.CREATE_CONTAINER, container)
            case 4:
                ttl_request = CreateTTLRequest(self._unused_path(), b"", acl, 5, 999)
                ask(Op.CREATE_TTL, ttl_request)
            case 5 | 6:
                ask(Op.DELETE, DeleteRequest(self._existing_path(), -1))
            case 7:
                ask(Op.DELETE_CONTAINER, ustring_bytes(self._existing_path()), 0)
            case 8:
                ask(Op.SET_ACL, SetACLRequest(self._existing_path(), acl, -1))
            case 9 | 10:
                members = [self._random_multi_op() for _ in range(rng.randrange(1, 4))]
                ask(Op.MULTI, multi(*members), session)
            case _:
                self._change_sessions(session)

    def _existing_path(self) -> str:
        """Return an existing path, usually a leaf."""
        nodes = self.history.tree.nodes
        used_names = [name for name in NAMES if name in nodes]
        leaves = [name for name in used_names if not nodes[name].children]
        return self.rng.choice(leaves + used_names or NAMES)

    def _unused_path(self) -> str:
        """Return a path that could be created."""
        nodes = self.history.tree.nodes
        free_paths = [
            name for name in NAMES if name not in nodes and parent_of(name) in nodes
        ]
        return self.rng.choice(free_paths or NAMES)

    def _random_multi_op(self) -> tuple[int, tuple[object, ...]]:
        match self.rng.randrange(3):
            case 0:
                return Op.CREATE, self._create_request(self._unused_path())
            case 1:
                return Op.DELETE, DeleteRequest(self._existing_path(), -1)
            case _:
                return Op.SET_DATA, SetDataRequest(
                    self._existing_path(), self._data(), -1
                )

    def _create_request(self, path: str) -> CreateRequest:
        flags, acl = self.rng.choice((0, 0, 1)), self.rng.choice(ACL_LISTS)
        return CreateRequest(path, self._data(), acl, flags)

    def _data(self) -> bytes:
        return self.rng.randbytes(self.rng.randrange(9))

    def _change_sessions(self, session: int) -> None:
        """Replace a session with a new one, or create or remove a quota."""
        history = self.history
        if self.rng.randrange(3):
            history.ask(Op.CLOSE_SESSION, b"", session)
            self.sessions.remove(session)
            self.sessions.append(history.zxid + 1)
            history.ask(Op.CREATE_SESSION, INT.pack(4000), history.zxid + 1)
        elif LIMITS_PATH in history.tree.nodes:
            for path in (LIMITS_PATH, STATS_PATH):
                history.ask(Op.DELETE, DeleteRequest(path, -1))
        else:
            history.create("/zookeeper/quota/a")
            history.create(LIMITS_PATH, data=b"count=9,bytes=-1")
            history.create(STATS_PATH, data=b"count=0,bytes=0")


def random_moments(
    history: TreeHistory, rng: random.Random
) -> tuple[int, Callable[[str], int]]:
    """Return a snapshot's zxid, and a random later state for each of its parts."""
    start, end = sorted(rng.choices(range(len(history.moments)), k=2))
    moments: dict[str, int] = {}

    def moment_of(part: str) -> int:
        return moments.setdefault(part, rng.randint(start, end))

    return history.moments[start].zxid, moment_of


@pytest.mark.system(in_quick=["?", "1?"])
@pytest.mark.parametrize("seed", range(100))
def test_log_replay_repairs_any_fuzzy_snapshot(seed: int) -> None:
    history, rng = RandomHistory(seed).run_steps(60), random.Random(seed)
    for _ in range(5):
        zxid, moment_of = random_moments(history, rng)
        disk = history.disk(zxid, moment_of)
        recovery = recover(disk, disk)
        assert full_state(recovery.tree) == full_state(history.tree)
        assert recovery.tree.digest.value() == history.tree.digest.value()


@pytest.mark.parametrize("seed", range(20))
def test_log_replay_repairs_any_fuzzy_snapshot_stream(seed: int) -> None:
    history, rng = RandomHistory(seed).run_steps(60), random.Random(seed)
    zxid, moment_of = random_moments(history, rng)
    reader = StreamReader()
    assert reader.feed(history.stream(moment_of)) == b""
    for sent, entry in history.log:
        if sent > zxid:
            apply(reader.tree, entry)
    assert full_state(reader.tree) == full_state(history.tree)
