import os
from contextlib import closing

import pytest
from hypothesis import given
from hypothesis import strategies as st

from labctl.core.events.lab_events import OutputUnrecorded, ProgramPrinted, ProgramTyped
from labctl.core.files.program_log import LogTail, LogWriter, latest_output
from labctl.core.programs.crash_summary import CrashSummary
from labctl.core.programs.output import OutputReader
from labctl.core.programs.terminal_text import plain
from tools.harness.waiting import wait_for


@pytest.fixture
def events():
    return []


@pytest.fixture
def reader(tmp_path, events):
    (tmp_path / "programs").mkdir()
    with closing(LogWriter(tmp_path, "A")) as log:
        yield OutputReader("A", log, events.append)


def read_all(reader, folder, stream, data):
    (folder / stream).write_bytes(data)
    with (folder / stream).open("rb") as file:
        reader.follow(stream, file)
        reader.finish(60)


def test_every_line_is_logged_and_recorded_or_counted(reader, events, tmp_path):
    read_all(reader, tmp_path, "stdout", b"y\n" * 3000)
    *printed, gap = events
    assert len(LogTail(tmp_path, "A").read()) == 3000
    assert set(printed) == {ProgramPrinted("A", "y")}
    assert gap == OutputUnrecorded("A", 3000 - len(printed))


def test_standard_error_is_not_recorded_but_explains_a_failure(
    reader, events, tmp_path
):
    read_all(reader, tmp_path, "stderr", b"\x1b[31mboom\r\n\tat Node.main\r\n")
    read_all(reader, tmp_path, "stdout", b"\xff" + b"x" * 300)
    assert events == [ProgramPrinted("A", "\ufffd" + "x" * 199)]
    assert reader.error == "boom"


def test_a_prompt_is_shown_and_stays_part_of_its_line(reader, events, tmp_path):
    def write(data, shown):
        os.write(writing, data)
        wait_for(lambda: reader.tick() or shown in events, f"{shown} is recorded")

    reading, writing = os.pipe()
    with os.fdopen(reading, "rb") as pipe:
        reader.follow("stdout", pipe)
        write(b"wait...\x1b[3", ProgramPrinted("A", "wait..."))
        assert [line.text for line in latest_output(tmp_path, "A")] == ["wait..."]
        write(b"2mdone\n> ", ProgramPrinted("A", "> "))
        reader.echo("ls")
        os.write(writing, b"/a\n")
        os.close(writing)
        reader.finish(60)
    assert [event.line for event in events] == ["wait...", "done", "> ", "ls", "/a"]
    assert events[3] == ProgramTyped("A", "ls")
    logged = [line.text for line in LogTail(tmp_path, "A").read()]
    assert logged == ["wait...done", "> ", "ls", "/a"]


@pytest.mark.parametrize(
    ("line", "shown"),
    [
        (b"\x1b[2J\x1b[1;38;5;208mLEADER\x1b(B\x1b[m\r", "LEADER"),
        (b"\x1b]0;title\x07\x1b]8;;http://x\x1b\\link\x1b]8;;\x1b\\", "link"),
        (b"\x1b[?25l10%\r\x1b[K100%", "100%"),
        (b"wait |\b/\b-\b \bok\a", "wait ok"),
        ("[0m\t中文 [x]".encode(), "[0m\t中文 [x]"),
    ],
)
def test_a_line_reads_as_in_a_terminal(line, shown):
    assert plain(line) == shown


@given(st.text(alphabet="\x1b\x9b\x9d[]P\\;0m\a\b\r\x00a"))
def test_no_control_character_is_left(line):
    assert plain(line.encode()).isprintable()


CRASHES = {
    "Python, with more noise at its exit": (
        """Connection dropped: socket connection broken
Traceback (most recent call last):
  File "a.py", line 3, in <module>
KeyError: 'x'

During handling of the above exception, another exception occurred:

Traceback (most recent call last):
  File "a.py", line 5, in <module>
ValueError: no port
in this file
Exception ignored in: <function Node.__del__ at 0x7f>
Traceback (most recent call last):
  File "a.py", line 9, in __del__
AttributeError: zk
""",
        "ValueError: no port",
    ),
    "Java, with a cause and a library's log": (
        """Exception in thread "main" java.lang.RuntimeException: cannot join
\tat Node.main(Node.java:3)
Caused by: org.apache.zookeeper.KeeperException$NoNodeException: for /e
\t... 1 more
[main-SendThread] WARN org.apache.zookeeper.ClientCnxn - Closing socket
java.io.IOException: closed
Caused by: something else
""",
        "java.lang.RuntimeException: cannot join; "
        "org.apache.zookeeper.KeeperException$NoNodeException: for /e",
    ),
    "Java, with an error that repeats its cause": (
        'Exception in thread "main" x.Wrapper: y.Inner: z\nCaused by: y.Inner: z\n',
        "x.Wrapper: y.Inner: z",
    ),
    "Java's compiler": (
        "Node.java:3: error: ';' expected\n    int x\nNode.java:9: error: other\n"
        "2 errors\nerror: compilation failed\n",
        "Node.java:3: error: ';' expected",
    ),
    "Go's panic": (
        """panic: zk: node does not exist

goroutine 1 [running]:
main.main()
\t/w/main.go:14 +0x1d
exit status 2
""",
        "panic: zk: node does not exist",
    ),
    "Go's log.Fatal": (
        "2027/01/09 10:00:00 connected\n2027/01/09 10:00:01 no lock\nexit status 1\n",
        "2027/01/09 10:00:01 no lock",
    ),
    "Go's compiler": (
        "# command-line-arguments\n./main.go:5:2: undefined: x\n./main.go:6:2: more\n",
        "./main.go:5:2: undefined: x",
    ),
}


@pytest.mark.parametrize(("output", "error"), CRASHES.values(), ids=CRASHES)
def test_a_crash_is_summed_up_by_its_error(output, error):
    summary = CrashSummary()
    for line in output.splitlines():
        summary.add(line, 100.0)
    assert summary.text == error


def test_an_error_that_the_program_has_survived_does_not_explain_its_exit():
    summary = CrashSummary()
    summary.add('Exception in thread "worker" java.lang.Error', 100.0)
    summary.add("lost the lock", 160.0)
    assert summary.text == "lost the lock"
