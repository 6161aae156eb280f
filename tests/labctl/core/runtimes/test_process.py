"""The process runtime: starting nodes, identifying them and tailing their files."""

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest

from labctl.base.errors import LabError
from labctl.base.system.ports import describe_listener, is_port_in_use
from labctl.base.system.processes import table
from labctl.core.config.topology import LabSpec, plan
from labctl.core.files.lock import locked
from labctl.core.runtimes.base import DOWN, PAUSED, UP, NodeRun
from labctl.core.runtimes.files import FileTail, last_lines
from labctl.core.runtimes.process import ProcessRuntime, launch
from tools.harness.waiting import wait_for

# The runtime needs only this from a node: a line on stdout, a nonce, a process.
# A handler with `signal.pause()` would miss a signal that arrives just before the call.
_FAKE_NODE_SOURCE = (
    "import os, signal\n"
    "signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])\n"
    "print('started', os.environ['QUORUMLAB_BOOT'], flush=True)\n"
    "signal.sigwait([signal.SIGTERM])\n"
)


@pytest.fixture
def runtime(tmp_path: Path) -> Iterator[ProcessRuntime]:
    lab = plan(LabSpec(nodes=1, base_port=21900), "x", "process", tmp_path)
    fake_script = tmp_path / "fake.py"
    fake_script.write_text(_FAKE_NODE_SOURCE)
    command = (sys.executable, str(fake_script), "-m", "node")
    runtime = ProcessRuntime(lab, tmp_path)
    runtime.launcher = partial(launch, command=command)
    for _ in runtime.create():
        pass
    yield runtime
    runtime.send_signal(1, "KILL")
    for child in runtime.children.values():
        assert isinstance(child, subprocess.Popen)
        child.wait(timeout=60)


def wait_until(condition: str, runtime: ProcessRuntime) -> None:
    """Wait for a condition of the process: up, down or paused."""
    run = lambda: runtime.process_state(1)  # noqa: E731
    wait_for(lambda: run().condition == condition, f"it is {condition}", run)


def started(runtime: ProcessRuntime) -> None:
    """Start the node, and wait until it is ready for SIGTERM."""
    _, tail = runtime.log(1, last=0)
    runtime.start(1)
    wait_for(tail.read, "it says that it has started")
    tail.close()


def test_node_runs_in_its_own_os_session_with_a_boot_id(
    runtime: ProcessRuntime,
) -> None:
    started(runtime)
    run = runtime.process_state(1)
    assert run.condition == UP
    assert os.getsid(run.pid) == run.pid != os.getsid(0)
    assert runtime.log(1, last=1)[0] == [f"started {run.boot}"]


def test_second_runtime_instance_controls_the_same_process(
    runtime: ProcessRuntime,
) -> None:
    started(runtime)
    other = ProcessRuntime(runtime.topology, runtime.folder)
    assert other.process_state(1) == runtime.process_state(1)
    other.send_signal(1, "STOP")
    wait_until(PAUSED, runtime)
    other.send_signal(1, "CONT")
    wait_until(UP, runtime)
    other.send_signal(1, "TERM")
    wait_until(DOWN, runtime)
    assert other.process_state(1).condition == DOWN
    assert runtime.process_state(1).exit_code == 0


def test_paused_node_can_be_terminated(runtime: ProcessRuntime) -> None:
    started(runtime)
    runtime.send_signal(1, "STOP")
    wait_until(PAUSED, runtime)
    runtime.send_signal(1, "TERM")
    wait_until(DOWN, runtime)


def test_each_start_gets_a_new_boot_id(runtime: ProcessRuntime) -> None:
    started(runtime)
    first_boot_id = runtime.process_state(1).boot
    runtime.send_signal(1, "KILL")
    wait_until(DOWN, runtime)
    started(runtime)
    assert runtime.process_state(1).boot != first_boot_id


def test_process_with_a_reused_pid_is_not_signalled(
    runtime: ProcessRuntime,
) -> None:
    idle_command = [sys.executable, "-c", "input()"]
    with subprocess.Popen(idle_command, stdin=subprocess.PIPE) as p:
        wait_for(lambda: table.find(p.pid), "its command line shows")
        run = runtime.folder / "n1" / "run.json"
        run.write_text(f'{{"pid": {p.pid}, "boot": "old"}}')
        assert runtime.process_state(1).condition == DOWN
        runtime.send_signal(1, "KILL")
        runtime.send_signal(1, "TERM")
        assert p.poll() is None
        p.communicate(b"\n")
    assert p.returncode == 0


@pytest.mark.parametrize("text", ["", "{}", "[]", "null", '{"pid": "x", "boot": 1}'])
def test_corrupt_run_file_means_node_down(runtime: ProcessRuntime, text: str) -> None:
    (runtime.folder / "n1" / "run.json").write_text(text)
    assert runtime.process_state(1).condition == DOWN


