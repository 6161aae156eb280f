"""Failing and full disks stop the node with a clear error, and lose nothing."""

import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from labctl.core.clients.history import History
from tests.torture import figures
from tests.torture.verdict import (
    WRITES_MIN,
    check_against_logs,
    delete_server_files,
    merged_history,
    settle,
)
from tests.torture.workload import Workload, endpoints, read_all_znodes
from tools.harness.ensemble import Ensemble, Launcher, Server, ours

pytestmark = [pytest.mark.torture, pytest.mark.usefixtures("each_interpreter")]

FAILURE_COUNT = 20
DISK_FAILURE_EXIT_CODE = 10
VICTIM_SID = 3
SMALL_DISK_KB = 768
SETTINGS: dict[str, object] = {"preAllocSize": 64, "snapCount": 100_000}


def failing_fsync_launcher(failing_call: int) -> Launcher:
    """Return a launcher for a node whose `failing_call`-th fdatasync call fails."""
    rules = [
        "-e",
        "trace=fdatasync",
        "-e",
        f"inject=fdatasync:error=EIO:when={failing_call}",
    ]
    strace_command = ["strace", "-D", "-f", "-qq", "-o", "/dev/null", "--seccomp-bpf"]
    return lambda config: [*strace_command, *rules, *ours(config)]


def size_limit_launcher(config: Path) -> list[str]:
    """Run a node with a limit on its file size."""
    return ["prlimit", f"--fsize={SMALL_DISK_KB * 1024 // 2}", *ours(config)]


