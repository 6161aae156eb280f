"""Resource ownership: part of an existing lab, left over, or someone else's."""

import json
from pathlib import Path

import pytest

from labctl.base.errors import PARTLY, LabError
from labctl.core.config.topology import LabSpec, plan, save
from labctl.core.files.lock import locked
from labctl.core.lab import resources as belongings
from labctl.core.lab.resources import (
    IN_OTHER_HOME,
    LEFT_OVER,
    OWNED_BY_LAB,
    ownership,
    remove_all,
)
from labctl.core.runtimes.base import Resource


def lab(folder: Path, runtime: str, boot: str = "b1") -> Path:
    save(plan(LabSpec(nodes=1), folder.name, runtime, folder), folder)
    (folder / "n1").mkdir()
    (folder / "n1" / "run.json").write_text(json.dumps({"pid": 1, "boot": boot}))
    return folder


def process(folder: Path, boot: str = "b1", *, ours: bool = True) -> Resource:
    return Resource("process", "1", folder.name, str(folder), boot, ours=ours)


def container(folder: str) -> Resource:
    return Resource("container", "quorumlab-x-1", "x", folder)


def test_process_belongs_to_the_lab_that_recorded_its_boot_id(tmp_path: Path) -> None:
    folder = lab(tmp_path / "x", "process")
    assert ownership(process(folder)) == OWNED_BY_LAB
    assert ownership(process(folder, "b2")) == LEFT_OVER
    assert ownership(process(tmp_path / "gone")) == LEFT_OVER
    assert ownership(process(tmp_path / "gone", ours=False)) == IN_OTHER_HOME


def test_container_belongs_only_to_an_existing_docker_lab(tmp_path: Path) -> None:
    assert ownership(container(str(lab(tmp_path / "x", "docker")))) == OWNED_BY_LAB
    assert ownership(container(str(lab(tmp_path / "y", "process")))) == LEFT_OVER
    assert ownership(container(str(tmp_path / "gone"))) == LEFT_OVER
    assert ownership(container("")) == IN_OTHER_HOME, "it names no folder: nobody knows"


def test_unreadable_lab_json_does_not_make_a_process_a_leftover(tmp_path: Path) -> None:
    folder = tmp_path / "x"
    folder.mkdir()
    (folder / "lab.json").write_text("{")
    assert ownership(process(folder)) == OWNED_BY_LAB


def test_cleanup_skips_a_locked_lab(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    removed: list[Resource] = []
    monkeypatch.setattr(belongings, "remove", removed.append)
    busy_folder, free_folder = tmp_path / "busy" / "x", tmp_path / "free" / "x"
    busy_folder.parent.mkdir()
    resources = [process(busy_folder), process(free_folder)]
    with locked(busy_folder, "up"), pytest.raises(LabError) as raised:
        list(remove_all(resources))
    assert raised.value.code == PARTLY
    assert removed == [process(free_folder)]


def test_cleanup_skips_a_resource_that_a_new_lab_has_claimed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    removed: list[Resource] = []
    monkeypatch.setattr(belongings, "remove", removed.append)
    resource = process(tmp_path / "x")
    removals = remove_all([resource])
    lab(tmp_path / "x", "process")
    assert (list(removals), removed) == ([], [])


def test_cleanup_removes_half_created_exercise_attempts_only(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path))
    begun_folder, incomplete_folder = (
        tmp_path / "classroom" / name for name in ("begun", "half")
    )
    for folder in (begun_folder, incomplete_folder):
        folder.mkdir(parents=True)
    (incomplete_folder / ".0123456789ab.tmp").touch()
    (begun_folder / "attempt.json").touch()
    (begun_folder.parent / "current").touch()
    # Leftovers of other labs on this machine are found too, and left alone.
    leftovers = belongings.find(engine=False).left_over()
    (leftover,) = [
        resource for resource in leftovers if resource.name.startswith(str(tmp_path))
    ]
    assert leftover.name == str(incomplete_folder)
    assert belongings.count_attempts() == 1
    (incomplete_folder / "attempt.json").touch()  # it was begun meanwhile
    assert list(remove_all([leftover])) == []
    (incomplete_folder / "attempt.json").unlink()
    assert list(remove_all([leftover])) == [leftover]
    assert sorted(path.name for path in begun_folder.parent.iterdir()) == [
        "begun",
        "current",
    ]
