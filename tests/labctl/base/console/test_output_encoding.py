"""Output fallbacks for streams whose encoding lacks some characters."""

import io
import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.base.console.json_console import JsonConsole
from labctl.base.console.streams import configure_stream
from labctl.base.i18n.text import Text
from tools.harness.forked import ROOT


def print_with_encoding(encoding: str, write: str) -> str:
    """Return the text as it comes out of a stream with this encoding."""
    buffer = io.BytesIO()
    stream = io.TextIOWrapper(buffer, encoding=encoding)
    configure_stream(stream)
    stream.write(write)
    stream.flush()
    return buffer.getvalue().decode(encoding)


@pytest.mark.parametrize("encoding", ["ascii", "cp1252", "cp437", "gbk"])
def test_unencodable_characters_are_escaped_as_in_json(encoding: str) -> None:
    text = "né 中文 🦆"
    output = print_with_encoding(encoding, json.dumps(text, ensure_ascii=False))
    assert json.loads(output) == text


def test_unencodable_symbols_fall_back_to_ascii() -> None:
    assert print_with_encoding("cp1252", "● n1 → n2 · é") == "F n1 -> n2 · é"
    assert print_with_encoding("ascii", "● n1 → n2") == "F n1 -> n2"


def test_console_falls_back_to_english_if_it_cannot_encode_chinese(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("sys.stdout", io.TextIOWrapper(io.BytesIO(), encoding="cp1252"))
    console = Console("zh")
    assert console.text(Text("fault.none")) == "No fault is active."
    console = JsonConsole("zh")  # a program reads JSON, which has escapes
    assert console.lang == "zh"
    assert console.page_lang == "zh"
    monkeypatch.setattr("sys.stdout", io.TextIOWrapper(io.BytesIO(), encoding="gbk"))
    assert Console("zh").text(Text("fault.none")) == "现在没有故障。"


@pytest.mark.parametrize(
    "locale", [{"PYTHONIOENCODING": "cp1252"}, {"LC_ALL": "C", "PYTHONUTF8": "1"}]
)
def test_chinese_output_in_a_limited_locale_does_not_crash(
    tmp_path: Path, locale: dict[str, str]
) -> None:
    process = subprocess.run(
        [sys.executable, "-m", "labctl", "--lang", "zh", "explain", "zxid"],
        cwd=ROOT,
        env={**os.environ, "LABCTL_HOME": str(tmp_path), **locale},
        capture_output=True,
        check=False,
    )
    assert process.returncode == 0, process.stderr
    assert b"transaction" in process.stdout
    assert b"cannot represent Chinese" in process.stderr
    assert not [byte for byte in process.stdout if byte > 0x7F and "LC_ALL" in locale]
