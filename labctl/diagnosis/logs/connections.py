"""Clients that cannot connect: to which address, and why.

Every framework wraps this in its own words and layout, and the reason may be in the
system's language.  So this goes by the text alone, not by templates or levels.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence

from labctl.diagnosis.logs.merge import Spoken
from labctl.diagnosis.logs.templates import Known
from labctl.words.phrase import Phrase

_TOPICS = "connect session zoo zk socket server addr state id= retry host".split()
_CONNECTED = re.compile(
    r"[Ss]ession establishment complete|SyncConnected|State change: (?:RE)?CONNECTED"
    r"|Zookeeper connection established|[Aa]uthenticated: id=|zkClient has connected"
    r"|(?:is|\)) (?:re)?connected to ZooKeeper|Connected to ZooKeeper|\] Connected\."
)
_HAD_SESSION = re.compile(
    r"[Ss]ession ?(?:[iI]d)?[ :=]*0x0*[1-9a-f]|State change: SUSPENDED"
    r"|session (?:has been|was) expired|Session (?:has )?expired"
    r"|Zookeeper connection lost|Transition to CONNECTING"
)
_TRIES = re.compile(
    r"Initiating client connection|Opening socket connection|initiated connection to"
    r"|Connecting to \S+(?:, use_ssl|:2181)|Initializing a new session"
    r"|connecting to ZooKeeper ensemble"
)
_FAILS = re.compile(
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
_LOSS = re.compile(
    r"ConnectionLoss|CONNECTIONLOSS|Connection loss|retry gave up"
    r"|ZooKeeper \w+ failed after"
)
_REASONS = {  # the first that fits a failure; the words of glibc, macOS and Windows
    "protocol": r"Packet len ?-?\d{9,}|Unexpected handshake length|NotSslRecord"
    r"|not an SSL/TLS record",
    "no-name": r"UnknownHost|UnresolvedAddress|(?:to|not) resolve|not resolvable"
    r"|getaddrinfo|no such host|service not known|Host not found|DNS error|ENOTFOUND"
    r"|name resolution|nodename nor|未知的名称",
    "no-route": r"NoRouteToHost|No route to|is unreachable|errno=1(?:01|13)\b"
    r"|没有到主机的路由|网络不可达",
    "silent": r"(?:connect|connection|operation) timed out(?! for)|i/o timeout"
    r"|ConnectTimeout|errno=110|not heard from|exceeded timeout|= Timeout|连接超时"
    r"|Timeout exceeded while",
    "refused": r"refus|ConnectException|errno=(?:111|61)\b|拒绝|拒絕|拒否|거부|отказано"
    r"|abgelehnt|rehusada|recusada|rifiutata|odrzucone|geweigerd|reddedildi",
    "turned-away": r"additional data from|reset|Broken pipe|errno=1(?:04|12)\b|\bEOF\b"
    r"|connection broken|重设|重置|强迫关闭|断开的管道"
    r"|Cannot read all data|rejected the connection during the handshake",
}
_ONE = r"[\w\[/][\w.:/<>%()\[\]-]{0,300}:\d{2,5}(?!\d)"
_ADDRESSES = re.compile(
    r"(?:\b(?:ser?vers?|to|at|occurred|address(?:es)?|nodes|string|connectString|hosts?"
    rf"|quorum|ensemble|zookeeper|zk|socket|SendThread)|\)\),)[ :=('\"\[/]+"
    rf"({_ONE}(?:, ?{_ONE})*)",
    re.IGNORECASE,
)
_HOST = re.compile(r"(?:UnknownHostException:|Cannot resolve(?! any)) ([\w.-]+)")
_USUAL = re.compile(r"(?<![\w.-])[\w.-]+:2181\b")
_NEW_ENTRY = re.compile(r"\d\d:\d\d:\d\d|\b(?:INFO|WARN|ERROR)\b")
_ATTEMPT = re.compile(r"\(version .{1,60}\), \S+:\d+\s*$")  # ClickHouse lists each
_FAILURES = ("cl.fails", "cl.refused", "cl.turned-away", "cl.app-timeout")
_BELOW_MAX = 30  # lines that continue a failure
_SHOWN_MAX = 9  # addresses

Line = tuple[Spoken, Known | None]


def failures(lines: Sequence[Line]) -> dict[int, Phrase]:
    """Return a verdict by index: the cause on each client's first failure."""
    clients: dict[tuple[str, str], _Client] = defaultdict(_Client)
    for at, (spoken, known) in enumerate(lines):
        key = known.key if known else "cl."
        if key.startswith(("cl.", "exception")) or not spoken.line.cls:
            clients[spoken.file, spoken.line.source].read(at, spoken, key)
    return {at: how for client in clients.values() for at, how in client.verdicts()}


