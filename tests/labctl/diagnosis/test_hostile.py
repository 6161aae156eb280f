"""Malicious input causes only bounded work and memory, and no terminal escapes."""

import gzip
import io
import sys
import tracemalloc
from collections.abc import Callable, Iterator, Sized
from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import LabError
from labctl.base.i18n.text import text
from labctl.base.system.yaml_lines import YamlError
from labctl.diagnosis.doctor import report
from labctl.diagnosis.doctor.located import documents
from labctl.diagnosis.logs import rare_templates, sources, templates
from labctl.diagnosis.logs.explain import explain_log
from labctl.diagnosis.logs.layout import read_lines
from labctl.diagnosis.logs.lookup import answer
from labctl.diagnosis.logs.merge import attribute_lines
from labctl.diagnosis.logs.report import LineFilter, LogReport, read_files

LOG = Path(__file__).parents[2] / "vectors" / "logs" / "java-3.8.0-1.log.gz"
ESCAPES = ("\x1b]0;owned\x07", "\x1b[2J", "\x9b1A", "\x1bP1;2|x\x1b\\", "\u202e", "\r")


class RepeatingStream(io.RawIOBase):
    """A stream that repeats one block and counts the blocks that remain."""

    def __init__(self, block: bytes, blocks: int) -> None:
        self.block, self.blocks_left = block, blocks
        self.bytes_read = 0

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: object) -> int:
        view = memoryview(buffer).cast("B")  # type: ignore[arg-type]
        if not self.blocks_left:
            return 0
        data = self.block[: len(view)]
        view[: len(data)] = data
        self.blocks_left -= 1
        self.bytes_read += len(data)
        return len(data)


def control_characters(shown: str) -> set[str]:
    return {c for c in shown if (ord(c) < 32 and c not in "\n\t") or 126 < ord(c) < 160}


@pytest.mark.parametrize("escape", ESCAPES)
@pytest.mark.parametrize(
    "write",
    [
        "2024-02-11 08:20:00,101 [myid:1] - ERROR [main:QuorumPeer@1] - {e}x",
        "2024-02-11 08:20:00,101 [myid:1] - WARN  [main:{e}QuorumPeer@1] - x",
        "{e}zoo1 | [2024-02-11 08:20:00,101] ERROR Unable to load database on disk"
        " (a.QuorumPeer)",
        '{{"level":"ERROR","logger":"a.QuorumPeer","message":"{e}x"}}',
        '{{"log":"[2024-02-11 08:20:00,101] ERROR {e}x (a.QuorumPeer)"}}',
        '{{"message":"{e}x","level":"{e}","container_name":"{e}","time":"{e}"}}',
        "<p>2024-02-11 08:20:00,101 [myid:1] - WARN  [main:QuorumPeer@1] - {h}x</p>",
        "nothing {e} known",
    ],
)
def test_escape_sequences_never_reach_the_terminal(
    write: str, escape: str, capsys: pytest.CaptureFixture[str]
) -> None:
    encoded_escape = (
        escape.encode("unicode_escape").decode() if write.startswith("{{") else escape
    )
    entities = "".join(f"&#{ord(char)};" for char in escape)
    lines = [
        write.format(e=encoded_escape, h=entities),
        "java.io.IOException: Permission denied" + escape,
    ]
    log_entries = explain_log(attribute_lines(read_lines(lines)))
    for lang in ("en", "zh"):
        try:
            Console(lang).render(LogReport(log_entries, LineFilter()))
        except LabError as error:
            for phrase in (error.message, error.hint):
                assert phrase is None or not control_characters(text(phrase, lang))
    captured = capsys.readouterr()
    assert not control_characters(captured.out + captured.err)
    assert "\u202e" not in captured.out


def test_escape_sequences_in_a_question_are_not_printed() -> None:
    reply = answer("java.io.IOException: No space left on device \x1b[2J\u202e")
    assert reply is not None
    assert "\x1b" not in text(reply.title, "en")
    assert "\u202e" not in text(reply.title, "en")


def test_endless_line_is_truncated() -> None:
    stream = RepeatingStream(b"x" * (1 << 16), 2_000)  # 131 MB without a line's end
    (line,) = sources.split(io.BufferedReader(stream))
    assert stream.blocks_left == 0
    assert len(line) == sources.LINE_CHARS_MAX


