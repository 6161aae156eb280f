"""Recognise log lines: each template pairs a pattern with a catalog key.

The first pattern that fits wins.  The wordings are those of 3.4 to 3.9; spaces
in a pattern stand for any run of spaces, since releases differ in them.
"""

import re
from collections.abc import Mapping
from functools import lru_cache
from typing import NamedTuple

from labctl.diagnosis.logs.causes import OWN_REFUSAL, cause_of
from labctl.diagnosis.logs.client_templates import CLIENT_CLASSES, CLIENT_RULES
from labctl.diagnosis.logs.layout import LogLine
from labctl.diagnosis.logs.rare_templates import is_zookeeper, theme_of
from labctl.diagnosis.logs.template_search import index_rules, search, theme_in

_HEX = r"(?:0x)?[0-9a-f-]+"
_CLIENT_LEFT = r"(?: sessionid \S+)?(?:,? (?:likely client|it probably) .*)?"
_IMAGE_NOTES = (  # what our image's entry point prints before it starts all the same
    r"\w+(?:: \S+)? has no effect|\w+ is not a variable of|server\.\d+ is 0\.0\.0\.0"
    r"|no id is given|a reconfig has changed|\S+ is there: it counts"
)
_TEMPLATES: tuple[tuple[str, str], ...] = (
    ("looking", r"LOOKING"),
    ("following", r"FOLLOWING"),
    ("leading", r"LEADING"),
    ("observing", r"OBSERVING"),
    ("took", r"(?:FOLLOWING|LEADING) - LEADER ELECTION TOOK - (?P<ms>\d+).*"),
    (
        "election",
        rf"New election\. My id = (?P<sid>\d+), proposed zxid=(?P<zxid>{_HEX})",
    ),
    (
        "vote",
        r"Notification: my state:(?P<mine>\w+); n\.sid:(?P<sid>\d+),"
        r" n\.state:(?P<state>\w+), n\.leader:(?P<leader>-?\d+),"
        r" n\.round:0x(?P<round>[0-9a-fA-F]+),"
        r" n\.peerEpoch:0x(?P<epoch>[0-9a-fA-F]+),"
        r" n\.zxid:0x(?P<zxid>[0-9a-fA-F]+),.*",
    ),
    (
        "vote",
        r"Notification: (?:\w+ \(message format version\), )?"
        r"(?P<leader>-?\d+) \(n\.leader\),"
        r" 0x(?P<zxid>[0-9a-fA-F]+) \(n\.zxid\),"
        r" 0x(?P<round>[0-9a-fA-F]+) \(n\.round\),"
        r" (?P<state>\w+) \(n\.state\), (?P<sid>\d+) \(n\.sid\),"
        r" 0x(?P<epoch>[0-9a-fA-F]+)"
        r" \(n\.peerE[Pp]och\),?(?: \w+ \(message format version\),)? (?P<mine>\w+)"
        r" \(my state\).*",
    ),
    ("asks", r"Notification time out: (?P<ms>\d+)(?: ms)?"),
    (
        "open",
        r"Cannot open (?:secure )?channel to (?P<sid>\d+) at election address"
        r" (?P<addr>\S+)",
    ),
    ("yields", r"Have smaller server identifier, so dropping the connection: .*"),
    ("broken", r"Connection broken for id (?P<sid>\d+), my id = \d+.*"),
    (
        "broken.tail",
        r"Interrupting SendWorker(?: thread from RecvWorker\. sid: \d+\. myId: \d+)?"
        r"|Interrupted while waiting for message on queue"
        r"|Exception when using channel.*"
        r"|Send worker leaving thread(?: id \d+ my id = \d+)?",
    ),
    ("accepts", r"(?P<sid>\d+) is accepting connections now, .*"),
    ("caller", r"Received connection request .*"),
    ("begins", r"Starting quorum peer(?:, myid=\d+)?"),
    ("reads-config", r"Reading configuration from: (?P<file>.*)"),
    ("standalone", r"Either no config or no quorum defined .*"),
    ("diff", r"Getting a diff from the leader (?P<zxid>0x\w+)"),
    ("snap", r"Getting a snapshot from leader(?: (?P<zxid>0x\w+))?"),
    ("trunc", r"Truncating log to get in sync with the leader (?P<zxid>0x\w+)"),
    (
        "plan",
        r"Synchronizing with (?:Follower|Learner) sid: (?P<sid>\d+)"
        r" maxCommittedLog=(?P<max>\S+) minCommittedLog=(?P<min>\S+)"
        r"(?: lastProcessedZxid=(?P<last>\S+))? peerLastZxid=(?P<peer>\S+)",
    ),
    ("sends-diff", r"Sending DIFF zxid=(?P<zxid>0x\w+) for peer sid: (?P<sid>\d+)"),
    ("sends-trunc", r"Sending TRUNC zxid=(?P<zxid>0x\w+) for peer sid: (?P<sid>\d+)"),
    ("sends-snap", r"Sending snapshot last zxid of peer is (?P<zxid>0x\w+).*"),
    ("sends-memory", r"(?:Using|Use txnlog and) committedLog for peer sid: \d+"),
    ("memory-short", r"Unable to find proposals from txnlog for zxid: .*"),
    (
        "joins",
        r"Follower sid: (?P<sid>\d+) (?:: info : .*|not in the current config .*)",
    ),
    (
        "quorum",
        r"Have quorum of supporters, sids: \[+ ?\[?(?P<sids>[\d, ]*?) ?\]+.*zxid:"
        r" (?P<zxid>0x\w+)",
    ),
    ("connected", r"Successfully connected to leader, using address: (?P<addr>\S+)"),
    (
        "retry",
        r"Unexpected exception, tries=(?P<tries>\d+),.*connecting to (?P<addr>\S+)",
    ),
    (
        "no-leader",
        r"Unexpected exception, \w+ exceeded.*|Failed connect to .*"
        r"|(?:connectToLeader|initLimit) exceeded on retries\.",
    ),
    ("newleader", r"Learner received NEWLEADER message"),
    ("uptodate", r"Learner received UPTODATE message"),
    ("phase", r"Peer state changed: (?P<phase>.*)"),
    ("lost", r"Exception when (?:following|observing) the leader(?:: .*)?"),
    ("lost-after", r"Disconnected from leader .*Was connected for (?P<ms>\d+)ms.*"),
    ("gave-up", r"Shutdown called(?:\. For the reason (?P<reason>.*))?"),
    ("back", r"PeerState set to LOOKING"),
    (
        "handler",
        r"Unexpected exception (?:in LearnerHandler.*|causing shutdown.*)"
        r"|Exception while sending packets in LearnerHandler",
    ),
    ("goodbye.sid", r"\*+ GOODBYE sid:(?P<sid>\d+) .*"),
    ("goodbye", r"\*+ GOODBYE .*"),
    (
        "observes",
        r"Observing (?:new leader sid=)?(?P<leader>\d+)? ?(?:addr=)?(?P<addr>\S*)",
    ),
    ("observer-waits", r"Waiting for (?P<ms>\d+) ms before reconnecting .*"),
    ("first-proposal", r"Got zxid (?P<zxid>0x\w+) expected (?P<want>0x\w+)"),
    ("snapshot", r"Snapshotting: (?P<zxid>0x\w+) to .*"),
    ("snapshot-done", r"Snapshot taken in (?P<ms>\d+) ms"),
    ("purge", r"Purge task started\."),
    ("purge-done", r"Purge task completed\."),
    (
        "loads",
        r"Reading snapshot (?P<file>.*)|Snapshot loaded in .*|\d+ txns loaded in .*",
    ),
    ("new-log", r"Creating new log file: (?P<file>.*)"),
    ("fsync", r"fsync-ing the write ahead log in .* took (?P<ms>\d+)ms which will .*"),
    ("empty", r".* has no data: this server starts empty"),
    ("script", rf"quorumlab: (?P<text>(?:{_IMAGE_NOTES}).*)"),
    ("fresh", r"(?:current|accepted)Epoch not found! .*"),
    (
        "session",
        r"(?:Committing|Adding|Tracking) (?:global|local) session (?P<id>0x\w+).*",
    ),
    ("expires", r"Expiring session (?P<id>0x\w+), timeout of (?P<ms>\d+)ms exceeded"),
    ("closes", r"Submitting \w+ closeSession request for session (?P<id>0x\w+)"),
    ("client-left", rf"Unable to read additional data from client{_CLIENT_LEFT}"),
    ("client-left", r"Closed socket connection for .*"),
    ("client", r"Established session .*|Client attempting to establish new session .*"),
    ("word", r"Processing (?P<word>\w+) command from .*"),
    ("port", r"binding to port .*|bound to port .*"),
    ("admin", r"Started AdminServer .*"),
    ("bind", r"Couldn't bind to .*|Leaving listener.*"),
    ("too-many", r"(?:Error accepting new connection: )?Too many connections .*"),
)
_RULES = tuple(
    (key, re.compile(pattern.replace(" ?", r"\s*").replace(" ", r"\s+")))
    for key, pattern in _TEMPLATES
)
_COMBINED_PATTERN = re.compile(  # all at once; the group that matches tells which
    "|".join(re.sub(r"\?P<\w+>", "?:", f"(?:{rule.pattern})()") for _, rule in _RULES)
)
# A property and its value, whatever a later release may call it.
_SETTING_PATTERN = re.compile(
    r"zookeeper\.[\w.]+\s*[=:].*|[a-z]\w*[A-Z.][\w.]* set to .*|[\w.]+=\S*"
)
COLLAPSED_KEYS = frozenset({"setting", "ending", "banner", "word", "jmx", "audit"})
# What a shell, a kubelet or Java itself says of a failure, without those words.
_FAILURE_PATTERN = re.compile(
    r"unexpected EOF|No such file|Permission denied|probe failed|找不到"
    r"|ZOO_ENABLE_AUTH|next syntax|entrypoint\.sh|: command not found|interpreter"
    r"|Client port not found\. |\] FAILED"
)
# In a line without a layout these must be its last word, not any word of prose.
_STATES = ("LOOKING", "FOLLOWING", "LEADING", "OBSERVING")
_STATE_AT_END = re.compile(rf"(?:.*[\s:\]>-])?(?P<state>{'|'.join(_STATES)})\s*")
_INLINE_EXCEPTION = re.compile(
    r" (?:=> )?(?=(?:\w+\.){0,9}[\w$]+(?:Exception|Error)\b)"
)
_ZK_PACKAGE = re.compile(r"org\.apache\.zookeeper\.(?:server|common|client|Login)\b")
_SHELL_LOG = re.compile(r"==>|Using config: |JMX enabled by default|Bitnami zookeeper")
_BANNER_PATTERN = re.compile(r"[\s_|/\\()<'.]*")
_JETTY_WARNING = re.compile(  # what it warns of at every start of the AdminServer
    r"contextPath ends with /|Empty contextPath|has uncovered http methods for path"
)
_OWN_WARNING = re.compile(r"\S+:\d+: ")  # our server names the file and the line
_KAFKA_NAME = re.compile(r"^\[ZooKeeperClient[^\]]*\] ")
_ENTRY = re.compile(r"\d\d:\d\d:\d\d.{0,60}?\b(?:INFO|WARN|ERROR|FATAL)\b")
_ANY_CLASS_RULES = index_rules(_TEMPLATES)


