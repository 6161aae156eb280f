"""A client that takes and releases a lock, by the recipe of kazoo and Curator.

It queues an ephemeral sequential node and holds the lock while that node is the first.
If the connection breaks before the reply to its create, it looks for the node before it
creates another.
"""

from enum import Enum, auto

from node.wire.client import Err, Op
from simulator.checkers.history import DATA
from simulator.checkers.replies import PendingRequest, reply_children
from simulator.clients import Client

LOCK_PATH_PREFIX = "/lock-"
EPHEMERAL_SEQUENTIAL = 3
SEQUENCE_DIGITS = 10
DISCONNECT_PROBABILITY = 0.05  # the share of steps after which the connection breaks
RELEASE_PROBABILITY = 0.3  # the chance that a turn is the holder's last


class LockStep(Enum):
    """The request that a contender sends next, or repeats after a reconnect."""

    CREATE = auto()
    LIST = auto()
    WATCH = auto()
    HOLD = auto()
    DELETE = auto()


class LockContender(Client):
    """A client that competes for the lock."""

    in_flight_max = 1
    step = LockStep.CREATE
    node = ""  # its own znode, once it has seen that in the queue
    predecessor = ""

    @property
    def _own_prefix(self) -> str:
        return f"{LOCK_PATH_PREFIX}{self.session:x}-"

    def _send_request(self) -> None:
        watches = self.reply_checker.watch_checker.registered
        match self.step:
            case LockStep.CREATE:
                self.create(self._own_prefix, b"", EPHEMERAL_SEQUENTIAL)
                self.step = LockStep.LIST
            case LockStep.LIST if (DATA, self.predecessor) not in watches:
                self.read(Op.GET_CHILDREN, "/")
            case LockStep.WATCH:
                self.read(Op.GET_DATA, self.predecessor, watch=True)
                self.step = LockStep.LIST
            case LockStep.HOLD if self.rng.random() < RELEASE_PROBABILITY:
                self.world.checker.lock.on_released(self.session)
                self.step = LockStep.DELETE
            case LockStep.DELETE:
                self.delete(self.node)
            case _:
                pass  # it waits for its predecessor, or keeps the lock
        if self.pending and self.rng.random() < DISCONNECT_PROBABILITY:
            self.disconnect()

    def _handle_reply(self, request: PendingRequest, err: int, body: bytes) -> None:
        super()._handle_reply(request, err, body)
        if request.op == Op.GET_CHILDREN and err == Err.OK:
            self._find_queue_position([f"/{name}" for name in reply_children(body)])
        elif request.op == Op.DELETE and err in (Err.OK, Err.NO_NODE):
            self.step = LockStep.CREATE

    def _find_queue_position(self, paths: list[str]) -> None:
        queue = [path for path in paths if path.startswith(LOCK_PATH_PREFIX)]
        queue.sort(key=lambda path: path[-SEQUENCE_DIGITS:])
        own_paths = [path for path in queue if path.startswith(self._own_prefix)]
        lock = self.world.checker.lock
        lock.check_queue(self.session, own_paths)
        if not own_paths:
            self.step = LockStep.CREATE
            return
        self.node = own_paths[0]
        position = queue.index(self.node)
        if position == 0:
            lock.on_acquired(self.session)
            self.step = LockStep.HOLD
        else:
            self.predecessor = queue[position - 1]
            self.step = LockStep.WATCH

    def _reset_session(self) -> None:
        self.world.checker.lock.on_released(self.session)
        self.step = LockStep.CREATE
        super()._reset_session()
