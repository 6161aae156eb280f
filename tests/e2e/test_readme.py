"""Runs the READMEs' commands and the client guide's kazoo snippet on real servers."""

import os
import re
import subprocess
import sys
from itertools import groupby

import pytest

from labctl.base.i18n.text import LANGUAGES
from labctl.core.execution.sandbox import Sandbox
from tests.docs.excerpts import GAP_MARKER, matches
from tests.support.messages import says, wording
from tools.harness import pages
from tools.harness.labs import ROOT, Cli

CLIENT_GUIDES = {"docs/guides/clients.md": "en", "docs/guides/clients.zh.md": "zh"}
_KILL_COMMENT = {"en": "# now, in a terminal: ", "zh": "# 现在，在终端里："}
_COLUMNS = "node myid container client quorum-port election-port admin".split()
_CONTAINER_DATA_PATTERN = re.compile(r"quorumlab-default-\d")


@pytest.mark.parametrize("readme", pages.READMES)
def test_readme_has_the_current_wording(readme: str) -> None:
    """The transcripts are edited by hand: after a rewording, edit both READMEs."""
    lang = pages.language(readme)
    commands = [command for command in pages.commands(readme) if command.shown]
    with Sandbox() as box:
        output = "".join(box.run([*c.words, "--lang", lang]).out for c in commands)
    simulated = {*comparable(output.splitlines()), GAP_MARKER}
    shown = comparable([line for command in commands for line in command.shown])
    remaining = [
        line
        for line in shown
        if line not in simulated and not _CONTAINER_DATA_PATTERN.search(line)
    ]
    assert unwrapped(remaining) == unwrapped(container_messages(lang)), remaining


def container_messages(lang: str) -> list[str]:
    """Return what a README shows, and a simulated lab does not print."""

    def message(key: str, **params: object) -> str:
        return wording(key, lang, **params)

    start = message("plan.start", servers=3, where=message("plan.in.docker"))
    return [
        message("plan.quorum", start=start, need=2),
        *(message(f"column.{name}") for name in _COLUMNS),
        message("plan.ports.containers"),
        message("connect", string="127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183"),
        re.sub("[:：]", " ", message("next.watch")),
    ]


def unwrapped(lines: list[str]) -> str:
    return re.sub(r"[\s#]", "", "".join(lines))


@pytest.mark.e2e
@pytest.mark.slow
@pytest.mark.docker
@pytest.mark.parametrize("readme", pages.READMES)
def test_readme_shows_what_containers_print(readme: str, cli: Cli) -> None:
    cli.environment["LABCTL_LANG"] = pages.language(readme)
    cli.runtime = "docker"
    for command in pages.commands(readme):
        is_up = command.words[0] == "up"
        output = cli.up(*command.words[1:]) if is_up else cli.ok(*command.words)
        if not command.shown:
            continue
        printed = comparable(as_default_lab(output, cli).splitlines())
        shown = comparable(command.shown)
        if is_up:  # the lines of `make`, and of building the image
            printed.insert(0, "installing")
        assert matches(shown, printed), "\n".join([command.line, *printed])
    assert not list(cli.home.glob("labs/*"))


@pytest.mark.e2e
@pytest.mark.slow
def test_readme_works_without_an_engine(cli: Cli) -> None:
    verdicts = []
    for command in pages.commands("README.md"):
        is_up = command.words[0] == "up"
        output = cli.up(*command.words[1:]) if is_up else cli.ok(*command.words)
        verdicts += [
            line in output for line in command.shown if says(line, "verdict.yes")
        ]
    assert verdicts == [True, True]
    assert not list(cli.home.glob("labs/*"))


def as_default_lab(output: str, cli: Cli) -> str:
    """Replace the test's lab name and ports with those that a reader gets."""
    output = output.replace(cli.environment["LABCTL_LAB"], "default")
    for index in range(3):
        output = output.replace(str(cli.base_port + index), str(2181 + index))
        output = output.replace(str(cli.base_port + 300 + index), str(8081 + index))
    return output


def comparable(lines: list[str]) -> list[str]:
    """Return the lines without times or padding, and the narration server by server.

    Timing decides which servers share a row, and how their rows interleave.
    """
    result = []
    for is_narration, group in groupby(lines, lambda line: line.startswith("  t+")):
        texts = [" ".join(line.split()) for line in group]
        result += rows_by_server(texts) if is_narration else texts
    return result


def singular(text: str) -> str:
    """Return the text of a row that several servers share, as it is for one."""
    key, votes = "short.ElectionStarted.self", {"voters": 3, "need": 2}
    for lang in LANGUAGES:
        shared = wording(f"{key}.many", lang, **votes)
        text = text.replace(shared, wording(key, lang, **votes))
    return text


def rows_by_server(lines: list[str]) -> list[str]:
    rows = []
    for line in lines:
        servers, text = re.fullmatch(r"t\+\S+ ((?:n\d )+)(.*)", line).groups()
        rows += [f"{server} {singular(text)}" for server in servers.split()]
    return sorted(rows, key=lambda row: row.split()[0])


@pytest.mark.e2e
@pytest.mark.slow
@pytest.mark.parametrize("guide", CLIENT_GUIDES)
def test_kazoo_snippet_survives_a_failover(guide: str, cli: Cli) -> None:
    (code,) = re.findall(r"(?ms)^```python\n(.*?)^```$", pages.read(guide))
    cli.up()
    run_snippet(code, cli, CLIENT_GUIDES[guide])
    cli.ok("down", "--yes")


def run_snippet(code: str, cli: Cli, lang: str) -> None:
    """Run the kazoo snippet, and kill the leader where it says to."""
    for index in range(3):
        code = code.replace(f":{2181 + index}", f":{cli.base_port + index}")
    kill_comment = _KILL_COMMENT[lang] + "labctl kill leader"
    assert kill_comment in code
    kill = [sys.executable, "-m", "labctl", "kill", "leader"]
    code = code.replace(
        kill_comment, f"import subprocess; subprocess.run({kill}, check=True)"
    )
    process = subprocess.run(
        [sys.executable, "-c", code],
        env={**os.environ, **cli.environment},
        cwd=ROOT,
        capture_output=True,
        text=True,
        timeout=300,
        check=False,
    )
    assert process.returncode == 0, process.stderr
    assert re.search(r" 0x[1-9a-f][0-9a-f]{8}$", process.stdout.strip()), process.stdout
    cli.ok("start", "down")
