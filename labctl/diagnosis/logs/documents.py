"""Extracts log records from JSON exports of cloud consoles and search indexes.

    [{"textPayload": "…", "timestamp": "…"}, …]        one list
    {"hits": {"hits": [{"_source": {"message": "…"}}]}}  records deep inside

Each record becomes one line of JSON; a newest-first export is reversed.
"""

import json
import re
from collections.abc import Iterator
from itertools import islice

from labctl.diagnosis.logs.prefixes import NAME_KEYS, TEXT_KEYS
from labctl.diagnosis.logs.structured import Fields, time_of

DOCUMENT_BYTES_MAX = 16 << 20  # bytes: a longer document is read as lines
_DOCUMENT_START = re.compile(
    rb"\s*(?:\[\s*[\[{]|\{\s*\n|\{\s*\"(?:\w+\":\s*[\[{]|(?:took|status|_scroll_id)\"))"
)
_DEPTH_MAX = 12
_RECORDS_MAX = 200_000


def may_start_document(start: bytes) -> bool:
    """Return whether a file that starts like this may be one JSON document."""
    return _DOCUMENT_START.match(start) is not None


def records(data: bytes) -> list[str] | None:
    """Return the records of a document as lines of JSON; None if it holds none."""
    entries: list[Fields] = []
    try:
        text = data.decode("utf-8-sig", "replace").strip()
        decoder = json.JSONDecoder()
        offset = 0
        while offset < len(text):  # journalctl and jq write one document after another
            document, offset = decoder.raw_decode(text, offset)
            entries += islice(_find_records(document, {}, _DEPTH_MAX), _RECORDS_MAX + 1)
            if len(entries) > _RECORDS_MAX:
                return None  # like a longer document, it is read as lines
            while offset < len(text) and text[offset] in ", \t\r\n":
                offset += 1
    except (ValueError, RecursionError):
        return None
    times = [str(record.get("time", "")) for record in entries]
    if len(times) > 1 and times[0] > times[-1]:
        entries.reverse()
    return [json.dumps(record, ensure_ascii=False) for record in entries] or None


def _find_records(value: object, context: Fields, depth: int) -> Iterator[Fields]:
    """Yield every mapping that holds a message, with its context."""
    if isinstance(value, list) and depth:
        for item in value:
            match item:
                case [str(ns), str(line), *_] if re.fullmatch(r"\d{19}", ns):  # Loki
                    yield {**context, "time": time_of({"time": ns}), "message": line}
                case _:
                    yield from _find_records(item, context, depth - 1)
    elif isinstance(value, dict):
        scalars = {k: v for k, v in value.items() if isinstance(v, str | int | float)}
        fields = {**context, **scalars}
        name = _source_name(value, 4) or str(context.get("pod", ""))
        fields |= {"time": time_of(value) or context.get("time", ""), "pod": name}
        if any(isinstance(value.get(key), str) for key in TEXT_KEYS):
            yield value | fields
        elif depth:
            for child in value.values():
                yield from _find_records(child, fields, depth - 1)


def _source_name(value: object, depth: int) -> str:
    """Return the pod, container or host that a record names at any depth."""
    if not isinstance(value, dict) or not depth:
        return ""
    for key in NAME_KEYS:
        name_value = value.get(key)
        if isinstance(name_value, dict):
            name_value = name_value.get("name")
        if isinstance(name_value, str) and name_value:
            return name_value
    return next((n for v in value.values() if (n := _source_name(v, depth - 1))), "")
