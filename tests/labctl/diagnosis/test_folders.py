"""Inputs of `doctor` and `read_logs`: data directories, stdin and rotated logs."""

import io
import json
import struct
import sys
from collections.abc import Mapping
from pathlib import Path

import pytest

from labctl.core.execution.sandbox import Sandbox
from labctl.diagnosis.doctor import data_folder, report
from labctl.diagnosis.doctor.finding import FINE, FIX
from labctl.diagnosis.logs import sources
from labctl.diagnosis.logs.entry import LogEntry
from labctl.diagnosis.logs.findings import find
from labctl.diagnosis.logs.report import read_files
from node.__main__ import main

LOG = struct.pack(">4siq", b"ZKLG", 2, 0)
SNAPSHOT_HEADER = struct.pack(">4siq", b"ZKSN", 2, -1)
HEALTHY_FILES: Mapping[str, bytes] = {
    "myid": b"1\n",
    "version-2/acceptedEpoch": b"2",
    "version-2/currentEpoch": b"2",
    "version-2/log.100000001": LOG,
    "version-2/log.200000001": LOG,
    "version-2/snapshot.100000000": SNAPSHOT_HEADER,
}
CORRUPTIONS: tuple[tuple[str, Mapping[str, bytes | None]], ...] = (
    ("data-good", {}),
    ("data-log-empty", {"version-2/log.200000002": b""}),
    ("data-log-empty", {"version-2/log.200000002": LOG[:9]}),
    ("data-log-short", {"version-2/log.100000001": b""}),
    ("data-magic", {"version-2/log.200000001": b"x" * 40}),
    ("data-no-snapshot", {"version-2/snapshot.100000000": None}),
    ("data-snapshot-bad", {"version-2/snapshot.200000005": b""}),
    ("data-epoch-order", {"version-2/acceptedEpoch": b"1"}),
    ("data-epoch-behind", {"version-2/log.500000001": LOG}),
    ("data-epoch-text", {"version-2/currentEpoch": b"two"}),
    ("data-no-my-id", {"myid": None}),
    ("my-id-text", {"myid": b"zk-1"}),
    (
        "data-many",
        {f"version-2/snapshot.1000000{n:02x}": SNAPSHOT_HEADER for n in range(40)},
    ),
)


def write_files(folder: Path, files: Mapping[str, bytes | None]) -> Path:
    for name, content in files.items():
        if content is not None:
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_bytes(content)
    return folder


@pytest.mark.parametrize(("key", "change"), CORRUPTIONS)
def test_data_dir_is_examined_without_modification(
    tmp_path: Path, key: str, change: Mapping[str, bytes | None]
) -> None:
    folder = write_files(tmp_path, {**HEALTHY_FILES, **change})
    before = file_metadata(folder)
    finding_keys = {finding.key for finding in data_folder.check_data_folder(folder)}
    assert key in finding_keys
    assert ("data-good" in finding_keys) == (key in ("data-good", *_MILD_FINDINGS))
    assert file_metadata(folder) == before


def file_metadata(folder: Path) -> dict[str, tuple[object, ...]]:
    """Return the metadata of every file, except its access time."""
    return {
        str(path): (
            (seen := path.stat()).st_mode,
            seen.st_ino,
            seen.st_mtime_ns,
            path.read_bytes() if path.is_file() else b"",
        )
        for path in folder.rglob("*")
    }


_MILD_FINDINGS = ("data-no-my-id", "data-snapshot-bad", "data-many")  # to be considered


def test_mixed_directory_is_searched_for_configs_and_data(tmp_path: Path) -> None:
    write_files(tmp_path / "srv/zk1", {**HEALTHY_FILES, "version-2/log.200000002": b""})
    cfg = b"tickTime=2000\ndataDir=/srv\nclientPort=2181\nsynclimit=5\n"
    compose = b"services: {a: {image: zookeeper:3.9}, b: {image: zookeeper:3.9}}\n"
    other_yaml = b"name: some pipeline\n"
    files = {
        "zoo.cfg": cfg,
        "docker-compose.yml": compose,
        "ci.yml": other_yaml,
        "x.bin": b"z",
    }
    write_files(tmp_path, files)
    finding_keys = {
        finding.key
        for finding in report.check_files([tmp_path], lambda _: ["192.0.2.1"])
    }
    assert {"data-log-empty", "typo", "c-no-servers"} <= finding_keys


