"""Tab completion of commands, labs, nodes, faults and terms, in three shells."""

import os
import sys
from pathlib import Path

import pytest

from labctl.classroom.exercises.folders import ids
from labctl.classroom.exercises.names import public_name
from labctl.core.config.fault_ledger import Entry, Ledger
from labctl.core.config.topology import LabSpec, plan, save
from labctl.core.execution.completion import matching
from labctl.core.execution.declaration import subcommands
from labctl.core.glossary.terms import TERMS
from tests.e2e import terminal
from tests.labctl.cli.test_app import SLOW_IMPORTS
from tests.support.imports import imported_modules
from tools.harness.forked import ROOT, labctl

SHELLS = ("bash", "zsh", "fish")


@pytest.fixture
def home(tmp_path: Path) -> Path:
    """Two labs: one of three nodes, one of five with a fault that is active."""
    for name, count in (("default", 3), ("wide", 5)):
        folder = tmp_path / "labs" / name
        save(plan(LabSpec(nodes=count), name, "process", folder), folder)
    Ledger(tmp_path / "labs" / "wide").add(Entry("f7", "cut", "1>2"))
    (tmp_path / "runs").mkdir()
    (tmp_path / "runs" / "20260101-120000-default.jsonl.gz").touch()
    return tmp_path


def completion_environment(shell: str, line: str, home: Path) -> dict[str, str]:
    """Return the environment that a shell sets to request completions."""
    typed_words = line.split()
    index = len(typed_words) if line.endswith(" ") else len(typed_words) - 1
    shell_env = {
        "bash": {"COMP_WORDS": line, "COMP_CWORD": str(index)},
        "zsh": {"_TYPER_COMPLETE_ARGS": line},
        "fish": {
            "_TYPER_COMPLETE_ARGS": line,
            "_TYPER_COMPLETE_FISH_ACTION": "get-args",
        },
    }[shell]
    return {
        **os.environ,
        **shell_env,
        "LABCTL_HOME": str(home),
        "LABCTL_LANG": "en",
        "_LABCTL_COMPLETE": f"complete_{shell}",
    }


def request_completions(shell: str, line: str, home: Path) -> str:
    """Request completions for the end of the line, as the shell does."""
    process = labctl((), completion_environment(shell, line, home))
    assert (process.returncode, process.stderr) == (0, ""), line
    return process.stdout


def parse_completions(shell: str, answer: str) -> list[str]:
    """Return what the shell would offer."""
    if shell == "bash":
        return answer.split()
    if shell == "fish":
        return [line.split("\t")[0] for line in answer.splitlines() if line]
    if answer.strip() == "_files":
        return []
    inner_text = answer[answer.index("((") + 2 : answer.rindex("))")]
    return [row.split('":"')[0].strip('"') for row in inner_text.splitlines()]


@pytest.mark.parametrize(
    ("line", "expected_words"),
    [
        ("labctl ", set(subcommands())),
        ("labctl st", {"status", "start", "stop", "step"}),
        ("labctl --lab wide st", {"status", "start", "stop", "step"}),
        ("labctl ex st", {"start"}),
        ("labctl status --lab ", {"default", "wide"}),
        ("labctl kill f", {"follower", "followers"}),
        ("labctl start --lab wide 1,", {f"1,{sid}" for sid in (2, 3, 4, 5)}),
        ("labctl --lab wide kill 5", {"5"}),
        ("labctl heal --lab wide ", {"f7", "all"}),
        ("labctl explain TR", {term for term in TERMS if term.startswith("TR")}),
        ("labctl ex start ", set(map(public_name, ids()))),
        ("labctl replay ", {"latest", "default", "wide", "20260101-120000-default"}),
        ("labctl chaos --faults kill,pa", {"kill,pause", "kill,partition"}),
        ("labctl cut 1-", {"1-2", "1-3"}),
        ("labctl wait no-", {"no-leader", "no-quorum", "no-sessions"}),
        ("labctl wait n2=L", {"n2=LOOKING", "n2=LEADING"}),
        # Bash passes `=` and `:` as words, and replaces only what follows them.
        ("labctl up --runtime = si", {"sim"}),
        ("labctl status --lab =", {"default", "wide"}),
        ("labctl kill --lab = wide 5", {"5"}),
        ("labctl wait n2 = L", {"LOOKING", "LEADING"}),
    ],
)
def test_completion_offers_the_expected_candidates(
    line: str, expected_words: set[str], home: Path
) -> None:
    completions = parse_completions("bash", request_completions("bash", line, home))
    assert expected_words
    if "1," in line:  # and the roles
        assert expected_words <= set(completions)
        assert "1,1" not in completions
    else:
        assert set(completions) == expected_words


