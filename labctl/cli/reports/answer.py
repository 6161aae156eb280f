"""`labctl explain`: answers about a term, an error, a log line or a port."""

import os
import re
from dataclasses import dataclass
from typing import TYPE_CHECKING

from labctl.base.console.console import Console
from labctl.base.console.content import Styled
from labctl.base.console.results import Json, Result
from labctl.base.console.theme import Mark
from labctl.base.console.typed import plain_answer, whole_number
from labctl.base.i18n.markup import COMMAND
from labctl.base.i18n.text import CHINESE, ENGLISH, LANGUAGES, Text, text
from labctl.core.execution.context import Context
from labctl.core.glossary.answers import best_answer
from labctl.core.glossary.explain import (
    ExampleSource,
    TermEntry,
    find_term,
    is_name,
    is_term,
    live_example,
    named_terms,
    term_for_question,
)
from labctl.core.glossary.passages import (
    Passage,
    answer_passage,
    definition,
    gist,
    nearest,
)
from labctl.core.glossary.questions import (
    CERTAIN_SCORE,
    covers_question,
    matches,
    story_candidates,
)

if TYPE_CHECKING:
    from labctl.diagnosis.logs.lookup import Answer

_SERVER_RE = re.compile(r"\b(?:n|node ?|server ?)(\d{1,3})\b", re.ASCII | re.IGNORECASE)
_HYPOTHETICAL_PATTERN = re.compile(r"(?i)\b(?:if|when|would|will)\b|如果|会怎|怎么办")
_CHINESE_PATTERN = re.compile(r"[\u3400-\u9fff]")
_ENGLISH_QUESTION = re.compile(r"(?i)(?:wh[a-z]+|how|can|does|do|is|are|should) \w+")
_CHAPTER_PATTERN = re.compile(
    r"(?:chapters?|章节)(?: ?(?P<en>\w{1,9}))?|第 ?(?P<zh>\w{1,9}) ?章"
)
_CHAPTER_FILE = re.compile(r"docs/course/(\d\d)-")
_DATA_TERMS = ("stale-read", "durability", "ephemeral", "session", "client")


@dataclass
class NearestPassages(Result):
    """The closest passages to a question that no entry covers word for word."""

    passages: list[Passage]
    entry: TermEntry | None  # the question's likely topic
    lab_is_up: bool

    def show(self, console: Console) -> None:
        """Print the likely entry, unless another passage fits better."""
        if self.entry and self.entry.name == self.passages[0].term:
            self.entry.show(console)
            return
        console.result(Mark.WARNING, Text("explain.nearest"))
        for passage in self.passages:
            _print_passage(console, passage)
            if passage.term:
                entry = TermEntry(passage.term, lab_is_up=self.lab_is_up)
                entry.show_experiment(console)

    def document(self, console: Console) -> Json:
        """Return the topic's entry, and the passages."""
        entry = self.entry.document(console) if self.entry else {"term": None}
        return {**entry, "nearest": [passage._asdict() for passage in self.passages]}


class Definitions(NearestPassages):
    """The entries of the terms that a question names, then that of its likely topic."""

    def show(self, console: Console) -> None:
        """Print each definition."""
        for passage in self.passages:
            _print_passage(console, passage)


class Candidates(NearestPassages):
    """The entries that a story may be about, if none of them is clearly ahead."""

    def show(self, console: Console) -> None:
        """Print each title with its short answer."""
        console.result(Mark.WARNING, Text("explain.unsure"))
        for passage in self.passages:
            _print_passage(console, passage)


@dataclass
class CourseAnswer(Result):
    """An answer from the course's page of questions."""

    passage: Passage
    paragraphs: list[str]

    def show(self, console: Console) -> None:
        """Print the question, its answer, and the page."""
        console.heading(self.passage.title)
        for paragraph in self.paragraphs:
            console.print(paragraph)
            console.gap()
        console.field("more", self.passage.source)

    def document(self, console: Console) -> Json:
        """Return the question, and its answer as the only nearest passage."""
        passage = self.passage
        return {"term": None, "question": passage.title, "nearest": [passage._asdict()]}