def test_config_is_read_from_standard_input(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    class FakeStdin:
        buffer = io.BytesIO(b"tickTime=2000\ndataDir=/srv/zk\nclientport=2181\n")

    monkeypatch.setattr(sys, "stdin", FakeStdin)
    findings = report.check_files([Path("-")], lambda _: ["192.0.2.1"])
    assert "typo" in {finding.key for finding in findings}
    assert all(finding.severity != FINE for finding in findings)


def test_dynamic_file_and_myid_are_checked_with_their_zoo_cfg(tmp_path: Path) -> None:
    cfg = b"tickTime=2000\ndataDir=/srv/zk\ndynamicConfigFile=/etc/z.cfg.dynamic\n"
    cfg += b"initLimit=10\nsyncLimit=5\nautopurge.purgeInterval=1\n"
    lines = b"".join(b"server.%d=z%d:2888:3888;2181\n" % (n, n) for n in (1, 2, 3))
    files = {"z.cfg": cfg, "z.cfg.dynamic": lines, "myid": b"2\n"}
    paths = [write_files(tmp_path, files) / name for name in files]
    all_findings = report.check_files(paths, lambda _: ["192.0.2.1"])
    assert all_findings == report.check_files(paths[:1], lambda _: ["192.0.2.1"])
    assert all(finding.severity != FIX for finding in all_findings)
    (tmp_path / "myid").write_bytes(b"two\n")
    findings = report.check_files(paths[1:], lambda _: ["192.0.2.1"])
    assert [finding.key for finding in findings if finding.key != "unread"] == [
        "my-id-text"
    ]


# --- logs of several files --------------------------------------------------------

LINE_TEMPLATE = (
    "2024-02-11 08:{m:02}:00,000 [myid:1] - INFO  [main:QuorumPeer@1] - LOOKING\n"
)


def read_logs(
    folder: Path, minute_ranges: Mapping[str, tuple[int, int]]
) -> list[LogEntry]:
    for name, (first, last) in minute_ranges.items():
        text = "".join(LINE_TEMPLATE.format(m=minute) for minute in range(first, last))
        (folder / name).write_text(text)
    return read_files([str(folder / name) for name in minute_ranges])


def test_consecutive_rotated_logs_count_as_one_server(tmp_path: Path) -> None:
    reads = read_logs(tmp_path, {"zookeeper.log.1": (0, 10), "zookeeper.log": (10, 20)})
    assert "one-myid" not in {finding.key for finding in find(reads)}


def test_overlapping_logs_with_one_myid_count_as_two_servers(tmp_path: Path) -> None:
    reads = read_logs(tmp_path, {"a.log": (0, 10), "b.log": (3, 12)})
    (result,) = [finding for finding in find(reads) if finding.key == "one-myid"]
    assert dict(result.params)["hosts"] == "a.log, b.log"
    assert {entry.host for entry in reads} == {"a.log", "b.log"}


def test_only_log_files_are_read_from_a_directory(tmp_path: Path) -> None:
    read_logs(tmp_path, {"zookeeper.log.1": (0, 10), "zookeeper.log": (10, 20)})
    (tmp_path / "zoo.cfg").write_text("tickTime=2000\n")
    assert len(read_files([str(tmp_path)])) == 20


def test_dropped_lines_are_reported_and_line_numbers_are_kept(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sources, "LINES_MAX", 5)
    path = tmp_path / "zookeeper.log"
    path.write_text("".join(LINE_TEMPLATE.format(m=minute) for minute in range(20)))
    reads = read_files([str(path)])
    assert [entry.line.number for entry in reads] == [16, 17, 18, 19, 20]
    assert "15 older ones left out" in omissions(path)


def omissions(path: Path) -> str:
    """Return what `read` leaves out, which its text and its JSON must both say."""
    with Sandbox() as sandbox:
        printed = sandbox.run(["read", str(path)]).out
        document = json.loads(sandbox.run(["read", str(path), "--json"]).out)
    (omission,) = document["not_read"]
    assert "".join(omission.split()) in "".join(printed.split())
    return str(omission)


def test_logs_past_the_limit_of_a_folder_are_reported(tmp_path, monkeypatch):
    monkeypatch.setattr(sources, "_FILES_MAX", 2)
    read_logs(tmp_path, {"a.log": (0, 2), "b.log": (2, 4), "c.log": (4, 6)})
    assert f"left out from {tmp_path / 'c.log'} on" in omissions(tmp_path)


def test_folders_that_are_too_deep_are_reported(tmp_path):
    (tmp_path / "a/b/c/d/e").mkdir(parents=True)
    read_logs(tmp_path, {"a.log": (0, 2), "a/b/c/d/e/b.log": (2, 4)})
    assert f"inside {tmp_path / 'a/b/c/d'} are too deep" in omissions(tmp_path)


def test_node_help_prints_its_usage(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(sys, "argv", ["node", "--help"])
    main()
    assert "Usage: python -m node configfile" in capsys.readouterr().out
