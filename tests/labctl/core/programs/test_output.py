import io
from contextlib import closing

from labctl.base.system.program_log import LogTail, LogWriter
from labctl.core.events.lab_events import OutputUnrecorded, ProgramPrinted
from labctl.core.programs.output import OutputReader


def read(folder, **streams):
    (folder / "programs").mkdir()
    events = []
    with closing(LogWriter(folder, "A")) as log:
        reader = OutputReader("A", log, events.append)
        for stream, data in streams.items():
            reader.follow(stream, io.BytesIO(data))
        reader.finish(60)
    return reader, events, LogTail(folder, "A").read()


def test_every_line_is_logged_and_recorded_or_counted(tmp_path):
    _, events, logged = read(tmp_path, stdout=b"y\n" * 3000)
    *printed, gap = events
    assert len(logged) == 3000
    assert set(printed) == {ProgramPrinted("A", "y")}
    assert gap == OutputUnrecorded("A", 3000 - len(printed))


def test_standard_error_is_not_recorded_but_explains_a_failure(tmp_path):
    trace = b"Exception in main: boom\r\n\tat Node.main(Node.java:3)\r\n"
    reader, events, _ = read(tmp_path, stderr=trace, stdout=b"\xff" + b"x" * 300)
    assert events == [ProgramPrinted("A", "\ufffd" + "x" * 199)]
    assert reader.last_error == "Exception in main: boom"
