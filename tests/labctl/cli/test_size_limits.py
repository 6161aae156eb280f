"""A file past a stated limit is refused without being read whole."""

import os
import sys
import tracemalloc
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest

from labctl.base.errors import BUG, DONE, USAGE
from labctl.base.system.yaml_lines import BYTES_MAX
from labctl.core.execution.sandbox import Sandbox

FILE_BYTES = 256 << 20


@pytest.mark.parametrize(
    ("line", "name", "limit"),
    [
        ("ex lint big.yaml", "big.yaml", "256 KiB"),
        ("ex start big.yaml", "big.yaml", "256 KiB"),
        ("up -f big.yaml", "big.yaml", "256 KiB"),
        ("up --config big.cfg", "big.cfg", "4 MB"),
        ("up --config zoo.cfg", "big.dynamic", "4 MB"),
        ("up --election big.py", "big.py", "64 KB"),
        ("up --rules big.py", "big.py", "64 KB"),
        ("code check big.py", "big.py", "64 KB"),
        ("doctor big.yaml", "big.yaml", "4 MB"),
        ("grade big.sub.gz", "big.sub.gz", "4 MiB"),
        ("grade zoo.cfg --roster big.csv", "big.csv", "8 MiB"),
    ],
)
def test_huge_file_is_refused_in_little_memory(
    line, name, limit, tmp_path, monkeypatch
):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "zoo.cfg").write_text(
        "dataDir=data\ntickTime=2000\ninitLimit=10\nsyncLimit=5\n"
        "dynamicConfigFile=big.dynamic\n"
    )
    with (tmp_path / name).open("wb") as file:
        file.truncate(FILE_BYTES)
    with Sandbox() as box:
        tracemalloc.start()
        try:
            result = box.run(line)
            _, peak_bytes = tracemalloc.get_traced_memory()
        finally:
            tracemalloc.stop()
    assert result.code not in (DONE, BUG)
    assert limit in result.out + result.err
    assert peak_bytes < FILE_BYTES / 2


@pytest.mark.parametrize("line", ["config 1", "config", "restart 1", "render compose"])
def test_huge_zoo_cfg_in_a_lab_is_refused_and_the_lab_can_be_removed(
    line, tmp_path, monkeypatch
):
    monkeypatch.chdir(tmp_path)
    with Sandbox(home=tmp_path / "home") as box:
        box.run("up", mute=True)
        with (box.home / "labs/default/n1/zoo.cfg").open("r+b") as file:
            file.truncate(FILE_BYTES)
        result = box.run(line)
        assert result.code == USAGE
        assert "zoo.cfg is larger than 4 MiB" in result.err
    with Sandbox(home=tmp_path / "home") as box:
        assert box.run("down --yes").code == DONE


def fill_pipe(descriptor):
    """Write until the pipe has no reader; return how many bytes it took."""
    written = 0
    with suppress(BrokenPipeError), os.fdopen(descriptor, "wb", buffering=0) as pipe:
        while written < FILE_BYTES:
            written += pipe.write(b"#" * (1 << 16))
    return written


@pytest.mark.skipif(sys.platform == "win32", reason="a pipe has no path")
@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("up -f", "256 KiB"),
        ("up --config", "larger than 4 MB"),
        ("up --rules", "64 KB"),
        ("code check", "64 KB"),
        ("doctor", "larger than 4 MB"),
        ("grade ada.sub.gz --roster", "8 MiB"),
    ],
)
def test_pipe_is_refused_before_its_end(line, message, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "ada.sub.gz").touch()
    reader, writer = os.pipe()
    with ThreadPoolExecutor() as pool, os.fdopen(reader, "rb"), Sandbox() as box:
        written = pool.submit(fill_pipe, writer)
        result = box.run(f"{line} /dev/fd/{reader}")
    assert result.code not in (DONE, BUG)
    assert message in result.out + result.err
    assert written.result() < FILE_BYTES / 2


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-32"])
def test_yaml_within_the_limit_is_read_to_its_end_in_any_encoding(encoding, tmp_path):
    path = tmp_path / "lab.yaml"
    path.write_text("#" + "注" * (BYTES_MAX - 20) + "\nnodes: [\n", encoding=encoding)
    with Sandbox() as box:
        assert "lab.yaml:3:" in box.run(["up", "-f", str(path)]).err
