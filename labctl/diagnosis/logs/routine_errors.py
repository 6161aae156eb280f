"""Distinguishes routine exceptions, such as a closed connection, from real errors."""

import re

from labctl.diagnosis.logs.failure import failure_kind
from labctl.diagnosis.logs.layout import LogLine

_EXCEPTION = re.compile(r"\b(?:\w+\.)+[\w$]*(?:Exception|Error)\b.*|\bEndOfStreamExc.*")
_REASON = re.compile(r"close of session 0x\w+: (.+)")  # a message without its class
_STACK_FRAME_PATTERN = re.compile(r"\s*(?:at\s|\.\.\. \d+)")
_ROUTINE = re.compile(  # the class without its package, and the whole message
    r"(?:EOF|Interrupted|ClosedChannel|AsynchronousClose|CancelledKey)Exception"
    r"(?:: null|: sleep interrupted)?"
    r"|(?:Socket|IO|NativeIo)Exception: (?:Socket (?:is )?closed|Broken pipe"
    r"|Socket closed: a new connection replaces it|a write of a session that has moved"
    r"|Connection reset(?: by peer)?|Channel eof|Failed connect to \S+)"
    r"(?: \(\w+ failed\))?"
    r"|ConnectException: Connection refused(?: \(Connection refused\)|: connect)?"
    r"|EndOfStreamException: Unable to read additional data from [\w ,:=./\[\]%-]+"
    r"|InstanceAlreadyExistsException: org\.apache\.ZooKeeperService:\S+"
    r"|Exception: shutdown (?:Follower|Observer|Leader! reason: .*)"
)
_NET_ERROR = re.compile(
    r"(?:Socket|Connect|Host|Address|SSL|Sasl|Session)\w*Exception"
    # Our own server quotes the system's words for a name or a route that is missing.
    r"|^IOException: (?:Name |No address|No route|Network is|Temporary|Try again)"
)


def exceptions(line: LogLine) -> list[str]:
    """Return the exception class names in a log line and its stack trace."""
    thrown = _EXCEPTION.findall(line.message)
    thrown = thrown or [f"IOException: {t}" for t in _REASON.findall(line.message)]
    thrown += [t for t in line.more if not _STACK_FRAME_PATTERN.match(t)]
    return [re.sub(r"^\s*(?:Caused by: )?(?:\w+[.$])*", "", t).strip() for t in thrown]


def is_harmless(line: LogLine) -> bool:
    """Return whether a usually harmless line shows no sign of a real error."""
    thrown = exceptions(line)
    if not thrown:  # if it speaks of a failure, the reason is missing
        failed = line.level in ("ERROR", "FATAL") or "exception" in line.message.lower()
        return line.message.replace("…", "").isascii() and not failed
    return all(map(_ROUTINE.fullmatch, thrown))


def is_understood(line: LogLine) -> bool:
    """Return whether each exception is routine, or a known network failure."""
    return all(
        _ROUTINE.fullmatch(error) or (_NET_ERROR.search(error) and failure_kind(error))
        for error in exceptions(line)
    )
