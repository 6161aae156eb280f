"""Input that cannot be used is refused, and not reported as a bug in labctl."""

import errno
import gzip
import io

import pytest

from labctl.base.errors import DONE, NO_MATCH, USAGE, LabError
from labctl.base.system.inputs import read_limited
from labctl.core.execution.parser import parse
from labctl.core.execution.sandbox import Sandbox
from labctl.core.lab import runs
from labctl.core.operations.compare import read_script

GBK_CHARACTER = b"\xd6\xd0".decode("utf-8", "surrogateescape")


@pytest.fixture(scope="module")
def sandbox():
    with Sandbox() as sandbox:
        sandbox.run("up")
        yield sandbox


@pytest.fixture(scope="module")
def huge_file(tmp_path_factory):
    path = tmp_path_factory.mktemp("sparse") / "huge.jsonl"
    with path.open("wb") as file:
        file.truncate((1 << 30) + 1)
    yield path
    path.unlink()


@pytest.mark.parametrize(
    ("command", "code", "message"),
    [("replay", NO_MATCH, "no event"), ("check history", USAGE, "nested too deeply")],
)
def test_deeply_nested_json_is_refused(sandbox, tmp_path, command, code, message):
    path = tmp_path / "deep.jsonl"
    path.write_text("[" * 100_000 + "\n")
    result = sandbox.run([*command.split(), str(path)])
    assert (result.code, message in result.err) == (code, True)


def test_gzip_that_unpacks_beyond_the_limit_is_refused(sandbox, tmp_path, monkeypatch):
    monkeypatch.setattr(runs, "_UNPACKED_BYTES_ALLOWED", 1 << 20)
    path = tmp_path / "big.jsonl.gz"
    path.write_bytes(gzip.compress(bytes(3 << 20)))
    result = sandbox.run(["export", str(path)])
    assert result.code == NO_MATCH
    assert "unpacks to more than 1 MiB" in result.err


@pytest.mark.parametrize(
    ("command", "code"),
    [("replay", NO_MATCH), ("why --run", NO_MATCH), ("check history", USAGE)],
)
def test_huge_file_is_refused(sandbox, huge_file, command, code):
    result = sandbox.run([*command.split(), str(huge_file)])
    assert (result.code, "is larger than" in result.err) == (code, True)


def test_endless_line_for_sh_is_refused(sandbox, huge_file):
    with huge_file.open() as file:
        result = sandbox.run("sh", stdin=file)
    assert (result.code, "a line of the input" in result.err) == (USAGE, True)


def test_huge_compare_script_is_refused(huge_file):
    with pytest.raises(LabError, match="is larger than 16 MiB"):
        read_script(huge_file)


def test_limit_also_holds_for_a_file_that_has_no_size(tmp_path, monkeypatch):
    path = tmp_path / "pipe"
    path.touch()
    no_size = path.stat()
    path.write_bytes(b"12345")
    with monkeypatch.context() as patch:
        patch.setattr(type(path), "stat", lambda _path: no_size)
        assert read_limited(path, 5, "run.hint") == b"12345"
        with pytest.raises(LabError):
            read_limited(path, 4, "run.hint")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "gbk"])
def test_compare_script_is_read_as_windows_saves_it(tmp_path, encoding):
    path = tmp_path / "script.txt"
    path.write_bytes("create /a 无花果\r\n".encode(encoding))
    assert list(read_script(path)) == ["1: create /a 无花果"]


def test_real_recording_opens_whatever_its_size(sandbox, tmp_path, monkeypatch):
    monkeypatch.setattr(runs, "_UNPACKED_BYTES_ALLOWED", 0)
    events = (sandbox.folder / "n1" / "events.jsonl").read_bytes()
    path = tmp_path / "run.jsonl.gz"
    path.write_bytes(gzip.compress(events))
    assert len(runs.load(path).records) == len(events.splitlines())


def test_argument_that_is_not_utf8_is_refused(sandbox):
    result = sandbox.run(["do", f"create /a {GBK_CHARACTER}"])
    assert result.code == USAGE
    assert "not UTF-8" in result.err


def test_existing_folder_may_have_a_name_that_is_not_utf8(monkeypatch):
    monkeypatch.setattr("os.path.lexists", lambda name: name == GBK_CHARACTER)
    monkeypatch.setattr("os.sep", "/")
    pattern = f"{GBK_CHARACTER}/zoo*.cfg"
    assert parse(["up", "--config", pattern]).values["config"] == pattern


class ClosedPipe(io.StringIO):
    def write(self, _text):
        raise BrokenPipeError(errno.EPIPE, "Broken pipe")


@pytest.mark.parametrize("line", ["--help", "kill --help", "help --all"])
def test_help_into_a_closed_pipe_is_no_error(sandbox, line):
    assert sandbox.run(line, out=ClosedPipe()).code == DONE
