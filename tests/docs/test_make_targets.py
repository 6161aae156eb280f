"""Runs the documented make targets with small workloads, in a copy of the tree.

The tests check which rows a benchmark prints, and never its figures.
"""

import json
import re
import shutil
import sys
from pathlib import Path

import pytest

from bench.parts import PARTS
from bench.sides import java_side, python_side
from tests.docs.examples import documented_lines, words
from tests.docs.shell import clean_environment, installed, run
from tools.harness import java
from tools.harness.pages import ROOT

pytestmark = [pytest.mark.slow, pytest.mark.timeout(1800)]

BENCH_PYTHON = str(ROOT / ".venv/python/bin/python")


@pytest.fixture
def tree(tmp_path):
    """A copy of the checkout that shares its `.venv`."""
    copy = tmp_path / "tree"
    listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    for name in run(listing, ROOT).split("\0"):
        if (ROOT / name).is_file():
            (copy / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, copy / name)
    (copy / ".venv").symlink_to(ROOT / ".venv")
    return copy


def make(line, tree, args="", **variables):
    """Run a documented make command with these ARGS, and return its output."""
    # Otherwise make would install the copy into the shared `.venv`.
    command = [*words(line), "--assume-old=pyproject.toml"]
    if args:
        command.append(f"ARGS={args}")
    return run(command, tree, clean_environment() | variables)


def documented_args(line):
    return line.partition("ARGS=")[2].strip('"')


def table_rows(output):
    """Return the cells of each Markdown table row that contains a figure."""
    rows = [line for line in output.splitlines() if re.match(r"\|.*\| \d", line)]
    return [[cell.strip() for cell in row.split("|")[1:-1]] for row in rows]


def labels(output):
    """Return the label of each line of the form `LABEL: FIGURES`."""
    return re.findall(r"(?m)^ *(.+?): .*\d", output)


def test_fix_sorts_imports_and_formats(tree):
    (line,) = documented_lines("make_fix")
    path = tree / "bench/untidy.py"
    path.write_text("import sys\nimport os\nprint( os.name,sys.argv )\n")
    make(line, tree)
    assert path.read_text() == "import os\nimport sys\n\nprint(os.name, sys.argv)\n"


def test_docs_regenerates_a_reference_and_a_transcript(tree):
    (line,) = documented_lines("make_docs")
    generated_words = {
        "docs/reference/environment.md": "| `LABCTL_HOME`",
        "docs/start/quick-start.md": "2 of 3 votes",
    }
    for page, word in generated_words.items():
        text = (tree / page).read_text("utf-8")
        assert word in text
        (tree / page).write_text(text.replace(word, f"{word} stale", 1), "utf-8")
    make(line, tree, "-k 'environment or quick-start.md'")
    for page in generated_words:
        assert (tree / page).read_text("utf-8") == (ROOT / page).read_text("utf-8")


@pytest.mark.site
@pytest.mark.chinese
def test_pictures_retakes_every_picture_and_handout(tree):
    """Only Chromium's screenshots are kept, so the other browsers are left out."""

    def pictures():
        patterns = ("pictures/*.png", "pictures/*.gif", "teaching/*.pdf")
        return {path for pattern in patterns for path in tree.glob(f"docs/{pattern}")}

    (line,) = documented_lines("make_pictures")
    committed = pictures()
    for path in committed:
        path.unlink()
    test = (
        "tests/browser/test_browser_lab.py::"
        "test_site_is_accessible_and_fits_every_window_size_in_screenshots"
    )
    make(line, tree, f"--deselect '{test}[firefox' --deselect '{test}[webkit'")
    assert pictures() >= committed


def test_sim_runs_simulator_tests(tree):
    (line,) = documented_lines("make_sim")
    assert " passed" in make(line, tree, "tests/simulator/test_one_voter.py")


@pytest.mark.site
def test_slow_clicks_through_an_exercise(tree):
    (line,) = documented_lines("make_slow")
    option, keyword = documented_args(line).split()
    one_exercise = f"{option} '{keyword} and chromium and first-quorum'"
    assert " 1 passed" in make(line, tree, f"-n 0 {one_exercise}")


def test_mutants_tests_a_mutant_and_writes_the_report(tree):
    """`tree` has no threshold, so the target succeeds even if the mutant survives."""
    (line,) = documented_lines("make_mutants")
    shutil.rmtree(tree / "tests/mutation/results")  # they count for the exit code
    output = make(
        line,
        tree,
        "--package tree --seed 7 --count 1",
        PYTEST_ADDOPTS="--deselect tests/simulator --deselect tests/node/storage",
    )
    assert len(re.findall(r"(?:killed|survived|endless) +\d+ node/tree/", output)) == 1
    report = table_rows((tree / "build/mutation.md").read_text("utf-8"))
    package, seed, _, mutant_count, *_ = report[0]
    assert (package, seed, mutant_count) == ("`tree`", "7", "1")


@pytest.mark.skipif(not shutil.which("micromamba"), reason="needs micromamba")
def test_geckodriver_is_installed(tmp_path):
    (line,) = documented_lines("make_geckodriver")
    shutil.copy(ROOT / "Makefile", tmp_path)
    make(line, tmp_path)
    version = run([".venv/geckodriver/bin/geckodriver", "--version"], tmp_path)
    assert version.startswith("geckodriver ")


