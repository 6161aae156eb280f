"""Find the cause that a log line or its stack trace names, using causes.txt."""

import re
from collections.abc import Mapping
from enum import Enum, auto
from functools import cache, lru_cache
from pathlib import Path
from typing import NamedTuple, Self

from labctl.base.i18n.text import Text
from labctl.diagnosis.logs.layout import LogLine

NEEDS_ACTION, MAY_NEED_ACTION = "act", "depends"
OWN_ADDRESS = re.compile(r"QuorumPeer\[myid=\d+\]\S*")  # in the name of a thread
NO_ADDRESS = Text("cause.address-not-said")


class Basis(Enum):
    """The evidence that a verdict rests on."""

    NONE = auto()  # the line is not understood
    TEMPLATE = auto()  # the usual meaning of such a line
    CAUSE = auto()  # the line or its stack trace names a known cause
    CLIENT = auto()  # a client's attempts to connect
    PEER = auto()  # whether a peer responds later


class LogVerdict(NamedTuple):
    """A log line's classification, with its cause or advice."""

    kind: str  # expected | act | depends
    how: Text
    basis: Basis = Basis.TEMPLATE
    cause: str = ""  # the known cause's id, which its finding gets too

    @classmethod
    def of_cause(cls, kind: str, cause: str, params: Mapping[str, object]) -> Self:
        """Return the verdict on a line that names a known cause."""
        return cls(kind, Text(f"cause.{cause}", params), Basis.CAUSE, cause)

    def phrase(self) -> Text:
        """Return the classification and its reason as one text."""
        return Text(f"read.kind.{self.kind}", {"how": self.how})


_CATALOG_FOLDER = Path(__file__).parents[1] / "i18n"
_LAG_MAX = 100  # transactions that a healthy follower may be behind
_DEFAULTS = dict.fromkeys(("path", "sid", "key", "host", "value"), "?")
_TEXT_CHARS_MAX = 20_000  # characters of a line and its stack trace
_LENGTH_ERROR = re.compile(
    r"(?:advertised length of|(?:Len error|Packet len|Unreasonable length"
    r"|Unreasonable buffer length|Invalid message length|Missing signature\. Got)"
    r"(?=[ =:]*-?\d))[ =:]*(?P<number>-?\d{1,20})"
)
# What our own image and server print, outside the log's layout, before they exit.
OWN_REFUSAL = re.compile(r"quorumlab: |/\S+(?:\.cfg|/myid|/version-2)\S*: ")
_ADDRESS = re.compile(r"/(?:[\d.]{7,15}|\[?[0-9a-f]*:[0-9a-f:%]{1,45}\]?):\d{1,5}\b")
_HTTP = ("GET ", "POST", "HEAD", "PUT ", "OPTI", "DELE", "PATC", "CONN", "HTTP", "PRI ")
_FOUR_LETTER_WORDS = """
    ruok stat srvr mntr conf cons dump envi isro wchs wchc wchp crst srst dirs gtmk stmk
    hash lead sync
""".split()
_MB = 1 << 20
_PACKET_MAX = 1 << 30  # no packet of ZooKeeper's is longer
_SNAPSHOT_ERROR = re.compile(
    r"FileTxnLog|FileSnap|FileTxnSnapLog|loadDataBase|SerializeUtils"
)


@cache
def catalog_rows(kind: str) -> list[tuple[str, str]]:
    """Return the log patterns (`~` lines) of a catalog file, each with its key."""
    rows = []
    key = ""
    for line in (_CATALOG_FOLDER / f"{kind}s.txt").read_text("utf-8").splitlines():
        if line.startswith(f"{kind}."):
            key = line.removeprefix(f"{kind}.")
        elif line.startswith("~ "):
            rows.append((key, line.removeprefix("~ ")))
    return rows


@cache
def patterns() -> list[tuple[str, str, re.Pattern[str]]]:
    """Return each known error cause's key, classification and regex, in order."""
    parts = ((key, *row.split(" ", 1)) for key, row in catalog_rows("cause"))
    return [(key, kind, re.compile(text, re.DOTALL)) for key, kind, text in parts]


