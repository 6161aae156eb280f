"""Recordings of real labs, which the tests of the narration read."""

from pathlib import Path

from labctl.events.recording import Recording
from labctl.i18n.text import ENGLISH, Text, text
from labctl.lab.runs import load
from labctl.narration.timeline import Timeline

ROOT = Path(__file__).parents[3]
RECORDINGS_DIR = ROOT / "tests" / "vectors" / "runs"


def run(name: str) -> Recording:
    return load(RECORDINGS_DIR / f"{name}.jsonl.gz")


def timeline(name: str) -> Timeline:
    return Timeline(run(name))


def in_english(phrase: Text | None) -> str:
    assert phrase is not None
    return text(phrase, ENGLISH)