@pytest.mark.parametrize("shell", SHELLS)
@pytest.mark.parametrize(
    "line",
    ["labctl st", "labctl heal --lab wide ", "labctl --no", "labctl up --runtime=s"],
)
def test_completion_is_the_same_in_every_shell(
    shell: str, line: str, home: Path
) -> None:
    completions = parse_completions(shell, request_completions(shell, line, home))
    expected = {
        "labctl st": {"status", "start", "stop", "step"},
        "labctl heal --lab wide ": {"f7", "all"},
        "labctl --no": set(),
        "labctl up --runtime=s": {"--runtime=sim", "--runtime=swarm"},
    }
    assert set(completions) == expected[line]


@pytest.mark.parametrize(
    ("shell", "line"),
    [
        ("bash", "labctl nosuch "),
        ("zsh", "labctl nosuch "),
        ("fish", "labctl nosuch "),
        ("bash", "labctl kill --nosuch "),
        ("zsh", "labctl --lab ../.. kill "),
        ("fish", "labctl do 'create /a "),
        ("bash", "labctl ex nosuch x "),
    ],
)
def test_completion_never_prints_an_error(shell: str, line: str, home: Path) -> None:
    answer = request_completions(shell, line, home)
    assert "rror" not in answer
    assert "Traceback" not in answer


def test_completion_imports_no_slow_module(home: Path) -> None:
    """Completion must not parse exercises or contact Docker."""
    for line in ("labctl ", "labctl ex start "):
        env = completion_environment("bash", line, home)
        assert imported_modules((), env) & SLOW_IMPORTS == set()


def test_completion_continues_after_a_comma_or_exclamation_mark() -> None:
    assert matching(("1", "2", "all"), "") == ["1", "2", "all"]
    assert matching(("1", "2", "all"), "1,") == ["1,2", "1,all"]
    assert matching(("1", "2", "all"), "!") == ["!1", "!2", "!all"]
    assert matching(("1", "2", "leader"), "1,l") == ["1,leader"]


@pytest.mark.terminal
@pytest.mark.skipif(bool(terminal.missing()), reason=terminal.missing())
def test_completion_works_in_a_real_bash(home: Path, tmp_path: Path) -> None:
    bin_dir = tmp_path / "bin"
    bin_dir.mkdir()
    (bin_dir / "labctl").write_text(
        f'#!/bin/sh\nexec env PYTHONPATH={ROOT} {sys.executable} -m labctl "$@"\n'
    )
    (bin_dir / "labctl").chmod(0o755)
    path = f"{bin_dir}:{os.environ['PATH']}"
    environment = {**os.environ, "PATH": path, "LABCTL_HOME": str(home)}
    with terminal.Terminal(tmp_path, environment) as shell:
        code, _ = shell.run("source <(labctl --show-completion)")
        assert code == 0
        for prefix, completion in (
            ("labctl expl", "labctl explain "),
            ("labctl ex start first", "labctl ex start first-quorum "),
            ("labctl status --lab w", "labctl status --lab wide "),
        ):
            shell.press("C-l")
            shell.keys(prefix)
            shell.press("Tab")
            shell.wait_until(completion.rstrip())
            shell.press("C-u")