def caller_in(text: str) -> str:
    """Return a log line's remote address: its last address that is not a wildcard."""
    wildcards = ("/0.", "/[0:0:0:0:0:0:0:0]")
    text = OWN_ADDRESS.sub("", text)
    addresses = [a for a in _ADDRESS.findall(text) if not a.startswith(wildcards)]
    return addresses[-1] if addresses else ""


def cause_of(line: LogLine) -> LogVerdict | None:
    """Return the cause that the line or its stack trace names, if any."""
    text = line.text[:_TEXT_CHARS_MAX]
    if not line.has_layout and OWN_REFUSAL.match(text):
        return _cause_in(text) or _cause(
            "own-refusal",
            NEEDS_ACTION,
            {"text": line.message.removeprefix("quorumlab: ")},
            "",
        )
    return _cause_in(text)


@lru_cache(maxsize=128)  # a log says the same again and again
def _cause_in(trace: str) -> LogVerdict | None:
    if match := _LENGTH_ERROR.search(trace):
        return length_cause(int(match["number"]), trace)
    for key, kind, pattern in patterns():
        if match := pattern.search(trace):
            return _cause(key, kind, match.groupdict("?"), caller_in(trace))
    return None


def _cause(key: str, kind: str, params: dict[str, str], caller: str) -> LogVerdict:
    if key == "not-tls":
        params["text"] = _as_text(int(params["hex"], 16)) or "0x" + params["hex"]
    if key == "chroot-each":
        hosts = [host.partition("/")[0] for host in params["string"].split(",")]
        params = {"value": params["string"], "right": ",".join(hosts) + params["root"]}
    if key == "epoch-behind" and params["zxid"].isdecimal():
        zxid = int(params["zxid"])
        params["zxid"] = f"0x{zxid:x}: epoch {zxid >> 32}"
    if key == "client-ahead":
        our_zxid = int(params["ours"], 16)
        is_lagging = our_zxid >> 32 and int(params["theirs"], 16) - our_zxid < _LAG_MAX
        kind = MAY_NEED_ACTION if is_lagging else kind
    shown: dict[str, object] = {"who": caller or NO_ADDRESS, **_DEFAULTS, **params}
    # Java reads the first line of an empty myid file as null.
    if shown["value"] == "" or (key == "my-id-text" and shown["value"] == "null"):
        shown["value"] = Text("doctor.empty-value")
    return LogVerdict.of_cause(kind, key, shown)


def length_cause(number: int, trace: str = "") -> LogVerdict:
    """Explain an invalid packet length: from disk, a client, or another protocol."""
    size = f"{number / _MB:.1f} MB" if number >= _MB else f"{number} bytes"
    caller = caller_in(trace) or NO_ADDRESS
    params = {"number": number, "text": _as_text(number), "size": size, "who": caller}
    if protocol := _guess_protocol(number):
        return LogVerdict.of_cause(NEEDS_ACTION, f"length.{protocol}", params)
    if _SNAPSHOT_ERROR.search(trace):
        return LogVerdict.of_cause(NEEDS_ACTION, "length.disk", params)
    kind = "large" if 0 <= number < _PACKET_MAX else "odd"
    if kind == "large" and "Packet len" in trace:
        return LogVerdict.of_cause(NEEDS_ACTION, "length.answer", params)
    return LogVerdict.of_cause(MAY_NEED_ACTION, f"length.{kind}", params)


def _guess_protocol(length: int) -> str:
    """Return the protocol that begins with these four bytes, if any.

    ZooKeeper reads four bytes as the length of a packet.  Another protocol therefore
    shows up as an absurd number, and the number says which protocol it was.
    """
    text = _as_text(length)
    if text in _HTTP:
        return "http"
    if text in _FOUR_LETTER_WORDS:
        return "word"
    if text:
        return "text"
    record, major, minor, _ = (length & 0xFFFFFFFF).to_bytes(4, "big")
    return "tls" if 0x14 <= record <= 0x17 and major == 3 and minor <= 4 else ""


def _as_text(length: int) -> str:
    """Decode a length's four bytes as text; "" unless they are printable."""
    data = (length & 0xFFFFFFFF).to_bytes(4, "big")
    return data.decode() if all(31 < byte < 127 for byte in data) else ""
