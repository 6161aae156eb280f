"""Whichever step of a command fails, the lab lists and records what really happened.

The judge is the simulated servers' own state, and the signals that reached them.
"""

import json
import re
from collections import Counter
from contextlib import contextmanager
from itertools import count

import pytest

from labctl.base.errors import ENVIRONMENT, PARTLY, LabError
from labctl.base.system import clock
from labctl.core.events import lab_events
from labctl.core.events.recorder import pending_since_ms
from labctl.core.execution.sandbox import Sandbox
from labctl.core.lab.open_lab import OpenLab
from labctl.core.runtimes import servers
from labctl.core.runtimes.sim import SimRuntime

# What is done first, and the command whose steps fail.
CASES = [
    ([], "kill 1,3"),
    ([], "stop 1,3"),
    (["pause 1,3"], "kill 1,3"),
    ([], "restart 1"),
    (["kill 1,3"], "start 1,3"),
    ([], "pause 1,3"),
    (["pause 1,3"], "resume 1,3"),
    (["pause 1"], "crash 1,3"),
    ([], "wipe 1"),
    ([], "cut 1-3"),
    ([], "cut 1-3 --real"),
    ([], "cut 1 --real"),
    (["pause 1"], "cut 1-3 --real"),
    ([], "limit 1,3 --cpus 0.5"),
    ([], "clock 1,3 +1s"),
    ([], "delay clients 10ms"),
    (["cut 1-3", "pause 3"], "heal --all"),
    (["delay clients 10ms"], "heal f1"),
    (["cut 1 --real", "limit 3 --cpus 0.5"], "heal --all"),
    (["cut 1-3 --real", "pause 1"], "heal f1"),
    (["cut 1-3"], "heal 1-3"),
    (["cut 1-3 --real"], "heal 1-3"),
    ([], "limit 1,3 --cpus 0.5 --for 1s ; wait 2s"),
    ([], "pause 1,3 --for 1s ; wait 2s"),
    (["step 0"], "go"),
    (["cut 1-3 --real", "kill 1"], "start 1"),
]
# refused: nothing happens.  unanswered: it happens, but the reply is lost.
# outage: this step and all later ones are refused.
FAILURES = ("refused", "unanswered", "outage")
SIGNAL_OF = {"killed": "KILL", "terminated": "TERM"}
NARRATED_SIGNALS = {"KILL": "SIGKILL", "TERM": "SIGTERM", "STOP": "❚ paused"}


class Engine:
    """Gives simulated nodes containers, and fails one of the steps that change them."""

    def __init__(self, monkeypatch):
        self.failing_step = 0
        self.failure = ""
        self.steps = 0
        self.signals = Counter()  # those that reached a node
        self.impairments = {}
        self.machine = None
        for name in ("send_signal", "start", "wipe", "configure", "exchange"):
            monkeypatch.setattr(SimRuntime, name, self._failing(name))
        monkeypatch.setattr(servers, "impair", self._impair)
        # These containers' faults have no effect that a command could wait for.
        self.settles = True
        settles = property(lambda _lab: self.settles, lambda _lab, _value: None)
        monkeypatch.setattr(OpenLab, "settles", settles, raising=False)

    def fail(self, step, failure):
        self.failing_step, self.failure, self.steps = step, failure, 0

    @contextmanager
    def _step(self, error):
        self.steps += 1
        is_due = self.steps == self.failing_step
        if self.failure == "outage" and self.steps >= self.failing_step:
            raise error
        if is_due and self.failure == "refused":
            raise error
        yield
        if is_due and self.failure == "unanswered":
            raise error

    def _failing(self, name):
        method = getattr(SimRuntime, name)

        def wrapper(runtime, *args):
            if name == "exchange":
                if args[2][0] == "GET":
                    return method(runtime, *args)
                with self._step(TimeoutError("timed out")):
                    return method(runtime, *args)
            self.machine = clock.current_virtual().machine
            with self._step(_engine_error()):
                result = method(runtime, *args)
                if name == "send_signal":
                    self.signals[args] += 1
                if name == "start":  # a new container
                    self.impairments.pop(args[0], None)
                return result

        return wrapper

    def _impair(self, _runtime, sid, impairments):
        with self._step(_engine_error()):
            self.impairments[sid] = list(impairments)

    def paused(self):
        return {
            sid for sid, node in self._running().items() if node.backlog is not None
        }

    def faults_in_force(self):
        """Return the ids of the faults in containers and in nodes that answer."""
        commands = []
        for sid, node in self._running().items():
            commands += self.impairments.get(sid, [])
            if sid not in self.paused():
                _, body = node.answer("GET", "/commands/quorumlab/active", b"")
                kinds = [
                    rows for rows in json.loads(body).values() if type(rows) is list
                ]
                commands += [row for rows in kinds for row in rows]
        return {command["id"].partition(">")[0] for command in commands}

    def _running(self):
        servers = self.machine.servers.items()
        return {sid: node for sid, node in servers if node.exit_code is None}


