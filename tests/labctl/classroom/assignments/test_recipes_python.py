"""A recipe's rewritten code computes what plain Python computes."""

import pytest

from labctl.base.usercode.source import Source
from labctl.classroom.assignments.recipes.actions import RETURN
from labctl.classroom.assignments.recipes.specs import Harm
from labctl.classroom.assignments.recipes.world import ACT, Move
from tests.labctl.classroom.assignments.recipes import worlds_for

# Each is the body of a function that fills `out`. `pause()` is a request in the check.
PROGRAMS = {
    "with": """
        class Manager:
            def __init__(self, name): pause(); self.name = name
            def __enter__(self): pause(); out.append(self.name); return self.name, 1
            def __exit__(self, kind, *_):
                pause(); out.append(kind); return self.name == "a"
        def leave():
            with Manager("c"): return 3
        with Manager("a") as (x, y), Manager("b"):
            out.append((x, y, leave()))
            raise KeyError
    """,
    "generators": """
        import contextlib
        def inner():
            pause(); got = yield 1
            return got
        def outer():
            out.append((yield from inner())); yield from [2]
        steps = outer()
        out += [next(steps), steps.send("x"), next(steps, "end")]
        @contextlib.contextmanager
        def swallow():
            try: yield pause()
            except KeyError: pause(); out.append("caught")
        with swallow(): {}[0]
        try: next(iter(()))
        except StopIteration: out.append("stop")
    """,
    "operands": """
        def twice(n): pause(); return 2 * n
        total = 0
        for n in range(3):
            total += twice(1) + twice(1)
        out += [total, sum(twice(1) for _ in range(3))]
        out += [sorted([1, 2], key=lambda n: -twice(n))]
    """,
    "classes": """
        import dataclasses, enum, functools
        class Color(enum.Enum): RED = 1
        @dataclasses.dataclass
        class Base:
            size: "int" = 1
            def __post_init__(self): pause()
            @property
            def double(self): pause(); return 2 * self.size
            @staticmethod
            def make(): pause(); return Color.RED.name
        class Child(Base):
            def __init__(self): super().__init__(4)
        def logged(function):
            @functools.wraps(function)
            def wrapper(*args): out.append(function.__name__); return function(*args)
            return wrapper
        @logged
        def add(a, b=2): pause(); return a + b
        out += [Child().double, Child.make(), functools.partial(add, 1)()]
    """,
    "threads": """
        import queue, threading
        jobs = queue.PriorityQueue(2)
        ready, lock = threading.Condition(), threading.RLock()
        class Worker(threading.Thread):
            def run(self):
                for _ in range(2):
                    with lock, lock: out.append(jobs.get())
                    pause(); jobs.task_done()
                with ready: out.append("done"); ready.notify()
        jobs.put(2); jobs.put_nowait(1)
        try: jobs.put(3, block=False)
        except queue.Full: out.append("full")
        worker = Worker(); worker.start(); jobs.join()
        with ready: ready.wait_for(lambda: "done" in out)
        worker.join()
        out += [worker.is_alive(), jobs.empty(), threading.Event().wait(0.001)]
    """,
}


@pytest.mark.parametrize("name", PROGRAMS)
def test_rewritten_code_gives_the_result_of_plain_python(name):
    code = (
        "def read_latest(zk):\n"
        "        out, pause = [], lambda: zk and zk.exists('/') and None"
        f"{PROGRAMS[name].rstrip()}\n"
        "        return repr(out).encode()\n"
    )
    names = {"__name__": __name__}
    exec(code, names)
    world = worlds_for(Source(code, "recipe.py"))[0]
    world.log = []
    state = world.start(1, 0)
    for _ in range(100):
        client = state.clients[0]
        option = client.point.options(client.inbox)[0]
        try:
            state = world.after(state, Move(0, ACT, option))
        except Harm:  # the result is no value of /config
            break
    result = world.log[-1].action
    assert (result.kind, result.value) == (RETURN, names["read_latest"](None).decode())
