"""Describe a failed connection, and find the causes that fit the evidence.

`connections.py` and `peers.py` collect the facts from a log. The table in
`i18n/candidates.txt` turns them into causes: a row is selected by the kind and the
phase of the failure, and other evidence in the log can add or exclude a row.
"""

import re
from functools import lru_cache, reduce
from typing import NamedTuple

from labctl.base.i18n.text import Text
from labctl.diagnosis.logs.causes import catalog_rows

FAILURE_KINDS = {  # the first that fits; the words of Java, glibc, macOS and Windows
    "sasl": r"SaslException|LoginException|GSSException",
    "protocol": r"Packet len ?-?\d{9,}|Unexpected handshake length|NotSslRecord"
    r"|not an SSL/TLS record",
    "tls": r"SSL\w*Exception",
    "no-name": r"UnknownHost|UnresolvedAddress|(?:to|not) resolve|not resolvable"
    r"|getaddrinfo|no such host|service not known|Host not found|DNS error|ENOTFOUND"
    r"|name resolution|nodename nor|No address associated|IOException: Try again"
    r"|未知的名称",
    "no-route": r"NoRouteToHost|No route to|is unreachable|errno=1(?:01|13)\b"
    r"|没有到主机的路由|网络不可达",
    "silent": r"(?:connect|connection|operation|read) timed out(?! for)|i/o timeout"
    r"|ConnectTimeout|errno=110|not heard from|exceeded timeout|= Timeout|连接超时"
    r"|Timeout exceeded while|SocketTimeoutException",
    "refused": r"(?<!accès )refus|ConnectException|errno=(?:111|61)\b"
    r"|拒绝|拒絕|拒否|거부|отказано"
    r"|abgelehnt|rehusada|recusada|rifiutata|odrzucone|geweigerd|reddedildi",
    "turned-away": r"additional data from|reset|Broken pipe|errno=1(?:04|12)\b"
    r"|\bEOF(?:Exception)?\b|connection broken|重设|重置|强迫关闭|断开的管道"
    r"|Cannot read all data|rejected the connection during the handshake",
}
UNKNOWN = "timeout"  # no known reason is logged, so no cause is suggested
_LOCAL_ERROR = re.compile(  # Java may call these a ConnectException, too
    r"Cannot assign requested|Permission denied|not permitted|Invalid argument"
    r"|Too many open files|No buffer space|Address already in use"
)
_EVIDENCE_PATTERNS = {  # evidence that the words of a line give
    "accepted": r"Socket connection established|initiated connection to|Read timed out",
    "no-network": r"Network is unreachable|errno=101\b|网络不可达",
    "digest": r"DIGEST-MD5",
    "kerberos": r"GSS|Kerberos|Krb|[Kk]eytab",
    "looked-up": r"UnknownHost",
    "old-client": r"Client environment:zookeeper\.version=3\.[0-4]\.",
    "new-client": r"Client environment:zookeeper\.version=3\.(?:[5-9]|\d\d)",
    "new-java": r"Client environment:java\.version=(?:1[4-9]|[2-9]\d)|/<unresolved>",
}


class PossibleCause(NamedTuple):
    """A possible cause, with a command that confirms or rules it out."""

    key: str
    command: str

    @property
    def phrase(self) -> Text:
        """The cause and its command, as text."""
        params = {"cause": Text(f"candidate.{self.key}"), "command": self.command}
        return Text("failure.candidate", params)


class Failure(NamedTuple):
    """A connection failure that did not resolve later in the log."""

    key: str  # of its finding
    phase: str  # session | election | join (the leader's quorum port) | sync
    how: str  # one of FAILURE_KINDS, UNKNOWN, or "late"
    address: str  # an address, as logged; "" if there is none
    evidence: set[str]
    what: Text
    survivor: str = ""  # a server that closes connections while others are down

    def candidates(self) -> list[PossibleCause]:
        """Return the causes that fit, the likeliest first."""
        host, port = host_and_port(self.address)
        evidence = self._derive_evidence(host)
        matching_causes = []
        for key, row in catalog_rows("candidate"):
            kinds, phases, conditions, command = row.split("|", 3)
            is_match = self.how in kinds.split() and self.phase in phases.split()
            if is_match and all(
                (s[1:] in evidence) == (s[0] == "+") for s in conditions.split()
            ):
                check = command.strip().format(
                    host=host or "HOST",
                    port=port or "PORT",
                    survivor=" ".join(host_and_port(self.survivor)),
                )
                matching_causes.append(PossibleCause(key, check))
        return matching_causes

    def advice(self) -> Text:
        """Describe all possible causes in one sentence."""
        parts = [candidate.phrase for candidate in self.candidates()]
        host, port = host_and_port(self.address)
        params = {"host": host or "HOST", "port": port or "PORT"}
        return join_texts(parts) if parts else Text("failure.unsure", params)

    def _derive_evidence(self, host: str) -> set[str]:
        evidence = self.evidence
        if self.how in ("refused", "no-route"):
            evidence = evidence - {"accepted"}  # that was before this failure
        loopback = host in ("localhost", "::1") or host.startswith("127.")
        old_client = evidence >= {"old-client", "new-java"}
        two_ports = bool(re.fullmatch(r"[^:]+:\d+:\d+", self.address))
        conclusions = {
            "loopback": loopback,
            "own-machine": loopback and self.how == "refused",
            "numeric": loopback or bool(re.fullmatch(r"[\d.]+|[\da-f]*:.*:.*", host)),
            "two-ports": two_ports,
            "pod": bool(re.match(r"[a-z][\w-]*-\d+\.(?:[\w-]+$|.*\bsvc\b)", host)),
            "cannot-parse": two_ports or (old_client and "looked-up" not in evidence),
            "dropped": self.how == "silent" and "accepted" not in evidence,
        }
        return {*evidence, *(name for name, is_true in conclusions.items() if is_true)}


@lru_cache(maxsize=128)  # a log says the same again and again
def failure_kind(text: str) -> str:
    """Classify a connection failure from its line and exception; "" if unknown."""
    words = re.sub(r"\bat [\w.$/<>]+\(.*", "", text)  # not the names in a stack trace
    kinds = (k for k, text in FAILURE_KINDS.items() if re.search(f"(?i){text}", words))
    kind = next(kinds, "")
    return "" if kind == "refused" and _LOCAL_ERROR.search(words) else kind


def evidence_in(text: str) -> set[str]:
    """Return the diagnostic evidence tags found in a log line."""
    return {name for name, sign in _EVIDENCE_PATTERNS.items() if re.search(sign, text)}


def host_and_port(address: str) -> tuple[str, str]:
    """Split name/192.0.2.1:2181 into host and port, dropping shell-unsafe parts."""
    host, port = re.sub(r"^(.*):(\d+)$", r"\1 \2", address).partition(" ")[::2]
    host = next(filter(None, re.split("[/(]", host)), "").strip("[]")
    is_safe_host = re.fullmatch(r"[\w:][\w.:-]*", host, re.ASCII)
    return host if is_safe_host else "", port if port.isdecimal() else ""


def plain_address(address: str) -> str:
    """Shorten kazoo's 192.0.2.1(192.0.2.1):2181; a name keeps its address."""
    return re.sub(r"^([^()]+)\(\1\)", r"\1", address)


def reason(how: str, server: object) -> Text:
    """Describe how a connection to a server failed."""
    return Text(f"failure.{how}", {"server": server})


def join_texts(parts: list[Text]) -> Text:
    """Join texts into one, with "and"."""
    return reduce(lambda a, b: Text("failure.and", {"one": a, "other": b}), parts)
