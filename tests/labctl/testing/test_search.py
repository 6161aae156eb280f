"""`zk_search` on small programs: what it finds, what it says, and what it spares."""

import os
import re
import shlex
import subprocess
import sys

import pytest

from tests.docs.examples import documented_lines
from tests.labctl.testing.test_fixture import files_on_page
from tests.labctl.web.pictures.exported import page_named_in
from tests.support.messages import says
from tests.support.without_linux import macos_environment
from tools.harness import pages

pytestmark = pytest.mark.e2e

CONNECT = """
import os, sys, time
from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
zk = KazooClient(os.environ["ZK_CONNECT"], timeout=4)
zk.start(timeout=60)
"""
ONE_WRITE = """
try:
    zk.create("/x")
except KazooException:
    pass
print("DONE")
input()
"""
ONE_COPY = """
a = lab.start_program("A", program)
lab.eventually(lambda: "DONE" in a.lines, "It must finish.")
"""


def run_pytest(folder, *args, **variables):
    result = subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", *args],
        cwd=folder,
        env={**os.environ, **variables},
        capture_output=True,
        text=True,
        check=False,
    )
    return result.stdout + result.stderr


def search(folder, program, test, *args, marker="pairs=0", **variables):
    """The program is `node.py`, which must not be taken for our package."""
    (folder / "node.py").write_text(CONNECT + program)
    body = "".join(f"    {line}\n" for line in test.splitlines())
    (folder / "test_it.py").write_text(
        f"import os, socket, pytest\n@pytest.mark.zk_search({marker})\n"
        "def test_it(zookeeper_lab, zookeeper_program):\n"
        f"    lab, program = zookeeper_lab, zookeeper_program\n{body}"
    )
    command = f"{shlex.quote(sys.executable)} node.py"
    return run_pytest(folder, "--zk-program", command, *args, **variables)


def replay_command(output):
    return shlex.split(re.search(r"pytest (\S+ --zk-fault=.*)", output)[1])


@pytest.mark.full(in_system=["linux"])
@pytest.mark.parametrize("system", ["linux", "macos"])
def test_a_pass_says_what_was_tried(tmp_path, system):
    variables = macos_environment() if system == "macos" else {}
    output = search(tmp_path, ONE_WRITE, ONE_COPY, marker="pairs=2", **variables)
    assert "1 passed" in output, output
    counts = {"lose_reply": 1, "lose_request": 1, "hold": 1, "disconnect": 1}
    assert says(output, "search.singles", count=8, of=8, expire=2, crash=2, **counts)
    assert says(output, "search.pairs", count=2)
    assert says(output, "search.untried")
    assert bool(says(output, "search.blind")) == (system == "macos")


def test_a_counterexample_begins_with_its_rule_and_fault_and_replays(tmp_path):
    check_then_act = """
if not zk.retry(zk.exists, "/lock"):
    zk.retry(zk.ensure_path, "/lock")
    print("ENTER")
input()
"""
    test = """
lab.never_two(since="ENTER", until="LEAVE")
programs = [lab.start_program(name, program) for name in "AB"]
lab.eventually(lambda: any(it.lines for it in programs), "Somebody must enter.")
"""
    output = search(tmp_path, check_then_act, test)
    rule, fault, *_ = output.partition("_ test_it _")[2].splitlines()[1:]
    assert says(rule, "search.two", first="B", second="A"), output
    assert says(fault, "search.at-request.hold", name="A", number=2)
    assert says(output, "story.ProgramPrinted", line="ENTER")
    assert page_named_in(output)["failure"].startswith(f"{rule}\n{fault}")
    replayed = run_pytest(tmp_path, *replay_command(output))
    assert rule in replayed
    assert fault in replayed


def test_a_fault_that_never_fires_is_no_pass(tmp_path):
    output = search(tmp_path, ONE_WRITE, ONE_COPY, "--zk-fault=A:2:hold")
    assert "1 failed" in output
    assert says(output, "search.unfired.replay", fault="A:2:hold")


def test_a_search_without_any_fault_is_no_pass(tmp_path):
    output = search(tmp_path, "input()", 'lab.start_program("A", program)')
    assert "1 failed" in output
    assert says(output, "search.nothing")


@pytest.mark.full
def test_a_failure_that_does_not_repeat_and_a_moment_that_is_gone_are_named(tmp_path):
    first_time_only = """
if not os.path.exists("has-run"):
    open("has-run", "w").close()
    zk.exists("/")
"""
    fails_once = """
if not lab.do("ls /")[0].children.count("x") and not os.path.exists("has-failed"):
    open("has-failed", "w").close()
    assert False
"""
    output = search(tmp_path, first_time_only + ONE_WRITE, ONE_COPY + fails_once)
    assert "1 passed" in output, output
    assert says(output, "search.unrepeated")
    assert says(output, "search.unfired", count=5)


