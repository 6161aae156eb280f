"""Snapshots that Java compressed are read: gz and snappy."""

import shutil
import zlib
from pathlib import Path

import pytest

from node.shell.files import Files
from node.storage.disk import StorageError
from node.storage.purge import plan_purge
from node.storage.recovery import recover
from node.storage.snapshot import (
    load_file,
    snapshot_names,
    snapshots_newer_than,
    zxid_in,
)
from tests.interop.test_mixed import dump_tree
from tests.vectors.load import COMPRESSED_DIR
from tools.harness.ensemble import Ensemble, ours
from tools.harness.java import java
from tools.harness.kazoos import connected

RECORDED_FILES = sorted(path.name for path in COMPRESSED_DIR.iterdir())


@pytest.mark.parametrize("name", RECORDED_FILES)
def test_recorded_snapshot_of_each_compression_format_is_read(name: str) -> None:
    tree = load_file((COMPRESSED_DIR / name).read_bytes(), name)
    count = sum(path.startswith("/compressed-") for path in tree.nodes)
    assert count > 10
    for number in range(count):
        data = b"again and again " * number
        assert tree.nodes[f"/compressed-{number}"].data == data


@pytest.mark.parametrize("name", RECORDED_FILES)
def test_truncated_compressed_snapshot_is_skipped(name: str, tmp_path: Path) -> None:
    data = (COMPRESSED_DIR / name).read_bytes()
    for cut in (8, len(data) // 2, len(data) - 1):
        with pytest.raises(StorageError, match=name):
            load_file(data[:cut], name)
    shutil.copy(COMPRESSED_DIR / name, tmp_path)
    newer_snapshot_name = f"snapshot.200000000{Path(name).suffix}"
    (tmp_path / newer_snapshot_name).write_bytes(data[:-1])
    files = Files(tmp_path)
    assert recover(files, files).snapshot_zxid == zxid_in(name)


def test_compressed_snapshot_names_are_recognized() -> None:
    names = ["snapshot.5", "snapshot.9.gz", "snapshot.a.snappy", "snapshot.b.gz.tmp"]
    assert snapshot_names(names) == ["snapshot.a.snappy", "snapshot.9.gz", "snapshot.5"]
    assert snapshots_newer_than(names, 5) == ["snapshot.a.snappy", "snapshot.9.gz"]
    assert plan_purge([*names, "snapshot.3.gz"], 3).snapshots == ["snapshot.3.gz"]


@pytest.mark.interop
@pytest.mark.slow
@pytest.mark.full(in_system=["snappy"])
@pytest.mark.parametrize("method", ["gz", "snappy"])
def test_our_server_starts_from_java_compressed_snapshots(
    method: str, tmp_path: Path
) -> None:
    settings = {"snapCount": 100, "snapshot.compression.method": method}
    with Ensemble(tmp_path, [java] * 3, settings=settings) as servers:
        servers.start()
        with connected(servers.hosts) as client:
            for number in range(250):
                noise = zlib.compress(b"%d" % number) * (number % 9)
                client.create(f"/compressed-{number}", noise + b"x" * 40 * number)
            before = dump_tree(servers.leader())
            for server in servers.servers:
                server.kill()
                server.launcher = ours
            names = snapshot_names([path.name for path in servers[1].data.iterdir()])
            assert {Path(name).suffix for name in names} == {f".{method}"}
            assert zxid_in(names[0]), "written after the start"
            servers.start()
        assert dump_tree(servers.leader()) == before
