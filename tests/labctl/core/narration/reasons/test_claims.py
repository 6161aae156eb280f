"""The reason checker reads English, so a rewording must reach its claims too."""

import re

from labctl.base.i18n.catalog import FOLDER
from labctl.base.i18n.markup import without_markup
from tests.labctl.core.narration.reasons import checker  # noqa: F401  (it loads all claims)
from tests.labctl.core.narration.reasons.claims import CLAIMS

FILES = (
    "captions",
    "election",
    "faults",
    "guarantees",
    "lab",
    "life",
    "requests",
    "summary",
    "why",
    "zab",
)
JOINED_FROM_TWO_MESSAGES = {
    "LEADING in epoch",
    "reaches none of the",
    "reaches only",
    "need a majority by groups and weights",
    "remain, need a majority by groups and weights",
    "voters serving, need a majority by groups and weights",
}
PLANTED_BY_TESTS = {
    "it exited",
    "nobody may lead",
    "still a majority, it stays leader",
}


def phrases_in(pattern):
    """Return the runs of two or more words in a regular expression."""
    literal_text = re.sub(r"\\[a-z]|\bn(?=\(?\\d)|s\?", "|", pattern)
    return re.findall(r"[A-Za-z']{2,}(?:,? [A-Za-z']+)+", literal_text)


def test_every_claim_is_worded_as_in_the_catalog():
    sources = ((FOLDER / f"{name}.txt").read_text("utf-8") for name in FILES)
    english = without_markup("\n".join(re.findall(r"(?m)^en (.*)", "".join(sources))))
    phrases = {phrase for regex, *_ in CLAIMS for phrase in phrases_in(regex.pattern)}
    missing = {phrase for phrase in phrases if phrase not in english}
    assert missing == JOINED_FROM_TWO_MESSAGES | PLANTED_BY_TESTS
