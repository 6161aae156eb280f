"""A setting that fails only while the server is built gives a one-line error."""

import asyncio
import gc
from pathlib import Path

import pytest

from node.__main__ import EXIT_CONFIG, open_event_log, serve
from node.config.config import load_config


@pytest.mark.parametrize(
    ("line", "output"),
    [
        ("autopurge.snapRetainCount=all", "must be a number, not 'all'"),
        (
            "autopurge.purgeInterval=1w",
            "must be a number of hours, or end in ms, s, m, h or d, not '1w'",
        ),
        ("snapCount=", "must be a number, not ''"),
        ("snapCount=1_000", "must be a number, not '1_000'"),
        ("snapCount=3000000000", "must be at most 2147483647, not 3000000000"),
        ("znode.container.maxPerMinute=0", "must be at least 1, not 0"),
        ("jute.maxbuffer=-1", "must be at least 1024, not -1"),
        ("jute.maxbuffer=10", "must be at least 1024, not 10"),
        ("preAllocSize=-1", "must be at least 0, not -1"),
        ("globalOutstandingLimit=-1", "must be at least 0, not -1"),
        ("fastleader.minNotificationInterval=0", "must be at least 1, not 0"),
        ("snapshotSizeFactor=nan", "must be a number, not 'nan'"),
        ("admin.serverPort=99999", "99999 is out of range 0..65535"),
        ("extendedTypesEnabled=perhaps", "must be true or false"),
    ],
)
def test_invalid_setting_exits_with_its_file_and_line(
    line: str, output: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    path = tmp_path / "zoo.cfg"
    path.write_text(f"dataDir={tmp_path}/data\nclientPort=0\n{line}\n")
    config = load_config(str(path))
    try:
        assert asyncio.run(serve(config, open_event_log(config))) == EXIT_CONFIG
    finally:
        gc.enable()
    key = line.partition("=")[0]
    assert capsys.readouterr().err == f"{path}:3: {key} {output}\n"
