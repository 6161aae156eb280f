"""Windows API calls for which the standard library has no suitable wrapper."""

import ctypes
import msvcrt
import os
import sys
from collections.abc import Callable
from ctypes import wintypes
from threading import Thread

assert sys.platform == "win32"

_KERNEL32 = ctypes.WinDLL("kernel32", use_last_error=True)
_NTDLL = ctypes.WinDLL("ntdll")
_EVENT_MODIFY_STATE = 0x2
_THREAD_QUERY_INFORMATION = 0x40
_THREAD_SUSPEND_COUNT = 35
_INFINITE = wintypes.DWORD(0xFFFFFFFF)


def on_stop_event(stop: Callable[[], object]) -> None:
    """Call `stop`, in another thread, when somebody sets this process's stop event."""
    event = wintypes.HANDLE(
        _KERNEL32.CreateEventW(None, 1, 0, _stop_event_name(os.getpid()))
    )

    def wait() -> None:
        if _KERNEL32.WaitForSingleObject(event, _INFINITE) == 0:
            stop()

    Thread(target=wait, daemon=True).start()


def set_stop_event(pid: int) -> bool:
    """Ask a process to shut down; return False if it does not listen for that."""
    event = _KERNEL32.OpenEventW(_EVENT_MODIFY_STATE, 0, _stop_event_name(pid))
    if event:
        _KERNEL32.SetEvent(wintypes.HANDLE(event))
        _KERNEL32.CloseHandle(wintypes.HANDLE(event))
    return bool(event)


def is_suspended(thread_id: int) -> bool:
    """Return whether a thread is suspended, or has a suspension pending."""
    access = _THREAD_QUERY_INFORMATION
    thread = wintypes.HANDLE(_KERNEL32.OpenThread(access, 0, thread_id))
    count = wintypes.ULONG()
    _NTDLL.NtQueryInformationThread(
        thread, _THREAD_SUSPEND_COUNT, ctypes.byref(count), ctypes.sizeof(count), None
    )
    _KERNEL32.CloseHandle(thread)
    return count.value > 0


def lock_byte(file: int, offset: int) -> None:
    """Lock one byte of an open file; PermissionError if it is already locked."""
    handle = wintypes.HANDLE(msvcrt.get_osfhandle(file))
    if not _KERNEL32.LockFile(handle, offset, 0, 1, 0):
        raise ctypes.WinError(ctypes.get_last_error())


def memory() -> tuple[int, int]:
    """Return the machine's free and total memory, in bytes."""
    status = (ctypes.c_uint64 * 8)(64)  # MEMORYSTATUSEX begins with its own size
    _KERNEL32.GlobalMemoryStatusEx(status)
    return status[2], status[1]


def _stop_event_name(pid: int) -> str:
    return f"Global\\quorumlab-stop-{pid}"
