"""Typical beginner mistakes get an actionable error message."""

import pytest

from labctl.base.i18n.text import Text, text
from labctl.core.execution.sandbox import Sandbox


@pytest.fixture
def box(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("LABCTL_LANG", "en")
    with Sandbox() as sandbox:
        yield sandbox


def test_extra_argument_error_shows_a_usage_example(box):
    assert 'labctl cut "3->1"' in box.run("cut 2 1").err


@pytest.mark.parametrize(
    ("line", "meant"),
    [
        ("up -n 3", "--nodes?"),
        ("up 3", "up --nodes N"),
        ("down 2", "labctl stop N"),
        ("config myid", "labctl config 1"),
    ],
)
def test_mistaken_command_line_points_to_what_was_meant(box, line, meant):
    assert meant in box.run(line).err


def test_note_on_forwarding_stands_under_the_write(box):
    box.run("up")
    output = box.run('do --node 1 "get /" "create /k 1" "get /k" "set /k 2"').out
    assert output.count("forwarded") == 1
    assert output.index("created /k") < output.index("forwarded") < output.index("/k =")


def test_unknown_command_ps_suggests_the_status_command(box):
    assert "status" in box.run("ps").err
    assert "resume" in box.run("unpause").err
    assert "heal" in box.run("reconnect").err


def test_submitting_as_another_student_suggests_a_working_start_command(box):
    box.run("ex start first-quorum --student Lin")
    assert "Lin, as in the last exercise" in box.run("ex start even-numbers").out
    refusal = " ".join(box.run("ex submit --student Bo").err.split())
    command = refusal[refusal.index("labctl ex start") :].replace("NAME", "Bo")
    assert box.run(command).code == 0
    assert box.run("ex submit --student Bo").code == 0


def test_grading_an_unknown_exercise_mentions_the_exercise_path_variable(box):
    for line in ("ex new mine", "ex start mine.yaml", "ex submit -o work.sub.gz"):
        assert box.run(line).code == 0
    assert "LABCTL_EXERCISES" in box.run("grade work.sub.gz").out


def test_missing_catalog_key_error_says_where_to_add_it():
    with pytest.raises(KeyError, match="add it to a file in labctl/base/i18n"):
        text(Text("help.where"), "en")