def test_huge_log_keeps_only_the_newest_lines(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(sources, "LINES_MAX", 100)
    stream = RepeatingStream(b"2024 old line..\n" * 512, 100)
    source = sources._read_stream("-", io.BufferedReader(stream))
    assert len(source.lines) == 100
    assert source.dropped == 51_100


def test_retained_long_lines_are_limited_by_total_characters(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(sources, "CHARACTERS_MAX", 10_000)
    stream = RepeatingStream(b"y" * 5000 + b"\n", 50)
    source = sources._read_stream("-", io.BufferedReader(stream))
    assert sum(map(len, source.lines)) <= 10_000


def test_memory_does_not_grow_with_the_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A file ten times as long has about the same peak memory."""
    monkeypatch.setattr(sources, "LINES_MAX", 500)
    line = "2024-02-11 08:20:00,101 [myid:1] - INFO  [main:QuorumPeer@1] - LOOKING\n"
    peak_sizes = []
    for lines in (2_000, 2_000, 20_000):  # the first fills the caches
        path = tmp_path / f"{lines}.log"
        path.write_text(line * lines)
        tracemalloc.start()
        assert len(read_files([str(path)])) == 500
        peak_sizes.append(tracemalloc.get_traced_memory()[1])
        tracemalloc.stop()
    assert peak_sizes[2] < peak_sizes[1] * 1.2


def test_few_log_templates_are_tried_per_log_line(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Measures speed by counting template matches, since timing is unreliable."""
    attempts = 0

    def count_calls(probe: Callable[..., Sized]) -> Callable[..., Sized]:
        def counting_probe(*args: str) -> Sized:
            nonlocal attempts
            result = probe(*args)
            attempts += len(result)
            return result

        return counting_probe

    counting_candidates = count_calls(rare_templates._candidates)
    monkeypatch.setattr(rare_templates, "_candidates", counting_candidates)
    templates._recognise_by_class.cache_clear()  # other tests have filled it
    log_entries = read_files([str(LOG)])
    assert len(log_entries) > 400
    assert all(entry.key for entry in log_entries)
    assert 0 < attempts < 5 * len(log_entries)


def test_a_gzip_bomb_is_refused(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sources, "UNPACKED_BYTES_MAX", 1 << 20)
    path = tmp_path / "bomb.log.gz"
    path.write_bytes(gzip.compress(bytes(64 << 20)))
    with pytest.raises(LabError) as raised:
        read_files([str(path)])
    assert raised.value.message.key == "read.no-file"


def gzip_bomb(levels: int) -> str:
    lines = ["a0: &a0 [x, x, x, x, x, x, x, x, x, x]"]
    for n in range(1, levels):
        inner = ", ".join([f"*a{n - 1}"] * 10)
        lines.append(f"a{n}: &a{n} [{inner}]")
    return "\n".join([*lines, "services: {zoo1: {image: zookeeper}}"])


@pytest.mark.parametrize("levels", [6, 30])
def test_a_yaml_bomb_is_refused(tmp_path: Path, levels: int) -> None:
    with pytest.raises(YamlError):
        documents(gzip_bomb(levels))
    path = tmp_path / "docker-compose.yml"
    path.write_text(gzip_bomb(levels))
    (finding,) = report.check_files([path], lambda _: ["192.0.2.1"])
    assert finding.key == "c-yaml"


@pytest.mark.parametrize(
    "content", ["[" * 900, "a: " + "{b: " * 900, "\t- x", "%", "&a *a", "a: !!x y", "?"]
)
def test_malformed_yaml_is_reported_without_crashing(
    tmp_path: Path, content: str
) -> None:
    path = tmp_path / "docker-compose.yml"
    path.write_text(content)
    try:
        findings = report.check_files([path], lambda _: ["192.0.2.1"])
    except LabError as error:
        assert error.message.key == "doctor.nothing"
    else:
        assert {finding.key for finding in findings} == {"c-yaml"}


def test_a_huge_configuration_is_refused(tmp_path: Path) -> None:
    path = tmp_path / "zoo.cfg"
    path.write_bytes(b"# x\n" * (2 << 20))
    with pytest.raises(LabError) as raised:
        report.check_files([path], lambda _: [])
    assert raised.value.message.key == "doctor.unreadable"


def test_standard_input_is_handled_like_a_log_file(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    class FakeStdin:
        buffer = io.BytesIO(b"[2024-02-11 08:20:00,101] INFO LOOKING (a.QuorumPeer)\n")

    monkeypatch.setattr(sys, "stdin", FakeStdin)
    (entry,) = read_files(["-"])
    assert entry.key == "looking"


def nested_documents(depth: int) -> Iterator[str]:
    yield '{"log":' * depth
    yield '{"log":"' + "\\" * depth
    yield "<p>" * depth + "x"
    yield '"' * depth
    yield "a | " * depth
    yield "[" * depth + "]" * depth
    yield "(" * depth + "a.b)"
    yield "2024-02-11 08:20:00 " * (depth // 10)


def test_deeply_nested_log_lines_are_handled() -> None:
    lines = list(nested_documents(4000))
    assert len(list(read_lines(lines))) == len(lines)


def test_explain_accepts_input_that_starts_with_a_brace() -> None:
    assert answer("{}") is None
    line = '{"level": "INFO", "logger": "QuorumPeer", "message": "LOOKING"}'
    assert answer(line).what.key == "log.looking"


@pytest.mark.parametrize("masked", ["0xa1", "0xb2", "0xc3"])
@pytest.mark.parametrize(
    "vote",
    [
        "my state:LOOKING; n.sid:2, n.state:LOOKING, n.leader:2, n.round:0xa1,"
        " n.peerEpoch:0xb2, n.zxid:0xc3, message format version:0x2",
        "2 (n.leader), 0xc3 (n.zxid), 0xa1 (n.round), LOOKING (n.state), 2 (n.sid),"
        " 0xb2 (n.peerEpoch) LOOKING (my state)",
    ],
)
def test_logged_vote_with_a_redacted_number_is_not_recognized_as_a_vote(
    vote: str, masked: str
) -> None:
    line = f"[myid:1] - INFO  [main:FastLeaderElection@1] - Notification: {vote}"
    log_entries = explain_log(
        attribute_lines(read_lines([line, line.replace(masked, "0xNNNN")]))
    )
    assert [entry.key == "vote" for entry in log_entries] == [True, False]
