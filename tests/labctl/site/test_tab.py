"""The Python side of the in-browser lab, tested without a browser."""

import base64
import json
import subprocess
import sys
from contextlib import closing
from pathlib import Path
from unittest.mock import patch

import pytest

from labctl.base.console.console import Console
from labctl.base.console.content import Styled
from labctl.base.console.spans import SpanStream
from labctl.base.console.theme import THEME
from labctl.base.errors import CONFLICT, ENVIRONMENT, NO_MATCH, USAGE
from labctl.core.events import recording as run
from labctl.core.events.cluster_state import initial_state
from labctl.core.execution.sandbox import Sandbox
from labctl.core.narration import timeline
from labctl.core.simlab.simulation import Simulation
from labctl.site import terminal
from labctl.site.serve import print_url
from labctl.site.tab import Tab
from labctl.site.tour import STORIES, recorded
from labctl.web.live.serve import Address
from labctl.web.pictures.entries import Entries
from tests.support.messages import says, wording


@pytest.fixture
def tab(tmp_path):
    with closing(Tab(tmp_path / "one")) as tab:
        yield tab


@pytest.fixture
def other(tmp_path):
    with closing(Tab(tmp_path / "other")) as tab:
        yield tab


def ask(tab, target, **request):
    answer = json.loads(tab.ask(target, json.dumps(request)))
    tab.ask("events")  # as the page does
    tab.ask("save")
    return answer


def run_command(tab, line, **kwargs):
    return "".join(words for words, _ in ask(tab, "do", line=line, **kwargs)["spans"])


@pytest.mark.system
def test_incremental_events_match_the_full_recording(tab):
    for line in ("up", "kill 1", "undo", 'do "create /a 1"', "kill leader", "start 2"):
        run_command(tab, line)
    entries = Entries(initial_state((1, 2, 3), ()))
    all_entries = [entries.add(record) for record in tab.box.records()]
    assert len(all_entries) > 200
    assert ask(tab, "window")["entries"] == json.loads(json.dumps(all_entries))


@pytest.mark.system
def test_shell_session_is_interactive_and_reproducible_from_a_link(tab, other):
    run_command(tab, "ex start kill-leader --student ada")  # it moves the lab's clock
    run_command(tab, "ex predict 3")
    run_command(tab, 'up --config "conf/zoo_sample*.cfg"')
    lines = ["create /a 1", "get /a", None]
    is_waiting = [ask(tab, "do", line="sh", input=lines[:n])["waits"] for n in range(4)]
    assert is_waiting == [True, True, True, False]
    assert [command_name.stdin for command_name in tab.box.commands] == [
        "",
        "create /a 1\nget /a\n",
    ]
    ask(other, "follow", **ask(tab, "link"))
    assert other.box.records() == tab.box.records()


def spy_on(owner, name):
    return patch.object(owner, name, autospec=True, side_effect=getattr(owner, name))


COMMAND_HISTORY = (
    "up",
    "kill leader",
    'do "create /a 1"',
    "start down",
    "pause 1",
    "resume 1",
)


@pytest.mark.slow
def test_undo_and_shell_input_give_the_same_records_without_replaying_the_lab(tab):
    lines = (*COMMAND_HISTORY, "undo", "undo 2", "start down", "kill leader", "undo")
    with spy_on(Simulation, "_replay") as replay_spy, Sandbox(tab.seed) as sandbox:
        for line in lines:
            assert ask(tab, "do", line=line)["code"] == 0
        for typed_lines in ([], ["set /a 2"], ["set /a 2", None]):
            run_command(tab, "sh", input=typed_lines)
        assert replay_spy.call_count == 0
        for line in lines:
            sandbox.run(line)
        sandbox.run("sh", stdin="set /a 2\n")
        assert replay_spy.call_count > 0
        assert sandbox.records() == tab.box.records()


