"""Configures the garbage collector, which differs between CPython and PyPy.

CPython frees the garbage of requests by reference counting. Its collector only looks
for cycles, but stops the process while it visits every object. So the tree, which has
no cycles, is frozen: no collection visits it.

PyPy counts no references, so it closes no file or socket that is merely dropped. It
cannot freeze objects, and need not: it collects the old ones in short steps.
"""

import gc
import sys

IS_PYPY = sys.implementation.name == "pypy"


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
