"""The captions still begin as the chapters say in `at:` and `after:`.

Otherwise the site does not build, which only slow tests would notice.
"""

import re

from labctl.base.i18n.text import CATALOG
from labctl.site.chapter_blocks import Step
from labctl.site.chapters import chapters

# Several captions have the same words, so it is not enough that one of them matches.
NAMED_CAPTIONS = """
caught-up client.named committed down follower-down joined minority observer-waits
observes read ready removed resigned several-down skipped snapshot truncated
two-majorities vote.epoch vote.id vote.sessions vote.zxid clients.changed
clients.late-write.known clients.lost-request clients.moved clients.notified
clients.refused clients.reply clients.turned-away clients.watch
""".split()
_VALUE = r"[\w/=-]+(?:, n\d)*"  # one word, or a list of servers


def beginnings(template):
    """Return a pattern for every beginning of a message."""
    pattern = ""
    for part in reversed(re.findall(r"\{\w+\}|.", template)):
        pattern = f"(?:{_VALUE if len(part) > 1 else re.escape(part)}{pattern})?"
    return pattern


def test_every_key_moment_is_the_beginning_of_its_caption():
    blocks = [block for chapter in chapters("en") for block in chapter.blocks]
    moments = {block.moment.caption for block in blocks if isinstance(block, Step)}
    moments.discard("")  # a step without a lab
    matched = set()
    for name in NAMED_CAPTIONS:
        pattern = beginnings(CATALOG[f"caption.{name}"][0])
        own_moments = {moment for moment in moments if re.fullmatch(pattern, moment)}
        assert own_moments, f"no chapter names caption.{name} as it is worded now"
        matched |= own_moments
    assert moments - matched == set(), "correct the chapter, or list the caption above"
