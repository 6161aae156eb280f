"""The assignments' tests pass right programs, and say what wrong ones did."""

import os
import re
import shlex
import subprocess
import sys
import venv
from pathlib import Path

import pytest

from tests.docs.examples import documented_lines, scripts_of
from tests.labctl.testing.test_fixture import files_on_page
from tests.support.messages import says
from tests.support.suggested_commands import suggested_commands
from tools.harness import forked, java
from tools.harness.labs import ROOT

pytestmark = pytest.mark.e2e

SOLUTIONS = ROOT / "tests/data/programs"
ASSIGNMENTS = {  # the Python file, the Java class, and their arguments
    "leader-election": ("election.py", "Election", "{connect} {name}"),
    "primary-backup": ("store.py", "Store", "{connect}"),
}
# The assignment, an edit of its solution, the test that fails, and what that says.
MISTAKES = {
    "takes-over-from-anybody": (
        "leader-election",
        ("new_role = look(zk, own)", 'new_role = "LEADER" if role else look(zk, own)'),
        "no_second_leader",
        "C must print WAITING FOR A, because B is gone, but A still leads.",
    ),
    "persistent-znode": (
        "leader-election",
        ("ephemeral=True, ", ""),
        "crashed_leader",
        "the session of A expired: it owned no ephemeral znode",
    ),
    "ignores-expiry": (
        "leader-election",
        ("    client.add_listener(news.put)\n", ""),
        "joins_again",
        "A must print EXPIRED, because it no longer leads",
    ),
    "no-copy-for-a-new-backup": (
        "primary-backup",
        ("if not role and primary != own:", "if False:"),
        "two_failovers",
        "C must answer 'GET x' with 'VALUE 1', because a new backup must copy",
    ),
    "acknowledges-first": (
        "primary-backup",
        (
            'ask(member, f"COPY {key} {value}")',
            'threading.Timer(0, ask, (member, f"COPY {key} {value}")).start()',
        ),
        "waits_for_the_backup",
        "A acknowledged 'PUT x 1' while B was paused",
    ),
    "backup-serves": (
        "primary-backup",
        ('case _ if role != "PRIMARY":', "case _ if not role:"),
        "only_the_primary",
        "B must answer 'PUT x 1' with 'NOT_PRIMARY'",
    ),
}


def run_pytest(folder, *args):
    return subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", *args],
        cwd=folder,
        capture_output=True,
        text=True,
        check=False,
    )


def hand_out(folder, name):
    command = [sys.executable, "-m", "labctl", "code", "new", name]
    subprocess.run(command, cwd=folder, check=True, capture_output=True)
    return folder / name


def python_command(name):
    file, _, arguments = ASSIGNMENTS[name]
    return f"{shlex.quote(sys.executable)} {file} {arguments}"


def java_command(name, folder, source):
    _, main, arguments = ASSIGNMENTS[name]
    path = os.pathsep.join([java.classpath(), str(folder)])
    compiler = ["javac", "-cp", path, "-d", folder, source / f"{main}.java"]
    subprocess.run(compiler, check=True)
    return f"java -cp {path} {main} {arguments}"


@pytest.mark.full(in_system=["leader-election-java", "primary-backup-python"])
@pytest.mark.parametrize(
    "language", ["python", pytest.param("java", marks=pytest.mark.interop)]
)
@pytest.mark.parametrize("name", ASSIGNMENTS)
def test_a_right_program_passes(tmp_path, name, language):
    folder = hand_out(tmp_path, name)
    file = ASSIGNMENTS[name][0]
    (folder / file).write_bytes((SOLUTIONS / file).read_bytes())
    command = python_command(name)
    if language == "java":
        command = java_command(name, folder, SOLUTIONS)
    result = run_pytest(folder, "--zk-program", command)
    assert "3 passed" in result.stdout, result.stdout


@pytest.mark.full(in_system=["takes-over-from-anybody", "acknowledges-first"])
@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_typical_mistake_fails_with_its_reason(tmp_path, mistake):
    name, (right, wrong), test, reason = MISTAKES[mistake]
    folder, file = hand_out(tmp_path, name), ASSIGNMENTS[name][0]
    source = (SOLUTIONS / file).read_text()
    assert source.count(right) == 1
    (folder / file).write_text(source.replace(right, wrong))
    output = run_pytest(folder, "-k", test, "--zk-program", python_command(name)).stdout
    assert "1 failed" in output, output
    assert reason in " ".join(output.split()), output
    assert says(output.partition("ZooKeeper timeline")[2], "story.ProgramPrinted")
    assert Path(re.search(r"\S+run\.html", output)[0]).is_file()


