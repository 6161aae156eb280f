"""A student edits a copy of the source: a rule, a `breakpoint()`, a mistake."""

import re
import shutil
import subprocess
import sys

import pytest

from labctl.base.errors import INTERRUPTED, TIMED_OUT, USAGE
from labctl.core.simlab.checkpoint import read_files
from tests.docs.examples import blocks
from tests.support.messages import pattern_of, says
from tools.harness.labs import ROOT, labs

pytestmark = pytest.mark.e2e

COMPARISON = (
    "return (a.peer_epoch, a.zxid, a.leader) > (b.peer_epoch, b.zxid, b.leader)"
)
LOWER_ID_WINS = COMPARISON.replace("a.leader", "-a.leader").replace(
    "b.leader", "-b.leader"
)
MISTAKES = {  # the file, the line before which it is made, and the mistake
    "syntax": ("node/rules.py", COMPARISON, "if a"),
    "replay": ("node/rules.py", COMPARISON, "a.epoch"),
    "command": ("node/rules.py", COMPARISON, "assert a.peer_epoch == 0"),
    "narrator": ("node/rules.py", "return 2 * len(servers)", "oops"),
    "boot": ("node/election/machine.py", "self.round += 1", "oops"),
    "task": ("node/server.py", "self.handle(on.Listening())", "oops"),
    "import": ("node/peer.py", "GOLDEN_RATIO =", "oops"),
}


def stops(output, function):
    """Count how often n3 has stopped in a function."""
    pattern = pattern_of("break.stopped", sid=3, function=function)
    return len(re.findall(pattern, output))


class Checkout:
    def __init__(self, folder, cli):
        self.folder = folder
        self.cli = cli
        for package in ("labctl", "node", "simulator"):
            ignored = shutil.ignore_patterns("frontend")
            shutil.copytree(ROOT / package, folder / package, ignore=ignored)
        shutil.copy(ROOT / "Dockerfile", folder)

    def replace(self, file, old, new):
        """Edit a file; return the place of the edit as FILE:LINE."""
        before, after = (self.folder / file).read_text("utf-8").split(old)
        lines = before.split("\n")
        indented = new.replace("\n", f"\n{lines[-1]}")
        (self.folder / file).write_text(before + indented + after, "utf-8")
        return f"{file}:{len(lines)}"

    def insert(self, file, before, line):
        return self.replace(file, before, f"{line}\n{before}")

    def run(self, line, typed=""):
        variables = {"PYTHONPATH": str(self.folder), "PYTHONIOENCODING": "utf-8"}
        result = subprocess.run(
            [sys.executable, "-m", "labctl", *line.split()],
            cwd=self.folder,
            env=self.cli.environment | variables,
            input=typed,
            capture_output=True,
            encoding="utf-8",
            check=False,
        )
        return result.returncode, result.stdout + result.stderr

    def lab_state(self):
        folder = self.cli.home / "labs/default"
        stored = [path.read_bytes() for path in sorted(folder.glob("sim/*.json"))]
        assert stored
        return read_files(folder), stored, (folder / "sim/busy").exists()


@pytest.fixture
def checkout(tmp_path):
    for cli in labs(tmp_path / "home"):
        yield Checkout(tmp_path / "copy", cli)


def test_lab_survives_quitting_at_a_breakpoint_in_the_source(checkout):
    checkout.run("up --runtime sim")
    before = checkout.lab_state()
    checkout.insert("node/rules.py", COMPARISON, "breakpoint()")
    # labctl itself calls this rule, when it is imported.
    checkout.insert("node/rules.py", 'return ("write", "fsync", "ack")', "breakpoint()")
    code, output = checkout.run("kill 2", "c\np a.peer_epoch + 41\nq\n")
    assert code == INTERRUPTED, output
    assert stops(output, "vote_beats") == 2
    assert "(Pdb) 42" in output
    assert checkout.lab_state() == before
    code, output = checkout.run("kill 2 --break new_epoch", "c\n" * 20)
    assert (code, stops(output, "new_epoch")) == (0, 1)


@pytest.mark.full(in_system=["syntax", "replay"])
@pytest.mark.parametrize("name", MISTAKES)
def test_mistake_is_cited_and_leaves_the_lab_as_it_was(checkout, name):
    file, anchor, mistake = MISTAKES[name]
    checkout.run("up --runtime sim")
    before = checkout.lab_state()
    place = checkout.insert(file, anchor, mistake)
    code, output = checkout.run("kill 2")
    assert code == USAGE, output
    assert f"{place}: " in output
    assert says(output, "source.failed.hint", line=mistake)
    assert "Traceback" not in output
    assert checkout.lab_state() == before
    shutil.copyfile(ROOT / file, checkout.folder / file)
    assert says(checkout.run("kill 2")[1], "verdict.yes", leader=3)


