"""What a slide shows in place of the picture: a log, a narrated run, or files."""

import re
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from labctl.base.i18n.text import LANGUAGES, Text, text, translations
from labctl.base.system.inputs import read_text
from labctl.classroom.attempts.exhibit import log_files
from labctl.classroom.exercises.exercise import Step, fill
from labctl.classroom.journal import LogChange, events_of
from labctl.classroom.projector.film import Cue, Words
from labctl.classroom.projector.talk import Talk
from labctl.diagnosis.logs.keys import LineKey
from labctl.diagnosis.logs.report import read_files
from node.events.events import Record

SheetRow = tuple[str, str, Words]  # heading, marked or plain; its margin; its text
Sheet = Sequence[SheetRow]
_ROWS_MAX = 27  # that fit on a slide
_VOTE_FIELD = re.compile(r"(?:\w+ \()?\bn\.(?:sid|state|leader|zxid)(?:\)|:\w+)")


def sheets_of(talk: Talk, step: Step, evidence: Sequence[Record] = ()) -> list[Sheet]:
    """Return what the class must read in a step; lines of `evidence` are marked."""
    if step.logs:
        return [list(_log_rows(talk, step, evidence))]
    if step.simulated:
        return [list(_narrated_rows(talk.cues[step.id]))]
    return list(_file_sheets(talk, step))


def _log_rows(talk: Talk, step: Step, evidence: Sequence[Record]) -> Iterator[SheetRow]:
    """Yield a log's lines without the file's name, which may tell what happened."""
    paths = log_files(talk.exercise, step, talk.variables)
    entries = read_files([str(path) for path in paths])
    if len(entries) > _ROWS_MAX:
        yield "heading", "", translations(Text("slides.log.shortened"))
        lost = LineKey.LEADER_LOST
        entries = [x for x in entries if x.is_transition or x.key == lost]
    marked = {(event.node, event.line) for event in events_of(LogChange, evidence)}
    for entry in entries:
        line = entry.line
        place = str(line.number)
        if line.at_ms is not None and len(paths) > 1:
            place = time.strftime("%H:%M:%S", time.gmtime(line.at_ms / 1000))
        margin = f"{place} n{entry.node}" if entry.node else place
        style = "marked" if (entry.node or 0, line.number) in marked else "plain"
        message = " ".join((line.message, *line.more[:1]))
        if vote := _VOTE_FIELD.findall(message):  # the whole of it is too wide
            message = f"Notification: {', '.join(vote)}"
        yield style, margin, [message]


def _narrated_rows(cues: Sequence[Cue]) -> Iterator[SheetRow]:
    for cue in cues:
        yield "heading", "$", [cue.command]
        for row in cue.rows:
            texts = [x for x in (row.line.what, row.line.why) if x]
            words = [" · ".join(text(x, lang) for x in texts) for lang in LANGUAGES]
            yield "plain", " ".join(f"n{sid}" for sid in row.nodes), words


def _file_sheets(talk: Talk, step: Step) -> Iterator[Sheet]:
    """Yield the configuration files that a step starts, each with its `myid`."""
    root = talk.exercise.folder / talk.exercise.files
    patterns = re.findall(r'--config "?\{files\}/([^" ]+)', " ".join(step.solution))
    files = [x for pattern in patterns for x in root.rglob("*") if x.match(pattern)]
    for path in sorted(filter(Path.is_file, files)):
        source = read_text(path)
        for folder in re.findall(r"dataDir=\{files\}/(\S+)", source):
            if (myid := root / folder / "myid").is_file():
                source += f"\nmyid: {read_text(myid)}"
        lines = fill(source, talk.variables).splitlines()
        yield [("heading", "", [path.name]), *(("plain", "", [x]) for x in lines)]
