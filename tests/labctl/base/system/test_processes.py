"""The process table: finding, pausing and stopping processes."""

import json
import os
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace

import psutil
import pytest

from labctl.base.console.console import Console
from labctl.base.errors import ENVIRONMENT, LabError
from labctl.base.i18n.text import Text
from labctl.base.system.processes import local, table
from labctl.base.system.processes.spawn import spawn
from labctl.core.config.topology import LabSpec, plan, save
from labctl.core.files.home import lab_folder
from labctl.core.operations.down import down
from node.system.folder_lock import take
from tools.harness.waiting import wait_for

LINUX_ONLY = pytest.mark.skipif(sys.platform != "linux", reason="/proc is Linux's")


@pytest.fixture
def child() -> Iterator[subprocess.Popen[bytes]]:
    words = [sys.executable, "-c", "import sys; sys.stdin.read()", "a b", "zoo.cfg"]
    with spawn(words, stdin=subprocess.PIPE) as process:
        yield process
        process.kill()


def raise_access_denied(*_):
    raise psutil.AccessDenied


def test_process_is_identified_by_command_line_and_start_time(child):
    command = wait_for(lambda: table.find(child.pid), "its command line shows")
    assert command.endswith("a b zoo.cfg")
    assert local.is_alive(child.pid, local.start_time(child.pid))
    assert not local.is_alive(child.pid, "another day"), "its id is another's by now"


@LINUX_ONLY
def test_process_start_time_matches_the_proc_stat_field(child):
    columns = Path(f"/proc/{child.pid}/stat").read_text().rpartition(")")[2].split()
    assert local.start_time(child.pid) == columns[19]


def test_one_resume_undoes_any_number_of_pauses(child):
    table.pause(child.pid)
    wait_for(lambda: table.is_paused(child.pid), "it stands still")
    table.pause(child.pid)
    table.resume(child.pid)
    wait_for(lambda: not table.is_paused(child.pid), "it goes on")


def test_unreaped_process_counts_as_exited(child):
    table.kill(child.pid)
    wait_for(lambda: table.find(child.pid) is None, "it has ended")
    assert not local.is_alive(child.pid)
    child.wait()
    table.kill(child.pid)  # there is nothing to do


@LINUX_ONLY
@pytest.mark.parametrize("proc", ["unmounted", "of another container"])
def test_unreadable_proc_is_an_error_instead_of_a_missing_process(
    tmp_path, monkeypatch, proc
):
    if proc != "unmounted":
        (tmp_path / "self").symlink_to("0")
    monkeypatch.setattr(psutil, "PROCFS_PATH", str(tmp_path))
    assert local.is_alive(os.getppid())
    for probe in (lambda: table.find(os.getppid()), lambda: list(local.nodes())):
        with pytest.raises(LabError) as raised:
            probe()
        assert raised.value.code == ENVIRONMENT
        assert raised.value.hint == Text("process.unseen.proc")


def test_unreadable_command_line_is_an_error_only_for_python_processes(
    monkeypatch, child
):
    monkeypatch.setattr(psutil.Process, "cmdline", raise_access_denied)
    monkeypatch.setattr(psutil.Process, "name", lambda _: "svchost.exe")
    assert table.find(child.pid) == "svchost.exe"
    monkeypatch.setattr(psutil.Process, "name", lambda _: "Python")
    with pytest.raises(LabError, match=str(child.pid)):
        table.find(child.pid)


def test_process_with_an_empty_command_line_is_still_alive(monkeypatch, child):
    """An exiting process loses its command line before it releases its locks."""
    monkeypatch.setattr(psutil.Process, "cmdline", lambda _: [])
    assert local.is_alive(child.pid)


@pytest.mark.skipif(sys.platform == "win32", reason="Windows tells everybody")
def test_own_listener_is_found_without_root_privileges(monkeypatch):
    monkeypatch.setattr(psutil, "net_connections", raise_access_denied)
    with socket.create_server(("127.0.0.1", 0)) as server:
        pid, _ = table.find_listener(server.getsockname()[1])
    assert pid == os.getpid()


def test_listener_is_unknown_when_windows_cannot_list_its_sockets(monkeypatch):
    def fail(_kind):
        raise RuntimeError("GetExtendedTcpTable failed")

    monkeypatch.setattr(psutil, "net_connections", fail)
    with socket.create_server(("127.0.0.1", 0)) as server:
        assert table.find_listener(server.getsockname()[1]) is None


@LINUX_ONLY
@pytest.mark.parametrize("record", ['{"pid": %d, "boot": "b"}', "spoilt %d"])
def test_down_deletes_nothing_when_it_cannot_list_processes(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    child: subprocess.Popen[bytes],
    record: str,
) -> None:
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path))
    folder = lab_folder("x")
    save(plan(LabSpec(nodes=2), "x", "process", folder), folder)
    (folder / "n1").mkdir()
    (folder / "n1" / "run.json").write_text(record % child.pid)
    monkeypatch.setattr(psutil, "PROCFS_PATH", str(tmp_path / "nothing"))
    with pytest.raises(LabError) as raised:
        down("x", Console("en"), sure=True)
    assert raised.value.code == ENVIRONMENT
    assert json.loads((folder / "lab.json").read_text())["lab"] == "x"
    assert child.poll() is None


def test_down_keeps_a_data_dir_locked_by_another_server(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path))
    folder = lab_folder("x")
    save(plan(LabSpec(nodes=2), "x", "process", folder), folder)
    lock = folder / "n2" / "data" / "version-2" / "quorumlab.lock"
    lock.parent.mkdir(parents=True)
    lock.write_text("process 7 on elsewhere")
    with lock.open() as lock_file:
        take(lock_file.fileno())
        with pytest.raises(LabError, match="process 7 on elsewhere") as raised:
            down("x", Console("en"), sure=True)
        assert raised.value.message.params["who"] == "process 7 on elsewhere"
        assert lock.exists()
    down("x", Console("en"), sure=True)
    assert not folder.exists()


@LINUX_ONLY
@pytest.mark.parametrize("platform", ["linux", "darwin"])  # `make macos` runs on Linux
def test_process_is_alive_until_its_last_thread_exits(platform, monkeypatch):
    monkeypatch.setattr(table, "sys", SimpleNamespace(platform=platform))
    program = (
        "import ctypes, os, threading\n"
        "threading.Thread(target=os.read, args=(0, 1)).start()\n"
        "ctypes.CDLL(None).pthread_exit(0)\n"
    )
    command = [sys.executable, "-c", program]
    with subprocess.Popen(command, stdin=subprocess.PIPE) as child:
        state = psutil.Process(child.pid).status
        wait_for(lambda: state() == psutil.STATUS_ZOMBIE, "its first thread ends")
        assert table.find(child.pid) == ""
        child.kill()
        wait_for(lambda: table.find(child.pid) is None, "its last thread ends")