def relabel_results(tree, sides):
    """Pretend that the stored comparison measured these two servers."""
    path = tree / "bench/results.json"
    results = json.loads(path.read_text())
    for name in PARTS:
        results[name]["sides"] = sides
        for row in results[name]["rows"]:
            del row["samples"][1:-1]
    path.write_text(json.dumps(results))


@pytest.mark.interop
def test_bench_compares_with_java_and_rewrites_the_pages(tree):
    (line,) = documented_lines("make_bench")
    installed("python")
    relabel_results(tree, [python_side(BENCH_PYTHON).name, java_side().name])
    rows = table_rows(make(line, tree, "--part life --rounds 1"))
    assert [row[0] for row in rows] == [
        "three started → all serve (s)",
        "memory, idle node (MiB)",
        "leader killed → next write (s)",
    ]
    page = table_rows((tree / "docs/design/performance.md").read_text("utf-8"))
    assert [row for row in rows if row not in page] == []


@pytest.mark.interop
def test_bench_takes_another_java_release_and_another_python(tree, tmp_path):
    (line,) = documented_lines("make_bench_release")
    installed("python")
    jars = tmp_path / "lib"
    jars.mkdir()
    for jar in map(Path, java.classpath().split(":")):
        (jars / jar.name).symlink_to(jar)
    args = documented_args(line).replace("FOLDER", str(jars))
    args = args.replace("PATH", sys.executable) + " --part life --rounds 1 --no-write"
    output = make("make bench", tree, args)
    assert f"| ours on {python_side().name} | {java_side().name} | ratio |" in output
    assert [len(row) for row in table_rows(output)] == [5, 5, 5]


def test_bench_pythons_rewrites_its_table(tree):
    (line,) = documented_lines("make_bench_pythons")
    installed("python")
    rows = table_rows(make(line, tree, "--rounds 1 --seconds 0.2"))
    assert [len(row) for row in rows] == [2] * 7
    page = table_rows((tree / "docs/design/performance.md").read_text("utf-8"))
    assert [row for row in rows if row not in page] == []


def test_bench_scale_measures_three_ensembles_and_rewrites_the_page(tree):
    (line,) = documented_lines("make_bench_scale")
    installed("python")
    make(line, tree, "--most 5 --writes 800")
    points = json.loads((tree / "bench/results.json").read_text())["scale"]["points"]
    assert [point[:2] for point in points] == [[3, 0], [5, 0], [3, 2]]
    page = table_rows((tree / "docs/design/performance.md").read_text("utf-8"))
    ensemble_sizes = [row[:2] for row in page if row[0].isdigit()]
    assert ensemble_sizes == [["3", "0"], ["5", "0"], ["3", "2"]]


def test_bench_steps_counts_for_each_server_and_lists_functions(tree):
    (line,) = documented_lines("make_bench_steps")
    installed("python")
    output = make(line, tree, "--functions")
    rows = table_rows(output)
    assert [row[1] for row in rows] == ["leader", "follower", "other"] * 5
    assert all(calls != "0.0" != bytecodes for _, _, calls, bytecodes, *_ in rows)
    assert ".data_received " in output


def test_bench_commands_compares_two_checkouts(tree):
    (line,) = documented_lines("make_bench_commands")
    output = make(line, tree, "--rounds 1 --runtime process --against .")
    assert re.findall(r"(?m)^process +(.+?) +\d.*: ratio", output) == ["up", "kill 2"]


def test_bench_sim_times_commands_and_chapters(tree):
    (line,) = documented_lines("make_bench_sim")
    output = make(line, tree, "--rounds 1")
    commands = re.findall(r"(?m)^after +\d+: (.+?) +[+-]\d", output)
    assert commands == ["status", "why leader", "kill leader", "undo"] * 2
    chapters = re.findall(r"(?m)^docs/course/(\d+)-.*: [1-9]\d* commands", output)
    assert sorted(chapters) == ["02", "03", "04", "05", "06"]


def test_bench_lint_times_an_exercise(tree):
    (line,) = documented_lines("make_bench_lint")
    output = make(line, tree, "start-order")
    assert re.search(r"^start-order .* CPU s$", output, re.MULTILINE)


@pytest.mark.site
def test_bench_code_times_each_track_in_a_terminal_and_a_browser(tree):
    (line,) = documented_lines("make_bench_code")
    assert labels(make(line, tree)) == [
        f"{place}, {track}"
        for place in ("terminal", "browser")
        for track in ("rules", "counter", "lock", "fencing")
    ]


@pytest.mark.site
@pytest.mark.parametrize("line", documented_lines("make_bench_site"))
def test_bench_site_reports_each_target(line, tree):
    """The hour of use becomes eight commands without a pause."""
    args = documented_args(line).replace("360", "8").replace("10", "0")
    expected = {
        "the site",
        "live servers, warm cache",
        "a move starts to animate",
        "five servers",
        "first picture, first visit, empty cache",
        "first picture, shared link, empty cache",
    }
    if args:
        expected |= {"8 commands", "kill leader", "heal --all", "undo"}
    assert set(labels(make(line, tree, args))) >= expected


def test_stalls_reports_each_period(tree):
    (line,) = documented_lines("make_stalls")
    rows = table_rows(make(line, tree, "--znodes 1000 --sessions 10"))
    assert [row[0] for row in rows] == [
        "a leader's start",
        "a snapshot",
        "a SNAP sent",
        "a SNAP received",
        "10 sessions expire, leader",
        "10 sessions expire, follower",
    ]
