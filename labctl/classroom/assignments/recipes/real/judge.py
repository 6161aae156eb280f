"""Runs the student's file on real clients, and judges them by the recipe's `Spec`."""

import sys
import threading
from contextlib import suppress
from types import ModuleType

from kazoo.exceptions import KazooException

from labctl.base.usercode.source import Source
from labctl.classroom.assignments.recipes.actions import ERROR, RAISE, RETURN, Action
from labctl.classroom.assignments.recipes.real.gates import Arrival, Gates
from labctl.classroom.assignments.recipes.real.plan import Plan
from labctl.classroom.assignments.recipes.specs import SPECS, Act, BadValue, Harm


class Judge:
    """Observes what real clients do; `harm` is the first violation."""

    def __init__(self, plan: Plan, source: Source, gates: Gates) -> None:
        self.harm: Harm | None = None
        self.running = list(plan.names)
        self.allowances = dict.fromkeys(plan.names, (False, False))  # as in Act
        self._spec = SPECS[plan.recipe]
        self._source = source
        self._gates = gates
        self._observed = self._spec.begin(plan.scenario)
        self._lock = threading.Lock()

    def start(self, name: str, zk: object) -> None:
        """Run one client, with its own copy of the file."""
        threading.Thread(target=self._main, args=(name, zk), daemon=True).start()

    def observe(self, name: str, action: Action) -> None:
        """Judge one action."""
        act = Act(name, action, *self.allowances.get(name, ()))
        with self._lock:
            try:
                self._observed = self._spec.observe(self._observed, act)
            except Harm as harm:
                self.harm = self.harm or harm

    def end_session(self, name: str) -> None:
        """Note that a client's session has ended."""
        with self._lock:
            self._observed = self._spec.session_ended(self._observed, name)
            self.allowances[name] = (True, True)

    def unfinished(self) -> Harm | None:
        """Return the violation if the clients did nothing more."""
        with self._lock:
            return self._spec.unfinished(self._observed, self.running[:])

    def _main(self, name: str, zk: object) -> None:
        def callback(*args: object, **options: object) -> None:
            for kind, value in self._spec.callback(*args, **options):
                self._perform(name, Action(kind, value=value))

        module = sys.modules[f"student_{name}"] = ModuleType(f"student_{name}")
        try:
            code = compile(
                self._source.text, self._source.filename, "exec", dont_inherit=True
            )
            exec(code, vars(module))  # noqa: S102  (running the file is the point)
            function = getattr(module, self._spec.function)
            result = function(*self._spec.arguments(zk, name, callback))
            if not self._spec.runs_forever:
                self._perform(name, Action(RETURN, value=self._spec.result(result)))
        except (Exception, BadValue, SystemExit) as error:  # noqa: BLE001
            kind = RAISE if isinstance(error, KazooException) else ERROR
            if name in self.running:
                self.harm = self.harm or Harm(kind, name, error=type(error).__name__)

    def _perform(self, name: str, action: Action) -> None:
        with self._gates.turn(Arrival(name, action.kind)):
            self.observe(name, action)
            if action.kind == RETURN:
                with suppress(ValueError):
                    self.running.remove(name)
        self._gates.wait_while_held()
