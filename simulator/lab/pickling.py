"""Pickles a simulated lab's virtual machine.

A running coroutine cannot be pickled; examples are a background client, or a server
that is connecting over a cut link.
"""

import asyncio
import io
import itertools
import marshal
import struct
import threading
from types import CodeType
from typing import Any

import cloudpickle  # type: ignore[import-untyped]

from simulator.lab.loop import Loop
from simulator.lab.machine import VirtualMachine

_LOCK_TYPE = type(threading.RLock())


def dump_machine(machine: VirtualMachine) -> bytes | None:
    """Return the machine as a pickle; None while a coroutine is running."""
    if any(process.tasks for process in (*machine.clients, *machine.servers.values())):
        return None
    for *_, (call,) in machine.scheduler.queue:
        if call.loop.is_closed():
            call.cancel()
    data = io.BytesIO()
    _Pickler(data).dump(machine)
    return data.getvalue()


class _Pickler(cloudpickle.Pickler):  # type: ignore[misc]
    def reducer_override(self, obj: Any) -> Any:
        if isinstance(obj, asyncio.Future):  # nobody awaits it: there is no task
            return _restore_future, (obj.get_loop(), obj.done())
        if isinstance(obj, asyncio.StreamReaderProtocol):  # of a client that has left
            return asyncio.Protocol, ()
        if isinstance(obj, CodeType):  # cloudpickle drops the file name; pdb needs it
            return marshal.loads, (marshal.dumps(obj),)
        if isinstance(obj, _LOCK_TYPE):
            return threading.RLock, ()
        if isinstance(obj, struct.Struct):
            return struct.Struct, (obj.format,)
        if isinstance(obj, itertools.count):
            return itertools.count, (int(repr(obj)[len("count(") : -1]),)
        return super().reducer_override(obj)


def _restore_future(loop: Loop, done: bool) -> "asyncio.Future[Any]":  # noqa: FBT001
    future = loop.create_future()
    if done:
        future.set_result(None)
    return future
