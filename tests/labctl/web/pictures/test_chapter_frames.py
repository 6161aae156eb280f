"""Checks the frames that the course's commands draw, and captions of odd elections."""

import re

import pytest

from labctl.core.events.recording import parse
from labctl.core.events.signatures import signed_lines
from labctl.core.execution.sandbox import Sandbox
from labctl.core.narration.timeline import start_state
from labctl.core.runtimes.sim_script import read_script, simulated
from labctl.web.pictures.entries import Entries
from node.events.events import encode
from tests.docs.running import run_in_process
from tests.labctl.web.pictures.recorded_frames import check_frames
from tests.support.messages import pattern_of, wording
from tools.harness import pages

pytestmark = pytest.mark.slow

CHAPTERS = [
    page
    for page in pages.SIMULATED_PAGES
    if page.startswith("docs/course/") and not page.endswith(".zh.md")
]


def recording_of(box):
    return parse("", map(encode, box.records()))


@pytest.mark.full(in_system=["docs/course/06-*"])
@pytest.mark.parametrize("page", CHAPTERS)
def test_every_frame_of_a_chapter_is_consistent(page, tmp_path, monkeypatch):
    recordings = {}  # whether each has a planted bug
    run = Sandbox.run

    def run_and_keep(box, *args, **options):
        result = run(box, *args, **options)
        for folder in filter(simulated, box.home.glob("labs/*")):
            paths = [*folder.glob("lab.jsonl"), *folder.glob("n*/events.jsonl")]
            lines = set()
            for path in paths:
                lines.update(signed_lines(path, path.read_text("utf-8")))
            script = read_script(folder)
            recordings[frozenset(lines)] = bool(script.bug or script.rules)
        return result

    monkeypatch.setattr(Sandbox, "run", run_and_keep)
    list(run_in_process(page, tmp_path))
    for lines, has_bug in recordings.items():
        if lines and not any(lines < longer for longer in recordings):
            check_frames(parse("", lines), has_planted_bug=has_bug)


def captions_after(*lines):
    with Sandbox(1) as box:
        for line in lines:
            box.run(line, mute=True)
        recording = recording_of(box)
    entries = Entries(start_state(recording))
    captions = filter(None, (entries.add(r).get("caption") for r in recording.records))
    return [
        " ".join(c[part][0] for part in ("what", "why") if c[part]) for c in captions
    ]


def test_vote_that_a_broken_rule_decides_has_a_caption():
    moves = ("start 1", "start 2", "kill 2", "start 3")
    captions = " ".join(captions_after("ex start figure-eight", *moves))
    change = pattern_of("caption.vote.changed", node=1, new=3)
    assert re.search(f"{change} {pattern_of('caption.vote.changed.why')}", captions)


def test_election_that_cannot_end_is_explained_in_the_last_caption():
    moves = ("start 4", "start 5", "kill 3", "kill 5")
    captions = captions_after("ex start runner-up", *moves)
    assert captions[-1].startswith(wording("caption.unheard", candidate=4, voters="n1"))
