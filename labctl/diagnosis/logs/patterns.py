"""Formats of log lines: most are conversion patterns, as log4j and logback write them.

    [%d] %p %m (%c)          Kafka, Confluent
    %d %p %m (%c) [%t]       Strimzi

Users may supply their own; everything else in a pattern is taken literally.
"""

import re
from collections.abc import Mapping
from functools import cache, lru_cache

LEVELS = (
    "TRACE|DEBUG|INFO|NOTICE|WARNING|WARN|ERROR|FATAL|SEVERE|CRITICAL"
    "|trace|debug|info|warning|warn|error|fatal"
)
_DATE = r"(?:\d{4}[-/.]\d\d[-/.]\d\d|\d\d/\d\d/\d\d|\d\d-[A-Z][a-z]{2}-\d{4})"
_TIME = r"\d\d:\d\d:\d\d(?:[.,:]\d{1,9})?"
_ZONE = r"(?:Z|\s?[+-]\d\d:?\d\d|\s(?:UTC|GMT))?"
STAMP = rf"(?:{_DATE}[ T]{_TIME}{_ZONE}|\d\d:\d\d:\d\d[.,]\d+)"
_CLASS = r"(?P<cls>[A-Za-z_~][\w.$~-]*)"
_DOTTED_CLASS = r"(?P<cls>[A-Za-z_~][\w~]*(?:\.[\w$~-]+)+)"  # nothing else marks it

_HEAD_LENGTH = 400  # characters in which a line tells all but its message

_TOKEN = re.compile(r"%-?(?:\d*\.)?-?\d*(X\{\w+\}|[a-zA-Z]+)(?:\{[^}]*\})*|(\s+)|(.)")
_CONVERSIONS: Mapping[str, str] = {
    **dict.fromkeys(("d", "date"), rf"(?P<at>{STAMP})"),
    **dict.fromkeys(("r", "relative"), r"(?P<at>\d{1,12})"),
    **dict.fromkeys(("p", "level", "le"), rf" *(?P<level>{LEVELS}) *"),
    **dict.fromkeys(("t", "thread"), r"(?P<thread>.*?)"),
    **dict.fromkeys(("c", "logger", "lo", "C", "class", "F", "file"), _CLASS),
    **dict.fromkeys(("L", "line"), r"(?:\d+|\?)"),
    **dict.fromkeys(("m", "msg", "message"), r"(?P<message>.*)"),
    **dict.fromkeys(("x", "NDC", "pid", "processId"), r"\S*"),
    **dict.fromkeys(("n", "ex", "xEx", "throwable"), ""),
    "M": r"\S+",
    "X{myid}": r"(?P<myid>\d*)",
}

_TIME_PREFIX = rf"(?!\[pod/)(?:(?P<at>{STAMP}|\d{{1,12}})\s+)?"
# A server's id; a client writes host:port there.
_MYID = r"(?:\[myid:?(?:(?P<myid>\d*)|[^\]\s]*)\]\s*)?(?:-\s+)?"
_LEVEL = rf"(?:(?P<level>{LEVELS})\s+)?"
_REGEX_LAYOUTS: Mapping[str, str] = {  # what varies too much for one conversion pattern
    "zookeeper": _TIME_PREFIX
    + _MYID
    + _LEVEL
    + r"\[(?P<thread>.*?):(?P<cls>[A-Za-z_][\w.$]*)@(?:\d+|\?)\]"
    + r"(?:\[[^\]]*\])?\s+-(?:\s+(?P<message>.*))?",
    "simple": _TIME_PREFIX
    + _MYID
    + rf"\[(?P<thread>.*?)\]\s+(?P<level>{LEVELS})\s+"
    + r"(?P<cls>[A-Za-z_][\w.$]*)\s+--?(?:\s+(?P<message>.*))?",
    "c-client": rf"(?P<at>{STAMP}):\d+(?:\((?P<thread>\w+)\))?:(?P<cls>ZOO)_"
    + rf"(?P<level>{LEVELS})@\w+(?:@\d+)?: (?P<message>.*)",
    "solr": rf"(?P<at>{STAMP})\s+(?P<level>{LEVELS})\s+\((?P<thread>.*?)\)"
    rf" \[[^\]]*\]\s+{_CLASS}\s+(?P<message>.*)",
    "logback": rf"(?P<at>{STAMP})\s+(?P<level>{LEVELS})\s+\[(?P<thread>[^\]]*)\]"
    rf"\s+{_DOTTED_CLASS}\s+(?P<message>.*)",
    "timbre": rf"(?P<level>{LEVELS})\s+\[(?P<at>{STAMP})\]\s+(?P<thread>.*?)"
    rf"\s+-\s+{_DOTTED_CLASS}\s+(?P<message>.*)",
    # Go's client names no class; these are the beginnings of what it says.
    "go-client": rf"(?:(?P<at>{STAMP})\s+)?(?:[\w.]+\.go:\d+: )?(?P<message>"
    r"(?:[Cc]onnected to \S+:\d+|[Aa]uthenticated: id=\d+, timeout=|[Aa]uthentication"
    r" (?:failed|expired): |[Ff]ailed to connect to \S+: |(?:[Rr]ecv|[Ss]end) loop"
    r" terminated: |[Rr]e-submitting `\d+` credentials).*)",
    "python": rf"(?:(?P<at>{STAMP})\s+)?(?P<level>{LEVELS})[:\s]+(?P<cls>kazoo[\w.]*)"
    r"[:\s-]+(?P<message>.*)",
}
_PATTERNS: Mapping[str, str] = {
    "kafka": "[%d] %p %m (%c)",
    "strimzi": "%d %p %m (%c) [%t]",
    "kafka-plain": "%d %p %m (%c)",
    "homebrew": "%d %c [%p] %m",
    "spring": "%d %p %pid --- [%t] %c : %m",
    "spring-app": "%d %p %pid --- [%x] [%t] %c : %m",
    "level-thread": "%d %p [%t] %c - %m",
    "level-thread-colon": "%d %p [%t] %c: %m",
    "level-class": "%d %p %c - %m",
    "level-class-colon": "%d %p %c: %m",
    "class-level": "%d %c %p - %m",
    "dashes": "%d - %c - %p - %m",
    "bracket-level": "[%p] %c - %m",
    "dated-brackets": "[%d] [%p] [%t] %c - %m",
    "dated-bracket-level": "%d [%p] %c - %m",
    "brackets": "[%d][%p][%c] %m",
    "brackets-line": "%d [%p] [%c:%L] %m",
    "angles": "[%d] %p <%c :%L> [%t] %m",
    "file-name": "%d %p [%F] - %m",
    "level-thread-spaced": "%d %p [%t] %c : %m",
    "kafka-undated": "%p %m (%c)",
    "pipes": "%d | %p | %t | %c | %m",
    "level-first": "%p %d %c - %m",
    "no-class-brackets": "[%d] %p %m",
    "no-class": "%d %p %m",
}


