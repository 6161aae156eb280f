"""The assignments' tests pass right programs, and say what wrong ones did."""

import json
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
from tests.support.desk import Desk
from tests.support.messages import says
from tests.support.suggested_commands import suggested_commands
from tools.harness import forked, java
from tools.harness.labs import ROOT

pytestmark = pytest.mark.e2e

SOLUTIONS = ROOT / "tests/data/programs"
ASSIGNMENTS = {  # the Python file, the Java class, and their arguments
    "distributed-lock": ("lock.py", "Lock", "{connect} {name}"),
    "leader-election": ("election.py", "Election", "{connect} {name}"),
    "primary-backup": ("store.py", "Store", "{connect}"),
}
# The assignment, an edit of its solution, the test that fails, and what that says.
MISTAKES = {
    "never-releases": (
        "distributed-lock",
        ('zk.retry(zk.delete, f"/lock/{held}")', "pass"),
        "released_lock",
        "B must print ENTER, because A has left.",
    ),
    "takes-over-from-anybody": (
        "leader-election",
        ("new_role = look(zk, own)", 'new_role = "LEADER" if role else look(zk, own)'),
        "no_second_leader",
        "C must print WAITING FOR A, because B has lost its place, but A still leads.",
    ),
    "persistent-znode": (
        "leader-election",
        ("ephemeral=True, ", ""),
        "crashed_leader",
        "A znode that is created without the ephemeral flag outlives its session",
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
FORGETS_ITS_CREATE = ("if child.startswith(prefix):", "if False:")
# Those that pass the scripted tests: the assignment, the edit, a fault, and the rule.
SEARCHED_MISTAKES = {
    "lock-repeats-its-create": (
        "distributed-lock",
        ("zk.create(", "zk.retry(zk.create, "),
        "A:3:lose-reply",
        "Everybody must get the lock.",
    ),
    "lock-ignores-a-vanished-predecessor": (
        "distributed-lock",
        ("watch=news.put):", "watch=news.put) or True:"),
        "B:5:hold",
        "Everybody must get the lock.",
    ),
    "lock-does-not-look-again": (
        "distributed-lock",
        ("news.get()", 'if getattr(news.get(), "type", "") == "DELETED": return own'),
        "B:wait1:crash",
        "Never two at once: C printed 'ENTER' while the 'ENTER' of A",
    ),
    "lock-releases-only-once": (
        "distributed-lock",
        (
            "(NoNodeError):\n    zk.retry(zk.delete, ",
            "(ConnectionLoss):\n    zk.delete(",
        ),
        "A:5:lose-request",
        "Everybody must get the lock.",
    ),
    "election-repeats-its-create": (
        "leader-election",
        FORGETS_ITS_CREATE,
        "A:2:lose-reply",
        "Exactly one candidate must lead.",
    ),
    "election-does-not-watch-again": (
        "leader-election",
        (
            "if news.get() == KazooState.LOST:",
            'while getattr(it := news.get(), "type", it) not in ("DELETED", "LOST"):\n'
            "            pass\n"
            "        if it == KazooState.LOST:",
        ),
        "B:wait1:disconnect",
        "The other candidate must replace a crashed leader.",
    ),
    "election-ignores-a-vanished-predecessor": (
        "leader-election",
        ("            continue\n", '            return ""\n'),
        "B:4:hold",
        "The other candidate must replace a crashed leader.",
    ),
    "store-repeats-its-create": (
        "primary-backup",
        FORGETS_ITS_CREATE,
        "A:2:lose-reply",
        "One replica must become the primary.",
    ),
    "store-skips-the-copy": (
        "primary-backup",
        (
            'members = set(zk.retry(zk.get_children, "/store"))',
            "members = {own}\n"
            "                with suppress(ConnectionLoss):\n"
            '                    members = set(zk.get_children("/store"))',
        ),
        "A:6:lose-request",
        "B must answer 'GET x' with 'VALUE 1', because that write was acknowledged.",
    ),
}
LANGUAGES = ["python", pytest.param("java", marks=pytest.mark.interop)]


def run_pytest(folder, *args):
    return subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", *args],
        cwd=folder,
        capture_output=True,
        text=True,
        check=False,
    )


def hand_out(folder, name, *options):
    command = [sys.executable, "-m", "labctl", "code", "new", name, *options]
    subprocess.run(command, cwd=folder, check=True, capture_output=True)
    return folder / name


def python_command(name):
    file, _, arguments = ASSIGNMENTS[name]
    return f"{shlex.quote(sys.executable)} {file} {arguments}"


def java_command(name, folder, source):
    _, main, arguments = ASSIGNMENTS[name]
    path = os.pathsep.join([java.classpath(), str(folder)])
    compiler = ["javac", "-encoding", "UTF-8", "-cp", path, "-d", folder]
    subprocess.run([*compiler, source / f"{main}.java"], check=True)
    return f"java -cp {path} {main} {arguments}"


def right_command(name, folder, language):
    if language == "java":
        return java_command(name, folder, SOLUTIONS)
    file = ASSIGNMENTS[name][0]
    (folder / file).write_bytes((SOLUTIONS / file).read_bytes())
    return python_command(name)


def wrong_command(name, folder, edit):
    file = ASSIGNMENTS[name][0]
    source = (SOLUTIONS / file).read_text()
    assert source.count(edit[0]) == 1
    (folder / file).write_text(source.replace(*edit))
    return python_command(name)


@pytest.mark.full(in_system=["leader-election-java", "primary-backup-python"])
@pytest.mark.parametrize("language", LANGUAGES)
@pytest.mark.parametrize("name", ASSIGNMENTS)
def test_a_right_program_passes_the_scripted_tests(tmp_path, name, language):
    folder = hand_out(tmp_path, name)
    command = right_command(name, folder, language)
    result = run_pytest(folder, "-m", "not zk_search", "--zk-program", command)
    assert re.search(r" [23] passed, 1 deselected in ", result.stdout), result.stdout


@pytest.mark.full
@pytest.mark.parametrize("language", LANGUAGES)
@pytest.mark.parametrize("name", ASSIGNMENTS)
def test_a_right_program_survives_the_search(tmp_path, name, language):
    folder = hand_out(tmp_path, name)
    command = right_command(name, folder, language)
    output = run_pytest(folder, "-m", "zk_search", "--zk-program", command).stdout
    assert " 1 passed, " in output, output
    assert says(output, "search.singles"), output


@pytest.mark.full
@pytest.mark.parametrize("mistake", SEARCHED_MISTAKES)
def test_the_search_finds_a_mistake(tmp_path, mistake):
    name, edit, _, _ = SEARCHED_MISTAKES[mistake]
    folder = hand_out(tmp_path, name)
    command = wrong_command(name, folder, edit)
    output = run_pytest(folder, "-m", "zk_search", "--zk-program", command).stdout
    assert " 1 failed, " in output, output
    assert says(output, "search.replay"), output


@pytest.mark.full(in_system=["lock-does-not-look-again"])
@pytest.mark.parametrize("mistake", SEARCHED_MISTAKES)
def test_one_fault_shows_a_mistake_with_its_rule(tmp_path, mistake):
    name, edit, fault, rule = SEARCHED_MISTAKES[mistake]
    folder = hand_out(tmp_path, name)
    options = ("-m", "zk_search", "--zk-fault", fault)
    command = wrong_command(name, folder, edit)
    output = run_pytest(folder, *options, "--zk-program", command).stdout
    assert output.partition(" FAILURES ")[2].splitlines()[2].startswith(rule), output


def test_a_chinese_assignment_fails_in_chinese(tmp_path, monkeypatch):
    monkeypatch.delenv("LABCTL_LANG", raising=False)
    name = "distributed-lock"
    folder = hand_out(tmp_path, name, "--lang", "zh")
    command = wrong_command(name, folder, ('print("LEAVE")', "sys.exit('oops')"))
    output = run_pytest(folder, "-k", "released_lock", "--zk-program", command).stdout
    assert output.partition(" FAILURES ")[2].splitlines()[2:8] == [
        "A 必须输出 LEAVE，因为它已读到一行输入。",
        "A 已经结束，但没有再输出与“^LEAVE$”匹配的行。",
        "它最后输出的几行：",
        "  ENTER",
        "标准错误输出：",
        "  oops",
    ], output


@pytest.mark.full(in_system=["takes-over-from-anybody", "acknowledges-first"])
@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_typical_mistake_fails_with_its_reason(tmp_path, mistake):
    name, edit, test, reason = MISTAKES[mistake]
    folder = hand_out(tmp_path, name)
    command = wrong_command(name, folder, edit)
    output = run_pytest(folder, "-k", test, "--zk-program", command).stdout
    assert "1 failed" in output, output
    assert reason in " ".join(output.split()), output
    report = output.partition(" FAILURES ")[2].partition(" short test summary ")[0]
    assert re.match(r"[ABC] (must|acknowledged) ", report.splitlines()[2]), report
    assert report.count("\n") < 45, report
    assert says(output.partition("ZooKeeper timeline")[2], "story.ProgramPrinted")
    assert Path(re.search(r"\S+run\.html", output)[0]).is_file()


@pytest.mark.full(in_system=["leader-election-python"])
@pytest.mark.parametrize("language", LANGUAGES)
@pytest.mark.parametrize("name", ASSIGNMENTS)
def test_a_starter_runs_and_fails_at_its_second_copy(tmp_path, name, language):
    folder = hand_out(tmp_path, name)
    command = python_command(name)
    if language == "java":
        command = java_command(name, folder, folder)
    output = run_pytest(folder, "-x", "--zk-program", command).stdout
    assert re.search("B must print (WAITING|BACKUP)", output), output
    assert "ZooKeeper timeline" in output


@pytest.mark.parametrize(
    ("command", "code", "score"),
    [(f"{shlex.quote(sys.executable)} -c 1/0", 0, 0), ("no-such-compiler", 9, None)],
    ids=["crash", "toolchain"],
)
def test_only_the_programs_own_failure_scores_zero(tmp_path, command, code, score):
    folder = hand_out(tmp_path, "leader-election")
    options = ("--junitxml", "../results/Ana.xml", "--zk-program", command)
    run_pytest(folder, "-k", "crashed_leader", *options)
    result = Desk(tmp_path / "desk").run("grade --results ../results --json")
    (row,) = json.loads(result.out)["submissions"]
    assert (result.code, row["student"], row["score"]) == (code, "Ana", score)
    if score is not None:
        report = row["results"][0]["rationale"]
        assert (row["exercise"], "ZeroDivisionError" in report) == (
            "leader-election",
            True,
        )
        assert not re.search(r"run\.html|labctl\.base", report)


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
