"""`labctl explain chapter N`: the course, read in a terminal or through a pipe."""

import json
import re

import pytest

from labctl.base.errors import NO_MATCH
from labctl.classroom.exercises import reading
from labctl.core.execution.context import Caller
from labctl.core.execution.execute import run_command_line
from labctl.core.execution.sandbox import CaptureStream
from tests.support.messages import says
from tests.support.next_lines import next_steps
from tests.support.terminal import FakeTerminal

MARKUP = re.compile(
    r"<!--|-->|\]\(|(?<!\d)\*\*|</?(details|summary)>|^#+ \d+\. ", re.MULTILINE
)


@pytest.fixture(autouse=True)
def small_screen(monkeypatch, tmp_path):
    for name, value in {"COLUMNS": "80", "LINES": "24", "NO_COLOR": "1"}.items():
        monkeypatch.setenv(name, value)
    monkeypatch.delenv("LABCTL_LANG", raising=False)
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path))


def piped(*words):
    out = CaptureStream()
    assert run_command_line(["explain", *words], Caller(out=out)).code == 0
    return out.getvalue()


def pages_of(monkeypatch, *words, last_entry=""):
    """Return what a reader who presses Enter sees between the prompts."""
    screen, ends = FakeTerminal(), [0]

    class Keyboard(FakeTerminal):
        def readline(self, _size=-1):
            screen.write("\n")
            ends.append(len(screen.getvalue()))
            return f"{last_entry}\n"

    monkeypatch.setattr("sys.stdin", Keyboard())
    assert run_command_line(["explain", *words], Caller(out=screen)).code == 0
    text = screen.getvalue()
    pages = [
        text[start:end] for start, end in zip(ends, [*ends[1:], None], strict=True)
    ]
    return [re.sub(r"\x1b\[[\d;]*[A-Za-z]", "", page) for page in pages]


@pytest.mark.parametrize("lang", ["en", "zh"])
def test_every_chapter_is_plain_text_with_all_its_commands(lang):
    for number, page in reading.pages(lang).items():
        text = piped("chapter", str(number), "--lang", lang)
        assert not MARKUP.search(text), (number, MARKUP.search(text))
        source = page.read_text("utf-8")
        for command in re.findall(r"^\$ .*", source, re.MULTILINE):
            assert command in text
        assert source.splitlines()[0].removeprefix("# ") in text


@pytest.mark.system(in_quick=["3-en"])
@pytest.mark.parametrize("lang", ["en", "zh"])
@pytest.mark.parametrize("number", reading.pages("en"))
def test_each_page_fits_and_each_prediction_and_answer_waits(monkeypatch, number, lang):
    pages = pages_of(monkeypatch, "chapter", str(number), "--lang", lang)
    assert max(len(page.splitlines()) for page in pages[:-1]) <= 24
    source = reading.pages(lang)[number].read_text("utf-8")
    waits = sum(says(page, "chapter.predict", lang) for page in pages)
    assert waits >= source.count("<!-- choices:")
    answers = sum(says(page, "chapter.answer", lang) for page in pages)
    assert answers == source.count("<details>")


def test_the_first_page_ends_with_the_question_and_q_quits(monkeypatch):
    question, end = pages_of(monkeypatch, "chapter", "3", last_entry="q")
    assert "who leads once n2 is back?" in " ".join(question.split())
    assert "n3" not in question + end
    assert next_steps(end) == ["labctl ex", "labctl explain chapter 3"]
    last_page = pages_of(monkeypatch, "chapter", "3")[-1]
    assert next_steps(last_page) == ["labctl ex", "labctl explain chapter 4"]


@pytest.mark.parametrize("words", ["Chapter 3", "chapter three", "第3章", "第三章"])
def test_a_chapter_is_found_as_people_name_it(words):
    title = "3. Election" if words.isascii() else "3. 选举"
    assert piped(*words.split()).startswith(title)


def test_chapters_are_listed_and_a_wrong_number_is_refused():
    assert "17. " in piped("chapters")
    assert run_command_line(["explain", "chapter", "18"], Caller()).code == NO_MATCH


def test_json_has_the_same_words():
    lines = json.loads(piped("chapter", "17", "--json"))["lines"]
    assert piped("chapter", "17").split()[:200] == " ".join(lines).split()[:200]
