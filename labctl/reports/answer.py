"""What `labctl explain` says of a term, a question, an error, a log line, a port."""

import os
import re
from typing import TYPE_CHECKING

from labctl.cluster.runs import find
from labctl.console.console import Console
from labctl.execution.context import Context
from labctl.glossary.explain import (
    ExampleSource,
    find_term,
    is_name,
    is_term,
    show_term,
    suggestion,
    term_document,
    term_in,
)
from labctl.glossary.passages import Passage, nearest
from labctl.glossary.questions import CERTAIN, covers, matches
from labctl.i18n.text import CHINESE, ENGLISH, LANGUAGES, Text, text
from labctl.narration.timeline import Timeline

if TYPE_CHECKING:
    from labctl.diagnosis.logs.lookup import Answer

_SERVER = re.compile(r"\b(?:n|node ?|server ?)(\d{1,3})\b", re.ASCII | re.IGNORECASE)
_SUPPOSED = re.compile(r"\b(?:if|when|would|will)\b|如果|会怎|怎么办", re.IGNORECASE)
_CHINESE_TEXT = re.compile(r"[\u3400-\u9fff]")
_ENGLISH_QUESTION = re.compile(r"(?i)(?:wh[a-z]+|how|can|does|do|is|are|should) \w+")
_OF_DATA = ("stale-read", "durability", "ephemeral", "session", "client")


def explain(question: str, ctx: Context) -> None:
    """Answer from the glossary; what is known of logs is loaded only if needed."""
    _adopt_language(question, ctx)
    if is_term(question):
        show_term(find_term(question), _scene(ctx), ctx.console)
        return
    from labctl.diagnosis.logs import lookup

    if answer := lookup.answer(question):
        show_answer(answer, ctx.console)
        return
    term = term_in(question)
    if term is None or not covers(term, question):
        passages = [] if is_name(question) else nearest(question, ctx.console.lang)
        if passages:
            _show_nearest(passages, term, ctx.console)
            return
    term = term or find_term(question, lookup.names())
    show_term(term, _scene(ctx), ctx.console)
    best, *others = matches(question)[:3]
    if best.score < CERTAIN:
        for other in others:
            ctx.console.print(Text("explain.also", suggestion(other.term)))


def _adopt_language(question: str, ctx: Context) -> None:
    """Answer in the language of the question, unless a language was chosen."""
    if ctx.options.lang or os.environ.get("LABCTL_LANG"):
        return
    if _CHINESE_TEXT.search(question):
        ctx.console.page_lang = CHINESE
    elif _ENGLISH_QUESTION.match(question):
        ctx.console.page_lang = ENGLISH


def _show_nearest(passages: list[Passage], term: str | None, console: Console) -> None:
    """Print passages that may not answer the question; `term` is its likely topic."""
    if console.quiet:
        entry = term_document(term, None) if term else {"v": 1, "term": None}
        rows = [passage._asdict() for passage in passages]
        console.document({**entry, "nearest": rows})
        return
    console.print(Text("explain.nearest"))
    for passage in passages:
        console.print(Text("explain.passage", passage._asdict()))


def servers_in(question: str) -> list[str]:
    """Return the servers whose state is asked about, as in "why did n3 win"."""
    about_data = any(match.term in _OF_DATA for match in matches(question)[:1])
    if about_data or _SUPPOSED.search(question):
        return []
    return _SERVER.findall(question)


def _scene(ctx: Context) -> ExampleSource | None:
    if not ctx.has_lab:
        return None
    timeline = Timeline(find("", ctx.lab, ctx.console))
    return ExampleSource(timeline.recording, timeline.at(timeline.end))


def show_answer(answer: "Answer", console: Console) -> None:
    """Print an answer and the reason why it is this one."""
    if console.quiet:
        console.document(_document(answer))
        return
    console.print(answer.title)
    console.print(answer.what)
    if answer.keep is not None:
        console.print(Text("ask.keep", {"text": answer.keep}))
    if answer.repair is not None:
        console.print(Text("ask.repair", {"text": answer.repair}))
    console.print(Text("ask.because", {"why": answer.because}))


def _document(answer: "Answer") -> dict[str, object]:
    parts = ("title", "what", "because", "keep", "repair")
    phrases = {part: getattr(answer, part) for part in parts}
    return {
        "v": 1,
        "key": answer.what.key,
        **{
            part: {lang: text(phrase, lang) for lang in LANGUAGES} if phrase else None
            for part, phrase in phrases.items()
        },
    }
