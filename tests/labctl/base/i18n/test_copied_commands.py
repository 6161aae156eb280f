"""Every command that labctl offers can be copied into bash, PowerShell and cmd."""

import re
import subprocess
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from shutil import which
from typing import Any

import pytest

from labctl.base.errors import LabError
from labctl.base.i18n.quoting import join_command, requote
from labctl.base.i18n.text import CATALOG, Text, text
from labctl.base.system.yaml_lines import read as read_yaml
from labctl.cli.run import _COMPLETION_FLAGS
from labctl.core.events.cluster_state import initial_state
from labctl.core.events.lab_events import VerbGiven
from labctl.core.execution.declaration import Access, all_commands
from labctl.core.execution.parser import Invocation, tokenize
from labctl.core.narration.narrator.narrate import narrate
from tests.support.event_streams import EventStream
from tests.support.suggested_commands import suggested_commands

ROOT = Path(__file__).parents[4]
PAGE_GLOBS = ("README*.md", "docs/**/*.md")
# Characters that a shell interprets: anywhere, and between double quotes.
# Single quotes hold words together in two of the three: cmd knows no such thing.
SPECIAL_CHAR_PATTERNS = {
    "bash": (r"[|&;<>()$`\\'*?\[\]{}~#!]", r"[$`\\!]"),
    "PowerShell": (r"[|&;<>()$`'{}@#]", r"[$`]"),
    "cmd": (r"[|&<>()^%!']", r"[%!]"),
}
_WORD_PATTERN = re.compile(r'"([^"]*)"|([^\s"]+)')
# Facts that need no quotes: numbers, names of labs, faults and exercises.  Any other
# one stays in < and >, which no shell takes: it is to be named {typed …}.
_PLAIN_PARAMS = (
    "down event fault id ids leader name nodes number paused pick seed sid terms"
)
# Commands that need no lab, or find one themselves.
COMMANDS_WITHOUT_LAB = {
    *(
        name
        for name, command in all_commands().items()
        if command.access is Access.NONE
    ),
    *("up", "explain", "code", "--install-completion"),
} - {"render"}
# A glossary term, a third-party log, a submission; and a sentence about a command.
TEXTS_WITHOUT_LAB = (
    *("term.herd-effect", "cause.log-crc.repair", "grade.why", "consent.needed"),
    *("option.do.later", "lint.client-name"),
)
_SAMPLE_PARAMS = {"lab": " --lab class", "hint": "", "deliver": "", "verb": "kill"}


def fill_sample_values(sentence: str) -> str:
    """Return a catalog text with sample values for its placeholders."""
    sentence = re.sub(r"--lab \{lab\}", "--lab class", sentence)
    sentence = sentence.replace("{verb}--help", "kill --help")

    def sample_value(found: re.Match[str]) -> str:
        name = found[1]
        if name.startswith("typed "):
            return '"a b"'
        return (
            "7"
            if name in _PLAIN_PARAMS.split()
            else _SAMPLE_PARAMS.get(name, f"<{name}>")
        )

    filled = re.sub(r"(?<!\{)\{([\w ]+)\}", sample_value, sentence)
    return filled.replace("{{", "{").replace("}}", "}")


def catalog_commands() -> Iterator[tuple[str, str]]:
    for key, texts in CATALOG.items():
        for sentence in texts:
            yield from (
                (key, command)
                for command in suggested_commands(fill_sample_values(sentence))
            )


def help_commands() -> Iterator[tuple[str, str]]:
    return (("labctl --help", command.example) for command in all_commands().values())


def page_commands() -> Iterator[tuple[str, str]]:
    for path in sorted(path for pages in PAGE_GLOBS for path in ROOT.glob(pages)):
        page = path.read_text(encoding="utf-8")
        pattern = re.compile(r"^\$ (labctl .*)$|`(labctl [^`\n]+)`", re.MULTILINE)
        commands = [line or span for line, span in pattern.findall(page)]
        commands += suggested_commands(pattern.sub("", page))
        yield from ((path.name, command) for command in commands)


def exercise_commands() -> Iterator[tuple[str, str]]:
    def strings(value: Any) -> Iterator[str]:
        if isinstance(value, dict | list):
            for command in value.values() if isinstance(value, dict) else value:
                yield from strings(command)
        elif isinstance(value, str):
            yield re.sub(r"\{\w+\}", "/a", value)

    template_path = ROOT / "labctl" / "classroom" / "exercises" / "template.yaml"
    for path in (template_path, *sorted((ROOT / "conf").rglob("*.yaml"))):
        for message in strings(read_yaml(path.read_text(encoding="utf-8"))[0]):
            if message.startswith("labctl "):
                yield path.name, message
            else:
                yield from (
                    (path.name, command) for command in suggested_commands(message)
                )


@cache
def all_suggestions() -> frozenset[tuple[str, str]]:
    """Return every suggested command, with the place that suggests it."""
    sources = (
        catalog_commands(),
        help_commands(),
        page_commands(),
        exercise_commands(),
    )
    command_sets = [set(source) for source in sources]
    assert min(map(len, command_sets)) > 50, "a source has fallen silent"
    return frozenset().union(*command_sets)


