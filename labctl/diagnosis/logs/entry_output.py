"""Prints the entries of a log in plain words, each with its time and its writer."""

import re
from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import groupby, islice
from typing import NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled
from labctl.base.console.line import STORY
from labctl.base.console.theme import ATTENTION, NOTE
from labctl.base.i18n.text import Text, text
from labctl.diagnosis.logs.causes import OWN_ADDRESS
from labctl.diagnosis.logs.entry import CLIENT, LogEntry
from labctl.diagnosis.logs.layout import format_time
from labctl.diagnosis.logs.templates import COLLAPSED_KEYS

_MARK_BY_KIND = {"expected": " ", "act": "!", "depends": "?"}
_ADDRESS_PATTERN = re.compile(
    r"(?<![\w./-])[\w.-]*/(?:\d+(?:\.\d+){3}|\[?[0-9a-f]*:[0-9a-f:]*[0-9a-f]\]?"
    r"|<unresolved>)(?::\d+)?|(?<= )[\w.-]+:[23][18]\d\d\b"
)
_find_addresses = lru_cache(maxsize=1024)(_ADDRESS_PATTERN.findall)
_CONNECTION_PREFIXES = tuple("cl caller word port goodbye auth sasl nio cnx".split())
_BATCH_LINES = 200  # lines that are written at once


class _Row(NamedTuple):
    time: str
    writer: str  # with the mark of the verdict
    sentence: str
    role: str

    def cells(self, *, has_times: bool) -> dict[str, Content]:
        head: Content = [Styled(self.time if has_times else "", NOTE), self.writer]
        return {"head": head, "sentence": Styled(self.sentence, self.role)}


def print_entries(console: Console, entries: Sequence[LogEntry]) -> None:
    """Print a row for each entry; a terminal wraps and colours them."""
    rows = _rows(console, entries)
    while batch := list(islice(rows, _BATCH_LINES)):
        if console.out.is_terminal:
            has_times = any(row.time.strip() for row in batch)
            cells = [row.cells(has_times=has_times) for row in batch]
            console.table(cells, headings=False)
        else:  # the same layout, fast enough for a million lines
            lines = (f"  {row.time}{row.writer}  {row.sentence}" for row in batch)
            console.raw("\n".join(lines))


def _rows(console: Console, entries: Sequence[LogEntry]) -> Iterator[_Row]:
    """Yield a row for each entry, collapsing runs of unimportant ones."""
    should_collapse = console.level == STORY
    for (_, key), group in groupby(entries, key=lambda e: (e.writer, e.key)):
        lines = list(group)
        if should_collapse and key in COLLAPSED_KEYS and len(lines) > 1:
            description = Text(f"log.{key}", lines[0].params)
            folded = Text("read.folded", {"count": len(lines), "what": description})
            yield _row(lines[0], text(folded, console.lang))
        else:
            yield from (_row(entry, _sentence(entry, console.lang)) for entry in lines)


def _row(entry: LogEntry, sentence: str) -> _Row:
    kind = entry.verdict.kind if entry.verdict else "expected"
    time = f"{format_time(entry.line.at_ms):<12} "
    writer = f"{writer_name(entry.who):<6} {_MARK_BY_KIND[kind]}"
    return _Row(time, writer, sentence, ATTENTION if kind == "act" else "")


def writer_name(who: str) -> str:
    """Return the name of a log's writer for a reader; JSON has its abbreviation."""
    return "client" if who == CLIENT else who


def _sentence(entry: LogEntry, lang: str) -> str:
    sentence = text(describe_entry(entry), lang)
    if entry.why is not None:
        sentence += " | " + text(entry.why, lang)
    if entry.verdict is not None:
        sentence += " | " + text(entry.verdict.phrase(), lang)
    return sentence


def describe_entry(entry: LogEntry) -> Text:
    """Return what an entry means, with the address that it is about."""
    if not entry.key:
        return Text("read.unknown", {"text": entry.line.message or entry.line.raw})
    if entry.params.get("server") == "null":  # 3.4, before the socket is connected
        return Text("read.attempt-failed")
    meaning = Text(f"log.{entry.key}", entry.params)
    if entry.verdict is None and not entry.key.startswith(_CONNECTION_PREFIXES):
        return meaning
    message = entry.line.message if entry.line.has_layout else ""  # else: prefixed
    addresses = _find_addresses(
        OWN_ADDRESS.sub("", " ".join((message, *entry.line.more[:1])))
    )
    address = entry.params.get("server", "?")
    if addresses and addresses[-1] not in address:
        address = addresses[-1]
    if address == "?" or "0.0.0.0" in address or address in text(meaning, "en"):
        return meaning
    return Text("read.address", {"what": meaning, "address": address})
