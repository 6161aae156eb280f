"""The documented transcripts hold when each command runs as its own process.

On simulated labs the output must be exactly the page's.  On real servers every command
must end with the page's exit code and verdict, the chapters' clients must get the same
answers, and the scenarios page must match line for line.
"""

import re
from pathlib import Path

import pytest

from tests.docs.excerpts import GAP_MARKER, matches, matches_real_run
from tests.docs.running import TERMINAL_PAGES, Outputs, run_with_cli
from tests.support.messages import pattern_of, says
from tools.harness.labs import Cli
from tools.harness.pages import ENGLISH_PAGES, SIMULATED_PAGES, commands

pytestmark = [pytest.mark.e2e, pytest.mark.slow]

SCENARIOS_PAGE = "docs/course/scenarios.md"
GUARANTEES_PAGE = "docs/course/09-guarantees.md"
PAGES_WITH_LABS = [
    page
    for page in SIMULATED_PAGES
    if page in ENGLISH_PAGES
    and any(command.words[:1] == ["up"] for command in commands(page))
    and not any(command.pdb_input for command in commands(page))  # see test_debugger.py
]
CHAPTERS = [page for page in PAGES_WITH_LABS if re.match(r"docs/course/\d", page)]
# The page on simulation starts no real server.
PROCESS_PAGES = sorted(
    set(PAGES_WITH_LABS) - {*CHAPTERS, SCENARIOS_PAGE, "docs/guides/simulation.md"}
)


def any_of(*keys: str) -> str:
    return f"(?:{'|'.join(map(pattern_of, keys))})"


_QUORUM = any_of(
    *("verdict.yes", "verdict.no", "verdict.no-voters", "verdict.stalled"),
    *("verdict.no.changed-rule", "verdict.split.changed-rule"),
    *("why.quorum", "why.no-quorum", "why.no-leader"),
    *("why.quorum.changed-rule", "why.no-quorum.changed-rule"),
)
_OUTCOME = any_of("outcome.new", "outcome.same", "outcome.none")
_SCORE = any_of("ex.sum", "ex.sum.hints")
_VERDICT_PATTERN = re.compile(f"[✓✗!] {_QUORUM}|  {_OUTCOME}|.*{_SCORE}")
_WATCH_EVENT = any_of(
    *(f"data.event.{kind}" for kind in ("created", "deleted", "changed", "children"))
)
_ANSWER = rf"/\w+ = |NODE_EXISTS|{pattern_of('data.done.sync')}"
_ANSWER_PATTERN = re.compile(
    rf"✗? ({_ANSWER}|/\w+: (?!czxid)|{_WATCH_EVENT}|SESSION_EXPIRED)"
)


@pytest.mark.parametrize("page", PROCESS_PAGES + CHAPTERS)
def test_patterns_select_the_verdicts_and_answers_that_a_page_shows(page: str) -> None:
    """Otherwise a change of layout would leave the tests below nothing to compare."""
    for line in (line for command in commands(page) for line in command.shown):
        if re.match(rf"\W*({_QUORUM}|{_OUTCOME})", line):
            assert _VERDICT_PATTERN.match(line), line
        if page in CHAPTERS and re.match(rf"\W*({_ANSWER})", line):
            assert _ANSWER_PATTERN.match(line), line


@pytest.mark.full(in_system=["*/03-election.md"])
@pytest.mark.long
@pytest.mark.parametrize("page", sorted(set(PAGES_WITH_LABS) - set(TERMINAL_PAGES)))
def test_cli_output_matches_the_docs_exactly(
    page: str, cli: Cli, tmp_path: Path
) -> None:
    for command, printed in run_with_cli(page, cli, tmp_path, "sim"):
        assert matches(command.shown, printed), "\n".join([command.line, *printed])


@pytest.mark.full(in_system=["*/quick-start.md", "*/by-hand.md"])
@pytest.mark.long(in_full=["*/faults.md", "*/clients.md"])
@pytest.mark.parametrize("page", PROCESS_PAGES)
def test_documented_verdicts_hold_on_real_processes(
    page: str, cli: Cli, tmp_path: Path
) -> None:
    for command, printed in run_with_cli(page, cli, tmp_path, "process"):
        verdicts = [line for line in command.shown if _VERDICT_PATTERN.match(line)]
        output = "\n".join([command.line, *printed])
        assert matches_real_run([GAP_MARKER, *verdicts], printed), output
        if any(says(line, "PowerLost.txns") for line in command.shown):
            assert says(output, "PowerLost.txns")  # how much depends on the timing


@pytest.mark.full
@pytest.mark.long(in_full=["process"])
@pytest.mark.parametrize(
    "runtime", ["process", pytest.param("docker", marks=pytest.mark.docker)]
)
def test_documented_scenarios_hold_on_real_servers(
    runtime: str, cli: Cli, tmp_path: Path
) -> None:
    for command, printed in run_with_cli(SCENARIOS_PAGE, cli, tmp_path, runtime):
        assert matches_real_run(command.shown, printed), "\n".join(
            [command.line, *printed]
        )


def check_chapter(outputs: Outputs) -> None:
    for command, printed in outputs:
        output = "\n".join([command.line, *printed])
        verdicts = list(filter(_VERDICT_PATTERN.match, command.shown))
        assert matches_real_run([GAP_MARKER, *verdicts], printed), output
        if answers := list(filter(_ANSWER_PATTERN.match, command.shown)):
            all_answers = list(filter(_ANSWER_PATTERN.match, printed))
            assert all_answers[-len(answers) :] == answers, output


@pytest.mark.full
@pytest.mark.long(
    in_full=[
        "*/06-partitions.md-process",
        "*/05-*-docker",
        "*/07-*-process",
        "*/12-*-process",
    ]
)
@pytest.mark.parametrize(
    "runtime", ["process", pytest.param("docker", marks=pytest.mark.docker)]
)
@pytest.mark.parametrize("page", CHAPTERS)
def test_chapter_holds_on_real_servers(
    page: str, runtime: str, cli: Cli, tmp_path: Path
) -> None:
    check_chapter(run_with_cli(page, cli, tmp_path, runtime))


@pytest.mark.full
@pytest.mark.interop
def test_chapter_on_guarantees_holds_on_java_followers(
    cli: Cli, tmp_path: Path
) -> None:
    options = ["--impl", "1=java", "--impl", "3=java"]
    check_chapter(run_with_cli(GUARANTEES_PAGE, cli, tmp_path, "process", *options))
