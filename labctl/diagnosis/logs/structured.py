"""Read one event of a JSON layout: ECS, GELF, GCP, Logstash, log4j2 or logback.

These layouts name the same fields differently. Nested names are joined and only their
letters compared, so `log.level`, `{"log": {"level"}}` and `_logLevel` all match.
"""

import re
from collections.abc import Iterator, Mapping
from functools import lru_cache
from typing import NamedTuple

from labctl.diagnosis.logs.sanitize import clean

_SYSLOG_LEVELS = dict(
    zip("01234567", "FATAL FATAL FATAL ERROR WARN INFO INFO DEBUG".split(), strict=True)
)
_WRAPPER_KEYS = ("jsonPayload", "mdc", "contextMap", "fields", "@fields", "labels")
_EXCEPTION_FIELDS = ("thrown", "throwable", "exception", "error")
_WRAPPED_LINE = re.compile(  # a whole line of a log, or of a stack trace
    r"\d\d:\d\d:\d\d|INFO|WARN|ERROR|^(?:$|\s|at |Caused by|\S+(?:Exception|Error))"
)
_DEPTH_MAX = 8

Fields = Mapping[str, object]


class JsonEvent(NamedTuple):
    """The fields of a JSON log record, under uniform names."""

    at: str  # a time stamp, or milliseconds since 1970
    level: str
    logger: str
    thread: str
    myid: str
    source: str
    message: str  # with its stack trace


def event(record: Fields) -> JsonEvent | None:
    """Extract a log event from JSON; None if it only wraps a line of text."""
    fields = dict(_flat(record, "", _DEPTH_MAX))
    logger = _first(fields, "loggername logger loglogger class sourceclassname")
    level = _first(fields, "levelname level loglevel severity")
    message = _first(fields, "formattedmessage message shortmessage msg")
    if not level or (not logger and _WRAPPED_LINE.search(message)):
        return None
    if isinstance(arguments := fields.get("arguments"), list):
        values = (clean(str(arg)) for arg in arguments)
        message = re.sub(r"\{\}", lambda slot: next(values, slot[0]), message)
    return JsonEvent(
        at=_read_time(fields),
        level=_SYSLOG_LEVELS.get(level, level),
        logger=logger,
        thread=_first(fields, "threadname thread processthreadname"),
        myid=_first(fields, "myid"),
        source=_first(fields, "pod kubernetespodname resourcepodname host hostname"),
        message="\n".join(filter(None, (message, *_stack_trace(fields, message)))),
    )


def time_of(record: Fields) -> str:
    """Return a record's time stamp; a number of any unit becomes milliseconds."""
    return _read_time(dict(_flat(record, "", 1)))


def _read_time(fields: Fields) -> str:
    if seconds := _first(fields, "instantepochsecond timestampseconds"):
        nanos = _first(fields, "instantnanoofsecond timestampnanos")
        return seconds + nanos.zfill(9)[:3]
    timestamp = _first(fields, "time timestamp timemillis ts realtimetimestamp")
    if re.fullmatch(r"\d{10}(?:\.\d+|\d{6}|\d{9})?", timestamp):
        return timestamp.replace(".", "").ljust(13, "0")[:13]
    return timestamp


def _stack_trace(fields: Fields, message: str) -> Iterator[str]:
    yield _first(fields, "stacktrace fullmessage").removeprefix(message).strip()
    for name in _EXCEPTION_FIELDS:
        yield _first(fields, name)
        for depth in range(_DEPTH_MAX):
            prefix = name + "cause" * depth
            kind = _first(fields, "name classname class type exceptionclass", prefix)
            if not kind:
                break
            yield f"{kind}: {_first(fields, 'message exceptionmessage', prefix)}"
            for frames_key in ("extendedstacktrace", "steparray"):
                frames = fields.get(prefix + frames_key)
                for step in frames[:_DEPTH_MAX] if isinstance(frames, list) else ():
                    frame = dict(_flat(step, "", 1)) if isinstance(step, dict) else {}
                    method = _first(frame, "method methodname")
                    yield f"\tat {_first(frame, 'class classname')}.{method}()"
        yield _first(fields, "stacktrace extendedstacktrace", name)


def _flat(record: Fields, prefix: str, depth: int) -> Iterator[tuple[str, object]]:
    for key, value in record.items():
        if not isinstance(value, dict):
            yield prefix + _normalize_key(key), value
        elif depth:
            inner = prefix if key in _WRAPPER_KEYS else prefix + _normalize_key(key)
            yield from _flat(value, inner, depth - 1)


@lru_cache(maxsize=512)
def _normalize_key(key: str) -> str:
    return re.sub("[^a-z]", "", key.lower())


def _first(fields: Fields, names: str, prefix: str = "") -> str:
    for name in names.split():
        value = fields.get(prefix + name, "")
        if value != "" and isinstance(value, str | int | float):
            return clean(str(value).replace("\r\n", "\n"))
    return ""
