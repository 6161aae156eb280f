"""What a recipe client does, and the inputs that make it go on."""

from typing import Any, NamedTuple

from labctl.core.clients.grammar import Command

# Actions that the server or the recipe's users can see.
REQUEST = "request"
WORK = "work"  # work() begins
FINISH = "finish"  # work() ends; with a token, it writes the storage
ANNOUNCE = "announce"
APPLY = "apply"
RETURN = "return"
RAISE = "raise"  # an uncaught kazoo exception in the main thread
LOGGED = "logged"  # an uncaught exception in another thread
DEADLOCK = "deadlock"  # a state listener waits for a reply
ERROR = "error"  # any other failure of the program

# Actions inside a client: the points at which it can switch threads.
REPLIED = "replied"  # a thread goes on with a reply
RESUME = "resume"  # it goes on after work, announce or apply
CALLBACK = "callback"  # a watch callback begins
WAKE = "wake"
SWITCH = "switch"  # before Event.clear, Lock.acquire and the like
TIMEOUT = "timeout"  # a sleep or a timed wait ends
WAIT = "wait"  # the thread is blocked
MUTEX = "mutex"  # the value of a WAIT for a threading.Lock
READY_KINDS = frozenset((REPLIED, RESUME, CALLBACK, WAKE, SWITCH))
LOCAL_KINDS = READY_KINDS | {TIMEOUT, WAIT}

# A client's threads; those that it starts itself have higher numbers.
MAIN_THREAD = 0
CONNECTION_THREAD = 1  # kazoo's: sends requests, and calls state listeners
CALLBACK_THREAD = 2  # kazoo's: calls watches, one at a time

# States of the connection; watch events have ZooKeeper's positive numbers.
SUSPENDED = (-1, "")
LOST = (-2, "")
CONNECTED = (-3, "")
STATE_NAMES = {SUSPENDED: "SUSPENDED", LOST: "LOST", CONNECTED: "CONNECTED"}

CONNECTION_LOSS = -4  # a client library's error code; no server sends it

Event = tuple[int, str]  # type and path
StatFields = tuple[tuple[str, int], ...]  # by kazoo's names


class Action(NamedTuple):
    """What one thread of a client does next, such as a request or a wait."""

    kind: str
    command: Command | None = None  # of a request
    value: int | str | None = None  # what is returned, announced, applied or raised
    stack: tuple[int, ...] = ()  # the student's lines, innermost first
    thread: int = MAIN_THREAD


class Reply(NamedTuple):
    """The outcome of a request."""

    err: int = 0
    value: Any = None  # a path, data, names, or a multi's replies
    stat: StatFields = ()


NO_REPLY = Reply()


class Input(NamedTuple):
    """One step of a client: a thread performs its action, or an event arrives."""

    action: Action | None = None
    reply: Reply = NO_REPLY
    event: Event | None = None
    failed: tuple[Action, ...] = ()  # the requests that the event interrupts


class Transition(NamedTuple):
    """The state of a client after an input."""

    state: int  # the same number means the same future
    actions: tuple[Action, ...]  # one for each thread
    repeats: int = 0  # further rounds of a polling loop that the step includes


def did_write(command: Command | None, reply: Reply) -> bool:
    """Return whether a reply says that a write was carried out."""
    if command is None or not command.writes or reply.err:
        return False
    return command.kind != "multi" or not any(part.err for part in reply.value)


def session_id(name: str, expiry_count: int) -> int:
    """Return a client's session id after `expiry_count` session expirations."""
    return (ord(name[0]) << 48) + expiry_count


def client_of(session: int) -> str:
    """Return the name of the student's client that a session belongs to."""
    return chr(session >> 48)


def as_text(data: bytes) -> str:
    """Decode arbitrary bytes losslessly into the text that a `Command` holds."""
    return data.decode("latin-1")


def as_bytes(text: str) -> bytes:
    """Convert text produced by `as_text` back to the original bytes."""
    return text.encode("latin-1")
