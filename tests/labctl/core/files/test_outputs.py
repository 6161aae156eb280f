"""A command's output never replaces its input, and an error names the right path."""

import errno
import io
import os
import stat
import sys
import zipfile
from pathlib import Path
from unittest.mock import patch

import pytest

from labctl.base.errors import CONFLICT, ENVIRONMENT, USAGE, os_error
from labctl.base.system.atomic import write_output
from labctl.classroom.teacher import FORMATS
from labctl.cli.commands.inspecting import _EXPORT_FORMATS
from labctl.core.execution.declaration import all_commands
from tests.support.desk import Desk

posix_only = pytest.mark.skipif(
    sys.platform == "win32", reason="links, pipes and modes"
)
# Each takes the name of its output last.
LINES = (
    "grade w.sub.gz -o",
    "grade in -f csv -o",
    "grade all.zip --roster roster.csv -o",
    "export w.sub.gz -f csv -o",
    "export latest -f csv -o",
    "ex submit -o",
    "ex present mine.yaml -o",
)


@pytest.fixture(scope="module")
def desk(tmp_path_factory):
    desk = Desk(tmp_path_factory.mktemp("outputs") / "desk")
    desk.ok("ex new mine", "ex start first-quorum --student Ada")
    desk.ok("up --yes", "down --yes")
    desk.ok("ex submit -o w.sub.gz", "ex submit -o in/ada/a.sub.gz")
    desk.ok("ex start mine.yaml")
    with zipfile.ZipFile(desk.folder / "all.zip", "w") as archive:
        archive.write(desk.folder / "w.sub.gz", "w.sub.gz")
    (desk.folder / "roster.csv").write_text("Name\nAda\n")
    return desk


def files_read_by(desk, line):
    """Return the existing files that a command opens, whichever they are."""
    before = {path for path in desk.folder.rglob("*") if path.is_file()}
    opened = set()

    def spy(real_open):
        def open_file(file, *args, **options):
            if not isinstance(file, int):
                opened.add(Path(file).absolute())
            return real_open(file, *args, **options)

        return open_file

    with (
        patch("builtins.open", spy(open)),
        patch.object(io, "open", spy(io.open)),
        patch.object(os, "open", spy(os.open)),
    ):
        desk.ok(line)
    return opened & before


def assert_refused(desk, line, output, path):
    content = path.read_bytes()
    result = desk.run(f"{line} {output}")
    assert (result.code, path.read_bytes()) == (USAGE, content), f"{line} {output}"
    assert result.error.message.key in ("output.is-input", "output.is-submission")


@pytest.mark.system(in_quick=["grade in -f csv -o"])
@pytest.mark.parametrize("line", LINES)
def test_no_file_that_a_command_reads_can_be_its_output(desk, tmp_path, line):
    inputs = files_read_by(desk, f"{line} {(tmp_path / 'out').as_posix()}")
    if line.startswith("ex "):
        inputs.add(desk.folder / "mine.yaml")  # it may have been cached
    assert inputs
    for path in inputs:
        assert_refused(desk, line, path.as_posix(), path)


def test_every_command_with_an_output_is_covered():
    with_output = {
        name
        for name, command in all_commands().items()
        if any(p.type is Path and "--out" in p.flags for p in command.params)
    }
    covered = {name for name in with_output for line in LINES if line.startswith(name)}
    # `render` replaces no file that differs; the others are tested below.
    assert with_output - covered == {"render", "sim", "site"}


def test_site_does_not_replace_an_exercise(desk):
    assert_refused(desk, "site --exercises .", "mine.yaml", desk.folder / "mine.yaml")


def test_sim_does_not_replace_an_attempt(desk):
    path = desk.home / "classroom" / "mine" / "lab.jsonl"
    assert_refused(desk, "sim --export html -o", path.as_posix(), path)


@posix_only
def test_an_input_is_recognized_under_any_name(desk, tmp_path):
    path = desk.folder / "w.sub.gz"
    (tmp_path / "soft").symlink_to(path)
    (tmp_path / "hard").hardlink_to(path)
    (tmp_path / "folder").symlink_to(desk.folder)
    links = (tmp_path / name for name in ("soft", "hard", "folder/w.sub.gz"))
    for name in ("./w.sub.gz", "in/../w.sub.gz", "missing/../w.sub.gz", *links):
        assert_refused(desk, "grade w.sub.gz -o", name, path)


