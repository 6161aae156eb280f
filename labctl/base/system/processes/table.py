"""Inspects and controls processes on Linux, macOS and Windows, using psutil.

A process that exists but cannot be inspected raises LabError; treating it as gone could
delete data that it still uses. Acting on a process that is gone does nothing; acting on
another user's process raises PermissionError.
"""

import os
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import psutil

from labctl.base.errors import ENVIRONMENT, LabError

if sys.platform == "win32":
    from node.system import windows

_KERNEL = (0, 2)  # the parents of Linux's kernel threads, which have no command line
_DELETED = " (deleted)"  # Linux appends this to the name of a deleted folder
_READ_ATTEMPTS = 20
_POLL_S = 0.05
_EXIT_TIMEOUT_S = 30


def find(pid: int) -> str | None:
    """Return a process's command line; "" while it is exiting, None if it is gone."""
    _check_proc_visible()
    for _ in range(_READ_ATTEMPTS):
        if not psutil.pid_exists(pid):
            return None
        try:
            return _read_command_line(psutil.Process(pid))
        except psutil.ZombieProcess:
            return None
        except psutil.NoSuchProcess:
            if not psutil.pid_exists(pid):
                return None
        except (psutil.AccessDenied, OSError):
            pass
        time.sleep(_POLL_S)  # macOS and Windows hide one that is starting or exiting
    raise LabError.of("process.unseen", ENVIRONMENT, pid=pid)


def all_processes() -> Iterator[tuple[int, str]]:
    """Yield pid and command line of every process that we may inspect."""
    _check_proc_visible()
    for pid in psutil.pids():
        with suppress(psutil.Error, OSError):
            yield pid, " ".join(psutil.Process(pid).cmdline())


def start_time(pid: int) -> str:
    """Return a process's start time, used to detect pid reuse."""
    with suppress(psutil.Error, OSError):
        if sys.platform == "linux":  # in ticks since boot: the clock may be set
            booted = psutil.boot_time()  # first, since psutil caches it
            since_boot_s = psutil.Process(pid).create_time() - booted
            return str(round(since_boot_s * os.sysconf("SC_CLK_TCK")))
        return str(psutil.Process(pid).create_time())
    return ""


def has_exited(pid: int) -> bool:
    """Return whether a process is gone, or only waits for its parent to notice."""
    with suppress(psutil.Error, OSError):
        process = psutil.Process(pid)
        if process.status() != psutil.STATUS_ZOMBIE:
            return False
        return process.num_threads() <= 1  # Linux says zombie once the first has ended
    return True


def cpu_seconds(pid: int) -> float:
    """Return the processor time that a process has used; 0 if that is hidden."""
    with suppress(psutil.Error, OSError):
        times = psutil.Process(pid).cpu_times()
        return times.user + times.system
    return 0.0


def working_folder(pid: int) -> str:
    """Return a process's name for its working directory; "" if that is hidden."""
    with suppress(psutil.Error, OSError):
        return psutil.Process(pid).cwd().removesuffix(_DELETED)
    return ""


def runs_in(pid: int, folder: Path) -> bool:
    """Return whether `folder` is the process's working directory, or it is exiting."""
    with suppress(psutil.Error, OSError):
        if sys.platform == "linux":  # the link also leads into other mount namespaces
            return folder.samefile(f"{psutil.PROCFS_PATH}/{pid}/cwd")
        return folder.samefile(psutil.Process(pid).cwd())
    return find(pid) == ""


def runs_out_of_sight(pid: int) -> bool:
    """Return whether a process works in a folder that exists, but not for us.

    That is so in a container, or on a private mount.
    """
    if sys.platform == "linux":
        with suppress(OSError):
            folder = Path(f"{psutil.PROCFS_PATH}/{pid}/cwd").readlink()
            return not folder.name.endswith(_DELETED) and not runs_in(pid, folder)
    return False


def has_open(pid: int, path: Path) -> bool:
    """Return whether a process has this file open."""
    with suppress(psutil.Error, OSError):
        files = (Path(file.path) for file in psutil.Process(pid).open_files())
        return any(file.name == path.name and file.samefile(path) for file in files)
    return False


