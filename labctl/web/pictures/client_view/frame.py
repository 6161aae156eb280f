"""One frame of the picture of clients, which `frontend/clients/` draws.

`scene.py` computes frames from a recording, and `assignments/recipes/frames.py` from a
run of a student's recipe. Each leaves out what its source does not know.
"""

from typing import Literal, NamedTuple

# Of a recipe's code; "" for a client whose code is not known, unless it has crashed.
Status = Literal["", "new", "running", "waiting", "sleeping", "returned", "crashed"]
Link = Literal["", "connected", "disconnected", "cut-off", "lagging", "closed"]
Outcome = Literal["ok", "error", "refused", "lost-request", "lost-reply", "event"]
Unrecorded = Literal[
    "tree",
    "writes",
    "java",
    "watches",
    "old-watches",
    "requests",
    "crowd",
]
STORAGE = "storage"  # in place of a path: the storage that fencing protects


class Claim(NamedTuple):
    """What a client believes, or has told its user."""

    kind: Literal[
        "owns", "queued", "holds", "worked", "leads", "follows", "applied", "returned"
    ]
    value: str = ""  # a path, a token, a leader's name, data or a result
    is_outdated: bool = False  # the session or the znode behind it is gone


class Lease(NamedTuple):
    """A session's timeout, as the leader counts it."""

    # frozen: no leader counts; unnoticed: expired, and the client has not been told;
    # ended: expired, and the client has crashed
    state: Literal[
        "renewed",
        "uncertain",
        "silent",
        "frozen",
        "unnoticed",
        "expired",
        "ended",
        "closed",
    ]
    timeout_ms: int
    left_s: int = 0  # while it is silent; an estimate, since pings are not recorded
    ends_ms: int = 0  # the same since 1970, for a page whose clock runs


class Notice(NamedTuple):
    """A notification of a watch."""

    path: str
    change: str  # NODE_DELETED, …


class Handle(NamedTuple):
    """The arguments of the commands that act on a client; "" where none applies."""

    target: str  # of a fault, such as client:A
    cut_by: str  # the fault that isolates it
    release: str = ""  # the request that deletes its ephemeral znode
    look: str = ""  # the request that lists that znode's queue
    kill: str = ""  # its program, while that runs
    start: str = ""  # its program, once that has ended


class Program(NamedTuple):
    """What only a client of `labctl run` has."""

    name: str
    is_paused: bool = False
    last_line: str = ""  # of its output
    is_stopping: bool = False  # it was asked to exit
    end: str = ""  # finished | stopped | killed | exited (with an error) | signal
    code: int = 0  # of its exit, or that signal
    error: str = ""  # from standard error, if it has failed


class Client(NamedTuple):
    """A client and its session."""

    name: str
    status: Status
    session: int  # counts from 1
    link: Link
    line: int  # of a recipe: where it waits, or else of its last step; 0 for none
    last_call: str  # its last request and the result, in short
    claim: Claim | None
    is_harmed: bool = False  # it has a part in the violation
    server: int | None = None
    lease: Lease | None = None
    notice: Notice | None = None  # received since its last request
    waits_for: str = ""  # the owner of a znode that it watches
    is_unanswered: bool = False  # `last_call` has no result
    stale_on: int | None = None  # the server that answered it from an old copy
    faults: tuple[str, ...] = ()  # their kinds
    handle: Handle | None = None
    program: Program | None = None
    is_outside: bool = False  # it is not labctl's own client


class Znode(NamedTuple):
    """A znode, or the place of a missing one that a client watches or asks for."""

    path: str
    change: Literal["", "created", "changed", "deleted", "missing"]  # in this step
    data: str = ""  # in a recipe, as a Python literal; "" if there is none
    version: int = 0
    owner: str = ""  # of an ephemeral znode
    place: int = 0  # among ephemeral sequential siblings, from 1
    has_expired: bool = False  # it was deleted because its owner's session expired
    more_watchers: int = 0  # among the sessions that are not drawn


class Copy(NamedTuple):
    """The znodes in which one server's tree differs from the committed one."""

    server: int | None
    readers: tuple[str, ...]
    znodes: tuple[Znode, ...]
    has_diverged: bool = False  # it is not merely behind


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
    path: str  # or a server, such as n1, that refuses a connection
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
    copies: tuple[Copy, ...] = ()
    more_clients: int = 0  # sessions that are not drawn
    more_notified: int = 0  # of those
    more_znodes: int = 0
    unrecorded: tuple[Unrecorded, ...] = ()
