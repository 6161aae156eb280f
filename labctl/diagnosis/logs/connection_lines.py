"""Recognizes what a client's log line says about its connection.

Every framework wraps the client in its own words and layout, and the reason may be in
the system's language. So these patterns match the text alone, whatever its level.
"""

import re
from collections.abc import Sequence

from labctl.base.i18n.text import Text
from labctl.diagnosis.logs.failure import plain_address

_KEYWORD = re.compile(
    "connect|session|zoo|zk|socket|server|addr|state|id=|retry|host|version"
)
CONNECTED = re.compile(
    r"[Ss]ession establishment complete|SyncConnected|State change: (?:RE)?CONNECTED"
    r"|Zookeeper connection established|[Aa]uthenticated: id=|zkClient has connected"
    r"|(?:is|\)) (?:re)?connected to ZooKeeper|Connected to ZooKeeper|\] Connected\."
)
# Only a client that once had a session logs these.
HAD_SESSION = re.compile(
    r"[Ss]ession ?(?:[iI]d)?[ :=]*0x0*[1-9a-f]|State change: SUSPENDED"
    r"|session (?:has been|was) expired|Session (?:has )?expired"
    r"|Zookeeper connection lost|Transition to CONNECTING"
)
CONNECTING = re.compile(
    r"Initiating client connection|Opening socket connection|initiated connection to"
    r"|Connecting to \S+(?:, use_ssl|:2181)|Initializing a new session"
    r"|connecting to ZooKeeper ensemble"
)
CONNECT_FAILED = re.compile(
    r"""
    Session\ 0x\w+\ for\ ser?ver | Socket\ error\ occurred | zk\ retcode=-[47]
    | additional\ data\ from\ server | have\ not\ heard\ from\ server
    | Unable\ to\ (?:resolve|canonicalize)\ address | StaticHostProvider\.
    | getaddrinfo:\  | Failed\ to\ create\ ZooKeeper | zookeeper_init\b.{0,40}fail
    | All\ connection\ tries\ failed\ while\ connecting\ to\ Zoo
    | Cannot\ (?:use|resolve)\ (?:any\ of\ provided\ )?ZooKeeper
    | Connection\ (?:timed\ out\ for\ connection\ string|attempt\ unsuccessful)
    | Timed\ out\ waiting\ for\ connection\ (?:while\ in\ state|to\ Zoo)
    | ZooKeeper\ (?:exists|get\w+|list\w*)\ failed\ after | CuratorConnectionLoss
    | ConnectionLoss\ for\ /hbase[\w-]*(?:/hbaseid|/master)?(?!\S)
    | get\ of\ /\S+/hbaseid,\ code\ =\ CONNECTIONLOSS
    | Connection\ dropped:\ socket | KazooTimeoutError | ZkTimeoutException
    | zk:\ could\ not\ connect | zookeeper\ not\ connected
    | (?:not|n't|nable\ to|ailed\ to|ailed|ut\ waiting\ to)\ connect(?:ing)?
      \ (?:to\ |with\ )?(?:the\ )?(?i:zookeeper|zk\b)
    """,
    re.VERBOSE,
)
# A request failed. Its connection may have worked until then.
CONNECTION_LOSS = re.compile(
    r"ConnectionLoss|CONNECTIONLOSS|Connection loss|retry gave up"
    r"|ZooKeeper \w+ failed after"
)
# The program stopped waiting; its client may have connected all the same.
PROGRAM_TIMED_OUT = re.compile(
    r"Timed out waiting for conn|(?:Zk|Kazoo)Timeout|within \d+ ?ms"
)

_HOST_PORT = r"[\w\[/][\w.:/<>%()\[\]-]{0,300}:\d{2,5}(?!\d)"
_ADDRESSES = re.compile(
    r"(?:\b(?:ser?vers?|to|at|occurred|address(?:es)?|nodes|string|connectString|hosts?"
    rf"|quorum|ensemble|zookeeper|zk|socket|SendThread)|\)\),)[ :=('\"\[/]+"
    rf"({_HOST_PORT}(?:, ?{_HOST_PORT})*)",
    re.IGNORECASE,
)
_BAD_HOST = re.compile(r"(?:UnknownHostException:|Cannot resolve(?! any)) ([\w.-]+)")
_DEFAULT_PORT = re.compile(r"(?<![\w.-])[\w.-]+:2181\b")
_STACK_FRAME = re.compile(r"\.(?:java|scala|clj|cpp|go|py):")  # looks like host:port
_TIME_OR_LEVEL = re.compile(r"\d\d:\d\d:\d\d|\b(?:INFO|WARN|ERROR)\b")
_LISTED_ATTEMPT = re.compile(r"\(version .{1,60}\), \S+:\d+\s*$")
_SHOWN_ADDRESSES_MAX = 9


def may_concern_connection(text: str) -> bool:
    """A cheap test that spares the patterns most lines of another program's log."""
    return _KEYWORD.search(text.lower()) is not None


def continues_entry(text: str, *, has_layout: bool) -> bool:
    """Return whether a line belongs to the log entry above it."""
    if _LISTED_ATTEMPT.search(text):  # ClickHouse logs a line for each server tried
        return True
    return not has_layout and not _TIME_OR_LEVEL.search(text)


def addresses_in(text: str) -> list[str]:
    """Return the servers that a line names, by the surest pattern that matches."""
    addresses = [
        plain_address(address)
        for address_list in _ADDRESSES.findall(text)
        for address in re.split(", ?", address_list)
        if not _STACK_FRAME.search(address)
    ]
    return addresses or _DEFAULT_PORT.findall(text) or _BAD_HOST.findall(text)


def for_display(addresses: Sequence[str]) -> tuple[str, ...] | Text:
    """Name each server once; zk/10.0.0.1:2181 covers zk:2181 and zk."""
    unique = dict.fromkeys(name.replace("/<unresolved>", "") for name in addresses)
    covered = set()
    for address in unique:
        if re.search("[/(]", address):
            covered.add(re.sub(r"[/(].*:", ":", address))  # without the IP address
        if ":" in address:
            covered.add(re.split("[/:(]", address)[0])  # the host alone
    shown = [address for address in unique if address not in covered]
    if not shown:
        return Text("failure.unnamed")
    if len(shown) > _SHOWN_ADDRESSES_MAX:
        return (*shown[:_SHOWN_ADDRESSES_MAX], "…")
    return tuple(shown)
