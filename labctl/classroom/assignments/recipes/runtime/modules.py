"""Deterministic stand-ins for the modules that a recipe imports."""

import contextlib
import os
import queue
import random
import time
import uuid
from collections.abc import Callable
from functools import partial
from types import ModuleType, SimpleNamespace
from typing import Any, NoReturn

from labctl.classroom.assignments.recipes.runtime import logs, retry, threads
from labctl.classroom.assignments.recipes.runtime.blocking import contextmanager
from labctl.classroom.assignments.recipes.runtime.client import KazooClient, Transaction
from labctl.classroom.assignments.recipes.runtime.connection import (
    EVENT_TYPES,
    WatchedEvent,
)
from labctl.classroom.assignments.recipes.runtime.exceptions import (
    ERROR_BY_NAME,
    KazooTimeoutError,
)
from labctl.classroom.assignments.recipes.runtime.process import current
from labctl.classroom.assignments.recipes.runtime.stat import ZnodeStat
from labctl.classroom.assignments.recipes.runtime.unsupported import (
    REFUSED_MODULES,
    refuse,
)
from labctl.classroom.assignments.recipes.runtime.watchers import (
    ChildrenWatch,
    DataWatch,
)

_RANDOM_FUNCTIONS = (
    *("random", "uniform", "randint", "randrange", "choice", "choices", "shuffle"),
    *("sample", "getrandbits", "randbytes", "expovariate", "gauss", "triangular"),
)


class _Module(ModuleType):
    """A stand-in module with a subset of the real names; others are refused."""

    def __init__(self, name: str, /, **members: object) -> None:
        super().__init__(name)
        vars(self).update(members)

    def __getattr__(self, name: str) -> NoReturn:
        names = tuple(known for known in vars(self) if not known.startswith("_"))
        refuse(self.__name__, name, names)


def find_module(name: str) -> ModuleType | None:
    """Return the stand-in for a module; None if the real one may be used."""
    package = name.partition(".")[0]
    if package in REFUSED_MODULES:
        refuse("", name)
    if name not in _MODULES and package in _MODULES:
        refuse(package, name.partition(".")[2])
    return _MODULES.get(name)


def _members(module: ModuleType, names: str | None = None) -> dict[str, Any]:
    chosen = names.split() if names else module.__all__
    return {name: getattr(module, name) for name in chosen}


def _random_bytes(count: int) -> bytes:
    """Return bytes that are new in this client, and that no other client gets."""
    process = current()
    process.uuid_count += 1
    return random.Random(f"{process.name}{process.uuid_count}").randbytes(count)


def _uuid4() -> uuid.UUID:
    return uuid.UUID(bytes=_random_bytes(16), version=4)


def _draw(name: str, *args: object, **options: object) -> object:
    return getattr(current().random, name)(*args, **options)


def _new_random(seed: Any = None) -> random.Random:
    return random.Random(_random_bytes(8) if seed is None else seed)


def _now() -> float:
    return current().now()


def _now_ns() -> int:
    return round(current().now() * 1e6) * 1000


def _at_current_time(function: Callable[[float], object]) -> Callable[..., object]:
    return lambda seconds=None: function(_now() if seconds is None else seconds)


def _standard_modules() -> dict[str, ModuleType]:
    clocks = ("time", "monotonic", "perf_counter")
    members: dict[str, dict[str, object]] = {
        "contextlib": _members(contextlib) | {"contextmanager": contextmanager},
        "logging": logs.MEMBERS,
        "os": _members(os)
        | {"urandom": _random_bytes, "getpid": lambda: 4000 + ord(current().name)},
        "pdb": {"set_trace": lambda: None},
        "queue": _members(threads, "Queue LifoQueue PriorityQueue")
        | {"SimpleQueue": threads.Queue, "Empty": queue.Empty, "Full": queue.Full},
        "random": {name: partial(_draw, name) for name in (*_RANDOM_FUNCTIONS, "seed")}
        | {"Random": _new_random},
        "threading": _members(threads, "Event Lock RLock Condition Thread Timer")
        | _members(threads, "Semaphore BoundedSemaphore current_thread get_ident"),
        "time": {
            "sleep": threads.sleep,
            **dict.fromkeys(clocks, _now),
            **{f"{name}_ns": _now_ns for name in clocks},
            **dict.fromkeys(("gmtime", "localtime"), _at_current_time(time.gmtime)),
            "strftime": lambda form, at=None: time.strftime(
                form, at or time.gmtime(_now())
            ),
        },
        "uuid": _members(uuid, "UUID uuid3 uuid5 NAMESPACE_DNS NAMESPACE_URL")
        | {"uuid1": _uuid4, "uuid4": _uuid4},
    }
    modules: dict[str, ModuleType] = {
        name: _Module(name, **contents) for name, contents in members.items()
    }
    return modules | {"os.path": os.path}


def _kazoo_modules() -> dict[str, ModuleType]:
    def constants(*names: str) -> SimpleNamespace:
        return SimpleNamespace(**{name: name for name in names})

    states = {
        "KazooState": constants("CONNECTED", "SUSPENDED", "LOST"),
        "KeeperState": constants(
            *("CONNECTED", "CONNECTED_RO", "CONNECTING"),
            *("CLOSED", "EXPIRED_SESSION", "AUTH_FAILED"),
        ),
        "EventType": constants(*EVENT_TYPES.values(), "NONE"),
        "WatchedEvent": WatchedEvent,
    }
    watchers = {"DataWatch": DataWatch, "ChildrenWatch": ChildrenWatch}
    client = {"KazooClient": KazooClient, "TransactionRequest": Transaction}
    members: dict[str, dict[str, Any]] = {
        "kazoo": {},
        "kazoo.client": client | states | watchers | {"KazooRetry": retry.KazooRetry},
        "kazoo.exceptions": ERROR_BY_NAME,
        "kazoo.handlers": {},
        "kazoo.handlers.threading": {"KazooTimeoutError": KazooTimeoutError},
        "kazoo.protocol": {},
        "kazoo.protocol.states": states | {"ZnodeStat": ZnodeStat},
        "kazoo.recipe": {},
        "kazoo.recipe.watchers": watchers,
        "kazoo.retry": _members(
            retry, "KazooRetry ForceRetryError RetryFailedError InterruptedError"
        ),
    }
    modules: dict[str, ModuleType] = {}
    for name, contents in members.items():
        modules[name] = _Module(name, **contents)
        if parent := name.rpartition(".")[0]:
            setattr(modules[parent], name.rpartition(".")[2], modules[name])
    return modules


_MODULES = _standard_modules() | _kazoo_modules()
