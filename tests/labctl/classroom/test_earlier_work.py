"""Starting over, submitting again and removing the lab lose no work."""

import json

import pytest

from tests.support.desk import Desk
from tests.support.messages import says

START = "ex start first-quorum"
SUBMIT = "ex submit -o w.sub.gz"


@pytest.fixture
def desk(tmp_path):
    return Desk(tmp_path / "desk")


def score(desk, path):
    (row,) = json.loads(desk.ok(f"grade {path} --json"))["submissions"]
    return row["score"]


def submissions(desk):
    return {path.name: path.read_bytes() for path in desk.folder.glob("*.sub.gz")}


def test_starting_over_keeps_the_attempt_and_its_submission(desk):
    desk.ok(START, "ex predict 2", "up", SUBMIT)
    output = desk.ok(f"{START} --again")
    (saved,) = (desk.home / "earlier-attempts").iterdir()
    assert str(saved) in output
    assert "now in w-1.sub.gz" in desk.ok(SUBMIT)
    paths = (saved.as_posix(), "w-1.sub.gz", "w.sub.gz")
    assert [score(desk, path) for path in paths] == [3, 3, 0]


def test_the_same_attempt_updates_its_file(desk):
    desk.ok(START, SUBMIT, "ex predict 2", SUBMIT, f"{SUBMIT} --student Ada", SUBMIT)
    assert list(submissions(desk)) == ["w.sub.gz"]


def test_each_other_submission_gets_a_number(desk):
    contents = []
    for line in (START, f"{START} --again --student Bo", "ex start kill-leader"):
        desk.ok(line, SUBMIT)
        contents.append(submissions(desk)["w.sub.gz"])
    names = ("w-1.sub.gz", "w-2.sub.gz", "w.sub.gz")
    assert submissions(desk) == dict(zip(names, contents, strict=True))


def test_an_attempt_from_a_backup_keeps_its_later_submission(desk):
    desk.ok(START)
    restore = desk.back_up()
    desk.ok("ex predict 2", SUBMIT)
    later = submissions(desk)["w.sub.gz"]
    restore()
    (desk.folder / "w.sub.gz").write_bytes(later)
    desk.ok(SUBMIT)
    assert submissions(desk)["w-1.sub.gz"] == later


@pytest.mark.system
def test_a_step_without_its_lab_offers_a_retry(desk):
    desk.ok("ex start kill-leader", "up", "ex next --skip", "down --yes")
    for line in ("ex show", "ex start kill-leader"):
        output = desk.ok(line)
        assert "labctl ex retry --yes" in output
        assert "labctl kill" not in output
        assert "labctl start" not in output
    assert not says(desk.ok("ex retry --yes"), "blocked.no-lab")