def test_file_tail_returns_only_complete_lines(tmp_path: Path) -> None:
    path = tmp_path / "log"
    tail = FileTail(path)
    assert tail.read() == []
    with path.open("a") as file:
        file.write("one\ntw")
        file.flush()
        assert tail.read() == ["one"]
        file.write("o\n")
        file.flush()
        assert tail.read() == ["two"]
    tail.close()
    late_tail = FileTail(path)
    assert late_tail.read() == []
    late_tail.close()


def test_file_tail_resumes_at_the_offset_returned_by_last_lines(tmp_path: Path) -> None:
    path = tmp_path / "log"
    path.write_text("".join(f"line {number}\n" for number in range(1000)) + "half")
    lines, offset = last_lines(path, 2)
    assert lines == ["line 998", "line 999"]
    tail = FileTail(path, at=offset)
    with path.open("a") as file:
        file.write(" done\n")
    assert tail.read() == ["half done"]
    tail.close()
    assert last_lines(tmp_path / "none", 5) == ([], 0)


def test_process_holding_a_port_is_identified(tmp_path: Path) -> None:
    code = (
        "import socket, sys\n"
        "s = socket.socket(); s.bind(('127.0.0.1', 0)); s.listen()\n"
        "print(s.getsockname()[1], flush=True); sys.stdin.read()\n"
    )
    with subprocess.Popen(
        [sys.executable, "-c", code],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        cwd=tmp_path,
    ) as port_holder:
        assert port_holder.stdout is not None
        port = int(port_holder.stdout.readline())
        assert is_port_in_use(port)
        if Path("/proc/net/tcp").exists():
            assert describe_listener(port).startswith(f"pid {port_holder.pid} (")
        port_holder.communicate("")
    assert not is_port_in_use(port)
    assert describe_listener(port) == ""


def test_lock_conflict_reports_the_holder(tmp_path: Path) -> None:
    with locked(tmp_path / "x", "up"):
        with pytest.raises(LabError) as raised, locked(tmp_path / "x", "kill"):
            pytest.fail("two hold the lock")
        assert raised.value.code == 5
        assert raised.value.message.params["pid"] == os.getpid()
        assert raised.value.message.params["verb"] == "up"
    with locked(tmp_path / "x", "kill") as lock:
        lock.path.unlink()
    with locked(tmp_path / "x", "up"):
        pass


def test_released_lock_can_be_taken_by_another_command(tmp_path: Path) -> None:
    with locked(tmp_path / "x", "pause") as lock:
        lock.release()
        with locked(tmp_path / "x", "heal"):
            lock.release()  # a second time does nothing: the lock is the other's
            with pytest.raises(LabError), locked(tmp_path / "x", "kill"):
                pytest.fail("two hold the lock")


def test_stale_lock_file_does_not_block(tmp_path: Path) -> None:
    (tmp_path / ".x.lock").write_text('{"pid": 1, "verb": "up", "since": 0}')
    with locked(tmp_path / "x", "down"):
        pass


def test_node_is_found_by_boot_id_if_its_pid_was_never_written(
    tmp_path: Path,
) -> None:
    lab = plan(LabSpec(nodes=1, base_port=21900), "x", "process", tmp_path)
    package = tmp_path / "n1" / "node"  # found first: a node runs in its folder
    package.mkdir(parents=True)
    (package / "__init__.py").touch()
    (package / "__main__.py").write_text(_FAKE_NODE_SOURCE)
    starting_runtime = ProcessRuntime(lab, tmp_path)
    for _ in starting_runtime.create():
        pass
    started(starting_runtime)
    child = starting_runtime.children[1]
    assert isinstance(child, subprocess.Popen)
    record = tmp_path / "n1" / "run.json"
    run_file = json.loads(record.read_text())
    try:
        record.write_text(json.dumps({**run_file, "pid": 0}))
        other = ProcessRuntime(lab, tmp_path)
        expected = NodeRun(UP, run_file["boot"], child.pid, code=run_file["code"])
        assert other.process_state(1) == expected
        record.write_text(json.dumps({"pid": 0, "boot": "of-another"}))
        run = other.process_state(1)  # it now counts as started by hand
        assert (run.pid, run.boot) == (child.pid, "")
    finally:
        child.kill()
        child.wait(timeout=60)


def test_last_lines_handles_long_lines(tmp_path):
    lines = [letter * 5000 for letter in "abc"]
    path = tmp_path / "node.log"
    path.write_bytes("\n".join([*lines, "half"]).encode())
    assert last_lines(path, 2) == (lines[1:], 15003)


def test_an_interrupt_while_locking_releases_the_lock(tmp_path, monkeypatch):
    from labctl.core.files import lock

    def lock_then_interrupt(descriptor):
        real_take(descriptor)
        raise KeyboardInterrupt

    real_take = lock.take
    folder = tmp_path / "lab"
    with monkeypatch.context() as patch:
        patch.setattr(lock, "take", lock_then_interrupt)
        with pytest.raises(KeyboardInterrupt) as excinfo, lock.locked(folder, "kill"):
            pass
    assert excinfo.tb is not None  # its frames still refer to the lock file
    assert lock.lock_holder(tmp_path / ".lab.lock") == ""
