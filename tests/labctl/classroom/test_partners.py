"""Joint submissions credit every partner, and the teacher sees who claimed what."""

import csv
import gzip
import json
import shutil

import pytest

from labctl.classroom.attempts import submission
from labctl.classroom.exercises.origin import Origin
from tests.labctl.classroom.handing_in import solved, with_valid_hash_chain
from tests.support.desk import Desk
from tests.support.messages import says

NAME = "first-quorum"
ANSWERS = {10: ("", "", ""), 8: ("in-order", "leader", "3")}  # by their score
STUDENTS = ("Ada Lee", "Bo Wu", "Cy Li", "张伟", "张伟")


@pytest.fixture
def desk(tmp_path):
    return Desk(tmp_path / "desk")


def upload(desk, folder, student, *partners, score=10):
    """Write a submission into a folder of a Moodle download."""
    records = solved(NAME, "Ada Lee", ANSWERS[score])
    records = with_valid_hash_chain(records, student, NAME)
    origin = Origin(student, personal=True)
    work = submission.Submission(NAME, "", student, records, origin, partners=partners)
    path = desk.folder / "in" / f"{folder}_assignsubmission_file" / "w.sub.gz"
    submission.save(path, submission.pack(work))
    return path


def gradebook(desk, *exported):
    """Return the result of `grade`, and each student's cell and remarks."""
    cells = [*exported, *["-"] * len(STUDENTS)]
    rows = [f"{name},00{n},{cells[n]}" for n, name in enumerate(STUDENTS)]
    export = "\n".join([f"Name,ID number,Assignment: {NAME} (Real)", *rows])
    (desk.folder / "export.csv").write_text(export, encoding="utf-8")
    result = desk.run("grade in --roster export.csv -f csv -o grades.csv")
    lines = (desk.folder / "grades.csv").read_text("utf-8-sig").splitlines()
    table = list(csv.reader(lines))[1:]
    return result, [row[2] for row in table], [row[-1] for row in table]


def test_partners_are_kept_until_they_are_named_anew(desk):
    def submitted(options=""):
        output = desk.ok(f"ex submit -o w.sub.gz {options}")
        work = submission.read(desk.folder / "w.sub.gz")
        assert work.intact
        assert all(name in output for name in work.partners)
        return work.partners

    desk.ok("ex start write-rules --student Ada")
    named = submitted("--partner 'Wu, Bo' --partner ' 张伟；007' --partner ada")
    assert named == ("Wu, Bo", "张伟；007")
    assert (
        desk.run("ex submit" + "".join(f" --partner {x}" for x in "abcdef")).code == 2
    )
    assert submitted() == named
    (report,) = json.loads(desk.ok("grade w.sub.gz --json"))["submissions"]
    assert report["partners"] == ["Wu, Bo", "张伟", "007"]
    assert "joint work of Ada, Wu, Bo, 张伟" in desk.ok("grade w.sub.gz")
    assert submitted("--partner ''") == ()


@pytest.mark.parametrize(
    ("partners", "expected"),
    [
        (["Wu, Bo"], ["10", "10", "-", "-", "-"]),
        (["Bo Wu, cy li"], ["10", "10", "10", "-", "-"]),
        (["002", "张伟 004"], ["10", "-", "10", "-", "10"]),
    ],
)
def test_every_partner_is_credited(desk, partners, expected):
    upload(desk, "Pair A_7", "Ada Lee", *partners)
    result, cells, remarks = gradebook(desk)
    assert (result.code, cells) == (0, expected)
    for cell, remark in zip(cells[1:], remarks[1:], strict=True):
        assert ("handed in nothing, but is named as a partner" in remark) == (
            cell != "-"
        )
        assert ("missing" in remark) == (cell == "-")
    assert f" {cells.count('10') - 1} score" in result.out


@pytest.mark.parametrize("folder", ["Ada Lee_1", "Bo Wu_2", "Pair A_7"])
@pytest.mark.parametrize(
    "signed", ["Ada Lee, Bo Wu", "Lee, Ada and Wu, Bo", "Bo Wu Ada Lee", "000 001"]
)
def test_two_names_in_the_signature_are_a_team(desk, folder, signed):
    upload(desk, folder, signed)
    result, cells, _ = gradebook(desk)
    assert (result.code, cells) == (0, ["10", "10", "-", "-", "-"])


@pytest.mark.parametrize(
    ("signed", "key"),
    [
        ("Ada Lee, Bo Woo", "book.partner.nobody"),
        ("Ada, Bo", "book.partner.nobody"),
        ("Ada Lee, 001", "book.partner.contradiction"),
        ("Ada Lee; Bo Wu; Cy Li; 003; 004; Di; Ed", "book.partner.many"),
    ],
)
def test_a_second_signer_is_never_dropped_silently(desk, signed, key):
    upload(desk, "Ada Lee_1", signed)
    result, cells, _ = gradebook(desk)
    assert (result.code, cells) == (9, ["10", "-", "-", "-", "-"])
    assert says(result.out, key)


