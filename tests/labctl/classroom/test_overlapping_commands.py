"""Overlapping commands, and the forked journals of earlier releases."""

import json
import threading
from itertools import permutations

import pytest

from labctl.base.errors import CONFLICT
from labctl.classroom.attempts import journaling, storage, submission
from labctl.classroom.attempts.step_status import current_status
from labctl.classroom.journal import (
    Chain,
    HintTaken,
    PredictionLocked,
    SolutionShown,
    StepBegan,
    StepDone,
    chain_of,
    events_of,
)
from labctl.core.execution.context import Caller
from labctl.core.execution.execute import run_command_line
from labctl.core.files import lock
from tests.support.desk import Desk


@pytest.fixture
def desk(tmp_path, monkeypatch):
    desk = Desk(tmp_path / "desk")
    monkeypatch.setenv("LABCTL_HOME", str(desk.home))
    monkeypatch.setenv("LABCTL_RUNTIME", "sim")
    desk.ok("ex start first-quorum")
    return desk


def overlap(monkeypatch, first, second):
    """Start `second` after `first` has read the journal and before it appends."""
    is_blocked_or_done = threading.Event()
    open_locked, note = lock._open_locked, journaling.note

    def run_second():
        run_command_line(second.split(), Caller())
        is_blocked_or_done.set()

    def observed_open(path):
        try:
            return open_locked(path)
        except lock.LockHeldError:
            is_blocked_or_done.set()
            raise

    def delayed_note(*args):
        if thread.ident is None:
            thread.start()
            is_blocked_or_done.wait()
        note(*args)

    thread = threading.Thread(target=run_second)
    monkeypatch.setattr(lock, "_open_locked", observed_open)
    monkeypatch.setattr(journaling, "note", delayed_note)
    run_command_line(first.split(), Caller())
    thread.join()


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ("ex hint", "ex hint"),
        ("ex predict 2", "ex predict 3"),
        ("ex next --skip", "ex next --skip"),
        ("ex hint", "ex next --skip"),
        ("ex solve --yes", "ex predict 2"),
    ],
)
def test_overlapping_commands_act_as_one_after_the_other(
    desk, monkeypatch, first, second
):
    restore = desk.back_up()
    desk.ok(first, second)
    in_turn = [record.event for record in storage.current().journal]
    restore()
    overlap(monkeypatch, first, second)
    assert [record.event for record in storage.current().journal] == in_turn


def test_a_command_that_waits_in_vain_names_the_other(desk, monkeypatch):
    monkeypatch.setattr(storage, "_LOCK_WAIT_S", 0)
    results = []
    with storage.locked("ex solve"):
        thread = threading.Thread(target=lambda: results.append(desk.run("ex hint")))
        thread.start()
        thread.join()
    assert results[0].code == CONFLICT
    assert "`ex solve`" in results[0].err


def test_an_event_is_sealed_onto_the_journal_on_disk(desk):
    stale = storage.current()
    desk.ok("ex predict 2")
    journaling.note(stale, HintTaken("in-order", 1, ""))
    assert chain_of(stale.journal, stale.seed) is Chain.INTACT


def fork(stale, event):
    """Append as a command without the lock did: onto the journal that it had read."""
    journaling.append(stale, event, stale.folder)


def graded(desk):
    desk.ok("ex submit -o w.sub.gz")
    (row,) = json.loads(desk.ok("grade w.sub.gz --json"))["submissions"]
    return row["score"], desk.ok("grade w.sub.gz").partition("\n\n")[0]


def test_a_forked_journal_is_graded_with_a_neutral_remark(desk):
    desk.ok("ex predict 2")
    stale = storage.current()
    desk.ok("ex hint", "up")
    score, row = graded(desk)
    assert (score, "same time" in row) == (2.75, False)
    fork(stale, HintTaken("in-order", 1, ""))
    desk.ok("ex check")
    score, row = graded(desk)
    assert (score, "same time" in row, "changed" in row) == (2.75, True, False)


def test_events_that_a_fork_put_after_their_step_do_not_count_for_the_next(desk):
    desk.ok("ex predict 2", "up")
    stale = storage.current()
    desk.ok("ex next")
    fork(storage.current(), HintTaken("in-order", 1, ""))
    fork(storage.current(), SolutionShown("in-order", ""))
    fork(stale, StepDone("in-order", ""))
    assert current_status(None).hints_taken == []
    desk.ok("ex predict 3", "down --yes", "up --together")
    assert graded(desk)[0] == 6


def test_edits_of_a_forked_journal_are_caught(desk):
    desk.ok("ex predict 3")
    stale = storage.current()
    desk.ok("ex hint")
    fork(stale, HintTaken("in-order", 1, ""))
    desk.ok("ex next --skip")
    active = storage.current()
    journal = active.journal
    kinds = [StepBegan, PredictionLocked, HintTaken, HintTaken, StepBegan]
    assert [type(record.event) for record in journal] == kinds
    assert chain_of(journal, active.seed) is Chain.FORKED

    def is_caught(records):
        return chain_of(records, active.seed) is Chain.BROKEN

    for index, record in enumerate(journal):
        for field in record.event._fields:
            changed = record._replace(event=record.event._replace(**{field: "2"}))
            assert is_caught([*journal[:index], changed, *journal[index + 1 :]])
    assert is_caught([journal[0], *journal[2:]])
    assert is_caught([*journal[:2], journal[4]])
    for order in permutations(journal):
        # Only the repeated hint may stand elsewhere, which changes nothing.
        first_seen = list(dict.fromkeys(record.event for record in order))
        is_same = first_seen == list(dict.fromkeys(r.event for r in journal))
        assert is_caught(order) != is_same


def test_submit_refuses_what_grade_would_reject_and_keeps_the_last_file(desk):
    desk.ok("ex predict 3", "ex submit -o w.sub.gz")
    path = storage.current().folder / "lab.jsonl"
    path.write_text(path.read_text().replace('"answer":"3"', '"answer":"2"'))
    result = desk.run("ex submit -o w.sub.gz")
    assert result.code == CONFLICT
    assert "changed after it was recorded" in result.err
    assert "Hand this file in" not in result.out
    kept = submission.read(desk.folder / "w.sub.gz")
    assert kept.intact
    assert events_of(PredictionLocked, kept.records)[0].answer == "3"
