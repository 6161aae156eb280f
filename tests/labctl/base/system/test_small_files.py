"""A lab's state files are read again at every look, so no change goes unseen."""

import os

from labctl.base.system.small_files import node_files, read_file
from labctl.core.config.fault_ledger import LEDGER_FILE, Entry, Ledger


def test_large_file_is_read_whole_or_from_an_offset(tmp_path):
    data = bytes(range(256)) * 1000
    (tmp_path / "file").write_bytes(data)
    assert read_file(tmp_path, "file") == data
    assert read_file(tmp_path, "file", 70_001) == data[70_001:]


def test_node_files_are_those_that_exist_in_the_order_of_their_names(tmp_path):
    for name in ("n2/myid", "n10/myid", "n1/other", "sim/myid"):
        (tmp_path / name).parent.mkdir()
        (tmp_path / name).touch()
    (tmp_path / "notes").touch()
    assert node_files(tmp_path, "myid") == ["n10/myid", "n2/myid"]
    assert node_files(tmp_path / "gone", "myid") == []


def test_change_of_the_ledger_is_seen_although_its_size_and_time_are_the_same(tmp_path):
    Ledger(tmp_path).add(Entry("f1", "pause", "", paused=(1,)))
    assert Ledger(tmp_path).get("f1").paused == (1,)
    path = tmp_path / LEDGER_FILE
    before = path.stat()
    path.write_bytes(path.read_bytes().replace(b'"f1"', b'"f2"'))
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))
    assert [entry.id for entry in Ledger(tmp_path)] == ["f2"]
