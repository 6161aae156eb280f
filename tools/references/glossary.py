"""The glossary page, from the entries of `labctl explain`."""

import re
from functools import partial
from pathlib import PurePosixPath

from labctl.base.i18n.text import Text, text
from labctl.core.glossary.answers import PAGES, answers
from labctl.core.glossary.passages import gist
from labctl.core.glossary.terms import THEMES
from tools.references.markdown import table

_HEADERS = {"en": ("term", "meaning"), "zh": ("术语", "含义")}
_MORE = {"en": "More", "zh": "详见问答"}


def escaped_text(key: str, lang: str) -> str:
    return _escaped(text(Text(key), lang))


def _escaped(words: str) -> str:
    return words.replace("<", "&lt;").replace("*", r"\*")


def _meaning(term: str, lang: str) -> str:
    """Return an entry; if the page of questions prints it, its gist and a link."""
    questions = {answer.term: answer.question for answer in answers(lang)}
    if term not in questions:
        return escaped_text(f"term.{term}", lang)
    page = PurePosixPath(PAGES[lang]).relative_to("docs")
    anchor = re.sub(r"[^\w -]", "", questions[term].lower()).replace(" ", "-")
    return f"{_escaped(gist(term, lang).text)} [{_MORE[lang]}](../{page}#{anchor})"


def parts(lang: str) -> dict[str, str]:
    cell = partial(escaped_text, lang=lang)
    sections = []
    for theme in sorted(THEMES, key=lambda name: name != "basics"):
        rows = [
            (f"**{cell(f'heading.{name}')}**", _meaning(name, lang))
            for name in THEMES[theme]
        ]
        title = cell(f"theme.{theme}")
        sections += [f"## {title[0].upper()}{title[1:]}", table(_HEADERS[lang], rows)]
    return {"terms": "\n\n".join(sections)}
