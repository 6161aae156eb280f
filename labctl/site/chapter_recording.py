"""Runs a chapter's commands when the site is built, so that reading needs no Python."""

import gzip
import json
from collections import defaultdict
from collections.abc import Mapping, Sequence
from contextlib import chdir
from dataclasses import dataclass, field
from typing import Any

from labctl.base.console.spans import Span
from labctl.base.errors import ENVIRONMENT, LabError
from labctl.base.i18n.quoting import join_command
from labctl.base.i18n.text import ENGLISH, LANGUAGES
from labctl.base.shipped import SHIPPED
from labctl.site import link
from labctl.site.chapter_blocks import Chapter, LabPicture, Moment, Step
from labctl.site.chapter_pictures import BOOK_SEED, lab_after
from labctl.site.recorder import Recorder, Run
from labctl.web.pictures.entries import Entry


@dataclass
class ChapterRecording:
    """The runs behind a chapter's pictures; chapter-types.js mirrors this type."""

    runs: list[list[Entry]] = field(default_factory=list)  # one for each `up`
    # By link: the lab's run, its number of entries and its servers.
    labs: dict[str, dict[str, Any]] = field(default_factory=dict)
    moments: dict[str, int] = field(default_factory=dict)  # a position for each step
    # By step and language: the diagram, if that is the step's picture.
    diagrams: dict[str, dict[str, Any]] = field(default_factory=dict)
    # By step and language: all that the commands print.
    outputs: dict[str, dict[str, list[Span]]] = field(default_factory=dict)

    def packed(self) -> bytes:
        """Return the file that the page loads."""
        document = json.dumps(vars(self), ensure_ascii=False, separators=(",", ":"))
        return gzip.compress(document.encode(), 6, mtime=0)


def record_chapter(chapter: Chapter, recorder: Recorder) -> ChapterRecording:
    """Record an English chapter; LabError if a step's run lacks its key moment."""
    player = _ChapterPlayer(recorder)
    links = [item.link for item in chapter.pictures if isinstance(item, LabPicture)]
    with chdir(SHIPPED):  # `conf/` in a command must not mean a folder of the user's
        for block in chapter.blocks:
            if isinstance(block, Step) and block.result is not None:
                result = chapter.pictures[block.result]
                assert isinstance(result, LabPicture)
                player.play(block, result.subject)
        for fragment in links:
            if fragment not in player.recording.labs:  # only the introduction has it
                commands = link.parse(fragment).commands
                player.execute([join_command(command.args) for command in commands])
    return player.recording


class _ChapterPlayer:
    """Runs commands in each language, and keeps the timeline of the English run."""

    def __init__(self, recorder: Recorder) -> None:
        self.recorder = recorder
        self.recording = ChapterRecording()
        self.runs: dict[str, Run] = {}  # by language
        self.output: dict[str, list[Span]] = defaultdict(list)  # of the current step
        self.link = lab_after([])

    def play(self, step: Step, subject: str) -> None:
        self.execute([command.line for command in step.setup])
        start = 0  # for a step that starts a lab, or only looks at what has happened
        if step.picture != step.result and not _is_up(step.commands[0].line):
            start = len(self.runs[ENGLISH].entries)
        self.execute([command.line for command in step.commands])
        entries = self.runs[ENGLISH].entries
        captions = _captions(entries, start, subject)
        position = _position_of(step.moment, captions, len(entries))
        if position is None:
            moment = step.moment.caption
            raise LabError.of("site.moment", ENVIRONMENT, step=step.key, moment=moment)
        self.recording.moments[step.key] = position
        if subject == "messages":
            self.recording.diagrams[step.key] = self.runs[ENGLISH].diagrams(start)
        self.recording.outputs[step.key] = self.output
        self.output = defaultdict(list)

    def execute(self, lines: Sequence[str]) -> None:
        if not lines:
            return
        for line in lines:
            if _is_up(line):
                self._start(line)
                continue
            self.link = lab_after([line], self.link)
            for lang, run in self.runs.items():
                self.output[lang] += run.execute(line)
        self.runs[ENGLISH].update_entries()
        self._note_lab()

    def _start(self, up_line: str) -> None:
        for lang in LANGUAGES:
            self.runs[lang] = self.recorder.start(up_line, BOOK_SEED, lang)
            self.output[lang] += self.runs[lang].up_output
        self.link = lab_after([up_line])
        self.recording.runs.append(self.runs[ENGLISH].entries)
        self._note_lab()

    def _note_lab(self) -> None:
        """Note that the present link ends at the present entry."""
        run = self.runs[ENGLISH]
        self.recording.labs[str(self.link)] = {
            "run": len(self.recording.runs) - 1,
            "end": len(run.entries),
            "voters": run.opened.voters,
            "observers": sorted(run.builder.state.peers.keys() - run.opened.voters),
        }


def _is_up(line: str) -> bool:
    return line.partition(" ")[0] == "up"


def _captions(entries: Sequence[Entry], start: int, subject: str) -> dict[int, str]:
    """Return the English captions after a position, by their own positions."""
    name = "clientCaption" if subject == "clients" else "caption"
    numbered = enumerate(entries[start:], start + 1)
    return {at: entry[name]["what"][0] for at, entry in numbered if name in entry}


def _position_of(moment: Moment, captions: Mapping[int, str], end: int) -> int | None:
    matches = [at for at, text in captions.items() if text.startswith(moment.caption)]
    if not moment.caption or not matches:
        return None
    if not moment.is_after:
        return matches[-1]
    return min((at - 1 for at in captions if at > matches[-1]), default=end)
