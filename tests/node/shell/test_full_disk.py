"""On a full disk, log and event output is dropped but the server keeps running."""

import errno
import io
import os
from pathlib import Path

import pytest

from node.effects import note
from node.events.events import ListenerOpened
from node.shell.eventlog import EventLog
from node.shell.zklog import ZkLog
from node.wording.line import V3_5, Line, LogContext

DEV_FULL = Path("/dev/full")  # takes nothing: ENOSPC for every write
pytestmark = pytest.mark.skipif(not DEV_FULL.exists(), reason="no /dev/full here")


def test_events_that_a_full_disk_refuses_are_dropped(tmp_path: Path) -> None:
    link = tmp_path / "events.jsonl"
    link.symlink_to(DEV_FULL)
    log = EventLog(str(link), "lab", 1, "boot")
    open_event = note(ListenerOpened("client", "", 2181))
    log.write(open_event)
    log.flush()
    link.unlink()  # there is room again
    log.write(open_event)
    log.write(open_event)
    log.close()
    assert len(link.read_text().splitlines()) == 1
    assert log.seq == 3


def test_events_are_dropped_when_their_file_cannot_be_reopened(tmp_path: Path) -> None:
    folder = tmp_path / "gone"
    folder.mkdir()
    (folder / "events.jsonl").symlink_to(DEV_FULL)
    log = EventLog(str(folder / "events.jsonl"), "lab", 1, "boot")
    (folder / "events.jsonl").unlink()
    folder.rmdir()
    for _ in range(2):
        log.write(note(ListenerOpened("client", "", 2181)))
    assert log.seq == 2


class FullFile(io.StringIO):
    """A fake file whose writes fail because the disk is full."""

    def write(self, _text: str) -> int:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))


def test_logging_to_a_full_disk_does_not_raise() -> None:
    full_file = FullFile()
    log = ZkLog(LogContext(V3_5, 1, "", {}), full_file)
    log.write_line(Line("main", "QuorumPeerConfig", "a line"))
    assert full_file.getvalue() == ""