@dataclass
class LogAnswer(Result):
    """The meaning of an error, a log line, a key or a port."""

    answer: "Answer"

    def show(self, console: Console) -> None:
        """Print the answer, and how it was matched."""
        console.heading(self.answer.title)
        console.print(self.answer.what)
        console.gap()
        if self.answer.keep is not None:
            console.field("first", self.answer.keep)
        if self.answer.repair is not None:
            console.field("repair", self.answer.repair)
        console.note(Text("ask.because", {"why": self.answer.because}))

    def document(self, console: Console) -> Json:
        """Return the answer's fields in both languages."""
        fields: Json = {"key": self.answer.what.key}
        for name in ("title", "what", "because", "keep", "repair"):
            part = getattr(self.answer, name)
            fields[name] = part and {lang: text(part, lang) for lang in LANGUAGES}
        return fields


def _print_passage(console: Console, passage: Passage) -> None:
    console.heading(passage.title)
    parts = enumerate(passage.text.split("`"))  # a page's code is between backticks
    console.print([Styled(part, COMMAND if index % 2 else "") for index, part in parts])
    source = passage.source
    if in_chapter := _CHAPTER_FILE.match(source):
        source = f"labctl explain chapter {int(in_chapter[1])}"
    is_command = source.startswith("labctl")
    console.field("more", Styled(source, COMMAND if is_command else ""))


def explain(question: str, ctx: Context) -> Result:
    """Answer from the glossary or the course; load the log catalog only if needed."""
    _use_question_language(question, ctx)
    named_chapter = _CHAPTER_PATTERN.fullmatch(plain_answer(question))
    if named_chapter and not ctx.caller.sandbox:  # a browser has its own course
        from labctl.cli.reports.chapter import chapter

        digits = named_chapter["en"] or named_chapter["zh"]
        number = whole_number(digits or "")
        return chapter(number, ctx.console.lang, has_lab=ctx.has_lab)
    if is_term(question):
        return _term_entry(find_term(question), ctx)
    from labctl.diagnosis.logs import lookup

    if answer := lookup.answer(question):
        return LogAnswer(answer)
    lang = ctx.console.lang
    if found := best_answer(question, lang):
        if found.term:
            return _term_entry(found.term, ctx)
        return CourseAnswer(answer_passage(found, lang), found.paragraphs)
    term = term_for_question(question)
    entry = _entry_with_alternatives(term, question, ctx) if term else None
    named = [] if is_name(question) else named_terms(question)
    is_certain = entry is not None and entry.alternatives is None
    if named and named != [term] and not is_certain:
        shown = dict.fromkeys(filter(None, [*named, term]))
        return Definitions([definition(it, lang) for it in shown], entry, ctx.has_lab)
    if entry and covers_question(entry.name, question):
        return entry
    passages = [] if is_name(question) else nearest(question, lang)
    if not entry and (terms := story_candidates(question)):
        pages = [it for it in passages if not it.source.startswith("labctl")]
        gists = [gist(name, lang) for name in terms]
        return Candidates([*gists, *pages[:1]], None, ctx.has_lab)
    if passages:
        return NearestPassages(passages, entry, ctx.has_lab)
    return entry or _term_entry(find_term(question, lookup.known_names()), ctx)


def _entry_with_alternatives(term: str, question: str, ctx: Context) -> TermEntry:
    entry = _term_entry(term, ctx)
    best, *others = matches(question)[:3]
    if best.score < CERTAIN_SCORE:
        entry.alternatives = [other.term for other in others]
    return entry


def _use_question_language(question: str, ctx: Context) -> None:
    """Answer in the language of the question, unless a language was chosen."""
    if ctx.options.lang or os.environ.get("LABCTL_LANG"):
        return
    if _CHINESE_PATTERN.search(question):
        ctx.console.page_lang = CHINESE
    elif _ENGLISH_QUESTION.match(question):
        ctx.console.page_lang = ENGLISH


def servers_in(question: str) -> list[str]:
    """Return the servers whose state is asked about, as in "why did n3 win"."""
    is_about_data = any(match.term in _DATA_TERMS for match in matches(question)[:1])
    if is_about_data or _HYPOTHETICAL_PATTERN.search(question):
        return []
    return _SERVER_RE.findall(question)


def _term_entry(term: str, ctx: Context) -> TermEntry:
    """Return a term's entry, with an example if there is a lab."""
    if not ctx.has_lab:
        return TermEntry(term)
    timeline = ctx.timeline()
    source = ExampleSource(timeline.recording, timeline.at(timeline.end))
    return TermEntry(term, live_example(term, source), lab_is_up=True)