def _engine_error():
    return LabError.of("docker.failed", ENVIRONMENT, why="the engine failed")


@pytest.fixture
def engine(monkeypatch):
    return Engine(monkeypatch)


@contextmanager
def prepared_lab(engine, up, *commands, settles=False):
    engine.fail(0, "")
    engine.signals.clear()
    engine.impairments.clear()
    with Sandbox() as box:
        engine.settles = True
        assert box.run(up, mute=True).code == 0
        engine.settles = settles
        for command in commands:
            assert box.run(command, mute=True).code == 0, command
        yield box


def listed(box):
    return json.loads(box.run("fault ls -o json").out)["faults"]


def events(box, kind):
    return [record.event for record in box.records() if type(record.event) is kind]


def recorded_signals(box):
    signals = [(event.sid, "STOP") for event in events(box, lab_events.NodePaused)]
    signals += [(event.sid, "CONT") for event in events(box, lab_events.NodeResumed)]
    endings = events(box, lab_events.NodeEnded)
    signals += [(e.sid, SIGNAL_OF[e.how]) for e in endings if e.how in SIGNAL_OF]
    return Counter(signals)


def narrated_sids(output, word):
    """Return the nodes in the subject column of the lines that have this word."""
    lines = [line for line in output.splitlines() if word in line]
    subjects = " ".join(re.split("[✕❚]", line)[0] for line in lines)
    return set(map(int, re.findall(r"\bn(\d)", subjects)))


def check_account(box, engine, earlier_faults=()):
    """Assert that the fault list and the recording agree with the servers."""
    faults = listed(box)
    in_force = engine.faults_in_force()
    assert in_force <= {fault["id"] for fault in faults}
    pauses = [fault for fault in faults if fault["kind"] == "pause"]
    assert engine.paused() == {
        sid for f in pauses for sid in f["nodes"] if sid not in f["unapplied"]
    }
    assert recorded_signals(box) == engine.signals
    healed = {event.fault for event in events(box, lab_events.FaultHealed)}
    assert not healed & (in_force | {fault["id"] for fault in faults})
    for event in events(box, lab_events.FaultSet):
        if event.fault in healed or event.for_ms:
            continue
        assert event.fault in {fault["id"] for fault in faults}
        # An earlier fault may have been undone without the lab hearing of it.
        if event not in earlier_faults and event.kind != "pause":
            assert event.fault in in_force
    assert pending_since_ms(box.folder) == float("inf")


def fail_each_step(engine, setup, line, failure):
    for step in count(1):
        with prepared_lab(engine, "up", *setup) as box:
            signals_before = engine.signals.copy()
            earlier_faults = events(box, lab_events.FaultSet)
            engine.fail(step, failure)
            results = [box.run(command) for command in line.split(" ; ")]
            has_failed = engine.steps >= step
            engine.fail(0, "")
            assert all(result.code in (0, ENVIRONMENT, PARTLY) for result in results)
            check_account(box, engine, earlier_faults)
            for signal, word in NARRATED_SIGNALS.items():
                sent = engine.signals - signals_before
                sids = {sid for sid, name in sent if name == signal}
                assert narrated_sids(results[0].out, word) == sids
            if "heals" in results[0].out or "restores" in results[0].out:
                assert results[0].code == 0

            assert box.run("heal --all", mute=True).code == 0
            assert (listed(box), engine.paused()) == ([], set())
            assert engine.faults_in_force() == set()
            assert not json.loads(box.run("status -o json").out)["stepping"]
        if not has_failed:
            assert step > 1, "the command has no step that can fail"
            assert [result.code for result in results] == [0] * len(results)
            return


