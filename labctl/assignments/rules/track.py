"""Registers the rules assignment with `labctl code`."""

from labctl.assignments.rules.search import check, replay
from labctl.assignments.track import Track, starter_beside
from labctl.usercode.rules import RULES

TRACK = Track(
    "rules", tuple(RULES), starter_beside(__file__), check, replay, stages=tuple(RULES)
)
