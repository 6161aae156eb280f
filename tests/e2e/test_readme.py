"""Runs the READMEs' commands and the client guide's kazoo snippet on real servers."""

import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from tools.harness.labs import ROOT, Cli, sample_config_files

pytestmark = pytest.mark.e2e

READMES = {"README.md": "en", "README.zh-CN.md": "zh"}
CLIENT_GUIDES = {"docs/guides/clients.md": "en", "docs/guides/clients.zh.md": "zh"}
_KILL_COMMENT = {"en": "# now, in a terminal: ", "zh": "# 现在，在终端里："}
_VERDICT_PREFIXES = "quorum:|new leader|no election|法定人数|换了|没有选举"
_VERDICT_PATTERN = re.compile(rf"^ ({_VERDICT_PREFIXES}).*", re.MULTILINE)


class CodeBlock:
    """A fenced block: its language and its text."""

    def __init__(self, language: str, text: str) -> None:
        self.language = language
        self.text = text

    def commands(self) -> list[tuple[list[str], str]]:
        """Return each labctl command with the output that the README shows.

        `make up` is included; other `make` targets need no lab.
        """
        parts = re.split(r"^\$ ", self.text, flags=re.MULTILINE)[1:]
        parts = [part.replace("make up", "labctl up --nodes 3") for part in parts]
        pairs = (part.partition("\n")[::2] for part in parts)
        return [
            (shlex.split(command)[1:], output)
            for command, output in pairs
            if command.startswith("labctl ")
        ]


def blocks(readme: str) -> list[CodeBlock]:
    text = (ROOT / readme).read_text(encoding="utf-8")
    matches = re.findall(r"^```(\w+)\n(.*?)^```$", text, re.MULTILINE | re.DOTALL)
    return [CodeBlock(language, body) for language, body in matches]


@pytest.mark.slow  # as the other pages
@pytest.mark.parametrize("readme", READMES)
def test_every_command_of_the_readme_works(
    readme: str, cli: Cli, tmp_path: Path
) -> None:
    lang = READMES[readme]
    cli.environment["LABCTL_LANG"] = lang
    run_count = 0
    for block in blocks(readme):
        for words, shown in block.commands() if block.language == "console" else ():
            output = cli.ok(*use_test_ports(words, cli, tmp_path))
            run_count += 1
            for line in _VERDICT_PATTERN.finditer(shown):
                assert line[0] in output, f"{words} does not say {line[0]!r}: {output}"
    assert run_count >= 7
    assert not list(cli.home.glob("labs/*"))


@pytest.mark.slow
@pytest.mark.parametrize("guide", CLIENT_GUIDES)
def test_kazoo_snippet_survives_a_failover(
    guide: str, cli: Cli, tmp_path: Path
) -> None:
    (code,) = (block.text for block in blocks(guide) if block.language == "python")
    cli.ok(*use_test_ports(["up"], cli, tmp_path))
    run_snippet(code, cli, CLIENT_GUIDES[guide])
    cli.ok("down", "--yes")


def use_test_ports(words: list[str], cli: Cli, tmp_path: Path) -> list[str]:
    """Return the command with the test's ports and the process runtime added."""
    if words[0] != "up":
        return words
    if "--config" in words:
        index = words.index("--config") + 1
        return [
            *words[:index],
            sample_config_files(tmp_path, cli.base_port),
            *words[index + 1 :],
        ]
    return [*words, "--runtime", "process", "--base-port", str(cli.base_port)]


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
