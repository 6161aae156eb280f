"""Commands neither decode nor hold each write of a lab that has run for long."""

import gc
import gzip
import json
import shlex
import sys
from functools import partial
from unittest.mock import patch

import pytest

from labctl.base.console.console import Console
from labctl.classroom.attempts import evidence, storage
from labctl.classroom.attempts.step_status import QuickStatus, StepStatus
from labctl.core.events import lines, recording
from labctl.core.events.recording import parse, parse_condensed
from labctl.core.execution.context import Caller
from labctl.core.execution.execute import run_command_line
from labctl.core.lab import runs
from labctl.core.lab.open_lab import open_lab
from labctl.core.narration.code_findings import code_problems
from labctl.core.narration.timeline import Timeline
from labctl.core.runtimes.docker.event_copy import EventCopy
from labctl.core.runtimes.files import saved_lines
from node.events.events import Record, TxnsCommitted, TxnsLogged, decode, encode
from node.events.service_events import ReplicationCodeLoaded, ReplicationCodeStep
from node.zxid import make_zxid, show
from tests.support.busy_runs import busy_run

WRITES = 1000
ZXIDS = [make_zxid(1, counter) for counter in range(1, WRITES + 1)]
NEXT_EPOCH = [make_zxid(2, counter) for counter in range(1, 100)]


def lines_of(sid, events, after_ms=0.0):
    return [
        encode(Record(f"{sid}.b.{n}", "default", sid, "b", n, after_ms + n, (), "", e))
        for n, e in enumerate(events, start=1)
    ]


def writes(zxids):
    return [kind(z, z, 1) for z in zxids for kind in (TxnsLogged, TxnsCommitted)]


@pytest.fixture
def labctl(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path))
    monkeypatch.setattr(lines, "_BATCH_LINES", 400)

    def run(line):
        assert run_command_line(shlex.split(line), Caller()).code == 0
        return capsys.readouterr().out

    return run


@pytest.fixture
def long_lab(labctl, tmp_path):
    """All lines of a simulated lab whose servers have reported many writes."""
    labctl("up --runtime sim")
    folder = tmp_path / "labs/default"
    for sid in (1, 2, 3):
        path = folder / f"n{sid}/events.jsonl"
        last_ms = decode([*saved_lines(path)][-1]).at_ms
        added = lines_of(sid, writes(ZXIDS), last_ms)
        path.write_text("\n".join([*saved_lines(path), *added, '{"torn', ""]))
    paths = [folder / "lab.jsonl", *folder.glob("n*/events.jsonl")]
    return [line for path in paths for line in saved_lines(path)]


@pytest.mark.system
def test_commands_decode_few_of_the_writes(labctl, long_lab):
    def output(line):
        with patch.object(recording, "decode_line", wraps=recording.decode_line) as spy:
            text = labctl(line)
        assert 0 < spy.call_count < len(long_lab) / 5, line
        return text

    rows = json.loads(output("log -n 100 --json"))["log"]
    assert [row["zxid"] for row in rows] == [show(zxid) for zxid in ZXIDS[-100:]]
    assert {fate for row in rows for fate in row["nodes"].values()} == {"committed"}
    output("why")
    (summary,) = json.loads(output("runs --json"))["runs"]
    assert summary["events"] == len(long_lab) - 3  # without the torn lines
    output("down --yes")


def test_recording_is_saved_whole_without_being_held(long_lab, monkeypatch):
    write, objects = gzip.GzipFile.write, []

    def count_objects():
        recording.decode_line.cache_clear()
        gc.collect()
        objects.append(sys.getallocatedblocks())

    def counting_write(file, data):
        if not objects:
            count_objects()
        return write(file, data)

    monkeypatch.setattr(gzip.GzipFile, "write", counting_write)
    path = runs.archive_lab(open_lab("default", Console("en")))
    count_objects()
    while_writing, afterwards = objects
    assert while_writing - afterwards < len(long_lab) / 2
    saved = gzip.decompress(path.read_bytes()).splitlines()
    times = [json.loads(line)["at_ms"] for line in saved]
    assert times == sorted(times)
    assert runs.load(path).records == parse("", long_lab).records


