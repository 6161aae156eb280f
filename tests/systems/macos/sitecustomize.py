"""Emulates macOS in every Python process that has this directory on its path.

Linux-only names are hidden from our own packages only; the standard library and psutil
still use them. `tests.support.without_linux` lists the names.
"""

import builtins
import fcntl
import os
import sys

import psutil

OUR_PACKAGES = ("node", "labctl", "simulator")
MISSING_ATTRIBUTES = frozenset(os.environ.get("QUORUMLAB_MISSING", "").split())
PROXIED_MODULES = {
    "sys",
    "psutil",
    *(name.partition(".")[0] for name in MISSING_ATTRIBUTES),
}
SHELLS = ("sh", "dash", "bash", "zsh")
real_import = builtins.__import__
real_environ = psutil.Process.environ


class MacModuleProxy:
    """A proxy for a module that hides what macOS lacks."""

    def __init__(self, module):
        vars(self)["module"] = module

    def __getattr__(self, name):
        dotted_name = f"{self.module.__name__}.{name}"
        if dotted_name in MISSING_ATTRIBUTES:
            raise AttributeError(f"macOS has no {dotted_name}")
        if name == "__all__":
            return [public for public in self.module.__all__ if hasattr(self, public)]
        if dotted_name == "psutil.net_connections":  # for root only
            raise self.module.AccessDenied
        return "darwin" if dotted_name == "sys.platform" else getattr(self.module, name)

    def __setattr__(self, name, value):
        setattr(self.module, name, value)


def is_ours(namespace):
    return ((namespace or {}).get("__package__") or "").partition(".")[
        0
    ] in OUR_PACKAGES


def import_on_mac(name, *options, **kwargs):
    module = real_import(name, *options, **kwargs)
    return (
        MacModuleProxy(module)
        if name in PROXIED_MODULES and options and is_ours(options[0])
        else module
    )


def environ_on_mac(process):
    """macOS hides the environment of its shells from other processes."""
    return {} if process.name() in SHELLS else real_environ(process)


def hide_proc(event, arguments):
    reads = event in ("open", "os.listdir", "os.scandir")
    if reads and str(arguments[0]).startswith("/proc"):
        caller = sys._getframe(1)
        while caller.f_globals["__name__"].startswith(("pathlib", "glob")):
            caller = caller.f_back
        if is_ours(caller.f_globals):
            raise FileNotFoundError(2, "macOS has no /proc", str(arguments[0]))


builtins.__import__ = import_on_mac
psutil.Process.environ = environ_on_mac
sys.addaudithook(hide_proc)
fcntl.F_FULLFSYNC = 51  # Linux answers EINVAL, as some of a Mac's drives do
