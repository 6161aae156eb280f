"""The transcripts that `make docs` does not regenerate show today's messages.

Slow tests compare them with real servers; this finds a rewording without any.
"""

import re
from itertools import pairwise

import pytest

from labctl.i18n.text import CATALOG, LANGUAGES
from tools.harness import pages

README_MESSAGES = """
plan.quorum plan.start plan.in.docker plan.ports.containers column.node column.myid
column.container column.client column.quorum-port column.election-port column.admin
ElectionStarted short.ElectionStarted.self.after short.cause.started
short.ElectionStarted.self.many short.VoteChanged
short.VoteChanged.higher-id short.ElectionDecided.leads short.ElectionDecided.majority
short.ElectionDecided.follows short.ElectionDecided.for short.ElectionDecided.no-coup
short.LeaderEstablished short.LeaderEstablished.why short.NodeEnded.killed
short.killed.why short.was.LEADING short.LeaderLost short.LeaderLost.why
short.lost.closed verdict.yes connect short.spare short.spare.none suggest.next
next.break next.why.leads next.start short.set.clientPort short.set.admin.serverPort
short.set.server.* set.myid config.containers config.published.client
config.published.admin
""".split()
JAVA_PAGE_MESSAGES = """
verdict.yes column.node column.state column.phase column.epoch column.zxid column.client
column.admin column.impl PhaseChanged.broadcast java.cut compare.answer label.python
label.java
""".split()
MESSAGES = {
    **dict.fromkeys(pages.READMES, README_MESSAGES),
    **dict.fromkeys(pages.JAVA_PAGES, JAVA_PAGE_MESSAGES),
}


def squeezed(text):
    """Leave out what the console adds: spacing, colons and the mark before a line."""
    return re.sub(r"^[✓✗!#] |[\s:：]", "", text)


def pattern_of_whole(template):
    pieces = re.split(r"\{\w+\}|\(s\)", squeezed(template))
    return "(.*)".join(map(re.escape, pieces))


def messages_in(text, patterns):
    """Yield the keys that match the whole text, and those of their parameters."""
    for key, pattern in patterns.items():
        if match := re.fullmatch(pattern, text):
            yield key
            for value in match.groups():
                yield from messages_in(value, patterns)


@pytest.mark.parametrize("page", MESSAGES)
def test_hand_edited_transcript_has_the_wording_of_the_catalog(page):
    column = LANGUAGES.index(pages.language(page))
    patterns = {key: pattern_of_whole(CATALOG[key][column]) for key in MESSAGES[page]}
    lines = [line for command in pages.commands(page) for line in command.shown]
    cells = [squeezed(cell) for line in lines for cell in line.split("  ") if cell]
    # A suggestion takes two columns, and a long comment two lines.
    texts = cells + [first + second for first, second in pairwise(cells)]
    found = {key for text in texts for key in messages_in(text, patterns)}
    assert patterns.keys() - found == set(), "edit the page by hand"