@pytest.mark.parametrize(
    "zxids",
    [ZXIDS[:200], ZXIDS[:50] + ZXIDS[51:200], ZXIDS[:50] + NEXT_EPOCH],
    ids=["whole", "gap", "epochs"],
)
def test_condensed_writes_of_several_nodes_leave_the_same_logs(zxids):
    both = zip(lines_of(1, writes(zxids)), lines_of(2, writes(ZXIDS)), strict=False)
    mixed = [line for pair in both for line in pair]
    whole, condensed = Timeline(parse("", mixed)), Timeline(parse_condensed("", mixed))
    assert len(condensed) < len(whole)
    assert condensed.at(condensed.end) == whole.at(whole.end)


def test_story_of_clients_is_the_same_without_each_write(labctl, tmp_path):
    path = tmp_path / "busy.jsonl.gz"
    run = busy_run(1, 600)
    runs.write(path, run.records)
    with patch.object(lines, "_LONG_RUN_LINES", len(run.records)):
        whole = labctl(f"why clients --run {path}")
    with (
        patch.multiple(lines, _BATCH_LINES=10_000),
        patch.object(recording, "decode_line", wraps=recording.decode_line) as spy,
    ):
        assert labctl(f"why clients --run {path}") == whole
    assert spy.call_count < len(run.records) / 2


@pytest.mark.parametrize(
    ("exercise", "is_merged"), [("kill-leader", True), ("zombie-leader", False)]
)
def test_advice_skips_the_writes_that_no_check_looks_at(labctl, exercise, is_merged):
    for line in (f"ex start {exercise}", "up --runtime sim", "load --for 3s"):
        labctl(line)
    active, console = storage.current(), Console("en")
    whole, quick = StepStatus(active, console), QuickStatus(active, console)
    with patch.multiple(lines, _LONG_RUN_LINES=30, _LONG_RUN_RECENT_LINES=5):
        assert (len(quick.records) < len(whole.records)) == is_merged
        assert quick.marks.marks == whole.marks.marks
        assert quick.window.cluster == whole.window.cluster
        quick.finish()
    assert evidence.records(storage.current(), console)[:-1] == whole.records


def test_early_step_of_a_students_zab_outlasts_later_writes():
    ack = partial(ReplicationCodeStep, "ACK", to=(2,), acked=())
    acks = [ack(z, z, on_disk=z not in ZXIDS[5:8]) for z in ZXIDS[:100]]
    steps = lines_of(1, [ReplicationCodeLoaded("zab.py"), *acks])
    problems = code_problems(Timeline(parse("", steps)))
    assert problems
    assert code_problems(Timeline(parse_condensed("", steps))) == problems


def test_lines_that_are_added_during_a_read_wait_for_the_next(tmp_path):
    path = tmp_path / "events.jsonl"
    path.write_bytes(b"one\r\ntwo\n")
    earlier = saved_lines(path)
    path.write_bytes(b"one\r\ntwo\nthree\n")
    assert list(earlier) == ["one", "two"]


def test_copy_of_a_containers_events_grows_by_whole_lines_as_they_arrive(tmp_path):
    content = b"first\nsecond\nthird\nfou"
    copy = EventCopy(tmp_path / "events.jsonl")
    copy.path.write_bytes(b"first\n")
    seen = set()

    def fetch(start, _size):
        for offset in range(start, len(content), 4):
            seen.add(copy.path.read_bytes())
            yield content[offset : offset + 4]

    copy.update(fetch)
    assert b"first\nsecond\n" in seen
    assert copy.path.read_bytes() == b"first\nsecond\nthird\n"
