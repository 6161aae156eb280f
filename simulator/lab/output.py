"""What a simulated server writes: its events, its log and its standard error.

It is buffered until the simulation pauses. The events then also go to the lab as
objects, so that the running command need not read and decode them.
"""

from pathlib import Path
from typing import TextIO, cast

from node.effects import Note
from node.events.events import Record
from node.shell.eventlog import EventLog
from node.shell.zklog import ZkLog
from node.wording.line import Line, LogContext
from simulator.lab.files import OutputFile


class ServerOutput:
    """The three streams of one process."""

    def __init__(self, folder: Path, saved: list[Record], *, writes_logs: bool) -> None:
        """`saved` gets the events. Without `writes_logs`, only errors reach a file."""
        self.folder = folder
        self.sid = int(folder.name.removeprefix("n"))
        self.writes_logs = writes_logs
        self.saved_records = saved
        self.unsaved_records: list[Record] = []
        self.events = OutputFile(folder / "events.jsonl")
        self.log = OutputFile(folder / "node.log")
        self.errors = OutputFile(folder / "stderr.log")
        self.errors.path.write_bytes(b"")

    def open_event_log(self, lab: str, my_id: int, boot: str) -> EventLog:
        """Return the server's writer of events."""
        event_log = _SharedEventLog("", lab, my_id, boot)
        event_log.out = cast(TextIO, self.events)
        event_log.output = self
        return event_log

    def open_log(self, context: LogContext) -> ZkLog:
        """Return the server's writer of log lines."""
        kind = ZkLog if self.writes_logs else _SilentLog
        return kind(context, cast(TextIO, self.log))

    def save(self) -> None:
        """Write what is buffered; raise any failure of the real disk, past ones too."""
        for file in (self.events, self.log, self.errors):
            if file.failure:
                raise file.failure
            if file.unsaved_texts:  # seldom, and this runs after every poll
                file.save()
        if self.unsaved_records:
            self.saved_records += self.unsaved_records
            self.unsaved_records.clear()


class _SharedEventLog(EventLog):
    output: ServerOutput

    def store(self, record: Record) -> None:
        output = self.output
        if output.writes_logs:
            super().store(record)
        if record.node != output.sid:  # after an edit of myid; see `signed_by`
            record = record._replace(node=output.sid)
        output.unsaved_records.append(record)


class _SilentLog(ZkLog):
    def note(self, note: Note) -> None:
        pass

    def write_line(self, line: Line) -> None:
        pass
