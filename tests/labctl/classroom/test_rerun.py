"""`grade --rerun` replays the commands, so forged events earn nothing."""

from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import pytest

from labctl.base.console.console import Console
from labctl.base.i18n.text import text
from labctl.classroom.attempts.scripted_lab import ScriptedLab
from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import seed_of
from labctl.classroom.grader import decoder, rerun
from labctl.classroom.grader.grading import Graded, grade
from labctl.classroom.grader.rerun import ReplayEntry, commands_in
from labctl.classroom.scoring.marking import replay_states
from labctl.core.events.lab_events import FaultHealed, FaultSet, LabOpened, VerbGiven
from labctl.core.execution.sandbox import Captured
from node.events.client_events import ClientDid
from node.events.events import NodeStarted, Record
from tests.labctl.classroom.handing_in import hand_in, solved

STUDENT, RERUN_SEED = "ada", 4_711
EXERCISE_ID = "kill-leader"


def grade_with_rerun(
    folder: Path, records: Sequence[Record], name: str = EXERCISE_ID, version: int = 0
) -> Graded:
    path = hand_in(folder, name, STUDENT, records, version=version)
    return grade(path, Console("en"), rerun_seed=RERUN_SEED)


def outcomes(graded: Graded) -> dict[str, tuple[str, str]]:
    return {line.id: (line.recorded, line.rerun) for line in graded.lines}


@pytest.mark.parametrize("name", ["herd-effect", "strangers-log"])
def test_unrepeatable_exercise_is_graded_from_the_recording(
    name: str, tmp_path: Path
) -> None:
    result = grade_with_rerun(tmp_path, solved(name, STUDENT), name)
    assert result.remark is not None
    assert result.remark.key == "rerun.unrepeatable"
    assert result.percent == 100


@pytest.mark.system
def test_forged_events_without_commands_do_not_score(tmp_path: Path) -> None:
    """The forged events show a leader's death, but only a follower was killed."""

    def forge_record(record: Record) -> Record:
        event = record.event
        if isinstance(event, VerbGiven) and event.verb == "kill":
            return record._replace(event=event._replace(nodes=(1,)))
        return record

    records = [forge_record(r) for r in solved(EXERCISE_ID, STUDENT)]
    assert grade_with_rerun(tmp_path, records).percent < 100
    result = grade_with_rerun(tmp_path, records, version=1)
    assert grade(tmp_path / result.file, Console("en")).percent == 100, "as recorded"
    assert outcomes(result)["equal/killed"] == ("passed", "failed")
    assert outcomes(result)["equal/elected"] == ("passed", "unreached")
    assert result.percent < 100
    failed_line = next(line for line in result.lines if line.id == "equal/killed")
    assert (failed_line.passed, failed_line.score) == (False, 0)
    assert "equal/killed" in result.moments


@pytest.mark.system
def test_rerun_never_raises_the_score(tmp_path: Path) -> None:
    wrong_answer = ("equal", "next", "1")
    result = grade_with_rerun(tmp_path, solved(EXERCISE_ID, STUDENT, wrong_answer))
    assert outcomes(result)["equal/next"] == ("failed", "failed")
    assert result.percent == grade(tmp_path / result.file, Console("en")).percent


def lab_records(*events: Any) -> list[Record]:
    return [
        Record(f"e{index}", "x", 0, "b", index, 1000.0 * index, (), "", event)
        for index, event in enumerate(events)
    ]


def client_event(
    client: str, node: int, op: str, path: str, result: str = "ok 0x1"
) -> Any:
    return ClientDid(client, node, op, path, "7", result, 0.0, 1.0)


LAB_OPENED = LabOpened((1, 2, 3), (4,), "process")


def test_events_are_decoded_into_commands() -> None:
    records = lab_records(
        LAB_OPENED,
        VerbGiven("up", ("--together",), (1, 2, 3, 4)),
        client_event("do", 1, "create", "/a"),
        client_event("do", 1, "set", "/a", "BAD_VERSION"),
        VerbGiven("do", ("create -e /b 7",), (2,)),
        client_event("do", 2, "create", "/b"),
        client_event("call", 1, "get", "/a"),
        client_event("call", 2, "get", "/a"),
        VerbGiven("hold", ("2->1", "--from COMMIT", "--for 8s"), (1, 2)),
        FaultHealed("f1", "time-up"),
        client_event("call", 1, "get", "/a"),
        VerbGiven("kill", ("leader",), (2,)),
        VerbGiven("chaos", (), (1, 2)),
    )
    assert [item.words for item in commands_in(records)] == [
        ("down",),
        ("up", "--nodes", "3", "--observers", "1", "--together"),
        ("do", "--node", "1", "create '/a' '7'"),
        ("do", "--node", "1", f"set '/a' '7' {decoder._WRONG_VERSION}"),
        ("do", "--node", "2", "create -e /b 7"),
        ("call", "get '/a'"),
        ("hold", "2->1", "--from", "COMMIT", "--for", "8s"),
        ("heal", "f1"),
        ("call", "get '/a'"),
        ("kill", "2"),
    ]