@pytest.mark.full
def test_lab_outlives_an_edit_that_elects_another_leader(checkout):
    checkout.run("up --runtime sim")
    checkout.run("do create /kept 42")
    checkout.replace("node/rules.py", COMPARISON, COMPARISON.replace(">", "<"))
    assert says(checkout.run("wait 1s")[1], "sim.differs")
    shutil.copyfile(ROOT / "node/rules.py", checkout.folder / "node/rules.py")
    code, output = checkout.run("do get /kept")
    assert (code, "42" in output) == (0, True), output


@pytest.mark.full
@pytest.mark.parametrize("answer", [True, False])
def test_edit_that_makes_the_election_endless_is_reported(checkout, answer):
    checkout.run("up --runtime sim")
    before = checkout.lab_state()
    checkout.replace("node/rules.py", COMPARISON, f"return {answer}")
    assert says(checkout.run("kill 2")[1], "source.endless")
    assert checkout.lab_state() == before


def test_failed_up_does_not_advise_a_command_on_the_removed_lab(checkout):
    checkout.replace("node/rules.py", COMPARISON, "return False")
    _, output = checkout.run("up --runtime sim")
    assert says(output, "start.slow")
    assert "labctl logs" not in output


@pytest.mark.full
def test_lab_can_be_removed_while_the_servers_raise(checkout):
    checkout.run("up --runtime sim")
    checkout.insert("node/rules.py", COMPARISON, "oops")
    assert checkout.run("down --yes")[0] == 0
    assert not (checkout.cli.home / "labs/default").exists()


def test_edit_of_the_course_page_elects_n1(checkout):
    (edit,) = blocks("docs/course/debugger.md", "python")
    checkout.replace("node/rules.py", COMPARISON, edit.strip())
    _, output = checkout.run("up --runtime sim")
    assert says(output, "verdict.yes", leader=1)
    assert says(output, "VoteChanged.changed-rule")


@pytest.mark.full(in_system=["breakpoint()"])
@pytest.mark.parametrize("line", ["breakpoint()", "oops"])
def test_processes_that_cannot_start_cite_the_line(checkout, line):
    place = checkout.insert("node/rules.py", COMPARISON, line)
    port = checkout.cli.base_port
    code, output = checkout.run(f"up --runtime process --base-port {port}")
    assert code != 0
    assert line in output.partition(f"{place}: ")[2], output
    assert not says(output, "start.slow")


@pytest.mark.full
@pytest.mark.parametrize("name", ["command", "task"])
def test_exception_in_a_process_ends_the_wait_and_can_be_corrected(checkout, name):
    file, anchor, _ = MISTAKES[name]
    mistake = {
        "command": "assert a.peer_epoch == 0",
        "task": "assert self.peer.history.current_epoch == 0",
    }[name]
    place = checkout.insert(file, anchor, mistake)
    checkout.run(f"up --runtime process --base-port {checkout.cli.base_port}")
    code, output = checkout.run("kill leader")
    assert code == TIMED_OUT, output
    why = f"{place}: AssertionError"
    assert says(output, "source.raised", why=why)
    status = checkout.run("status")[1]
    assert says(status, "source.raised", why=why) == (name == "command")
    assert says(status, "verdict.no") == (name == "command")
    assert says(checkout.run("why")[1], "source.raised", why=why)
    shutil.copyfile(ROOT / file, checkout.folder / file)
    code, output = checkout.run("restart all")
    assert code == 0, output
    assert not says(checkout.run("why")[1], "source.raised")


@pytest.mark.full
def test_write_that_a_process_cannot_commit_cites_the_exception(checkout):
    place = checkout.insert("node/rules.py", "holders = set()", "oops")
    checkout.run(f"up --runtime process --base-port {checkout.cli.base_port}")
    assert f"{place}: NameError" in checkout.run("do create /a 1")[1]


def test_status_after_an_edit_shows_the_lab_of_the_next_command(checkout):
    checkout.run("up --runtime sim")
    checkout.replace("node/rules.py", COMPARISON, LOWER_ID_WINS)
    code, output = checkout.run("status")
    assert (code, says(output, "sim.differs")) == (0, True), output
    assert re.search(r"n1 .*LEADING", output), output
    assert not says(checkout.run("status")[1], "sim.differs")


@pytest.mark.full
def test_status_notices_an_edit_that_was_made_at_a_breakpoint(checkout):
    checkout.run("up --runtime sim")
    text = "open('node/rules.py').read()"
    edit = f"!text = {text}.replace({COMPARISON!r}, {LOWER_ID_WINS!r})"
    save = "!__import__('pathlib').Path('node/rules.py').write_text(text)"
    checkout.run("kill 3 --break Leader._remove_learner", f"{edit}\n{save}\nc\n")
    assert re.search(r"n1 .*LEADING", checkout.run("status")[1])


@pytest.mark.full
def test_edited_final_wait_delays_the_election(checkout):
    file = "node/election/machine.py"
    checkout.replace(file, "FINALIZE_WAIT_MS = 200", "FINALIZE_WAIT_MS = 1500")
    checkout.run("up --runtime sim")
    assert re.search(r"t\+1\.5\d .*LEADING", checkout.run("kill leader")[1])
