"""Windows' job objects, which hold a process and all that descend from it."""

import sys

assert sys.platform == "win32"

import win32api  # noqa: E402
import win32job  # noqa: E402


def enter_new() -> object:
    """Put this process into a new job, which is killed when this process ends."""
    job = win32job.CreateJobObject(None, "")
    kind = win32job.JobObjectExtendedLimitInformation
    limits = win32job.QueryInformationJobObject(job, kind)
    basic_limits = limits["BasicLimitInformation"]
    basic_limits["LimitFlags"] = win32job.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE
    win32job.SetInformationJobObject(job, kind, limits)
    win32job.AssignProcessToJobObject(job, win32api.GetCurrentProcess())
    return job.Detach()  # or the garbage collector would close it


def pids(job: object) -> set[int]:
    """Return the processes of a job."""
    kind = win32job.JobObjectBasicProcessIdList
    return set(win32job.QueryInformationJobObject(job, kind))
