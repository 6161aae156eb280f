"""Formats, files, durations, help and pasted input work alike on all commands."""

import json
from contextlib import chdir

import pytest

from labctl.execution.pasted import repair
from labctl.execution.sandbox import Capture, Sandbox


@pytest.fixture(scope="module")
def box():
    with Sandbox() as box:
        box.run("up")
        box.run("kill ２")
        yield box


@pytest.mark.parametrize(
    "line", ["version", "config 1", "logs --tail 1", "wait --timeout 30s", "ex ls"]
)
def test_json_holds_what_the_command_would_print(box, line):
    printed = box.run(line).out.split()
    assert printed
    assert (
        " ".join(json.loads(box.run(f"{line} --json").out)["output"]).split() == printed
    )


def test_json_of_a_mutating_command_includes_the_new_status(box):
    document = json.loads(box.run("start 2 --format json").out)
    box.run("undo")
    assert [node["up"] for node in document["status"]["nodes"]] == [True] * 3


def test_status_shows_only_the_named_nodes(box):
    (node,) = json.loads(box.run("status leader --json").out)["nodes"]
    assert node["id"] == 3


def test_status_watch_shows_nodes_and_latest_events(box):
    table, events = box.run("status --watch").out.split("latest events")
    assert "DOWN" in table
    assert "leads epoch 2" in events


def test_extension_chooses_the_format_and_a_format_as_file_gets_a_hint(box, tmp_path):
    with chdir(tmp_path):
        box.run("export --out x.svg --from 0s --to 2s")
        assert "--format chooses" in box.run("export -o svg").err
    assert "<svg" in (tmp_path / "x.svg").read_text("utf-8")
    assert "<svg" not in (tmp_path / "svg").read_text("utf-8")


def test_help_shows_a_command_or_a_topic(box):
    assert box.run("help ex start").out == box.run("ex start --help").out
    assert " kill " in box.run("help break").out
    assert " status " not in box.run("help break").out


def test_conclusion_of_why_stays_on_a_small_screen(box, monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")
    monkeypatch.setenv("LINES", "8")
    screen = Capture()
    screen.isatty = lambda: True
    box.run("why 3", out=screen)
    lines = screen.getvalue().splitlines()
    assert lines[0] in lines[-3:]


@pytest.mark.parametrize(
    ("pasted", "args"),
    [
        ("$ labctl kill 2", ["kill", "2"]),
        ("kill\u3000２", ["kill", "２"]),
        ("do “create /a 1” ‘get /a’", ["do", "create /a 1", "get /a"]),
        ("do set /a 你好\u3000世界", ["do", "set", "/a", "你好\u3000世界"]),
    ],
)
def test_pasted_command_line_is_repaired(pasted, args):
    assert repair(pasted.split(" ")) == args
