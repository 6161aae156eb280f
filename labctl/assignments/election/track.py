"""Registers the election assignment with `labctl code`."""

from pathlib import Path

from labctl.assignments.election.scenarios import STAGES
from labctl.assignments.election.search import check, replay
from labctl.assignments.track import Track


def starter_source(lang: str) -> str:
    """Return the starter file with its comments in this language."""
    return Path(__file__).with_name(f"starter.{lang}.txt").read_text("utf-8")


TRACK = Track("server-election", (), starter_source, check, replay, STAGES)