def is_paused(pid: int) -> bool:
    """Return whether the process is suspended."""
    with suppress(psutil.Error, OSError):
        process = psutil.Process(pid)
        if sys.platform == "win32":
            return any(windows.is_suspended(thread.id) for thread in process.threads())
        return process.status() == psutil.STATUS_STOPPED
    return False


def environment_variable(pid: int, name: str) -> str:
    """Return a process's environment variable; "" if it is unset or hidden."""
    with suppress(psutil.Error, OSError):
        return psutil.Process(pid).environ().get(name, "")
    return ""


def find_listener(port: int) -> tuple[int, str] | None:
    """Return the pid and name of the process that listens on a TCP port, if visible."""
    # On Windows, psutil raises RuntimeError if it cannot read the table of sockets.
    with suppress(psutil.Error, OSError, RuntimeError):
        for pid, listening_port in _listening_sockets():
            if pid and listening_port == port:
                return pid, psutil.Process(pid).name()
    return None


def can_kill(pid: int) -> bool:
    """Return whether the process is running and we are allowed to kill it."""
    with suppress(psutil.Error, OSError):
        if sys.platform == "win32":  # signal 0 would be Ctrl-C
            return psutil.Process(pid).username() == psutil.Process().username()
        os.kill(pid, 0)
        return True
    return False


def terminate(pid: int) -> None:
    """Send SIGTERM, and resume a paused process so that it can shut down."""
    with _ignoring_exited():
        process = psutil.Process(pid)
        if sys.platform != "win32":
            process.terminate()
        elif not windows.set_stop_event(pid):
            process.kill()  # as SIGTERM does to a process without a handler
            return
        process.resume()


def kill(pid: int) -> None:
    """Kill a process with SIGKILL, or TerminateProcess on Windows."""
    with _ignoring_exited():
        psutil.Process(pid).kill()


def kill_and_wait(pid: int) -> None:
    """Kill the process, and wait until it has released its ports and files."""
    kill(pid)
    deadline = time.monotonic() + _EXIT_TIMEOUT_S
    while find(pid) is not None:
        if time.monotonic() > deadline:
            raise LabError.of("process.stuck", ENVIRONMENT, pid=pid)
        time.sleep(_POLL_S)


def pause(pid: int) -> None:
    """Suspend a process unless it is paused already; Windows counts suspensions."""
    with _ignoring_exited():
        if not is_paused(pid):
            psutil.Process(pid).suspend()


def resume(pid: int) -> None:
    """Resume a paused process."""
    with _ignoring_exited():
        psutil.Process(pid).resume()


@contextmanager
def _ignoring_exited() -> Iterator[None]:
    try:
        yield
    except psutil.NoSuchProcess:
        pass
    except psutil.AccessDenied as error:
        if error.pid and find(error.pid):  # Windows also refuses one that is exiting
            raise PermissionError(str(error)) from error


def _read_command_line(process: psutil.Process) -> str | None:
    try:
        command = " ".join(process.cmdline())
    except psutil.ZombieProcess:  # Linux says so once the first thread has ended
        return "" if psutil.LINUX and process.num_threads() > 1 else None
    except psutil.AccessDenied:  # after a reboot, a service may have a server's old id
        command = process.name()
        if "python" in command.lower():
            raise
    if not command and process.ppid() in _KERNEL:
        return None
    return command


def _listening_sockets() -> Iterator[tuple[int | None, int]]:
    """Yield pid and port of listening sockets."""
    try:
        for connection in psutil.net_connections("tcp"):
            if connection.laddr and connection.status == psutil.CONN_LISTEN:
                yield connection.pid, connection.laddr.port
    except psutil.AccessDenied:  # macOS tells only root: ask our own processes
        for process in psutil.process_iter():
            with suppress(psutil.Error, OSError):
                for own in process.net_connections("tcp"):
                    if own.status == psutil.CONN_LISTEN:
                        yield process.pid, own.laddr.port


def _check_proc_visible() -> None:
    """Raise LabError if /proc is missing, or shows another container's processes."""
    if sys.platform == "linux":
        with suppress(OSError):
            if os.readlink(f"{psutil.PROCFS_PATH}/self") == str(os.getpid()):  # noqa: PTH115
                return
        raise LabError.of("process.unseen.all", ENVIRONMENT, hint="process.unseen.proc")