@pytest.mark.skipif(shutil.which("strace") is None, reason="strace is not installed")
def test_twenty_failing_fsyncs_end_the_node_and_lose_nothing(tmp_path: Path, seed: int):
    exit_codes = []
    with Ensemble(tmp_path, [ours] * 3, settings=SETTINGS) as ensemble:
        victim = ensemble[VICTIM_SID]
        ensemble.start(1, 2)
        with Workload(endpoints(ensemble), seed) as workload:
            workload.wait_acknowledged(time.monotonic())
            for failure_number in range(1, FAILURE_COUNT + 1):
                victim.launcher = failing_fsync_launcher(failure_number)
                victim.start()
                exit_codes.append(_wait_for_exit(victim, ensemble))
                workload.wait_acknowledged(time.monotonic())
                victim.launcher = ours
                victim.start()
                ensemble.wait_serving()
                workload.wait_for_more(WRITES_MIN // FAILURE_COUNT + 1)
                if failure_number < FAILURE_COUNT:
                    victim.kill()
        check_current_logs("failing fsync", workload.history, ensemble, tmp_path)
        text = victim.log().count("disk: ")
    disk_exit_count = exit_codes.count(DISK_FAILURE_EXIT_CODE)
    figures.record_figure(
        "failing fsync", "nodes that ended with code 10", disk_exit_count, FAILURE_COUNT
    )
    assert exit_codes == [DISK_FAILURE_EXIT_CODE] * FAILURE_COUNT
    assert text == FAILURE_COUNT, "each end must be explained in one line"
    figures.count("failing fsync", "ends by EIO survived", len(exit_codes))
    delete_server_files(tmp_path)


@pytest.mark.skipif(shutil.which("strace") is None, reason="strace is not installed")
def test_a_leader_whose_disk_fails_under_load_loses_nothing(tmp_path: Path, seed: int):
    with Ensemble(tmp_path, [ours] * 3, settings=SETTINGS) as ensemble:
        ensemble[1].launcher = ensemble[3].launcher = failing_fsync_launcher(600)
        victim = ensemble.start(1, 3)  # whichever wins keeps its failing disk
        ensemble.start(2)
        follower = ensemble[1 if victim.sid == 3 else 3]
        follower.kill()
        follower.launcher = ours
        ensemble.start(follower.sid)
        with Workload(endpoints(ensemble), seed) as workload:
            workload.wait_for_more(100)
            code = _wait_for_exit(victim, ensemble)
            end_s = time.monotonic()
            workload.wait_acknowledged(end_s)
            victim.launcher = ours
            victim.start()
            ensemble.wait_serving()
            workload.wait_for_more(WRITES_MIN)
        check_current_logs(
            "failing fsync of a leader", workload.history, ensemble, tmp_path
        )
    assert code == DISK_FAILURE_EXIT_CODE
    delete_server_files(tmp_path)


@contextmanager
def small_file_system(server: Server) -> Iterator[Callable[[], None]]:
    """Put a server's data on a small file system; yield a function that grows it."""
    data = server.folder / "data"
    options = f"size={SMALL_DISK_KB}k"
    myid_text = (data / "myid").read_text()
    mount_command = ["mount", "-t", "tmpfs", "-o", options, "tmpfs", str(data)]
    subprocess.run(mount_command, check=True)
    try:
        server.data.mkdir()
        (data / "myid").write_text(myid_text)

        def enlarge_file_system() -> None:
            remount_command = ["mount", "-o", "remount,size=64m", str(data)]
            subprocess.run(remount_command, check=True)

        yield enlarge_file_system
    finally:
        subprocess.run(["umount", "-l", str(data)], check=True)


@contextmanager
def file_size_limit(server: Server) -> Iterator[Callable[[], None]]:
    """Limit the size of a server's files; yield a function that lifts the limit."""
    server.launcher = size_limit_launcher

    def remove_limit() -> None:
        server.launcher = ours

    yield remove_limit


DISK_LIMITS = {"tmpfs": small_file_system, "file size limit": file_size_limit}


@pytest.mark.skipif(sys.platform != "linux", reason="a full disk is made Linux's way")
@pytest.mark.parametrize("how", DISK_LIMITS)
def test_full_disk_exits_with_one_error_line_and_loses_nothing(
    tmp_path: Path, seed: int, how: str
):
    if how == "tmpfs" and os.getuid():
        pytest.skip("only root may mount a small file system")
    with (
        Ensemble(tmp_path, [ours] * 3, settings=SETTINGS, events=False) as ensemble,
        DISK_LIMITS[how](ensemble[VICTIM_SID]) as make_room,
    ):
        victim = ensemble[VICTIM_SID]
        ensemble.start()
        with Workload(endpoints(ensemble), seed) as workload:
            code = _wait_for_exit(victim, ensemble)
            workload.wait_acknowledged(time.monotonic())
            make_room()
            victim.start()
            ensemble.wait_serving()
            workload.wait_for_more(50)
        stage = f"full disk ({how})"
        check_current_logs(stage, workload.history, ensemble, tmp_path)
        lines = [line for line in victim.log().splitlines() if "disk: " in line]
        _stop(ensemble)
    figures.record_figure(stage, "exit code", code, DISK_FAILURE_EXIT_CODE)
    assert code == DISK_FAILURE_EXIT_CODE
    assert len(lines) == 1, "one line must say why"
    delete_server_files(tmp_path)


def _wait_for_exit(victim: Server, ensemble: Ensemble) -> int:
    """Wait until a node exits by itself, and return its exit code."""
    ensemble.wait_for(lambda: not victim.running, f"{victim.sid} ends")
    assert victim.process is not None
    return int(victim.process.returncode)


def _stop(ensemble: Ensemble) -> None:
    """Kill all servers, so that their disks can be unmounted."""
    for server in ensemble.servers:
        server.kill()


def check_current_logs(
    stage: str, history: History, ensemble: Ensemble, keep_dir: Path
) -> None:
    """Check the history against the current logs, which no SNAP has replaced."""
    settle(ensemble)
    read_all_znodes(history, endpoints(ensemble))
    final_log = merged_history([server.data for server in ensemble.servers])
    check_against_logs(stage, history, final_log, keep_dir)