class _Client:
    """What one client has tried since it last had a session."""

    def __init__(self) -> None:
        self.had_session = False
        self.tries = False
        self.named: dict[str, None] = {}  # every address, in order
        self.latest: list[str] = []
        self.failed: dict[int, tuple[str, list[str]]] = {}  # reason, addresses
        self.sure = False  # a lost connection alone may have been a working one
        self.last = 0
        self.below = 0

    def read(self, at: int, spoken: Spoken, key: str) -> None:
        """Process one line of its log."""
        line = spoken.line
        text = "\n".join((line.message, *line.more))
        if (
            key == "cl."
            and not self.below
            and not any(map(text.lower().__contains__, _TOPICS))
        ):
            return  # most lines of another program's log
        if key in ("cl.session", "cl.app-up") or _CONNECTED.search(text):
            self.had_session = True
            self.failed.clear()
            self.below = 0
            return
        self.had_session = self.had_session or bool(_HAD_SESSION.search(text))
        fails = key in _FAILURES or bool(_FAILS.search(text))
        new_entry = line.placed or _NEW_ENTRY.search(text)
        continues = self.below and (not new_entry or _ATTEMPT.search(text))
        self.below = self.below - 1 if continues else 0
        if fails or (_LOSS.search(text) and not continues):
            self.sure |= fails or self.tries
            addresses = _addresses(text) or _addresses(line.thread) or self.latest
            self.failed[at] = (_reason(text), addresses)
            self.named |= dict.fromkeys(addresses)
            self.last = at
            self.below = _BELOW_MAX
        elif key in ("cl.dials", "cl.reaches") or _TRIES.search(text):
            self.tries = True
            self.latest = _addresses(text) or self.latest
            self.named |= dict.fromkeys(self.latest)
        elif continues and (reason := _reason(text)):
            self.failed[at] = (reason, _addresses(text) or self.failed[self.last][1])

    def verdicts(self) -> Iterator[tuple[int, Phrase]]:
        """Yield what its failures mean, if they go on to the end of its log."""
        counts = Counter(reason for reason, _ in self.failed.values() if reason)
        # With a session, a silent or closing server is an ordinary move to another.
        hard = counts["refused"] + counts["no-name"] + counts["no-route"]
        if not self.failed or not self.sure or (self.had_session and not hard):
            return
        if self.had_session:
            del counts["silent"], counts["turned-away"], counts["protocol"]
        reasons = [one for one in _REASONS if one in counts] or ["timeout"]
        reasons.sort(key=lambda one: (one != "protocol", one == "silent", -counts[one]))
        whys = [self._why(reason) for reason in reasons]
        why = whys[0]
        for other in whys[1:]:
            if other.facts != whys[0].facts:
                why = Phrase("cause.reason.and", {"one": why, "other": other})
        state = "again" if self.had_session else "never"
        servers = {"server": _shown([*self.named])}
        facts = {"client": Phrase(f"cause.client.{state}", servers), "why": why}
        first, *others = [
            at
            for at, (one, _) in self.failed.items()
            if one in counts or state == "never"
        ]
        yield first, Phrase(f"cause.client-{reasons[0]}", facts)
        for at in others if state == "never" else ():
            yield at, Phrase("read.unconnected")

    def _why(self, reason: str) -> Phrase:
        failed = self.failed.values()
        addresses = [one for why, some in failed if why == reason for one in some]
        facts = {"server": _shown(addresses or [*self.named])}
        return Phrase(f"cause.reason.{reason}", facts)


def _reason(text: str) -> str:
    words = re.sub(r"\bat [\w.$/<>]+\(.*", "", text)  # not the names in a stack trace
    fitting = (key for key, one in _REASONS.items() if re.search(f"(?i){one}", words))
    return next(fitting, "")


def _addresses(text: str) -> list[str]:
    named = [one for some in _ADDRESSES.findall(text) for one in re.split(", ?", some)]
    named = [
        one for one in named if not re.search(r"\.(?:java|scala|clj|cpp|go|py):", one)
    ]
    return named or _USUAL.findall(text) or _HOST.findall(text)


def _shown(addresses: Sequence[str]) -> tuple[str, ...] | Phrase:
    """Return each once; zk/10.0.0.1:2181 stands for zk:2181 and zk, too."""
    every = [*dict.fromkeys(one.replace("/<unresolved>", "") for one in addresses)]
    implied = {re.sub(r"[/(].*:", ":", one) for one in every if re.search("[/(]", one)}
    implied |= {re.split("[/:(]", one)[0] for one in every if ":" in one}
    kept = [one for one in every if one not in implied]
    more = ["…"] if len(kept) > _SHOWN_MAX else []
    return (*kept[:_SHOWN_MAX], *more) if kept else Phrase("cause.server-not-named")
