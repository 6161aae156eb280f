"""A site takes from a teacher's folder only the exercises and what they name."""

import shutil

import pytest

from labctl.base.errors import CONFLICT, LabError
from labctl.base.shipped import SHIPPED
from labctl.site import build

BUNDLED = SHIPPED / "conf" / "exercises"
PRIVATE = (
    "grades.csv",
    "solutions/lock.py",
    "handed-in/ana.sub.gz",
    "logs/exam-n2.log",  # it fits logs/{log}-n2.log, but no student draws it
    "archive/v1/grades.csv",
    "broken-ensemble/.DS_Store",
)


def test_only_exercises_and_the_files_that_they_name_are_published(tmp_path):
    for name in ("read-the-log.yaml", "broken-ensemble.yaml"):
        shutil.copy(BUNDLED / name, tmp_path)
    for name in ("logs", "broken-ensemble"):
        shutil.copytree(BUNDLED / name, tmp_path / name)
    for name in PRIVATE:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text("private")
    shutil.copy(BUNDLED / "read-the-log.yaml", tmp_path / "archive" / "v1")
    names = {x.removeprefix("exercises/") for x in build.exercise_files(tmp_path)}
    configs = filter(lambda x: x.is_file(), (BUNDLED / "broken-ensemble").rglob("*"))
    assert names == {
        "read-the-log.yaml",
        "archive/v1/read-the-log.yaml",
        "broken-ensemble.yaml",
        *(path.relative_to(BUNDLED).as_posix() for path in configs),
        "logs/article.log",
        "logs/ahead-n2.log",
        "logs/behind-n2.log",
    }


@pytest.mark.parametrize("name", ["index.html", "licenses.txt", "preview.png"])
def test_a_site_replaces_no_file_of_another_site(tmp_path, name):
    (tmp_path / name).write_text("mine")
    with pytest.raises(LabError) as refusal:
        build.check_target(tmp_path)
    assert refusal.value.code == CONFLICT
