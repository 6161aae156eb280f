"""What the Code screen draws of a recipe's run; `frames` computes it."""

from typing import Literal, NamedTuple

Status = Literal["new", "running", "waiting", "sleeping", "returned", "crashed"]
Outcome = Literal["ok", "error", "lost-request", "lost-reply", "event"]
STORAGE = "storage"  # in place of a path: the storage that fencing protects


class Claim(NamedTuple):
    """What a client has told its user."""

    kind: Literal["holds", "worked", "leads", "follows", "applied", "returned"]
    value: str = ""  # a token, a leader's name, data or a result
    is_outdated: bool = False  # the session behind a lock or a leadership has ended


class Client(NamedTuple):
    """A client and its session."""

    name: str
    status: Status
    session: int  # counts from 1
    link: Literal["connected", "disconnected", "lagging", "closed"]
    line: int  # where it waits, or else of its last step; 0 for none
    last_call: str  # its last request and the result, in short
    claim: Claim | None
    is_harmed: bool = False  # it has a part in the violation


class Znode(NamedTuple):
    """A znode, or the place of a missing one that a client watches or asks for."""

    path: str
    change: Literal["", "created", "changed", "deleted", "missing"]  # in this step
    data: str = ""  # as a Python literal; "" if there is none
    version: int = 0
    owner: str = ""  # of an ephemeral znode
    old_copies: tuple[tuple[str, str], ...] = ()  # a lagging client, and what it reads


class Watch(NamedTuple):
    """A watch that is set, or whose event is on its way to the client."""

    client: str
    path: str
    on_children: bool
    has_fired: bool


class Storage(NamedTuple):
    """The storage outside ZooKeeper in the recipe `fencing`."""

    token: str  # the highest that it has seen; "" for none
    writers: tuple[str, ...]  # of the updates that it has accepted
    overwritten: str = ""  # the writer whose update is lost


class Message(NamedTuple):
    """The request or watch event of a step."""

    client: str
    path: str
    outcome: Outcome


class Frame(NamedTuple):
    """The clients and ZooKeeper after one step."""

    clients: tuple[Client, ...]
    znodes: tuple[Znode, ...]
    watches: tuple[Watch, ...]
    storage: Storage | None
    actor: str = ""  # the client of the step
    line: int = 0  # of the step, in the student's file
    message: Message | None = None