@pytest.mark.full(in_system=["leader-election-python"])
@pytest.mark.parametrize(
    "language", ["python", pytest.param("java", marks=pytest.mark.interop)]
)
@pytest.mark.parametrize("name", ASSIGNMENTS)
def test_a_starter_runs_and_fails_at_its_second_copy(tmp_path, name, language):
    folder = hand_out(tmp_path, name)
    command = python_command(name)
    if language == "java":
        command = java_command(name, folder, folder)
    output = run_pytest(folder, "-x", "--zk-program", command).stdout
    assert re.search("B must print (WAITING FOR A|BACKUP)", output), output
    assert "ZooKeeper timeline" in output


def test_the_commands_of_the_guide_and_the_readme(cli, tmp_path):
    def type_in(line):
        args = shlex.split(line.replace("python3", shlex.quote(sys.executable)))[1:]
        if args == ["up"]:
            return cli.up()
        result = forked.labctl(args, cli.environment, cwd=tmp_path)
        assert result.returncode == 0, result.stdout + result.stderr
        return result.stdout

    starting, breaking, in_reference, in_readme = scripts_of("programs")
    assert in_reference == in_readme[:1]
    *_, story = map(type_in, (*starting, *breaking))
    assert says(story, "story.ProgramPrinted", line="LEADER")
    cli.ok("kill", "A,C")
    (tmp_path / "election.py").write_bytes((SOLUTIONS / "election.py").read_bytes())
    *_, narration = map(type_in, in_readme)
    assert says(narration, "story.WatchFired")


@pytest.mark.skipif(sys.platform == "win32", reason="the hint is run in bash")
def test_hint_leads_from_a_python_without_kazoo_to_one_with_it(cli, tmp_path):
    venv.create(tmp_path / "bare", symlinks=True)
    environment = {**cli.environment, "PATH": f"{tmp_path}/bare/bin:{os.defpath}"}
    labctl = shlex.join([sys.executable, "-m", "labctl"])
    folder = hand_out(tmp_path, "leader-election")

    def run_after(first):
        line = f"{first}; {labctl} run A -- python3 election.py {{connect}} {{name}}"
        return subprocess.run(
            ["bash", "-c", line],
            cwd=folder,
            env=environment,
            capture_output=True,
            text=True,
            check=False,
        )

    cli.up()
    failure = run_after("true").stderr
    assert "No module named 'kazoo'" in failure
    retried = run_after(re.search(r"source \S+activate", failure)[0])
    assert says(retried.stdout, "story.ProgramPrinted", line="LEADER"), retried.stderr


def test_hints_lead_from_a_missing_file_and_a_persistent_znode_to_a_leader(
    cli, tmp_path
):
    def run(*args):
        result = forked.labctl(args, cli.environment, cwd=tmp_path)
        return result.stdout + result.stderr

    def follow(output, verb):
        commands = map(shlex.split, suggested_commands(output))
        return run(*next(args[1:] for args in commands if args[1] == verb))

    cli.up()
    solution, file = (SOLUTIONS / "election.py").read_text(), tmp_path / "election.py"
    command = shlex.split(python_command("leader-election"))
    missing = run("run", "A，B", "--", *command)  # as a Chinese keyboard types it
    file.write_text(solution.replace("ephemeral=True, ", ""))
    assert says(follow(missing, "run"), "story.ProgramPrinted", line="WAITING FOR A")
    file.write_text(solution)
    blocked = run("restart", "A,B")
    assert not says(blocked, "story.ProgramPrinted", line="LEADER")
    follow(blocked, "do")
    repaired = run("restart", "A,B")
    assert says(repaired, "story.ProgramPrinted", line="LEADER")
    # Neither has stood behind a znode of its own last run.
    assert not says(repaired, "story.ProgramPrinted", line="WAITING FOR B")


def test_the_test_of_the_guide(tmp_path):
    (tmp_path / "election.py").write_bytes((SOLUTIONS / "election.py").read_bytes())
    assert files_on_page("programs.md") == files_on_page("programs.zh.md")
    for name, text in files_on_page("programs.md").items():
        (tmp_path / name).write_text(text)
    (line,) = documented_lines("programs_pytest")
    args = shlex.split(line.replace("python3", sys.executable))[1:]
    assert "1 passed" in run_pytest(tmp_path, *args).stdout
    without_option = run_pytest(tmp_path, args[0])
    assert without_option.returncode == pytest.ExitCode.USAGE_ERROR
    assert "--zk-program" in without_option.stdout
