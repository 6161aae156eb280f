"""The page on correctness quotes the rules as they are, and its slow run stalls."""

import inspect
import re
from textwrap import indent

import pytest

from labctl.core.execution.sandbox import Sandbox
from node import rules
from node.events import events
from tests.docs.examples import blocks
from tests.docs.running import SEED
from tools.harness import pages

PAGE = "docs/course/why-correct.md"
QUOTED_RULES = [
    rules.is_quorum,
    rules.may_follow,
    rules.sync_mode,
    rules.proposal_steps,
    rules.vote_beats,
]


@pytest.mark.parametrize("page", [PAGE, pages.chinese_page_of(PAGE)])
def test_each_quoted_line_is_in_the_rule_that_the_text_names(page: str) -> None:
    introductions = re.findall(r"(?m)^(.+)\n\n```python$", pages.read(page))
    quotes = blocks(page, "python")
    for rule, text, quote in zip(QUOTED_RULES, introductions, quotes, strict=True):
        assert f"`{rule.__name__}`" in text
        assert indent(quote, "    ") in inspect.getsource(rule)


@pytest.mark.system
def test_no_leader_is_established_while_the_delay_lasts() -> None:
    lines = [command.words for command in pages.commands(PAGE)]
    delay_index = [words[0] for words in lines].index("delay")
    with Sandbox(SEED) as box:
        box.run("up")
        before = len(box.records())
        for words in lines[delay_index : delay_index + 2]:
            assert box.run(words).code == 0
        kinds = {type(record.event) for record in box.records()[before:]}
    assert events.ElectionDecided in kinds
    assert events.LeaderEstablished not in kinds