@pytest.mark.parametrize("shell", SPECIAL_CHAR_PATTERNS)
def test_suggested_commands_have_no_unquoted_shell_metacharacters(shell: str) -> None:
    unquoted, quoted = SPECIAL_CHAR_PATTERNS[shell]
    problems = [
        (location, command)
        for location, command in all_suggestions()
        if re.search(unquoted, re.sub(r'"[^"]*"', "", command))
        or any(re.search(quoted, inner) for inner in re.findall(r'"([^"]*)"', command))
    ]
    assert not problems


def words_of(command: str) -> list[str]:
    return [quoted or unquoted for quoted, unquoted in _WORD_PATTERN.findall(command)]


def test_suggested_commands_use_only_known_commands_and_options() -> None:
    problems = []
    for location, command in all_suggestions():
        try:
            tokenize(Invocation(words_of(command)[1:]))
        except LabError as error:
            if error.message.key == "usage.extra":  # the sentence goes on
                continue
            if command.split()[1] in ("--version", *_COMPLETION_FLAGS):
                continue
            problems.append((location, command, error))
    assert not problems


@pytest.mark.skipif(which("bash") is None, reason="there is no bash")
def test_bash_splits_suggested_commands_into_the_intended_arguments() -> None:
    commands = sorted({command for _, command in all_suggestions()})
    script = [
        "set -o history -o histexpand",  # as at a prompt
        "labctl() { printf '%s\\t' labctl \"$@\"; echo; }",
        *commands,
    ]
    process = subprocess.run(
        ["bash", "--norc"],
        input="\n".join(script) + "\n",
        capture_output=True,
        text=True,
        cwd=ROOT,
        check=False,
    )
    assert not process.stderr
    read = [line.split("\t")[:-1] for line in process.stdout.splitlines()]
    assert read == [words_of(command) for command in commands]


def test_next_step_suggestions_contain_no_placeholders() -> None:
    lines = [texts for key, texts in CATALOG.items() if "next" in key.split(".")]
    assert len(lines) > 15
    commands = [
        command
        for texts in lines
        for message in texts
        for command in suggested_commands(fill_sample_values(message))
    ]
    assert not [
        command for command in commands if re.search(r"\b[A-Z]{2,}\b|…", command)
    ]


def test_suggested_commands_include_the_lab_option() -> None:
    problems = [
        (location, command)
        for location, command in catalog_commands()
        if command.split()[1] not in COMMANDS_WITHOUT_LAB and "--help" not in command
        if "--lab " not in command and location not in TEXTS_WITHOUT_LAB
    ]
    assert not problems


def test_argument_examples_have_no_unquoted_shell_metacharacters() -> None:
    problems = []
    for name in CATALOG.below("option."):
        for message in CATALOG[f"option.{name}"]:
            parts = message.split(" · ") if " · " in message else []
            problems += [
                command for command in parts if re.search(r"[<>!*']", bare(command))
            ]
    assert not problems


def bare(message: str) -> str:
    return re.sub(r'"[^"]*"', "", message)


@pytest.mark.parametrize(
    ("word", "written"),
    [
        ("zoo.cfg", "zoo.cfg"),
        ("leader->*", '"leader->*"'),
        ("create /a 1", '"create /a 1"'),
        (r"C:\My Files\zoo.cfg", r'"C:\My Files\zoo.cfg"'),
        ("a(1).cfg", '"a(1).cfg"'),
        ("$(reboot)", "'$(reboot)'"),  # no quotes hold in all three
        ("`reboot`", "'`reboot`'"),
        ("", '""'),
    ],
)
def test_arguments_are_quoted_only_as_needed(word: str, written: str) -> None:
    assert join_command([word]) == written


def test_single_quotes_are_rewritten_as_portable_double_quotes() -> None:
    line = "labctl do --node leader 'create /a 1'"
    assert requote(line) == 'labctl do --node leader "create /a 1"'
    assert requote("labctl do 'get /a") == "labctl do 'get /a"


@pytest.mark.parametrize(
    ("command_name", "words", "shown_as"),
    [
        ("hold", ("leader->1", "--from COMMIT"), '"leader->1" --from COMMIT'),
        ("partition", ("1,2 / 3", "--for 8s"), "1,2 / 3 --for 8s"),
        ("do", ("--async", "create /a 1"), '--async "create /a 1"'),
    ],
)
def test_narrated_command_line_is_quoted_for_reuse(
    command_name: str, words: tuple[str, ...], shown_as: str
) -> None:
    stream = EventStream()
    stream.at(0.0, 0, VerbGiven(command_name, words, ()))
    line = narrate(initial_state((1, 2, 3), ()), stream.records[0])
    assert text(line.what, "en") == f"$ labctl {command_name} {shown_as}"


def test_user_supplied_path_in_a_hint_is_quoted_as_one_argument() -> None:
    messages = {"path": "my logs/$(reboot).log"}
    assert (
        text(Text("doctor.is-log.hint", messages), "en")
        == "labctl read 'my logs/$(reboot).log'"
    )
    files = {"files": ("one.cfg", "the other.cfg"), "n": 2}
    hint = text(Text("doctor.refused-to-run.hint", files), "en")
    assert hint == 'labctl doctor one.cfg "the other.cfg"'
