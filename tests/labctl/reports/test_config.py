"""`labctl config`: a server's zoo.cfg and myid, and the meaning of one key."""

from pathlib import Path

import pytest

from labctl.errors import NO_MATCH
from labctl.execution.sandbox import Sandbox


@pytest.fixture(scope="module")
def box():
    with Sandbox() as sandbox:
        sandbox.run("up", mute=True)
        yield sandbox


def test_without_comments_the_file_is_shown_unchanged(box):
    config, myid = box.run("config 2 --no-comments").out.split("\n\n")
    path, *lines = config.splitlines()
    assert lines == Path(path.removeprefix("# ")).read_text().splitlines()
    assert myid.splitlines()[1:] == ["2"]


def test_every_setting_has_a_comment(box):
    lines = box.run("config 2").out.splitlines()
    settings = [line for line in lines if line and not line.startswith("#")]
    assert settings[0].startswith("tickTime=2000 ")
    assert [line for line in settings if "  # " not in line] == []


def test_a_role_selects_the_servers(box):
    assert box.run("config leader").out == box.run("config 2").out
    assert box.run("config followers").out.count("myid\n") == 2


def test_misspelled_key_gets_a_suggestion(box):
    result = box.run("config explain tikTime")
    assert result.code == NO_MATCH
    assert "tickTime" in result.err
