"""Znode data and paths are printed as text, whatever bytes they hold."""

import json
import re
from collections.abc import Iterator

import pytest

from labctl.base.i18n.text import LANGUAGES
from labctl.core.execution.sandbox import Sandbox

TEXT_WITH_CONTROL_CHARS = "a\x1b[31mb\x00\x07\x9b\rc"
CONTROL_CHAR_PATTERN = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")


@pytest.fixture
def sandbox() -> Iterator[Sandbox]:
    with Sandbox() as sandbox:
        sandbox.run("up")
        yield sandbox


def test_no_command_prints_control_characters(sandbox: Sandbox) -> None:
    for args in (
        ["do", f"create /x '{TEXT_WITH_CONTROL_CHARS}'"],
        ["do", "get /x"],
        ["do", f"set /x '{TEXT_WITH_CONTROL_CHARS}' 0"],
        ["do", f"get '/{TEXT_WITH_CONTROL_CHARS}'"],
        ["do", "--client", "a", "get /x"],
        ["call", "get /x"],
        ["tree"],
        ["log", "1"],
        ["logs", "all"],
        ["replay", "--level", "protocol"],
        ["export"],
        *(["export", "--format", name] for name in ("svg", "csv", "mermaid", "jsonl")),
    ):
        result = sandbox.run(args)
        assert result.out, (args, result.err)
        assert not CONTROL_CHAR_PATTERN.search(result.out + result.err), args
    assert "u001b[31m" not in sandbox.run("export --format cast").out
    assert r"/x = a\x1b[31mb\x00\x07\x9b\rc " in sandbox.run("do 'get /x'").out


@pytest.mark.parametrize("lang", LANGUAGES)
def test_long_binary_value_is_cut_except_in_json(sandbox: Sandbox, lang: str) -> None:
    value = "\x01\n" * 5000
    sandbox.run(["do", f"create /x '{value}'"])

    shown = sandbox.run(f"do 'get /x' --lang {lang}").out
    document = json.loads(sandbox.run("do 'get /x' --json").out)

    assert len(shown.splitlines()) == 2
    assert len(shown) < 1000
    assert "--json" in shown
    assert document["answers"][0]["value"] == value


def test_text_is_printed_whole(sandbox: Sandbox) -> None:
    value = "中文 \\x00 é\r\nline\n" * 500 + "end"
    sandbox.run(["do", f"create /x '{value}'"])

    assert value.replace("\r", "") in sandbox.run("do 'get /x'").out