@pytest.mark.system
def test_undo_rewinds_the_feed_without_reprocessing_events(tab, other, monkeypatch):
    monkeypatch.setattr(
        "labctl.web.live.feed.CHUNK_ENTRIES", 20
    )  # most chunks go to the file
    for line in COMMAND_HISTORY:
        run_command(tab, line)
    with spy_on(Entries, "add") as add_spy:
        run_command(tab, "undo 4")
    assert add_spy.call_count == 0
    run_command(tab, "start down")
    ask(other, "follow", **ask(tab, "link"))
    other.feed.boot = tab.feed.boot
    assert tab.feed.archived
    assert tab.feed.view("rows", {}, "en") == other.feed.view("rows", {}, "en")
    for before in range(0, other.feed.newest, 20):
        assert tab.feed.window(before) == other.feed.window(before)


@pytest.mark.system
def test_queries_do_not_reprocess_the_whole_history(tab):
    for line in (*COMMAND_HISTORY, "undo 3", "start down", "kill leader"):
        run_command(tab, line)
    with spy_on(run, "causal_order") as order_spy, spy_on(timeline, "fold") as fold_spy:
        answers = {
            command_name: tab.box.run(command_name)
            for command_name in ("why", "votes", "log")
        }
    assert order_spy.call_count == 0
    assert max(len(call.args[0].records) for call in fold_spy.call_args_list) < 25
    assert not any(answer.code for answer in answers.values())
    with Sandbox(home=tab.box.home) as new_sandbox:
        assert {
            command_name: new_sandbox.run(command_name) for command_name in answers
        } == answers


@pytest.mark.parametrize(
    "line",
    ["up --runtime docker", "up --nodes 5 --runtime=process", "up --election a.py"],
)
def test_non_simulated_runtime_is_rejected(tab, line):
    assert "needs a real machine" in run_command(tab, line)
    assert not tab.box.commands


def test_saved_lab_can_be_restored(tab, other):
    run_command(tab, "up")
    run_command(tab, 'do "create /a kept"')
    ask(other, "restore", **ask(tab, "save"))
    assert "kept" in run_command(other, 'do "get /a"')


@pytest.mark.system
def test_score_after_a_reload_ignores_events_of_an_earlier_lab(tab, other):
    for line in ("up", "kill 3", 'do "create /a 1"', "kill leader", "start 3"):
        run_command(tab, line)
    for line in ("down --yes", "ex start kill-leader", "ex predict 3"):
        run_command(tab, line)
    for line in ask(tab, "exercise")["commands"]:
        run_command(tab, line)
    ask(other, "restore", **ask(tab, "save"))
    assert [ask(item, "exercise")["score"] for item in (tab, other)] == [3, 3]


@pytest.mark.system
def test_link_is_refused_after_a_config_file_was_edited(tab):
    for line in ("up --dynamic", "add 4", "restart 1", "remove 4", "wipe 1 --yes"):
        run_command(tab, line)
    assert "do=add+4" in ask(tab, "link")["link"]
    name, config = ask(tab, "do", line=f"edit {tab.box.folder}/n1/zoo.cfg")["edit"]
    content = base64.b64encode(f"{config}snapCount=5\n".encode()).decode()
    ask(tab, "write", name=name, content=content)
    run_command(tab, "start 1")
    assert ask(tab, "link")["code"] == USAGE


@pytest.mark.parametrize(
    "part",
    [
        "do=export+-o+x",
        "do=ex+hint",
        "do=kill+1+--lab=other",
        "do=kill+%22",
        "do=kill+%1b[2J",
        "seed=<b>",
        "clock=inf",
        pytest.param("do=kill+1&" * 200, id="many"),
        pytest.param("do=do+" + "x" * 16_000, id="long"),
    ],
)
def test_link_with_an_invalid_part_runs_nothing(tab, part):
    assert ask(tab, "follow", link=f"do=up&{part}")["code"] == USAGE
    assert tab.box.commands == []


@pytest.mark.parametrize("line", ["status | less", 'do "get', "cat none", "doctor"])
def test_unsupported_terminal_input_prints_an_error(tab, line):
    assert run_command(tab, line).startswith("✗")


def test_help_shows_commands_in_their_colour(tab):
    assert ["labctl --help", "cyan"] in ask(tab, "do", line="help")["spans"]


