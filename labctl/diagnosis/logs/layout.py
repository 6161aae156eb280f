"""Parses one log line: first its prefixes, then the line itself.

    2026-11-22 07:44:42,818 [myid:1] - INFO  [main:QuorumPeerMain@152] - Starting …
    zoo1  | [2026-11-22 07:44:42,818] INFO LOOKING (org.apache…QuorumPeer)

A layout is inferred from a file's first lines: the best match wins.
Whatever the bytes are, nothing here raises: a line that fits no layout keeps its
text as the message.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from datetime import datetime
from functools import cache, lru_cache
from itertools import chain, islice
from operator import itemgetter
from typing import NamedTuple

from labctl.diagnosis.logs import patterns
from labctl.diagnosis.logs.patterns import STAMP, compile_pattern, line_patterns
from labctl.diagnosis.logs.prefixes import PREFIXES, Unwrapped, json_fields
from labctl.diagnosis.logs.sanitize import clean, mask_secret, may_hold_secret
from labctl.diagnosis.logs.structured import event

_TRACE = re.compile(
    r"\s*at\s+[\w.$/@<>]+\(|\s*Caused by: |\s*Suppressed: "
    r"|\s*\.\.\. \d+ (?:more|common)"
    r"|\s*(?!Error: |(?:Exception|Error) (?!in thread))"
    r"(?:[\w$]+\.)*[\w$]*(?:Exception|Error|Throwable)(?::|$|\s)"
)
_EMBEDDED_STAMP = re.compile(STAMP)
_DATED_TRACE = re.compile(rf"{STAMP}\s+(?={_TRACE.pattern})")
_EMBEDDED_TRACE = re.compile(
    r"(?<![\w.$])(?:at [\w.$/@<>]+\(|Caused by: |[\w.$]+(?:Exception|Error)(?::|$))"
)
_ZERO_DIGITS = str.maketrans("123456789", "0" * 9)
_PREFIX_CHARS_MAX = 500
_SAMPLE = 400  # from which the layout is inferred
_SEARCHES_MAX = 2000  # lines after the sample for which all layouts are tried
_PREFIXES_MAX = 3  # prefixes around a line
_TRACE_LINES_MAX = 60  # lines of a stack trace that are kept
_CAUSES_MAX = 500  # lines among which its causes are kept
_LEVELS = {"WARNING": "WARN", "SEVERE": "ERROR", "CRITICAL": "FATAL", "NOTICE": "INFO"}
_CLASSLESS = "no-class"
_GROUP_NAMES = ("at", "myid", "level", "thread", "cls", "message")
_USUAL_STAMP_LENGTH = len("2024-02-11 08:20:10,101")
_FRACTION_PATTERN = re.compile(r"[.,:](\d{1,9})")


class LogLine(NamedTuple):
    """A parsed line, not yet interpreted."""

    number: int  # in its file, from 1
    at_ms: float | None  # wall clock; None if the line tells no time
    myid: int | None  # as the layout tells it
    level: str  # INFO, WARN, …; empty if the layout has none
    thread: str
    cls: str  # the class without its package: QuorumCnxManager$Listener
    message: str
    raw: str
    more: tuple[str, ...] = ()  # the stack trace that followed
    source: str = ""  # the container, pod or host that a prefix names
    layout: str = ""  # which layout it fits; empty if none

    @property
    def has_layout(self) -> bool:
        """Whether the line matched a log layout."""
        return bool(self.cls or self.level)

    @property
    def text(self) -> str:
        """The message with its stack trace."""
        return "\n".join((self.message, *self.more))


LineParser = Callable[[str, int], LogLine | None]  # a line and its number


class Layout(NamedTuple):
    """A log format: its prefixes from outermost to innermost, and its pattern."""

    wrappers: tuple[str, ...]
    inner: str  # a name in `inners()`, "json", or a conversion pattern

    def __str__(self) -> str:
        return " › ".join((*self.wrappers, self.inner))


def layout_of(layout_names: str) -> Layout:
    """Parse a user-specified log layout; ValueError names any unknown part."""
    if "%" in layout_names:
        compile_pattern(layout_names)
        return Layout((), layout_names)
    names = [name.strip() for name in re.split("[,›>]", layout_names) if name.strip()]
    known_names = {*line_patterns(), *PREFIXES}
    if unknown := [name for name in names if name not in known_names]:
        raise ValueError(unknown[0])
    inner = names[-1] if names and names[-1] in line_patterns() else "zookeeper"
    return Layout(tuple(name for name in names if name in PREFIXES), inner)


def read_lines(
    lines: Iterable[str], chosen: Layout | None = None, first: int = 1
) -> Iterator[LogLine]:
    """Yield the lines of one log, each with the stack trace that follows it.

    Containers write at the same time, so a trace continues the last line of its own
    source.  `first` is the number of the first line, if older ones were left out.
    """
    messages: list[LogLine] = []
    traces: dict[int, list[str]] = {}  # by the number of the message's line
    latest: dict[str, LogLine] = {}  # by source
    for line in _parse_lines(enumerate(lines, first), chosen):
        if messages and not line.has_layout:
            previous = latest.get(line.source, messages[-1])
            if trace_line := _trace_line(previous, line):
                trace = traces.setdefault(previous.number, [])
                if _should_keep(len(trace), trace_line):
                    trace.append(trace_line)
                continue
        messages.append(line)
        if line.source:
            latest[line.source] = line
    for line in messages:
        if line.number in traces:
            yield line._replace(more=(*line.more, *traces[line.number]))
        else:
            yield line


def _should_keep(index: int, trace: str) -> bool:
    """Return whether to keep a stack trace line: early lines, and "Caused by" lines."""
    return index < _TRACE_LINES_MAX or (index < _CAUSES_MAX and "Caused by" in trace)


def _trim_trace(trace: str) -> tuple[str, ...]:
    lines = enumerate(trace.splitlines())
    return tuple(line for index, line in lines if _should_keep(index, line))


def _trace_line(previous: LogLine, line: LogLine) -> str:
    """Return a stack trace line without its shared prefix; "" for other lines."""
    if previous.source not in ("", line.source):
        return ""
    if _TRACE.match(line.message):
        return line.message
    if not any(map(line.raw.__contains__, ("at ", "Exception", "Error"))):
        return ""
    match = _EMBEDDED_TRACE.search(line.raw, 0, _PREFIX_CHARS_MAX)
    if match is None:
        return ""
    prefix = line.raw[: match.start()].rstrip().translate(_ZERO_DIGITS)
    is_shared = prefix == "!" or previous.raw.translate(_ZERO_DIGITS).startswith(prefix)
    return line.raw[match.start() :] if is_shared else ""


def _parse_lines(
    lines: Iterable[tuple[int, str]], chosen: Layout | None
) -> Iterator[LogLine]:
    texts = ((number, text) for number, line in lines if (text := clean(line)).strip())
    sample = list(islice(texts, _SAMPLE))
    votes = Counter(
        detected
        for _, text in sample
        if chosen is None and not _TRACE.match(text) and (detected := find_layout(text))
    )
    # A layout that names a class beats one that only has a level.
    ranked = sorted(votes, key=lambda it: (it.inner.startswith(_CLASSLESS), -votes[it]))
    layouts = [chosen] if chosen else ranked[:8]
    parsers = [_parser_for(layout) for layout in layouts]
    searches = 0 if chosen else _SEARCHES_MAX
    for position, (number, text) in enumerate(chain(sample, texts)):
        line = None
        for parser in parsers:
            if (line := parser(text, number)) is not None:
                break
        if line is None and searches and position >= _SAMPLE and not _TRACE.match(text):
            searches -= 1
            if detected := find_layout(text):
                layouts.append(detected)
                parsers.append(_parser_for(detected))
                line = parsers[-1](text, number)
        if line is None:  # servers that refuse to start print no line with a layout
            wrappers = layouts[0].wrappers if layouts else ("compose",)
            line = _unparsed(text, number, wrappers)
        yield _masked(line) if may_hold_secret(text) else line


def _masked(line: LogLine) -> LogLine:
    """Mask secrets after parsing, because a layout may go on after the message."""
    return line._replace(
        message=mask_secret(line.message),
        raw=mask_secret(line.raw),
        more=tuple(map(mask_secret, line.more)),
    )


def parse(text: str, number: int = 1) -> LogLine:
    """Parse one line."""
    layout = find_layout(text)
    line = _parser_for(layout)(text, number) if layout else None
    return line or _unparsed(text, number, ("compose",))


def find_layout(text: str) -> Layout | None:
    """Return the first layout that this line fits: a known one, or an inferred one."""
    candidates = []
    for wrappers, rest in _unwrapped(text, _PREFIXES_MAX):  # usually the first one fits
        candidates.append((wrappers, rest))
        if (fields := json_fields(rest)) is not None and event(fields):
            return Layout(wrappers, "json")
        for name, pattern in line_patterns().items():
            if not name.startswith(_CLASSLESS) and pattern.fullmatch(rest):
                return Layout(wrappers, name)
    for wrappers, rest in candidates:
        if inferred_pattern := patterns.infer_pattern(rest):
            return Layout(wrappers, inferred_pattern)
    for wrappers, rest in candidates:
        for name, pattern in line_patterns().items():
            if name.startswith(_CLASSLESS) and pattern.fullmatch(rest):
                return Layout(wrappers, name)
    return None


def _unwrapped(text: str, depth: int) -> Iterator[tuple[tuple[str, ...], str]]:
    """Yield the text, then the text with each possible prefix stripped."""
    yield (), text
    for name, unwrap in PREFIXES.items() if depth else ():
        if (unwrapped := unwrap(text)) is not None and unwrapped.rest:
            first = unwrapped.rest.partition("\n")[0]
            for wrappers, rest in _unwrapped(first, depth - 1):
                yield (name, *wrappers), rest


def _strip_prefixes(text: str, wrappers: tuple[str, ...]) -> Unwrapped | None:
    if len(wrappers) == 1:  # most often
        return PREFIXES[wrappers[0]](text)
    whole_line = Unwrapped(text)
    for name in wrappers:
        if (unwrapped := PREFIXES[name](whole_line.rest)) is None:
            return None
        source = unwrapped.source or whole_line.source
        whole_line = Unwrapped(unwrapped.rest, source, unwrapped.at or whole_line.at)
    return whole_line


@cache
def _parser_for(layout: Layout) -> LineParser:
    """Return the parser for this layout; it runs for every line."""
    wrappers = layout.wrappers
    name = str(layout)
    if layout.inner == "json":
        return lambda text, number: _parse_json(text, number, wrappers)
    pattern = line_patterns().get(layout.inner) or compile_pattern(layout.inner)
    default_class = "go" if layout.inner == "go-client" else ""  # Go logs no class
    # The last group is empty: it stands for what the pattern does not have.
    get_fields = itemgetter(*(pattern.groupindex.get(g, 0) - 1 for g in _GROUP_NAMES))

    def parse_line(text: str, number: int) -> LogLine | None:
        rest = text
        source = prefix_stamp = trace = ""
        if wrappers:
            if (unwrapped := _strip_prefixes(text, wrappers)) is None:
                return None
            rest, source, prefix_stamp = unwrapped
            if "\n" in rest:  # a record holds the stack trace, too
                rest, _, trace = rest.partition("\n")
        if (match := pattern.fullmatch(rest)) is None:
            return None
        stamp, myid, level, thread, cls, message = get_fields((*match.groups(""), ""))
        return LogLine(
            number,
            parse_time(stamp or prefix_stamp),
            int(myid) if myid and len(myid) <= 3 else None,
            _level(level),
            thread,
            class_name(cls) or default_class,
            message.strip(),
            text,
            _trim_trace(trace) if trace else (),
            source,
            name,
        )

    return parse_line


def _parse_json(text: str, number: int, wrappers: tuple[str, ...]) -> LogLine | None:
    unwrapped = _strip_prefixes(text, wrappers)
    fields = json_fields(unwrapped.rest) if unwrapped else None
    if unwrapped is None or fields is None or (record := event(fields)) is None:
        return None
    message, _, trace = record.message.partition("\n")
    myid = record.myid
    return LogLine(
        number=number,
        at_ms=parse_time(record.at or unwrapped.at),
        myid=int(myid) if myid.isdecimal() and len(myid) <= 3 else None,
        level=_level(record.level),
        thread=record.thread,
        cls=class_name(record.logger),
        message=message.strip(),
        raw=text,
        more=_trim_trace(trace),
        source=unwrapped.source or record.source,
        layout="json",
    )


def _unparsed(text: str, number: int, wrappers: tuple[str, ...]) -> LogLine:
    rest, source, _ = _strip_prefixes(text, wrappers) or Unwrapped(text)
    rest, _, trace_text = rest.partition("\n")
    if trace_match := _DATED_TRACE.match(rest):  # a collector dated every line
        rest = rest[trace_match.end() :]
    trace_lines = _trim_trace(trace_text)
    stamp = _EMBEDDED_STAMP.search(text, 0, _PREFIX_CHARS_MAX)
    at_ms = parse_time(stamp[0]) if stamp else None
    return LogLine(number, at_ms, None, "", "", "", rest, text, trace_lines, source)


@lru_cache(maxsize=64)
def _level(word: str) -> str:
    return _LEVELS.get(word.upper(), word.upper())


@lru_cache(maxsize=1024)
def class_name(logger: str) -> str:
    """Strip the package from a logger name; kazoo and C names are kept whole."""
    if logger.partition(".")[0] in ("kazoo", "ZOO"):
        return logger.partition(".")[0]
    return logger.removesuffix(".java").rpartition(".")[2].removesuffix("~")


def parse_time(stamp: str) -> float | None:
    """Parse a timestamp into ms since 1970; one without a date gives a small value."""
    try:
        if len(stamp) == _USUAL_STAMP_LENGTH and stamp[19] in ",.":  # most
            return _to_epoch_ms(stamp[:19]) + int(stamp[20:])
        if not stamp:
            return None
        if stamp.isdecimal():
            return float(stamp)
        # Logs use local time, often without a zone, so assume this machine's.
        whole_part, part = _split_fraction(stamp)
        return _to_epoch_ms(whole_part) + (float(f"0.{part}") * 1000 if part else 0)
    except (ValueError, OverflowError, OSError):
        return None


def _split_fraction(stamp: str) -> tuple[str, str]:
    """Split 2024-02-11 08:20:10,101+01:00 into its second and its fraction."""
    if stamp[0].isalpha():  # Feb 11 08:20:10: any leap year
        dated = f"1972 {stamp}"
        return datetime.strptime(dated, "%Y %b %d %H:%M:%S").isoformat(" "), ""  # noqa: DTZ007
    if stamp[3:6].isalpha():  # 22-Jan-2026 11:59:37
        parsed = datetime.strptime(stamp[:20], "%d-%b-%Y %H:%M:%S")  # noqa: DTZ007
        stamp = f"{parsed:%Y-%m-%d %H:%M:%S}{stamp[20:]}"
    if stamp[2:3] == ":":
        stamp = f"1970-01-02 {stamp}"
    elif stamp[2:3] in ("-", "/"):
        stamp = f"20{stamp}"
    part = _FRACTION_PATTERN.match(stamp, 19)
    return stamp[:19], part[1] if part else ""


@lru_cache(maxsize=1024)
def _to_epoch_ms(whole_seconds: str) -> float:
    return datetime.fromisoformat(re.sub("[/.]", "-", whole_seconds)).timestamp() * 1000


def format_time(at_ms: float | None) -> str:
    """Return the time of day as the log showed it, to the millisecond."""
    if at_ms is None:
        return ""
    try:
        whole_ms = int(at_ms) if at_ms.is_integer() else round(at_ms * 1000) // 1000
        second, ms = divmod(whole_ms, 1000)
        return f"{_time_of_day(second)}.{ms:03d}"
    except (ValueError, OverflowError, OSError):
        return ""


@lru_cache(maxsize=1024)
def _time_of_day(second: int) -> str:
    return str(datetime.fromtimestamp(second).time())  # noqa: DTZ006  (as it came)
