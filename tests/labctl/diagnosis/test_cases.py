"""Typical support cases get the right cause and repair.

The cases are modelled on public reports; hosts, times and ids are made up.
"""

import re
import tomllib
from collections.abc import Mapping
from contextlib import nullcontext
from pathlib import Path
from typing import Any

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import LabError
from labctl.base.i18n.text import LANGUAGES, text
from labctl.cli.reports.answer import LogAnswer
from labctl.core.glossary.explain import (
    TermEntry,
    find_term,
    is_term,
    term_for_question,
)
from labctl.diagnosis.doctor import report as doctor
from labctl.diagnosis.logs.explain import explain_log
from labctl.diagnosis.logs.findings import find
from labctl.diagnosis.logs.layout import read_lines
from labctl.diagnosis.logs.lookup import answer
from labctl.diagnosis.logs.merge import attribute_lines, merge_logs
from labctl.diagnosis.logs.report import LineFilter, LogReport

HERE = Path(__file__).parent
Case = Mapping[str, Any]
CASES: dict[str, Case] = {
    f"{path.stem}: {case['name']}": case
    for path in sorted(HERE.glob("*.toml"))
    for case in tomllib.loads(path.read_text(encoding="utf-8"))["case"]
}


def run_read(case: Case, lang: str) -> set[str]:
    """Run `run_read` on a log; return the keys of its findings and verdicts."""
    lines = case["text"].strip("\n").split("\n")
    reads = explain_log(merge_logs([attribute_lines(read_lines(lines))], ["log"]))
    expect_unsure = pytest.raises(LabError, match="not sure")
    with expect_unsure if case.get("unsure") else nullcontext():
        Console(lang).render(LogReport(reads, LineFilter()))
    verdicts = {entry.verdict.how.key for entry in reads if entry.verdict}
    return verdicts | {finding.key for finding in find(reads)}


def run_doctor(case: Case, lang: str, folder: Path) -> set[str]:
    """Run `doctor` on a file; return the keys of its findings."""
    files = dict(case.get("files", {}))
    if "file" in case:
        files[case["file"]] = case["text"]
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(content.lstrip("\n"), encoding="utf-8")
    path = folder / case["file"] if "file" in case else folder
    if "beside" in case:
        (folder / case["beside"]).write_text(case["beside_text"].lstrip("\n"))
    findings = doctor.check_files([path], lambda _: ["192.0.2.1"])
    monkeypatch = pytest.MonkeyPatch()
    with monkeypatch.context() as patch:
        patch.setattr(doctor, "check_files", lambda *_: findings)
        Console(lang).render(doctor.doctor([path]))
    return {finding.key for finding in findings} - {"unread"}


def ask(case: Case, lang: str) -> set[str]:
    """Run `explain` on a question; return the key of the answer."""
    question = case["text"]
    if is_term(question):
        Console(lang).render(TermEntry(find_term(question)))
        return {find_term(question)}
    reply = answer(question)
    if reply is None:
        term = term_for_question(question)
        assert term is not None
        Console(lang).render(TermEntry(term))
        return {term}
    Console(lang).render(LogAnswer(reply))
    return {reply.what.key}


def diagnose(case: Case, lang: str, folder: Path) -> set[str]:
    match case.get("ask", "read"):
        case "read":
            return run_read(case, lang)
        case "doctor":
            return run_doctor(case, lang, folder)
        case _:
            return ask(case, lang)


@pytest.mark.parametrize("lang", LANGUAGES)
@pytest.mark.parametrize("name", CASES)
def test_each_case_is_diagnosed_with_its_cause_and_repair(
    name: str, lang: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    case = CASES[name]
    if "refused" in case:
        with pytest.raises(LabError) as raised:
            diagnose(case, lang, tmp_path)
        assert raised.value.message.key == case["refused"]
        assert raised.value.code == case.get("code", raised.value.code)
        hint = raised.value.hint
        output = text(raised.value.message, lang) + (text(hint, lang) if hint else "")
    else:
        keys = diagnose(case, lang, tmp_path)
        output = re.sub(" +", " ", capsys.readouterr().out)
        assert {key for key in case["keys"] if not _has_key(key, keys)} == set(), keys
        assert keys & set(case.get("never", ())) == set()
        assert not case.get("only") or keys == set(case["keys"])
    assert [words for words in case[lang] if words not in output] == [], output


def _has_key(key: str, keys: set[str]) -> bool:
    return key in keys or f"cause.{key}" in keys