@pytest.mark.full
@pytest.mark.parametrize(
    "ending",
    [
        pytest.param("time.sleep(2.5); print('DONE'); input()", id="sleeps"),
        pytest.param("print('DONE')\nwhile True: pass", id="spins"),
        pytest.param("print('DONE')", id="exits"),
    ],
)
def test_a_right_program_is_not_accused_for_its_habits(tmp_path, ending):
    program = ONE_WRITE.partition("print")[0] + ending
    assert "1 passed" in search(tmp_path, program, ONE_COPY)


@pytest.mark.full
def test_a_program_that_never_stops_asking_leaves_room_for_the_test(tmp_path):
    program = "print('DONE')\nwhile True: zk.retry(zk.exists, '/')"
    output = search(tmp_path, program, ONE_COPY, "--zk-fault=A:7:lose-request")
    assert "1 passed" in output, output


def test_requests_pass_while_the_test_waits_on_a_socket(tmp_path):
    serving = """
import socket
from kazoo.retry import KazooRetry
server = socket.create_server(("127.0.0.1", 0))
print("PORT", server.getsockname()[1])
link = server.accept()[0]
KazooRetry(max_tries=-1)(zk.create, "/job-", sequence=True)
link.sendall(b"OK")
input()
"""
    test = """
port = lab.start_program("A", program).wait_for("PORT (.*)")[1]
with socket.create_connection(("127.0.0.1", int(port))) as link:
    link.recv(2)
assert len(lab.do("ls /")[0].children) <= 2, "One job at most."
"""
    output = search(tmp_path, serving, test)
    assert "One job at most." in output
    assert "--zk-fault=A:1:lose-reply" in output


def test_requests_pass_while_a_condition_waits_on_a_socket(tmp_path):
    serving = """
import socket
server = socket.create_server(("127.0.0.1", 0))
print("PORT", server.getsockname()[1])
server.accept()[0].sendall(zk.create("/x").encode())
input()
"""
    test = """
port = lab.start_program("A", program).wait_for("PORT (.*)")[1]
with socket.create_connection(("127.0.0.1", int(port)), 60) as link:
    assert lab.eventually(lambda: link.recv(2), "It must answer.") == b"/x"
"""
    assert "1 passed" in search(tmp_path, serving, test, "--zk-fault=A:1:hold")


@pytest.mark.full
def test_a_wait_for_a_crashed_program_ends_the_run_quietly(tmp_path):
    test = """
a, b = (lab.start_program(name, program) for name in "AB")
a.wait_for("DONE")
"""
    output = search(tmp_path, ONE_WRITE, test)
    assert "1 passed" in output, output
    assert says(output, "search.cut-short", faults="A:1:crash")


@pytest.mark.full
def test_a_program_that_cannot_start_is_explained_as_in_any_test(tmp_path):
    output = search(tmp_path, "\n)", ONE_COPY)
    assert "SyntaxError" in output.partition("_ test_it _")[2].splitlines()[1]


@pytest.mark.full
@pytest.mark.parametrize(
    ("marker", "option", "message"),
    [
        ("pair=3", "-q", "zk_search takes only a number"),
        ("", "--zk-fault=A:1:melt", "'A:1:melt' is no fault"),
    ],
)
def test_a_mistyped_search_is_refused(tmp_path, marker, option, message):
    assert message in search(tmp_path, "", "pass", option, marker=marker)


@pytest.mark.full(in_system=["2.8.0"])
@pytest.mark.parametrize("kazoo", ["2.8.0", "latest"])
def test_the_guide_finds_the_deadlock_in_an_old_kazoo(tmp_path, kazoo):
    for name, text in files_on_page("programs.md").items():
        (tmp_path / name).write_text(text)
    variables = {}
    if kazoo != "latest":
        variables["PYTHONPATH"] = str(tmp_path / "old")
        pip = [sys.executable, "-m", "pip", "install", "-q", "--target", "old"]
        subprocess.run([*pip, f"kazoo=={kazoo}"], cwd=tmp_path, check=True)
    (line,) = documented_lines("programs_search")
    args = shlex.split(line.replace("python3", sys.executable))[1:]
    output = run_pytest(tmp_path, *args, **variables)
    if kazoo == "latest":
        assert "1 passed" in output, output
        return
    assert shown_failure("docs/guides/programs.md") in output
    assert shown_failure("README.md") in output
    chinese = run_pytest(
        tmp_path, *replay_command(output), LABCTL_LANG="zh", **variables
    )
    assert shown_failure("docs/guides/programs.zh.md") in chinese
    assert shown_failure("README.zh-CN.md") in chinese


def shown_failure(page):
    text = pages.read(page)
    return re.search(r"```text\n(Everybody must.*?--zk-program)", text, re.DOTALL)[1]
