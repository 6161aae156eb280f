"""Pluralization, and consistent Chinese terms."""

import re
from string import Formatter

import pytest

from labctl.base.i18n.text import CATALOG, Text, text
from labctl.classroom.exercises.folders import by_id


@pytest.mark.parametrize(("count", "noun"), [(0, "lines"), (1, "line"), (11, "lines")])
def test_noun_is_pluralized_by_count_and_params_are_untouched(count, noun):
    phrase = Text("read.folded", {"count": count, "what": "{count} file(s)"})
    assert text(phrase, "en") == f"{count} {noun}: {{count}} file(s)"


def test_no_rendered_text_keeps_a_literal_plural_placeholder():
    plural_texts = {
        key: english for key, (english, _) in CATALOG.items() if "(s)" in english
    }
    assert plural_texts
    for key, english in plural_texts.items():
        assert not key.startswith(("page.", "tab."))
        names = [name.split()[-1] for _, name, *_ in Formatter().parse(english) if name]
        assert "(s)" not in text(Text(key, dict.fromkeys(names, "1")), "en"), key


def test_watch_proposal_and_vote_change_each_have_one_chinese_translation():
    texts = [chinese for _, chinese in CATALOG.values()]
    texts += [path.read_text(encoding="utf-8") for path in by_id().values()]
    others = (
        r"监视|监听[前同]一个|(?:确认|的|个|条)提议|改票|[\u4e00-\u9fff] proposal\b"
    )
    assert not re.findall(others, "\n".join(texts))