def test_an_earlier_report_in_the_graded_folder_is_replaced(desk):
    desk.ok("export latest -o in/report.csv")
    desk.ok("grade in -o in/report.csv")
    assert "Ada" in (desk.folder / "in" / "report.csv").read_text("utf-8")


@pytest.mark.parametrize("line", LINES)
def test_an_output_that_cannot_be_written_is_named(desk, line):
    result = desk.run(f"{line} roster.csv/out")
    assert result.code == ENVIRONMENT
    assert "roster.csv" in result.err
    assert str(desk.home) not in result.err


def test_an_error_without_a_file_blames_none():
    error = os_error(OSError(errno.EMFILE, "Too many open files"))
    assert str(error) == "Too many open files"


@posix_only
def test_an_output_keeps_its_link_and_mode(tmp_path):
    path, link = tmp_path / "grades.csv", tmp_path / "link"
    path.touch()
    path.chmod(0o640)
    link.symlink_to(path)
    write_output(link, b"new")
    assert link.is_symlink()
    assert (path.read_bytes(), stat.S_IMODE(path.stat().st_mode)) == (b"new", 0o640)


@posix_only
def test_an_output_may_be_a_pipe(tmp_path):
    os.mkfifo(tmp_path / "pipe")
    with os.fdopen(os.open(tmp_path / "pipe", os.O_RDONLY | os.O_NONBLOCK)) as reader:
        write_output(tmp_path / "pipe", b"new")
        assert reader.read() == "new"


def test_an_output_that_is_a_mount_point_is_written_in_place(tmp_path):
    path = tmp_path / "results.json"
    path.touch()
    with patch.object(os, "replace", side_effect=OSError(errno.EBUSY, "busy")):
        write_output(path, b"new")
    assert [item.read_bytes() for item in tmp_path.iterdir()] == [b"new"]


@pytest.mark.system
@pytest.mark.parametrize("line", [line for line in LINES if line != "ex submit -o"])
def test_no_output_replaces_a_submission(desk, tmp_path, line):
    content = (desk.folder / "w.sub.gz").read_bytes()
    download = (desk.folder / "all.zip").read_bytes()
    path = tmp_path / "notes.txt"
    for variant in (content, content[:900], download):
        path.write_bytes(variant)
        assert_refused(desk, line, path.as_posix(), path)


OWN_FILES = {
    "counter.py": "def increment(zk, name):\n    return 1\n",
    "grades.csv": "\ufeffName,Lab 1,Total\nAda,7,7\n",
    "index.html": '<!doctype html>\n<html lang="en">\n<title>My course</title>\n',
    "todo.txt": "kill n2 first\n",
    "plan.txt": "Week 1 · quorums\n  bring the slides\n",
    "notes.md": "# Week 1 · notes\n\n| a | b |\n| --- | --- |\n",
}


@pytest.mark.parametrize("line", [*LINES, "sim --export html -o", "site --out"])
def test_no_output_replaces_a_file_of_the_users(desk, tmp_path, line):
    for name, content in OWN_FILES.items():
        path = tmp_path / name
        path.write_text(content, encoding="utf-8")
        result = desk.run(f"{line} {path.as_posix()}")
        assert (result.code, path.read_text("utf-8")) == (CONFLICT, content)


@pytest.mark.parametrize("lang", ["en", "zh"])
@pytest.mark.parametrize(
    "line",
    [
        *(f"export latest -f {name}" for name in _EXPORT_FORMATS),
        *(f"grade w.sub.gz -f {name}" for name in ("text", *FORMATS)),
        "grade w.sub.gz in",
        "grade roster.csv",  # which is refused
        "grade w.sub.gz --roster roster.csv",
        "grade w.sub.gz --roster roster.csv -f canvas",
    ],
)
def test_every_output_replaces_its_earlier_self(desk, tmp_path, line, lang):
    path = tmp_path / "out"
    path.touch()  # as `mktemp` leaves it
    first, second = (
        desk.run(f"{line} --lang {lang} -o {path.as_posix()}") for _ in range(2)
    )
    assert path.read_bytes()
    assert (second.code, second.error) == (first.code, None)