class Recognized(NamedTuple):
    """A recognised line: its catalog key `log.KEY`, and the captured values."""

    key: str
    params: Mapping[str, str]


def has_second_entry(line: LogLine) -> bool:
    """Return whether a line also contains the start of another log entry."""
    return len(_ENTRY.findall(line.message)) > (0 if line.has_layout else 1)


def recognise(line: LogLine) -> Recognized | None:
    """Match a line against the templates; None if none fits."""
    if _ENTRY.search(line.message) and has_second_entry(line):  # the search is quicker
        return None
    cls = line.cls.partition("$")[0]
    if not cls:
        return _recognise_by_text(line) or _recognise_error(line, is_known_class=False)
    if recognized := _recognise_by_class(cls, line.level, line.message):
        return recognized
    is_known_class = is_zookeeper(cls) or cls in CLIENT_CLASSES
    if is_known_class and (exception := _INLINE_EXCEPTION.search(line.message)):
        message = line.message[: exception.start()]
        trace = (line.message[exception.end() :], *line.more)
        return recognise(line._replace(message=message, more=trace))
    # An inferred layout may have left a part of the prefix in the message.
    has_prefix = is_known_class and not line.message[:1].isupper()
    if has_prefix and (recognized := _recognise_by_text(line)):
        return recognized
    return _recognise_error(line, is_known_class=is_zookeeper(cls))


