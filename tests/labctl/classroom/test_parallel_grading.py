"""A class is graded by several processes, with the results of one."""

import os
from zipfile import ZipFile

import pytest

from labctl.base.system import parallel
from labctl.classroom import teacher
from tests.support.desk import Desk


@pytest.mark.skipif(not hasattr(os, "fork"), reason="needs fork")
def test_workers_grade_an_archive_as_one_process_does(tmp_path, monkeypatch):
    desk = Desk(tmp_path / "desk")
    desk.ok("ex start kill-leader", "ex predict 1", "up", "kill 1", "kill leader")
    desk.ok("ex submit --student ada -o ada.sub.gz")
    with ZipFile(desk.folder / "class.zip", "w") as archive:
        for number in range(6):
            archive.write(desk.folder / "ada.sub.gz", f"{number}.sub.gz")
    graded_here, grade = [], teacher.grade

    def counting_grade(file, *args, **options):
        graded_here.append(file.name)
        return grade(file, *args, **options)

    def report(workers):
        graded_here.clear()
        monkeypatch.setattr(parallel, "worker_count", lambda: workers)
        return desk.ok("grade class.zip --json")

    monkeypatch.setattr(teacher, "grade", counting_grade)
    alone = report(workers=1)
    assert len(graded_here) == 6
    assert report(workers=2) == alone
    assert graded_here == [
        "0.sub.gz"
    ]  # a result that cannot be sent is made again here
