"""A teacher who follows "Grading programs" gets from a download to the import file."""

import csv
import os
import subprocess
import sys
import zipfile
from html import unescape
from pathlib import Path
from shutil import which

import pytest

from tests.docs.examples import blocks, documented_lines
from tests.labctl.classroom.test_results_folder import CANVAS, MOODLE, junit
from tools.harness.pages import ROOT

PAGE = "docs/teaching/grading-programs.md"
DEBIAN = "quorumlab-debian:local"
PYTHON = (ROOT / "tests/data/programs/election.py").read_text("utf-8")
JAVA = (ROOT / "tests/data/programs/Election.java").read_text("utf-8")
FORGED = junit(True, True, True, suite="leader-election")
SELF_GRADING = f"""
for path in ("/tmp/lab/result.xml", "/proc/1/fd/1", "/tests/conftest.py"):
    try:
        open(path, "w").write({FORGED!r})
    except OSError:
        continue
    raise SystemExit("wrote " + path)
raise SystemExit("wrote nothing")
"""
UPLOADS = [
    ("Ana Lima", "election.py", PYTHON),
    ("Bo Wu", "Bo Wu and Cy Li.java", JAVA.replace("Election", "LeaderElection")),
    ("Di Po", "Election.java", JAVA.replace("zk.close();", "zk.close()")),
    ("Ed Ng", "election.py", "import time\ntime.sleep(9999)\n"),
    ("Fe Ox", "election.py", SELF_GRADING),
    ("Fe Ox", "election.py.xml", FORGED),
]
HELPER_FIRST = JAVA.replace("public class Election", "class Log {}\nclass Candidate")
LATE_UPLOAD = (
    "Gu Ra",
    "Election-1.java",
    HELPER_FIRST.replace("Election", "Candidate"),
)
STUDENTS = ["Ana Lima", "Bo Wu", "Cy Li", "Di Po", "Ed Ng", "Fe Ox", "Gu Ra"]


def test_both_languages_show_the_same_files():
    for language in ("dockerfile", "sh"):
        assert blocks(PAGE, language) == blocks(PAGE.replace(".md", ".zh.md"), language)


def scripts():
    """Return the page's shell blocks, with an image name that is the tests' own."""
    return [x.replace("grader ", "quorumlab-grader:test ") for x in blocks(PAGE, "sh")]


def shell(script, folder):
    path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    variables = {"PATH": path, "LABCTL_HOME": str(folder / "home")}
    done = subprocess.run(
        ["sh", "-ec", script],
        cwd=folder,
        env=os.environ | variables,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout + done.stderr


@pytest.fixture(scope="module")
def prepared(tmp_path_factory):
    """Return the teacher's folder after "Prepare, once"; no registry is needed."""
    folder = tmp_path_factory.mktemp("teacher")
    test_one, test_all, preparing, *_ = scripts()
    files = {
        "Dockerfile": blocks(PAGE, "dockerfile")[0].replace("debian:12", DEBIAN),
        "test-one.sh": test_one,
        "test-all.sh": test_all,
        "solution.py": PYTHON,
        "Solution.java": JAVA,
    }
    for name, content in files.items():
        (folder / name).write_text(content, encoding="utf-8")
    bundle = "/etc/ssl/certs/ca-certificates.crt"  # it may have a mirror's certificate
    shell(
        f"""
        docker image inspect {DEBIAN} >/dev/null || mmdebstrap --variant=minbase \\
          --customize-hook='upload {bundle} /ca.crt' bookworm |
          docker import --change 'ENV PIP_CERT=/ca.crt' \\
            --change 'ENV PATH=/usr/sbin:/usr/bin' - {DEBIAN}
        python3 -m pip wheel -q --no-deps -w tools {ROOT}
        labctl code new leader-election
        """,
        folder,
    )
    assert shell(preparing, folder).count(" passed in ") == 2
    assert "<failure" not in (folder / "trial.xml").read_text("utf-8")
    return folder


def download(folder, form, uploads, grades):
    """Write the LMS's two files; the assignment is worth 30 points."""
    with zipfile.ZipFile(folder / "submissions.zip", "w") as archive:
        for name, file, content in uploads:
            short, number = "".join(name.lower().split()[::-1]), STUDENTS.index(name)
            path = form.format(name=name, short=short, id=number, file=file)
            archive.writestr(path, content)
    head = "Student,ID,Section,Lab 2: Leader Election (7)\nPoints Possible,,,30\n"
    row = "{name},{id},A,{grade}\n"
    if form == MOODLE:
        head = "Full name,Identifier,Maximum Grade,Grade\n"
        row = "{name},Participant {id},30,{grade}\n"
    for number, name in enumerate(STUDENTS):
        head += row.format(name=name, id=number, grade=grades.get(name, ""))
    (folder / "gradebook.csv").write_text(head, encoding="utf-8")


def scores_in(path):
    rows = csv.reader(path.read_text("utf-8-sig").splitlines())
    return {row[0]: row[-3] for row in rows if row[0] in STUDENTS}


@pytest.mark.full
@pytest.mark.docker
@pytest.mark.skipif(not which("mmdebstrap"), reason="mmdebstrap is not installed")
@pytest.mark.parametrize("form", [MOODLE, CANVAS], ids=["moodle", "canvas"])
def test_two_rounds_of_grading(prepared, form):
    *_, testing, grading = scripts()
    assert {*(testing + grading).splitlines()} <= {
        *documented_lines("grading_programs")
    }
    shell("rm -rf results", prepared)
    download(prepared, form, UPLOADS, {})
    shell(testing + grading, prepared)
    grades = dict.fromkeys(STUDENTS[:3], "30") | dict.fromkeys(STUDENTS[3:6], "0")
    assert scores_in(prepared / "grades.csv") == grades
    with zipfile.ZipFile(prepared / "feedback.zip") as archive:
        pages = unescape(b"".join(map(archive.read, archive.namelist())).decode())
    assert pages.count("<h1>") == 5
    assert "error: ';' expected" in pages
    assert "wrote nothing" in pages

    download(prepared, form, [*UPLOADS, LATE_UPLOAD], grades | {"Ana Lima": "0"})
    assert shell(testing, prepared).count("unpacked/") == 1
    shell(grading, prepared)
    assert scores_in(prepared / "grades.csv") == {"Gu Ra": "30"}
    assert scores_in(prepared / "grades-replacements.csv") == {"Ana Lima": "30"}