def _recognise_error(line: LogLine, *, is_known_class: bool) -> Recognized | None:
    """Recognise an error from ZooKeeper's code, whichever program logged it."""
    is_known_class = is_known_class or any(map(_ZK_PACKAGE.search, line.more))
    if line.more and is_known_class and cause_of(line) is not None:
        return Recognized("exception", {"text": line.more[0]})
    return None


@lru_cache(maxsize=4096)  # every second line of a server's log was there before
def _recognise_by_class(cls: str, level: str, message: str) -> Recognized | None:
    if cls == "ZookeeperBanner" or (
        cls == "ZooKeeperServer" and _BANNER_PATTERN.fullmatch(message)
    ):
        return Recognized("banner", {})
    if cls.endswith("Handler") and _JETTY_WARNING.search(message):
        return Recognized("jetty", {})
    for key, pattern in CLIENT_CLASSES.get(cls, ()):
        if match := pattern.fullmatch(_KAFKA_NAME.sub("", message)):
            return Recognized(key, match.groupdict("?"))
    if not is_zookeeper(cls):
        return None
    if any_match := _COMBINED_PATTERN.fullmatch(message):
        key, pattern = _RULES[(any_match.lastindex or 0) - 1]
        return Recognized(key, _captures(pattern.fullmatch(message) or any_match))
    if theme := theme_of(cls, message):
        return Recognized(theme, {})
    if cls == "QuorumPeerConfig" and level == "WARN" and _OWN_WARNING.match(message):
        return Recognized("config-note", {"text": message})
    if level in ("", "INFO") and _SETTING_PATTERN.fullmatch(message):
        return Recognized("setting", {})
    return None


def _recognise_by_text(line: LogLine) -> Recognized | None:
    """Search a truncated line, or one of unknown layout, for a template."""
    text = line.message
    ends_with_state = text.rstrip().endswith(_STATES)
    if ends_with_state and (match := _STATE_AT_END.fullmatch(text)):
        return Recognized(match["state"].lower(), {})
    if server := search(_ANY_CLASS_RULES, text):
        return Recognized(server[0], _captures(server[1]))
    if client := search(CLIENT_RULES, text):
        return Recognized(client[0], client[1].groupdict("?"))
    if theme := theme_in(text):
        return Recognized(theme, {})
    is_failure = "xception" in text or "rror" in text or _FAILURE_PATTERN.search(text)
    is_failure = is_failure or OWN_REFUSAL.match(text)
    is_known_class = not line.has_layout or "==>" in text  # Bitnami's start script
    if (is_failure or line.more) and is_known_class and cause_of(line) is not None:
        return Recognized("exception", {"text": text if is_failure else line.more[0]})
    if line.level != "ERROR" and not is_failure and _SHELL_LOG.search(text):
        return Recognized("script", {"text": text})
    return None


def _captures(match: re.Match[str]) -> dict[str, str]:
    return {name: value or "?" for name, value in match.groupdict().items()}
