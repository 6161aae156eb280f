"""`labctl config`: a server's zoo.cfg and myid, and the meaning of one key."""

import os
from pathlib import Path

import pytest
from rich.cells import cell_len

from labctl.base.errors import NO_MATCH
from labctl.core.execution.sandbox import Sandbox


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


@pytest.mark.parametrize("lang", ["en", "zh"])
@pytest.mark.parametrize("nodes", ["", "2", "all"])
def test_comments_fit_80_columns_and_do_not_repeat(box, nodes, lang):
    lines = box.run(f"config {nodes} --lang {lang}").out.splitlines()
    commented = [line for line in lines if "# " in line and str(box.home) not in line]
    comments = [line.partition("# ")[2] for line in commented]
    assert len(set(comments)) == len(comments) > 12
    assert max(map(cell_len, commented)) <= 80


def test_without_a_node_shared_settings_come_before_the_differences(box):
    shared, differing = box.run("config --no-comments").out.split("\n\n")
    assert "\ntickTime=2000\n" in shared
    assert "\nserver.2=127.0.0.1:2889:3889\n" in shared
    assert "clientPort=" not in shared
    assert "tickTime" not in differing
    assert "n1: clientPort=2181\nn2: clientPort=2182\nn3: clientPort=2183" in differing
    assert differing.endswith("myid holds 3\n")


def test_edited_files_are_shown_as_they_are():
    with Sandbox() as box:
        box.run("up", mute=True)
        folder = box.home / "labs" / "default" / "n2"
        (folder / "data" / "myid").write_text("7\n")
        with (folder / "zoo.cfg").open("a") as file:
            file.write("snapCount=50\n")
        output = box.run("config").out
    assert "myid holds 7\n" in output
    assert "\nn2: snapCount=50\n" in output


def test_a_role_selects_the_servers(box):
    assert box.run("config leader").out == box.run("config 2").out
    assert box.run("config followers").out.count(f"{os.sep}myid\n") == 2


def test_misspelled_key_gets_a_suggestion(box):
    result = box.run("config explain tikTime")
    assert result.code == NO_MATCH
    assert "tickTime" in result.err