@pytest.mark.slow
@pytest.mark.full(in_system=["*-outage"])
@pytest.mark.parametrize("failure", FAILURES)
@pytest.mark.parametrize(("setup", "line"), CASES, ids=str)
def test_lab_stays_truthful_whichever_step_fails(engine, setup, line, failure):
    fail_each_step(engine, setup, line, failure)


def test_refused_pause_is_neither_narrated_nor_recorded(engine):
    with prepared_lab(engine, "up") as box:
        engine.fail(1, "refused")
        result = box.run("pause 1")
        assert (result.code, "paused" in result.out) == (ENVIRONMENT, False)
        assert listed(box) == events(box, lab_events.FaultSet) == []
        assert recorded_signals(box) == Counter()


def test_failed_down_records_only_the_nodes_that_it_killed(engine):
    with prepared_lab(engine, "up") as box:
        engine.fail(2, "refused")
        assert box.run("down --yes").code == ENVIRONMENT
        assert recorded_signals(box) == engine.signals == {(1, "KILL"): 1}


def test_fault_that_cannot_be_rolled_back_is_recorded_as_far_as_it_got(engine):
    with prepared_lab(engine, "up") as box:
        engine.fail(2, "outage")
        result = box.run("cut 1-3 --real")
        assert (result.code, "labctl heal f1" in result.err) == (PARTLY, True)
        assert [event.links for event in events(box, lab_events.FaultSet)] == [("1>3",)]
        assert box.run("heal f1").code == PARTLY
        assert [fault["id"] for fault in listed(box)] == ["f1"]
        assert events(box, lab_events.FaultHealed) == []


@pytest.mark.parametrize(
    ("setup", "line"),
    [
        (["cut 1-3"], "heal f1"),
        (["cut 1-3"], "heal 1-3"),
        (["cut 1-3", "pause 3"], "heal --all"),
    ],
)
def test_heal_succeeds_if_a_server_exits_meanwhile(engine, monkeypatch, setup, line):
    exchange = SimRuntime.exchange

    def exit_at_heal(runtime, node, limit_s, request_line, *rest):
        if (node.sid, request_line[0]) == (3, "DELETE"):
            runtime.send_signal(3, "KILL")
        return exchange(runtime, node, limit_s, request_line, *rest)

    with prepared_lab(engine, "up", *setup) as box:
        monkeypatch.setattr(SimRuntime, "exchange", exit_at_heal)
        assert box.run(line).code == 0
        assert (3, "KILL") in engine.signals
        assert listed(box) == []


@pytest.mark.slow
@pytest.mark.parametrize("failure", ["refused", "outage"])
@pytest.mark.parametrize(
    ("line", "voters"), [("add 4,5", [1, 2, 3, 4, 5]), ("remove 3", [1, 2])]
)
def test_membership_change_can_be_run_again_whichever_step_fails(
    engine, line, voters, failure
):
    for step in count(1):
        with prepared_lab(engine, "up --dynamic", settles=True) as box:
            engine.fail(step, failure)
            if box.run(line, mute=True).code == 0:
                assert step > 1
                return
            engine.fail(0, "")
            check_account(box, engine)
            assert box.run(line, mute=True).code == 0
            nodes = json.loads(box.run("status -o json").out)["nodes"]
            assert [(node["id"], node["role"], node["serving"]) for node in nodes] == [
                (sid, "participant", True) for sid in voters
            ]
            added = [event.sid for event in events(box, lab_events.NodeAdded)]
            assert added == voters[3:]