def test_commands_on_the_leader_are_retargeted_to_the_new_leader() -> None:
    """n3 leads in the recorded lab, but n2 leads in the rerun."""
    before = ScriptedLab(1)
    before.perform("labctl up --together")
    _, _, recorded = list(replay_states(before.records))[-1]
    now = ScriptedLab(1)
    now.perform("labctl up")
    assert (before.leader, now.leader) == (3, 2)
    hold_entry = ReplayEntry(0.0, ("hold", "3->1,3->2", "--from", "COMMIT"), recorded)
    assert rerun._retarget_command(hold_entry, now)[1] == "2->1,2->3"
    kill_entry = ReplayEntry(0.0, ("kill", "3"), recorded)
    assert rerun._retarget_command(kill_entry, now) == ["kill", "2"]
    delivery = lab_records(VerbGiven("deliver", ("n3>n1#3",), (3, 1)))
    decoded = next(commands_in(delivery))._replace(cluster=recorded)
    assert rerun._retarget_command(decoded, now) == ["deliver", "n2>n1#3"]


def test_unsupported_command_stops_the_rerun(tmp_path: Path) -> None:
    records = solved(EXERCISE_ID, STUDENT)
    index = [type(r.event) for r in records].index(VerbGiven)
    limit = records[index]._replace(id="c", event=VerbGiven("limit", ("1",), (1,)))
    result = grade_with_rerun(
        tmp_path, [*records[: index + 1], limit, *records[index + 1 :]], version=1
    )
    assert result.remark is not None
    assert result.remark.key == "rerun.stopped"
    assert outcomes(result)["equal/killed"] == ("passed", "failed")
    assert outcomes(result)["newer/written"] == ("passed", "unreached")


Change = Callable[[VerbGiven], VerbGiven]
INVALID_EVENTS: dict[str, Any] = {
    "words": VerbGiven("hold", ("; rm -rf /",), (1,)),
    "no-words": VerbGiven("cut", (), ()),
    "unknown-node": VerbGiven("kill", ("9",), (9,)),
    "no-line": VerbGiven("do", (), (1,)),
    "quotes": VerbGiven("do", ("create '/a",), (1,)),
    "time": VerbGiven("do", ("--async", "--hold", "x", "create /a 1"), (1,)),
    "option": VerbGiven("do", ("--async", "--hold"), (1,)),
    "many-nodes": LabOpened(tuple(range(1, 201)), (), "process"),
}


@pytest.mark.system(in_quick=["words"])
@pytest.mark.parametrize("name", INVALID_EVENTS)
def test_invalid_command_stops_the_rerun(name: str) -> None:
    event = INVALID_EVENTS[name]
    open_events = [] if isinstance(event, LabOpened) else [LAB_OPENED]
    up_event = VerbGiven("up", (), (1, 2, 3))
    events = [event, up_event] if not open_events else [LAB_OPENED, up_event, event]
    exercise = library.find(EXERCISE_ID)
    done = rerun.rerun(
        exercise, lab_records(*events), seed_of(STUDENT, EXERCISE_ID), RERUN_SEED
    )
    assert done.stopped is not None
    assert text(done.stopped, "zh")


@pytest.mark.system
def test_rerun_limits_the_number_of_commands_and_the_virtual_time(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    up_event = VerbGiven("up", (), (1, 2, 3))
    get_event = client_event("call", 1, "get", "/a")
    too_many_commands = [LAB_OPENED, up_event, *[get_event] * (2 * rerun.COMMANDS_MAX)]
    exercise, waits_ms = library.find(EXERCISE_ID), list[int]()
    commands_run: list[str] = []
    original_act = ScriptedLab.try_run

    def recording_act(lab: ScriptedLab, words: list[str], _stdin: str = "") -> Any:
        if words[0] == "wait":
            waits_ms.append(int(words[1].removesuffix("ms")))
        else:
            commands_run.append(words[0])
        return original_act(lab, words) if words[0] == "up" else Captured(0, "", "")

    monkeypatch.setattr(ScriptedLab, "try_run", recording_act)
    rerun_result = rerun.rerun(exercise, lab_records(*too_many_commands), 1, RERUN_SEED)
    assert rerun_result.stopped is not None
    assert len(commands_run) == 2 * rerun.COMMANDS_MAX  # at two paces
    waits_ms.clear()
    slow = [
        record._replace(at_ms=1e9 * index)
        for index, record in enumerate(
            lab_records(LAB_OPENED, up_event, *[get_event] * 30)
        )
    ]
    rerun.rerun(exercise, slow, 1, RERUN_SEED)
    assert max(waits_ms) <= rerun.GAP_MS_MAX
    assert sum(waits_ms) <= rerun.TOTAL_MS_MAX


def test_client_durations_are_scaled_to_the_rerun() -> None:
    args = ["do", "--session-timeout", "2s", "--hold", "60s", "create /a 1"]
    assert rerun._scale_durations(args, 0.5) == [
        *("do", "--session-timeout", "1000ms", "--hold", "30000ms", "create /a 1")
    ]


def test_rerun_reproduces_every_kind_of_fault() -> None:
    lines = (
        "up --patient",
        "disk 1 --fsync-delay 80ms --for 9s",
        "clock 3 -30s",
        "delay 2-* 30ms",
        "cut 2->1 --lose PING --out-of-model",
        "hold 2->* --from COMMIT --for 2s",
        "heal f2",
    )
    with ScriptedLab(1) as first, ScriptedLab(2) as second:
        for line in lines:
            first.perform(f"labctl {line}")
        rerun._perform(second, list(commands_in(first.records)), 1, 0)
        kinds = FaultSet | FaultHealed | NodeStarted
        recorded, rerun_events = (
            [r.event for r in stage.records if isinstance(r.event, kinds)]
            for stage in (first, second)
        )
    assert len(recorded) == 9
    assert rerun_events == recorded
