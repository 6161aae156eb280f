"""Commands that delete files leave the user's, and none of the lab's."""

import shutil
from pathlib import Path

import pytest

from labctl.base.errors import CONFLICT, NO_MATCH
from labctl.core.execution.sandbox import Sandbox
from labctl.core.lab import resources, runs
from tests.support.planted import IN_A_HOME, IN_A_LAB, damaged, files_in, plant


@pytest.fixture
def box(tmp_path, monkeypatch):
    """A home whose `prune` cannot see the servers and images of other tests."""
    monkeypatch.setattr(resources, "nodes", list)
    monkeypatch.setattr(resources, "_docker_resources", lambda _lab: [])
    with Sandbox(home=tmp_path / "course") as box:
        yield box


def ok(box, line):
    result = box.run(line)
    assert result.code == 0, result
    return " ".join(result.out.split())


def test_planted_files_survive_every_command_that_deletes(box, monkeypatch):
    monkeypatch.setattr(runs, "RECORDINGS_MB_MAX", 0)
    planted = plant(box.home, IN_A_HOME)
    ok(box, "up")
    in_lab = plant(box.folder, (*IN_A_LAB, "n2/zoo.cfg.bak"))
    commands = (
        'do --client ann "create /a 1"',
        "cut 1-2",
        "undo",
        "wipe 1",
        "up",
        "prune --yes",
        "down --yes",
        "up",
        "down --yes",
        "down --yes",
        "prune --yes",
    )
    for line in commands:
        ok(box, line)
        assert damaged(planted | in_lab) == [], line
    (recording,) = files_in(box.home).keys() - planted.keys() - in_lab.keys()
    assert runs.load(recording).voters == (1, 2, 3)


def test_down_and_prune_name_what_they_keep(box):
    ok(box, "up")
    plant(box.home, ("labs/default/notes.md", "classroom/week1/plan.md"))
    lab, week = Path("labs/default"), Path("classroom/week1")
    assert f"kept {lab / 'notes.md'} in" in ok(box, "down --yes")
    assert f"kept {lab}, {week} in" in ok(box, "prune --yes")


@pytest.mark.parametrize("lab", ["lab2", "lab3", "lab4"])
def test_up_refuses_a_folder_in_which_it_would_overwrite_a_file(box, lab):
    planted = plant(box.home, IN_A_HOME)
    result = box.run(f"up --lab {lab}")
    assert (result.code, result.error.message.key) == (CONFLICT, "folder.taken")
    ok(box, f"down --yes --lab {lab}")
    assert files_in(box.home) == planted


def test_prune_clears_a_lab_that_lost_its_description_but_not_a_copy_of_it(box):
    ok(box, "up")
    (box.folder / "lab.json").unlink()
    copy = shutil.copytree(box.folder, box.folder.with_name("backup"))
    kept = files_in(copy) | plant(box.folder, IN_A_LAB)
    assert "Removed 1" in ok(box, "prune --yes")
    assert files_in(box.home / "labs") == kept


def test_links_are_neither_followed_nor_deleted(box, tmp_path):
    outside = plant(tmp_path / "outside", ("zoo.cfg", "data/myid"))
    ok(box, "up")
    (box.folder / "n7").symlink_to(tmp_path / "outside")
    (box.folder / "load.log").symlink_to(tmp_path / "outside/zoo.cfg")
    (box.home / "labs/.x.gone").symlink_to(tmp_path / "outside")
    ok(box, "down --yes")
    ok(box, "prune --yes")
    assert damaged(outside) == []
    assert sorted(path.name for path in box.folder.iterdir()) == ["load.log", "n7"]


def test_empty_folders_of_the_user_stay(box):
    box.home.mkdir()
    ok(box, "down --yes")
    assert list(box.home.iterdir()) == []
    (box.home / "labs/lab1").mkdir(parents=True)
    ok(box, "prune --yes")
    assert (box.home / "labs/lab1").is_dir()


def test_renamed_recording_is_not_rotated_out(box, monkeypatch):
    monkeypatch.setattr(runs, "RECORDINGS_MB_MAX", 0)
    ok(box, "up")
    ok(box, "down --yes")
    (first,) = box.home.glob("runs/*")
    copy = shutil.copy(first, first.with_name("20200101-000000-default-best.jsonl.gz"))
    ok(box, "up")
    ok(box, "down --yes")
    assert (first.exists(), copy.exists()) == (False, True)


def test_recordings_go_only_past_the_size_limit_and_never_silently(box, monkeypatch):
    ok(box, "up")
    ok(box, "down --yes")
    (first,) = box.home.glob("runs/*")
    names = [f"20200101-0000{second:02}-default" for second in range(30)]
    for name in names:
        shutil.copy(first, first.with_name(f"{name}.jsonl.gz"))
    ok(box, "up")
    ok(box, "down --yes")
    assert len(list(box.home.glob("runs/*"))) == 32
    monkeypatch.setattr(runs, "RECORDINGS_MB_MAX", 31.5 * first.stat().st_size / 1e6)
    ok(box, "up")
    result = box.run("down --yes")
    gone = [name for name in names if not first.with_name(f"{name}.jsonl.gz").exists()]
    assert gone == names[:2] == [name for name in names if name in result.err]


def test_starting_an_exercise_over_resets_its_files_and_keeps_the_students(box):
    folder = box.home / "classroom/broken-ensemble"
    planted = plant(folder, ("notes.md", "../student"))
    ok(box, "ex start broken-ensemble --student Ann")
    originals = files_in(folder / "files")
    planted |= plant(folder, ("files/answer.sub.gz", "drafts/one.md"))
    config = next(path for path in originals if path.suffix == ".cfg")
    config.write_text("edited")
    ok(box, "ex start broken-ensemble --student Ann --again")
    assert damaged(planted | originals) == []


@pytest.mark.parametrize(
    "name", ["kill-leader/lab.jsonl", "current", "current/plan.md"]
)
def test_file_in_the_way_of_an_exercise_stays_and_does_not_block_labs(box, name):
    planted = plant(box.home / "classroom", (name,))
    assert box.run("ex start kill-leader").code == CONFLICT
    ok(box, "up")
    ok(box, "down --yes")
    assert files_in(box.home / "classroom") == planted


def test_copy_of_a_lab_goes_by_the_name_of_its_folder(box):
    ok(box, "up")
    shutil.copytree(box.folder, box.folder.with_name("backup"))
    original = files_in(box.folder)
    assert "backup" in ok(box, "ls")
    assert "Removed lab backup" in ok(box, "down --yes --lab backup")
    assert files_in(box.folder) == original


def test_users_own_lab_json_is_not_taken_for_a_damaged_lab(box):
    planted = plant(box.folder, ("lab.json",))
    assert box.run("down --yes").error.hint.key == "lab.unreadable.foreign"
    assert files_in(box.folder) == planted


def test_command_that_finds_no_lab_leaves_no_lock_file(box):
    assert box.run("kill 1").code == NO_MATCH
    assert files_in(box.home) == {}


def test_prune_clears_the_draft_of_a_killed_exercise_start(box):
    ok(box, "ex start broken-ensemble")
    before = files_in(box.home)
    classroom = box.home / "classroom"
    shutil.copytree(
        classroom / "broken-ensemble", classroom / ".broken-ensemble.tmp/new"
    )
    assert "Removed 1" in ok(box, "prune --yes")
    assert files_in(box.home) == before
    assert not (classroom / ".broken-ensemble.tmp").exists()