def test_a_pair_that_an_earlier_release_stored_stays_a_pair(desk):
    desk.ok("ex start write-rules --student Ada")
    (desk.home / "classroom/student-and-partners").write_text("names:\nAda\nBo Wu")
    desk.ok("ex submit -o w.sub.gz")
    assert submission.read(desk.folder / "w.sub.gz").partners == ("Bo Wu",)


@pytest.mark.parametrize(
    ("partner", "message"),
    [
        ("Zed", "names Zed, who matches nobody on the roster"),
        ("张伟", "could be 张伟 (003), 张伟 (004)"),
    ],
)
def test_an_unidentified_partner_is_reported(desk, partner, message):
    upload(desk, "Ada Lee_1", "Ada Lee", partner, "Bo Wu")
    result, cells, remarks = gradebook(desk)
    assert (result.code, cells) == (9, ["10", "10", "-", "-", "-"])
    assert message in remarks[0]
    assert result.out.count(message) == 1


def test_naming_a_stronger_student_gains_nothing_and_costs_them_nothing(desk):
    upload(desk, "Ada Lee_1", "Ada Lee", "Bo Wu", score=8)
    upload(desk, "Bo Wu_2", "Bo Wu")
    result, cells, remarks = gradebook(desk)
    assert cells[:2] == ["8", "10"]
    assert "(8 points), but handed in other work (10)" in remarks[1]
    assert "came from being named" not in result.out


def test_a_partner_who_also_hands_in_alone_gets_the_better_score(desk):
    upload(desk, "Ada Lee_1", "Ada Lee", "Bo Wu")
    upload(desk, "Bo Wu_2", "Bo Wu", score=8)
    result, cells, remarks = gradebook(desk)
    assert cells[:2] == ["10", "10"]
    assert "(10 points), but handed in other work (8)" in remarks[1]
    assert "1 score came from being named" in result.out


@pytest.mark.parametrize(("exported", "cell"), [("9", "9"), ("EX", "EX"), ("7", "8")])
def test_being_named_replaces_no_better_grade_or_excusal(desk, exported, cell):
    upload(desk, "Ada Lee_1", "Ada Lee", "Bo Wu", score=8)
    _, cells, remarks = gradebook(desk, "-", exported)
    assert cells[:2] == ["8", cell]
    assert "named as a partner" in remarks[1]


@pytest.mark.parametrize("names", [("Ada Lee", "Bo Wu"), ("Ada Lee, Bo Wu",)])
def test_partners_may_both_upload_their_file(desk, names):
    upload(desk, "Ada Lee_1", *names)
    upload(desk, "Bo Wu_2", *names)
    result, cells, remarks = gradebook(desk)
    assert (result.code, cells[:2]) == (0, ["10", "10"])
    assert remarks[:2] == [f"{NAME}: joint work of Ada Lee, Bo Wu"] * 2


def test_adding_oneself_to_a_copied_attempt_is_flagged(desk):
    upload(desk, "Ada Lee_1", "Ada Lee")
    upload(desk, "Bo Wu_2", "Ada Lee", "Bo Wu")
    _, _, remarks = gradebook(desk)
    assert "same work as" in remarks[1]
    assert "named as a partner in Bo Wu_2" in remarks[0]


def test_an_outsider_who_uploads_a_joint_file_is_flagged(desk):
    upload(desk, "Cy Li_3", "Ada Lee", "Bo Wu")
    _, cells, remarks = gradebook(desk)
    assert cells[:2] == ["-", "-"]
    assert "signed by Ada Lee" in remarks[2]


def test_a_name_edited_into_the_file_earns_nothing(desk):
    path = upload(desk, "Ada Lee_1", "Ada Lee", "Bo Wu")
    path.write_bytes(gzip.decompress(path.read_bytes()).replace(b"Bo Wu", b"Cy Li"))
    result, cells, remarks = gradebook(desk)
    assert (cells[:3], "changed after" in remarks[2]) == (["0", "-", "-"], True)
    assert says(result.out, "book.sum.damaged", count=1)


@pytest.mark.parametrize(
    ("folder", "is_group"),
    [("Pair A_7", True), ("Ada M. Lee_7", False), ("Participant_7", False)],
)
def test_a_groups_file_without_partners_is_reported(desk, folder, is_group):
    upload(desk, folder, "Ada Lee")
    result, cells, _ = gradebook(desk)
    assert cells[:2] == ["10", "-"]
    assert ("names no partners" in result.out) == is_group
    assert result.code == (9 if is_group else 0)


def test_a_canvas_group_is_reported_too(desk):
    path = upload(desk, "x_1", "Ada Lee")
    shutil.move(path, desk.folder / "paira_11_900_w.sub.gz")
    export = 'Student,ID,Section\n"Lee, Ada",11,A\n"Wu, Bo",12,A\n'
    (desk.folder / "export.csv").write_text(export)
    result = desk.run("grade paira_11_900_w.sub.gz --roster export.csv -o grades.csv")
    assert (result.code, "only Lee, Ada (11) gets" in result.out) == (9, True)