_FIELD_SEPARATOR = r"(?P<gap>[^\w%]{0,4}?)"
_FIELD_PATTERNS = tuple(  # what a line tells before its message, in any order
    (part, re.compile(_FIELD_SEPARATOR + f"(?P<sign>{text})"))
    for part, text in (
        ("%d", STAMP),
        ("%p", rf"(?:{LEVELS})\b"),
        ("[%t]", r"\[(?!(?:\w+\.)+\w+\])[^\[\]]{1,80}\]"),
        (
            "%c",
            r"(?!\S*(?:Exception|Error|Throwable)\b)(?:(?:[a-z]\w*\.)+[A-Z][\w$]*"
            r"|[A-Z][a-z]+(?:[A-Z][\w$]*)+(?=\s*[\t:;,|>)@-]))",
        ),
    )
)
_SOURCE_LINE = re.compile(r"([:@])\d{1,5}\b")
_BEFORE_MESSAGE = re.compile(r"\s*[:;|,)\]>-]{0,2}\s+")


@lru_cache(maxsize=256)
def compile_pattern(pattern: str) -> re.Pattern[str]:
    """Return a conversion pattern as a regular expression; ValueError if invalid."""
    parts: list[str] = []
    used_groups: set[str] = set()
    for word, space, other in _TOKEN.findall(pattern.strip()):
        if space:
            parts.append(r"\s+")
        elif other:
            parts.append(re.escape(other))
        elif word not in _CONVERSIONS:
            raise ValueError(f"%{word}")
        else:
            regex = _CONVERSIONS[word]
            name = re.match(r"\(\?P<(\w+)>", regex)
            is_repeated = name is not None and name[1] in used_groups
            parts.append("(?:" + regex[name.end() :] if name and is_repeated else regex)
            used_groups |= {name[1]} if name else set()
    if "message" not in used_groups:
        raise ValueError("%m")
    return re.compile("".join(parts) + r"\s*")


def guess_pattern(text: str) -> str:
    """Guess the conversion pattern that produced a line."""
    rest = text
    pattern = ""
    remaining = dict(_FIELD_PATTERNS)
    while field := _next_field(rest, remaining):
        part, gap, rest = field
        del remaining[part]
        pattern += gap + part
        if part == "%c" and (match := _SOURCE_LINE.match(rest)):
            pattern = f"{pattern}{match[1]}%L"
            rest = rest[match.end() :]
    if not pattern:
        return "%d %p [%t] %c - %m"
    separator = _BEFORE_MESSAGE.match(rest)
    return re.sub(r"\s+", " ", pattern + (separator[0] if separator else "")) + "%m"


def _next_field(
    text: str, remaining: Mapping[str, re.Pattern[str]]
) -> tuple[str, str, str] | None:
    """Return the next specifier, with the text before and after it."""
    for part, field in remaining.items():
        if match := field.match(text):
            return part, match["gap"], text[match.end() :]
    return None


def infer_pattern(text: str) -> str:
    """Infer a layout, if the line has a class and either a time or a level."""
    pattern = guess_pattern(text[:_HEAD_LENGTH])
    is_usable = "%c" in pattern and ("%d" in pattern or "%p" in pattern)
    return pattern if is_usable and compile_pattern(pattern).fullmatch(text) else ""


@cache
def line_patterns() -> Mapping[str, re.Pattern[str]]:
    """Return every known layout by name, the most specific first."""
    raw = {name: re.compile(text) for name, text in _REGEX_LAYOUTS.items()}
    return {**raw, **{name: compile_pattern(text) for name, text in _PATTERNS.items()}}
