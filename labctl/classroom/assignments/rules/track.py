"""Registers the rules assignment with `labctl code`."""

from labctl.base.usercode.rules import RULES
from labctl.classroom.assignments.rules.search import check, replay
from labctl.classroom.assignments.track import Track, starter_beside

TRACK = Track(
    "rules", tuple(RULES), starter_beside(__file__), check, replay, stages=tuple(RULES)
)
