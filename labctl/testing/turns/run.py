"""Fits the test's own actions and waits between the turns of its programs."""

import os
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import NamedTuple, TypeVar

from labctl.api.program import Program
from labctl.base.system.processes import threads
from labctl.testing.turns.faults import Plan
from labctl.testing.turns.player import Player
from labctl.testing.turns.stage import POLL_S
from labctl.testing.turns.turns import Turns

T = TypeVar("T")

_HASTY_S = 1.0  # of rest, after which a wait is suspect
_TURN_S = 0.005  # what a turn counts as, so that endless requests end a wait too
_BLIND_FACTOR = 3  # where rest cannot be seen, a wait may be spent computing
_CONNECT_S = 3.0  # of rest, before a program connects
_AWAY_POLL_S = 0.03
_AWAY_POLLS = 3  # after which the test is taken to wait for something of its own


class Setup(NamedTuple):
    """How one run goes."""

    plan: Plan = ()
    is_hasty: bool = False  # it gives up early, so its failure is only a suspicion
    sees_rest: bool = threads.ARE_LISTED

    @property
    def explains_start(self) -> bool:
        """Whether it waits as `labctl run` does, to say why a program fails."""
        return not (self.is_hasty or self.plan)


class NobodyLeftError(Exception):
    """The search has killed the programs that the test still needs."""


class Run:
    """One run of a searched test."""

    def __init__(self, turns: Turns, setup: Setup) -> None:
        self.turns = turns
        self.stage = turns.stage
        self.setup = setup
        self.has_given_up = False  # earlier than a patient run would
        self._lock = threading.Condition()
        self._callers: list[int] = []  # threads that are in a call of the lab
        self._away_count = 0  # of polls since one was
        self._test_thread = threading.get_native_id()
        self._error: Exception | None = None
        self._is_closed = threading.Event()
        self._thread = threading.Thread(target=self._go_on_alone, daemon=True)
        self._thread.start()

    @contextmanager
    def attended(self) -> Iterator[None]:
        """Give no turn but those that this block gives."""
        __tracebackhide__ = True
        self._callers.append(threading.get_ident())
        try:
            with self._lock:
                if error := self._error:
                    self._error = None
                    raise error from None
                yield
        finally:
            self._away_count = 0
            self._callers.remove(threading.get_ident())

    def add(self, program: Program, keeper_pid: int) -> None:
        """Follow a program that has just started, for the first time or again."""
        player = Player(program, keeper_pid, _CONNECT_S * self._slowness)
        if earlier := self.stage.players.get(program.name):
            player.request_count = earlier.request_count
            if self.stage.exclusion:
                self.stage.exclusion.end_program(program.name)
        self.stage.players[program.name] = player

    def await_start(self, name: str) -> None:
        """Let a new program come to rest; suspect one that has no session then."""
        __tracebackhide__ = True
        self.settle()
        player = self.stage.players[name]
        if self.setup.is_hasty and not player.has_connected:
            self.has_given_up = True
            raise AssertionError(name)

    def settle(self) -> int:
        """Give turns until only the test can go on; return how many there were."""
        __tracebackhide__ = True
        count = 0
        self.stage.await_rest()
        while self.turns.pass_next():
            count += 1
            self.stage.await_rest()
        return count

    def wait(self, probe: Callable[[], T], timeout_s: float) -> T:
        """Run the programs until the probe is true at rest; return its last value."""
        __tracebackhide__ = True
        left_s = min(timeout_s, _HASTY_S) if self.setup.is_hasty else timeout_s
        with self.attended():
            self.settle()
            if self.turns.strike_at_rest():
                self.settle()
        while True:
            began_s = time.monotonic()
            value = probe()  # unattended, since it may ask a program over a socket
            probing_s = time.monotonic() - began_s
            with self.attended():
                are_requests_waiting = self.turns.end_streaks()
                if value:
                    return value
                self._raise_if_nobody_is_left()
                if not self.turns.release_held():
                    if left_s <= 0:
                        self.has_given_up = self.setup.is_hasty
                        return value
                    if not are_requests_waiting:
                        self._lock.wait(POLL_S)
                        left_s -= POLL_S / self._slowness
                left_s -= probing_s / _BLIND_FACTOR + self.settle() * _TURN_S

    def finish(self) -> None:
        """Judge the end of the test, and what a request that is still held leads to."""
        __tracebackhide__ = True
        with self.attended():
            self.stage.await_rest()
            while self.turns.release_held():
                self.settle()

    def close(self) -> None:
        """Give no more turns, and judge no more."""
        self._is_closed.set()
        self._thread.join()
        self._error = self.stage.exclusion = None

    @property
    def _slowness(self) -> int:
        return 1 if self.stage.sees_rest else _BLIND_FACTOR

    def _raise_if_nobody_is_left(self) -> None:
        players = self.stage.players.values()
        if all(it.is_killed for it in players) and any(it.is_crashed for it in players):
            raise NobodyLeftError

    def _go_on_alone(self) -> None:
        """Give turns while the test waits for something else, such as a socket."""
        while not self._is_closed.wait(_AWAY_POLL_S):
            self._away_count = self._away_count + 1 if self._is_test_away() else 0
            if self._away_count >= _AWAY_POLLS and not self._error:
                with self._lock:
                    try:
                        while self._turn_alone():
                            pass
                    except Exception as error:  # noqa: BLE001 (the test raises it)
                        self._error = error

    def _turn_alone(self) -> bool:
        if self._callers:
            return False
        self.stage.await_rest()
        turns = self.turns
        return self._is_test_away() and (
            turns.pass_next() or turns.release_held() or turns.end_streaks()
        )

    def _is_test_away(self) -> bool:
        is_here = self._callers or self._is_closed.is_set()
        return not (is_here or threads.is_busy(os.getpid(), self._test_thread))
