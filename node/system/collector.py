"""Configures the garbage collector, which differs between CPython and PyPy.

CPython frees the garbage of requests by reference counting. Its collector only looks
for cycles, but stops the process while it visits every object. So the tree, which has
no cycles, is frozen: no collection visits it.

PyPy counts no references, so it closes no file or socket that is merely dropped. It
cannot freeze objects, and need not: it collects the old ones in steps. The length of a
step grows with the nursery, where new objects are allocated. By default that can be
half of the processor's cache, and with 128 MB a large tree stops us for seconds.
"""

import gc
import os
import sys

IS_PYPY = sys.implementation.name == "pypy"
_NURSERY_VARIABLE, _NURSERY_SIZE = "PYPY_GC_NURSERY", "4M"


def limit_nursery() -> None:
    """Start PyPy again with a small nursery, unless the user has chosen its size.

    PyPy reads the size only when it starts. Windows cannot replace a process.
    """
    if IS_PYPY and _NURSERY_VARIABLE not in os.environ and sys.platform != "win32":
        os.environ[_NURSERY_VARIABLE] = _NURSERY_SIZE
        os.execv(sys.executable, [sys.executable, *sys.orig_argv[1:]])  # noqa: S606


def pause() -> None:
    """Stop collecting while the tree is loaded: all of it survives."""
    gc.disable()


def resume() -> None:
    """Collect again, but seldom, and never what exists now."""
    freeze()
    gc.enable()
    if not IS_PYPY:
        gc.set_threshold(50_000, 20, 20)


def freeze() -> None:
    """Keep all objects that exist now out of later collections."""
    if not IS_PYPY:
        gc.freeze()