def test_page_has_a_rule_for_every_style_of_the_theme(monkeypatch):
    monkeypatch.setenv("TERM", "xterm")
    display = SpanStream()
    Console("en", out=display).print([Styled("x", role) for role in THEME])
    styles = {name for span in display.spans() for name in span.style.split()}
    frontend = Path(terminal.__file__).parents[1] / "web" / "frontend"
    css = (frontend / "site/site.css").read_text("utf-8")
    rules = "".join(line for line in css.splitlines() if ".printout)" in line)
    assert "cyan" in styles
    assert [name for name in styles if f".{name}" not in rules] == []


def test_terminal_splits_arguments_colours_output_and_completes(tab):
    assert terminal.split('deliver n1>n2#3 "a; *" # why') == [
        "deliver",
        "n1>n2#3",
        "a; *",
    ]
    assert ["✗", "bold red"] in ask(tab, "do", line="kill 1")["spans"]
    assert ask(tab, "complete", line="labctl ki") == ["labctl kill ", []]
    followers = ["follower", "followers"]
    assert ask(tab, "complete", line="kill f") == ["kill follower", followers]
    assert ask(tab, "complete", line="labctl st")[0] == "labctl st"


@pytest.mark.system
def test_restored_exercise_offers_its_servers_as_answers(tab, other):
    for line in ("ex start kill-leader", "ex predict 3"):
        ask(tab, "do", line=line)
    for line in (*ask(tab, "exercise")["commands"], "ex check", "ex next"):
        ask(tab, "do", line=line)
    other.ask("restore", tab.ask("save"))
    question = json.loads(other.ask("exercise"))["question"]
    assert question["choices"] == ["n1", "n2", "n3"]


OUTCOMES = {  # the texts `tour.*` and `caption.*`
    "alone": (("dare.outcome", {}), ("missing", {})),
    "write": (
        ("disks.outcome", {"value": 2}),
        ("logged.majority", {"have": 2, "voters": 3}),
    ),
    "crash": (("leader.outcome", {"value": 3}), ("vote.id.why", {})),
    "silence": (("leader.outcome", {"value": 3}), ("leader-silent", {"peer": 2})),
    "survive": (("survives.outcome", {}), ("overlap", {"shared": "n1"})),
    "vanish": (("survives.outcome.none", {}), ("dropped", {"node": 2, "write": "x=2"})),
    "return": (
        ("survives.outcome", {}),
        ("caught-up", {"leader": 2, "node": 1, "write": "x=2"}),
    ),
    "longer": (
        ("leader.outcome", {"value": 1}),
        ("vote.epoch.why", {"new": 1, "new_epoch": 2, "old": 2, "old_epoch": 1}),
    ),
    "four": (("leader.outcome.none", {}), ("minority.why", {"have": 2, "voters": 4})),
    "split": (("leader.outcome", {"value": 5}), ("resigned.why", {})),
    "rivals": (
        ("commits.outcome", {"value": 3}),
        ("dropped", {"node": 2, "write": "x=2"}),
    ),
    "late": (("leader.outcome", {"value": 2}), ("joined.why", {})),
    "final": (
        ("leader.outcome", {"value": 2}),
        ("vote.zxid.why", {"new": 2, "old": 5}),
    ),
}


@pytest.mark.parametrize("story", STORIES, ids=lambda story: story.name)
def test_each_lesson_recording_has_its_expected_outcome_and_explanation(story):
    (outcome, outcome_params), (reason, reason_params) = OUTCOMES[story.name]
    story_recording = recorded(story)
    assert story_recording["outcome"][0] == wording(f"tour.{outcome}", **outcome_params)
    assert sum(choice["right"] for choice in story_recording["choices"]) == 1
    captions = [
        str(entry.get("caption")) for entry in story_recording["recording"]["entries"]
    ]
    assert any(says(shown, f"caption.{reason}", **reason_params) for shown in captions)
    assert not any(
        term in str(captions) for term in ("zxid", "quorum", "number", "async")
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "code"),
    [
        ("site", USAGE),
        ("site new --port 8200", USAGE),
        ("site .", CONFLICT),
        ("site new --exercises .", NO_MATCH),
        ("site new --pyodide .", ENVIRONMENT),
    ],
)
def test_failed_site_command_leaves_existing_files_unchanged(
    tmp_path, monkeypatch, line, code
):
    monkeypatch.chdir(tmp_path)
    for name in ("index.html", "pyodide.mjs"):
        (tmp_path / name).write_text("theirs")
    with Sandbox() as sandbox:
        assert sandbox.run(line).code == code
    assert [path.read_text() for path in tmp_path.iterdir()] == ["theirs"] * 2


