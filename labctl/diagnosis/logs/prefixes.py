"""Strips the prefixes that log collectors and copy-paste add to a log line.

Each kind of prefix has a function that strips it, or returns None if it is absent.
Prefixes nest: a compose service name may precede a `docker logs -t` timestamp.
"""

import csv
import html
import json
import re
from collections.abc import Callable, Mapping
from typing import NamedTuple

from labctl.diagnosis.logs.patterns import STAMP
from labctl.diagnosis.logs.sanitize import clean
from labctl.diagnosis.logs.structured import time_of


class Unwrapped(NamedTuple):
    """The text inside a prefix, and the prefix's fields."""

    rest: str
    source: str = ""  # container, pod or host; "" if it names none
    at: str = ""


Unwrapper = Callable[[str], Unwrapped | None]
_ISO_TIME = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)"
_MONTHS = "Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec"
_PREFIX_PATTERNS: Mapping[str, str] = {
    "compose": r"(?P<source>[A-Za-z0-9][\w.@-]{0,127}?)\s*\|(?:\s|$)",
    "kubectl": r"\[pod/(?P<source>[\w.-]{1,253})/[\w.-]{1,253}\]\s",
    "containerd": rf"(?P<at>{_ISO_TIME}) (?:stdout|stderr) [FP] ",
    "syslog": rf"(?:<\d{{1,3}}>)?(?P<at>(?:{_MONTHS}) [ \d]\d \d\d:\d\d:\d\d"
    rf"|{_ISO_TIME}) (?P<source>[\w.:-]{{1,253}}) [\w.@/-]{{1,64}}(?:\[\d+\])?: ?",
    "rfc5424": rf"<\d{{1,3}}>1 (?P<at>{_ISO_TIME}) (?P<source>\S{{1,253}}) \S+ \S+ \S+"
    r" (?:-|\[[^\]]*\]) ",
    "docker-t": rf"(?P<at>{_ISO_TIME})\s+(?=\S)",
    "stern": r"(?P<source>[a-z0-9.-]{1,253}-\d+) [a-z0-9-]{1,63} (?=[\[\d])",
    "dated": rf"(?P<at>{STAMP})\s+(?=\S)",
    "grep": r"(?P<source>[\w./-]{1,200}\.(?:log|out|txt)[\w.-]{0,20})[:-](?:\d+[:-])?",
    "quote": r"(?:>\s?){1,5}",
    "numbered": r"\s*\d{1,7}(?:\t|: ?|\| ?)",
    "indent": r"\s+(?=\S)",
}
_MESSAGE_PATTERN = re.compile(r'\b(?:msg|message)="((?:[^"\\]|\\.){1,4000})"')
_TIME_PATTERN = re.compile(r'\b(?:time|ts|t)="?([^\s"]+)')
_TAG = re.compile(r"</?(?:p|br|span|div|pre|code|li|td|tr|b|i|em|a)\b[^<>]{0,300}>")
TEXT_KEYS = ("log", "message", "msg", "MESSAGE", "textPayload", "short_message", "line")
NAME_KEYS = ("pod_name", "container_name", "pod", "container", "_HOSTNAME")


def _prefix(pattern: str) -> Unwrapper:
    regex = re.compile(pattern)
    has_source, has_time = (name in regex.groupindex for name in ("source", "at"))

    def unwrap(text: str) -> Unwrapped | None:
        if (match := regex.match(text)) is None:
            return None
        source = (match["source"] or "") if has_source else ""
        return Unwrapped(text[match.end() :], source, match["at"] if has_time else "")

    return unwrap


def _unwrap_html(text: str) -> Unwrapped | None:
    plain_text = html.unescape(_TAG.sub("", text)).replace("\xa0", " ")
    return Unwrapped(clean(plain_text.strip())) if plain_text != text else None


def _unwrap_quoted(text: str) -> Unwrapped | None:
    body = text.strip().removeprefix("- ").removesuffix(",")
    for mark in ('"', "'"):
        if len(body) > 2 and body[0] == body[-1] == mark:
            inner_text = body[1:-1].replace(mark * 2, mark).replace("\\" + mark, mark)
            return Unwrapped(inner_text.replace("\\t", "\t").removesuffix("\\n"))
    return None


def _unwrap_csv(text: str) -> Unwrapped | None:
    if "," not in text or '"' not in text:
        return None
    try:
        fields = next(csv.reader([text]))
    except (csv.Error, StopIteration):
        return None
    if len(fields) < 2:
        return None
    ends_quoted = text.rstrip().endswith('"')  # what is quoted is what was said
    return Unwrapped(fields[-1] if ends_quoted else max(fields, key=len))


def json_fields(text: str) -> Mapping[str, object] | None:
    """Return a JSON line's fields; None if it is not a JSON object."""
    if not text.lstrip().startswith("{"):
        return None
    try:
        fields = json.loads(text)
    except (ValueError, RecursionError):
        return None
    return fields if isinstance(fields, dict) else None


def _unwrap_json(text: str) -> Unwrapped | None:
    fields = json_fields(text)
    if fields is None:
        return None
    for key in TEXT_KEYS:
        if isinstance(inner := fields.get(key), str):
            source = next((str(fields[k]) for k in NAME_KEYS if fields.get(k)), "")
            return Unwrapped(clean(inner), clean(source.lstrip("/")), time_of(fields))
    return None


def _unwrap_logfmt(text: str) -> Unwrapped | None:
    """Unwrap a logfmt line, such as `time="…" level=info msg="…"`."""
    if (message := _MESSAGE_PATTERN.search(text)) is None:
        return None
    match = _TIME_PATTERN.search(text)
    return Unwrapped(message[1].replace('\\"', '"'), "", match[1] if match else "")


PREFIXES: Mapping[str, Unwrapper] = {
    "json": _unwrap_json,
    "quoted": _unwrap_quoted,
    **{name: _prefix(pattern) for name, pattern in _PREFIX_PATTERNS.items()},
    "logfmt": _unwrap_logfmt,
    "csv": _unwrap_csv,
    "markup": _unwrap_html,
    # Anything else that precedes the line's own timestamp, or its JSON.
    "prefix": _prefix(rf'.{{0,300}}?[^\w\[/"-](?<!-\d\d )(?=\[?{STAMP}|\{{")'),
}
