"""The timeline, `votes`, `log`, `replay` and `diff`, on recordings of real labs."""

import io
from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import LabError
from labctl.base.i18n.text import CATALOG, LANGUAGES, text
from labctl.cli.reports.replay import TimeRange, step
from labctl.core.events.lab_events import FaultSet, NodeEnded, VerbGiven
from labctl.core.events.log_comparison import (
    NodeLog,
    advance_log,
    batch_spans,
    count,
    doomed,
    recovered,
    subtract_spans,
    truncate_log,
    union_spans,
    zxid_status,
)
from labctl.core.glossary.explain import ExampleSource, find_term, live_example
from labctl.core.glossary.terms import TERMS
from labctl.core.lab.runs import load
from labctl.core.narration.diff import compare
from labctl.core.narration.timeline import Timeline, fold
from labctl.core.narration.transactions import log_rows
from labctl.core.narration.votes import vote_rows
from node.events import events
from tests.labctl.core.narration.recorded import (
    ROOT,
    in_english,
    run,
    timeline,
)

EPOCH_1, EPOCH_2 = 1 << 32, 2 << 32


def causes(run_timeline: Timeline, record: events.Record) -> list[type]:
    numbers = run_timeline.chain(run_timeline.number_of[record.id])
    return [
        type(run_timeline.recording.records[number - 1].event) for number in numbers
    ]


def number_of(run_timeline: Timeline, kind: type, node: int) -> int:
    numbers = [
        number
        for number, record in enumerate(run_timeline.recording.records, start=1)
        if isinstance(record.event, kind) and record.node == node
    ]
    return numbers[-1]


# --- the timeline ------------------------------------------------------------------


@pytest.mark.parametrize("name", ["first-quorum", "ghost", "partition"])
def test_seeking_gives_the_same_state_as_replaying_from_the_start(name: str) -> None:
    history = timeline(name)
    for number, (_, state) in enumerate(fold(history.recording), start=1):
        assert history.at(number) == state
    assert history.at(0).alive() == []


def test_timeline_end_is_the_state_just_before_the_lab_shutdown() -> None:
    history = timeline("first-quorum")
    leader = history.at(history.end).leader()
    assert leader is not None
    assert leader.sid == 2
    assert history.at(len(history)).alive() == []


def test_election_is_traced_back_to_the_kill_command() -> None:
    run_timeline = timeline("leader-killed")
    record = run_timeline.recording.records[
        number_of(run_timeline, events.ElectionDecided, 3) - 1
    ]
    kinds = causes(run_timeline, record)
    assert kinds[:3] == [VerbGiven, NodeEnded, events.LeaderLost]
    assert kinds[-1] is events.ElectionDecided
    assert events.NotificationReceived in kinds


def test_lost_leadership_is_traced_to_the_partition() -> None:
    history = timeline("partition")
    record = history.recording.records[number_of(history, events.LeadershipLost, 2) - 1]
    kinds = causes(history, record)
    assert kinds[0] is FaultSet
    assert set(kinds[1:-1]) == {events.LearnerLost}
    assert kinds[-1] is events.LeadershipLost


def test_fault_appears_in_cluster_state_only_while_active() -> None:
    states = [state for _, state in fold(run("partition"))]
    active_faults = [set(state.faults) for state in states]
    assert {"f1"} in active_faults
    assert active_faults[0] == active_faults[-1] == set()


# --- votes -----------------------------------------------------------------------


def test_vote_matrix_shows_vote_changes_in_order() -> None:
    history = timeline("leader-killed")
    rows = vote_rows(history.at(number_of(history, events.ElectionDecided, 3)))
    assert [row.votes for row in rows][-1] == {1: 3, 3: 3}
    assert rows[-1].change.because == "higher id"
    assert {row.round for row in rows} == {2}


def test_vote_matrix_is_empty_before_any_vote() -> None:
    assert vote_rows(timeline("first-quorum").at(1)) == []


# --- the log comparison ----------------------------------------------------------


def test_uncommitted_write_is_marked_for_truncation_and_then_truncated() -> None:
    history = timeline("ghost")
    zxid = EPOCH_1 + 6
    outcomes: list[str] = []
    for _, state in fold(history.recording):
        now = zxid_status(state.peers[2].log, zxid, state.agreed, state.epoch)
        if not outcomes or outcomes[-1] != now:
            outcomes.append(now)
        assert zxid_status(state.peers[1].log, zxid, state.agreed, state.epoch) == ""
    assert outcomes == ["", "logged", "doomed", "cut"]


def test_log_comparison_shows_the_status_of_each_zxid_on_each_node() -> None:
    history = timeline("ghost")
    rows = log_rows(history.at(history.end), {}, 4)
    assert [row.zxid for row in rows] == [
        EPOCH_1 + 6,
        EPOCH_2 + 1,
        EPOCH_2 + 2,
        EPOCH_2 + 3,
    ]
    assert rows[0].fates == {1: "", 2: "cut", 3: ""}
    assert rows[-1].fates == dict.fromkeys((1, 2, 3), "committed")


def test_consecutive_writes_are_stored_as_one_zxid_range() -> None:
    node_log = NodeLog()
    for first in range(1, 100_001, 500):
        log_event = events.TxnsLogged(EPOCH_1 + first, EPOCH_1 + first + 499, 500)
        node_log = advance_log(
            advance_log(node_log, log_event), events.TxnsCommitted(*log_event)
        )
    assert node_log.logged == node_log.committed == ((EPOCH_1 + 1, EPOCH_1 + 100_000),)
    assert count(node_log.logged) == 100_000