def test_read_only_server_prints_a_short_link_and_a_qr_code(capsys):
    print_url(Address("teacher", 8180, read_only=True), Console("en"))
    printed = capsys.readouterr().out
    assert "http://teacher:8180\n" in printed
    assert "█ ▄▄▄▄▄ █" in printed


def test_opening_a_link_warns_if_the_replay_gives_different_events(tab, other):
    run_command(tab, "up")
    link = ask(tab, "link")["link"]
    assert ask(other, "follow", link=link)["notice"] == ""
    other_seed_link = link.replace("seed=7", "seed=8")
    assert "events differ" in ask(other, "follow", link=other_seed_link)["notice"]


@pytest.mark.system
def test_wrong_answer_in_a_puzzle_level_submission_loses_points(tab, tmp_path):
    ask(tab, "level", id="any-one-crash")
    ask(tab, "level", args=["kill", "2"])
    file = ask(
        tab,
        "submit-level",
        scale=2,
        student="-Ada 李",
        hints=0,
        claims=[0, 1],
        partners="-Bo; 张伟",
    )
    path = tmp_path / file["name"]
    path.write_bytes(base64.b64decode(file["content"]))
    with Sandbox() as box:
        result = box.run(["grade", str(path), "--format", "json"])
    (marks,) = json.loads(result.out)["submissions"]
    assert (marks["student"], marks["score"]) == ("-Ada 李", 4)
    assert marks["partners"] == ["-Bo", "张伟"]


def test_a_read_that_no_server_answers_is_explained(tab):
    ask(tab, "level", id="catch-up")
    ask(tab, "level", args=["start", "3"])
    status = ask(tab, "level", args=["call", "get /x"])
    assert status["error"].startswith("No server answers")
    assert status["played"] == ["start 3"]


def test_puzzle_level_reports_a_dead_end_until_the_move_is_undone(tab):
    assert not ask(tab, "level", id="in-limbo")["deadEnd"]
    assert ask(tab, "level", args=["send"])["deadEnd"]
    assert not ask(tab, "level", args=["undo"])["deadEnd"]


@pytest.mark.system
def test_write_that_reaches_no_server_does_not_count_as_a_puzzle_move(tab):
    ask(tab, "level", id="two-of-three")
    status = ask(tab, "level", args=["do", "--node", "2", "set /x B"])
    assert (status["played"], status["value"]) == ([], "B")
    assert status["error"] == wording("level.refused.node", node=2)
    assert status["refusals"] == 1


def test_move_that_leaves_a_planted_rule_at_work_is_not_an_error(tab):
    status = ask(tab, "level", id="harmless-bug", played=["add 4"], args=["kill", "3"])
    assert (status["error"], status["used"]) == ("", {"add": 1, "kill": 1})


def test_write_committed_under_a_changed_quorum_rule_is_drawn_as_safe(tab):
    ask(tab, "level", id="half-a-majority")
    ask(tab, "level", args=["do", "set /x B"])
    scene = tab.feed.entries.frames.scene
    assert (scene["quorum"], scene["leader"]) == (True, 4)
    newest = scene["blocks"][3][-1]
    assert (newest["label"], newest["safe"]) == ("x=B", True)


@pytest.mark.system
def test_lab_of_a_retried_step_has_a_link(tab):
    for line in ("ex start two-of-three", "ex retry --yes"):
        run_command(tab, line)
    ask(tab, "events")
    assert "do=up" in ask(tab, "link")["link"]


def test_warming_up_needs_no_library_that_the_browser_lacks():
    code = (
        "import sys\n"
        "sys.modules |= dict.fromkeys(['docker', 'kazoo', 'markdown_it', 'pydantic'])\n"
        "from labctl.cli import commands; commands.load()\n"
        "from labctl.site.tab import _warm_up_steps\n"
        "for name in _warm_up_steps():\n"
        "    if not name.startswith('labctl.'): break\n"
    )
    subprocess.run([sys.executable, "-c", code], check=True)
