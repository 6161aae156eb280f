"""A stand-in for `logging`, which would otherwise write in every run of the search."""

from typing import Any


def ignore(*_: object, **_options: object) -> None:
    """Accept a call to `logging`, and do nothing."""


class Logger:
    """A logger, handler or formatter whose methods do nothing."""

    handlers = ()

    def __init__(self, *_: object, **_options: object) -> None:
        pass

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return Logger if name == "getChild" else ignore


MEMBERS: dict[str, object] = {
    **dict.fromkeys(("getLogger", "Logger", "LoggerAdapter", "Formatter"), Logger),
    **dict.fromkeys(("StreamHandler", "NullHandler", "FileHandler"), Logger),
    **dict.fromkeys(("debug", "info", "warning", "warn", "error", "critical"), ignore),
    **dict.fromkeys(("exception", "log", "basicConfig", "disable"), ignore),
    "NOTSET": 0,
    "DEBUG": 10,
    "INFO": 20,
    "WARNING": 30,
    "WARN": 30,
    "ERROR": 40,
    "CRITICAL": 50,
}
