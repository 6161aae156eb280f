"""The files that labctl and its servers write, in this release and all earlier ones.

A file that is not listed here is the user's, and is never deleted. All patterns are
regular expressions; paths are relative to the lab's or the attempt's folder.
"""

from collections.abc import Mapping
from typing import NamedTuple


class Layout(NamedTuple):
    """What labctl puts into one kind of folder."""

    files: str
    folders: str
    # Path and content of each file that proves the folder to be labctl's. NAME stands
    # for the folder's name, so a user's copy under another name proves nothing.
    proofs: Mapping[str, str]
    # Path and content of each file that a killed or late command may leave alone in
    # the folder. Such a file proves nothing about the others.
    strays: Mapping[str, str]


def _any_of(*patterns: str) -> str:
    return f"(?:{'|'.join(patterns)})"


# `atomic.py` writes a file under this name first.
_TEMPORARY = r"(.+/)?\.[0-9a-f]{12}\.tmp"
_NODE = r"n-?\d+"
_EVENT = r'\{"v":\d+,"id":"[^"]+","lab":'
_HISTORY = r"histories/load-\d{6}-[0-9a-f]{4}\.jsonl"
_CLIENT = r"clients/(load|async|named)-[^/]+\.(json|new)"

# In a server's version-2 folder.
SERVER_DATA = _any_of(
    r"log\.[0-9a-f]+",
    r"snapshot\.[0-9a-f]+(\.gz|\.snappy)?(\.tmp)?",
    r"(acceptedEpoch|currentEpoch|updatingEpoch)(\.tmp)?",
    r"quorumlab\.(lock|dataLogDir)(\.tmp)?",
)

LAB = Layout(
    files=_any_of(
        r"lab\.jsonl?|(faults|compose)\.json|clock\.jsonl|load\.log|forwarding\.pid",
        r"token|web-token|owner|ending|archived|pending|image-name",
        r"stepping|tracing|watches|wire",
        _CLIENT,
        _HISTORY,
        r"programs/[A-Za-z0-9]+\.(json|pids|\d+\.log)",
        r"sim/(script\.json|still\.json|key|busy|\d+\.(snapshot|zip)|backup/\d+)",
        rf"{_NODE}/zoo\.cfg(\.bak|\.container|\.dynamic\.(next|[0-9a-f]+))?(\.tmp)?",
        rf"{_NODE}/(node\.log|stderr\.log|events\.jsonl|(run|seen|started)\.json)",
        rf"{_NODE}/(held|silent|paused|collected|conf\.tar)",
        rf"{_NODE}/(election|replication)(\.py)?",
        rf"{_NODE}/java/(simplelogger\.properties|logback\.xml|log4j\.properties)",
        rf"{_NODE}/data/(myid|version-2/{SERVER_DATA})",
        _TEMPORARY,
        # The temporary files of earlier releases.
        rf"((lab|{_NODE}/run)(\.json)?|faults|sim/(script|still|\d+))\.new",
        r"(token|web-token|sim/key)\.\d+",
    ),
    folders=rf"clients|programs|histories|sim(/backup)?|{_NODE}(/java|/data(/version-2)?)?",
    proofs={
        r"lab\.json": r'\{\s*"v": \d+,\s*"lab": "NAME"',
        r"lab\.jsonl": _EVENT + '"NAME"',
        rf"{_NODE}/events\.jsonl": _EVENT + '"NAME"',
        rf"{_NODE}/zoo\.cfg": r"(?m)^quorumlab\.lab=NAME\r?$",
    },
    strays={
        _TEMPORARY: "",
        _HISTORY: "",
        _CLIENT: r'^\{"pid": \d+',
        r"token|web-token": r"^[0-9a-f]{32}$",
        r"faults\.json": r'^\{\s*"v": \d+,\s*"number": \d+',
        r"sim/busy|ending": r"^$",
    },
)

ATTEMPT = Layout(
    files=_any_of(
        r"attempt\.json|lab\.jsonl|(done|run)\.jsonl\.gz(\.new)?|partners",
        r"code/[0-9a-f]{16}",
        rf"files/.+/(myid|version-2/{SERVER_DATA})",  # of servers that ran on them
        _TEMPORARY,
    ),
    folders=r"code|files(/.+)?",
    proofs={
        r"attempt\.json": r'\{\s*"exercise": "NAME"',
        r"lab\.jsonl": _EVENT + '.*"exercise":"NAME"',
    },
    strays={_TEMPORARY: ""},
)

# The folder in which `atomic.replacing_folder` exchanges two attempts.
STAGING = Layout(
    files=rf"new/.+|old/{ATTEMPT.files}",
    folders=rf"new(/.+)?|old(/({ATTEMPT.folders}))?",
    proofs={r"(new|old)/attempt\.json": r'^\{"exercise": "'},
    strays={_TEMPORARY: ""},
)
