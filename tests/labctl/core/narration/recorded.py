"""Recordings of real labs, which the tests of the narration read."""

from pathlib import Path

from labctl.base.i18n.text import ENGLISH, Text, text
from labctl.core.events.recording import Recording
from labctl.core.lab.runs import load
from labctl.core.narration.timeline import Timeline

ROOT = Path(__file__).parents[4]
RECORDINGS_DIR = ROOT / "tests" / "vectors" / "runs"


def run(name: str) -> Recording:
    return load(RECORDINGS_DIR / f"{name}.jsonl.gz")


def timeline(name: str) -> Timeline:
    return Timeline(run(name))


def in_english(phrase: Text | None) -> str:
    assert phrase is not None
    return text(phrase, ENGLISH)