def test_zxid_ranges_of_different_epochs_are_not_merged() -> None:
    assert batch_spans(EPOCH_1 + 4, EPOCH_2 + 2, 4) == (
        (EPOCH_1 + 4, EPOCH_1 + 5),
        (EPOCH_2 + 1, EPOCH_2 + 2),
    )
    assert (
        len(union_spans(((EPOCH_1 + 1, EPOCH_1 + 2),), ((EPOCH_2 + 1, EPOCH_2 + 1),)))
        == 2
    )
    assert subtract_spans(((1, 9),), ((3, 5),)) == ((1, 2), (6, 9))


def test_snap_sync_replaces_the_tracked_log() -> None:
    node_log = NodeLog(
        logged=((EPOCH_1 + 1, EPOCH_1 + 3),), committed=((EPOCH_1 + 1, EPOCH_1 + 2),)
    )
    node_log = advance_log(
        node_log, events.SyncReceived("SNAP", EPOCH_2 + 5, EPOCH_1 + 3)
    )
    assert zxid_status(node_log, EPOCH_1 + 1, (), 2) == "before"
    assert zxid_status(node_log, EPOCH_1 + 3, (), 2) == "cut"
    assert node_log.last == EPOCH_2 + 5


def test_recovery_drops_entries_that_were_not_on_disk() -> None:
    node_log = NodeLog(logged=((EPOCH_1 + 1, EPOCH_1 + 3),))
    assert recovered(node_log, EPOCH_1 + 2).cut == ((EPOCH_1 + 3, EPOCH_1 + 3),)
    assert recovered(node_log, EPOCH_1 + 5).logged == ((EPOCH_1 + 1, EPOCH_1 + 5),)
    assert recovered(NodeLog(), EPOCH_1 + 5) == NodeLog(base=EPOCH_1 + 5)
    assert truncate_log(node_log, 0).logged == ()


def test_only_uncommitted_entries_of_older_epochs_are_due_for_truncation() -> None:
    node_log = NodeLog(logged=((EPOCH_1 + 1, EPOCH_1 + 3),))
    assert doomed(node_log, ((EPOCH_1 + 1, EPOCH_1 + 2),), 2) == (
        (EPOCH_1 + 3, EPOCH_1 + 3),
    )
    assert doomed(node_log, ((EPOCH_1 + 1, EPOCH_1 + 2),), 1) == ()


# --- replay and diff ---------------------------------------------------------------


def test_recording_does_not_differ_from_itself() -> None:
    divergence, shared_count = compare(run("ghost"), run("ghost"))
    assert divergence is None
    assert shared_count > 30


def test_diff_finds_the_first_differing_user_action() -> None:
    divergence, _ = compare(run("leader-killed"), run("partition"))
    assert divergence is not None
    assert divergence.a is not None
    assert divergence.b is not None
    assert divergence.a.key[:2] == ("VerbGiven", "kill")
    assert divergence.b.key[0] == "FaultSet"


def test_replay_can_step_backwards(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr("sys.stdin", io.StringIO("\n\nb\nq\n"))
    step(run("first-quorum"), Console("en"), TimeRange(from_s=0.1))
    out = capsys.readouterr().out.splitlines()
    node_names = [line.split()[1] for line in out if line.lstrip().startswith("t+")]
    assert node_names[0] != node_names[1] != node_names[2]
    assert node_names[3] == node_names[1]
    assert any("back at" in line for line in out)


def test_invalid_recording_file_is_rejected(tmp_path: Path) -> None:
    path = tmp_path / "x.jsonl.gz"
    path.write_bytes(b"no gzip")
    with pytest.raises(LabError) as error:
        load(path)
    assert error.value.message.key == "run.unreadable"


# --- the glossary ------------------------------------------------------------------


def test_every_glossary_term_has_text_a_source_file_and_valid_links() -> None:
    assert {f"term.{name}" for name in TERMS} == {
        key for key in CATALOG if key.startswith("term.")
    }
    for name, term in TERMS.items():
        assert (ROOT / term.source_file).is_file(), name
        assert set(term.related.split()) <= set(TERMS), name
        assert term.reference, name


@pytest.mark.parametrize(
    ("word", "name"),
    [
        ("ZXID", "zxid"),
        ("选举", "election"),
        ("法定人数", "quorum"),
        ("txn", "transaction"),
    ],
)
def test_glossary_term_is_found_by_alias(word: str, name: str) -> None:
    assert find_term(word) == name


def test_misspelled_term_gets_a_suggestion() -> None:
    with pytest.raises(LabError) as error:
        find_term("trunk")
    assert error.value.hint is not None
    assert "TRUNC" in in_english(error.value.hint)


@pytest.mark.parametrize("lang", LANGUAGES)
def test_most_glossary_terms_get_an_example_from_the_current_lab(lang: str) -> None:
    history = timeline("ghost")
    scene = ExampleSource(history.recording, history.at(history.end))
    examples = [found for name in TERMS if (found := live_example(name, scene))]
    assert len(examples) > 45
    assert all(text(example, lang) for example in examples)
    example = live_example("zxid", scene)
    assert in_english(example) == "n1's last zxid is 0x200000003 = epoch 2, counter 3"
