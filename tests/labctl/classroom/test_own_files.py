"""A teacher's own exercise file is accepted, or gets a precise error."""

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import LabError
from labctl.base.i18n.text import text
from labctl.classroom.attempts import starting, submission
from labctl.classroom.exercises import folders, library, template
from labctl.classroom.exercises.load import load
from labctl.classroom.exercises.validation import validate_file
from labctl.classroom.grader.grading import grade
from labctl.classroom.lint.lint import lint


def write_exercise(folder, old="", new=""):
    path = folder / "mine.YAML"
    template.new(str(path), Console("en"))
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new, 1))
    return path


def test_file_extension_is_case_insensitive(tmp_path, monkeypatch):
    monkeypatch.setenv("LABCTL_EXERCISES", str(tmp_path))
    assert library.find(str(write_exercise(tmp_path))) == library.find("mine")


@pytest.mark.parametrize(
    ("old", "new", "expected_text"),
    [
        ("level: 1", 'level: "1"', ':9: level: "1" is text'),
        ("level: 1", "level:\xa01", ":9: a no-break space"),
        ("level: 1", "level: \xa01", ":9: a no-break space"),
        ("level: 1", "level\xa0: 1", ":9: a no-break space"),
        ("steps:", "steps:\xa0", ":16: a no-break space"),
        ("{en: ", "{en:\xa0", ":8: a no-break space"),
        ("level: 1", "level\uff1a1", ":9: a full-width colon"),
        ("  path:", "\tpath:", ":15: a tab"),
        ("  - id: one", "\t- id: one", ":17: a tab"),
        ("id: killed", "id: no", "put it in quotes"),
    ],
)
def test_subtle_mistakes_in_an_exercise_file_get_a_specific_error(
    tmp_path, old, new, expected_text
):
    with pytest.raises(LabError) as caught:
        load(write_exercise(tmp_path, old, new))
    assert expected_text in text(caught.value.message, "en")


KILL_EVENT_YAML = "NodeEnded, sid: 1"


def test_number_for_a_list_field_gets_a_warning(tmp_path):
    _, (note,) = validate_file(
        write_exercise(tmp_path, KILL_EVENT_YAML, "ElectionDecided, votes: 5")
    )
    assert "n5 is among them" in text(note, "en")


@pytest.mark.parametrize(("count", "solved"), [(2, True), (5, False)])
def test_exercise_check_can_match_on_the_vote_count(tmp_path, count, solved):
    path = write_exercise(
        tmp_path, KILL_EVENT_YAML, f"ElectionDecided, votes.count: {count}"
    )
    assert (not list(lint(path, 1))) == solved


@pytest.mark.system(in_quick=["-warnings0"])
@pytest.mark.parametrize(
    ("basis", "warnings"),
    [("", ["lint.doubt.stated"]), ("basis: written", []), ("basis: reasoning", [])],
)
def test_lint_warns_about_a_hard_coded_answer_that_names_no_check(
    tmp_path, basis, warnings
):
    path = write_exercise(tmp_path, 'answer: "{leader}"', f"answer: 2\n        {basis}")
    assert [remark.what.key for remark in lint(path, 1)] == warnings


def test_basis_field_must_name_a_check_of_the_same_step(tmp_path):
    with pytest.raises(LabError, match=r"predict.0.basis: .* luck"):
        load(
            write_exercise(
                tmp_path, 'answer: "{leader}"', "answer: 2\n        basis: luck"
            )
        )


def test_grade_names_the_error_in_an_exercise(tmp_path, monkeypatch):
    monkeypatch.setenv("LABCTL_EXERCISES", str(tmp_path))
    write_exercise(tmp_path, "minutes: 5", "minutes: five")
    work = submission.Submission("mine", "", "Ada", [])
    submission.save(tmp_path / "w.sub.gz", submission.pack(work))
    (note,) = grade(tmp_path / "w.sub.gz", Console("en")).notes("en")
    assert "the exercise has an error" in note
    assert "minutes: must be a whole number" in note


def test_files_that_a_mac_or_an_editor_leaves_are_ignored(tmp_path, monkeypatch):
    monkeypatch.setenv("LABCTL_EXERCISES", str(tmp_path))
    write_exercise(tmp_path, "minutes: 5", "minutes: 5\nfiles: given")
    (tmp_path / "given").mkdir()
    for name in ("._mine.yaml", ".#mine.yaml", "given/.DS_Store", "given/._zoo.cfg"):
        (tmp_path / name).write_bytes(b"\0\5\26\7\0\2\0\0Mac OS X\0\2\16\260")
    (tmp_path / "given" / "zoo.cfg").write_bytes("# 配置\r\n".encode("gbk"))
    assert [name for name in folders.ids() if "mine" in name] == ["mine"]
    active, _ = starting.begin(
        starting.StartOptions("mine", "", "", "lab", again=False)
    )
    copies = {path.name: path.read_text("utf-8") for path in active.files.iterdir()}
    assert copies == {"zoo.cfg": "# 配置\n"}
