"""A lab's events as timeline entries for the page, in bounded memory.

Entries are numbered from 1 and kept in chunks. The newest chunks are in memory, older
ones in a temporary file. A client keeps only the number of its last entry, so a slow
client costs no memory: if that entry has left memory, the client must reload the newest
entries.
"""

import asyncio
import json
import secrets
from bisect import bisect_left
from collections import deque
from collections.abc import Sequence
from copy import copy
from tempfile import SpooledTemporaryFile
from typing import Any, NamedTuple, Self

from labctl.base.i18n.text import LANGUAGES, Text
from labctl.core.events.cluster_state import (
    ClusterState,
    NodeState,
    initial_state,
    with_peer,
)
from labctl.core.events.lab_events import NodeAdded
from labctl.core.events.recording import Recording
from labctl.core.events.sessions import Sessions
from labctl.web.pictures.entries import Entries, blank_entry
from labctl.web.pictures.html import diagram
from labctl.web.pictures.spacetime import full_scope, layout
from labctl.web.pictures.thinning import NEWEST_KEPT, notice, thin, whole
from node.events.events import Record

CHUNK_ENTRIES = 500
CHUNKS_IN_MEMORY = 4
_CAUSE_RECORDS_MAX = 2_000  # records in which a cause is looked for
_BOOT_ID_MARKER = "BOOT"  # a placeholder in the file, which outlasts a boot


class _Archived(NamedTuple):
    """Where an older chunk is in the file."""

    before: int
    offset: int
    size: int


class Chunk:
    """Consecutive entries, with the scene and cluster state before the first."""

    def __init__(
        self, before: int, scene: str, state: ClusterState, sessions: Sessions
    ) -> None:
        """`before` is the number of the entry just before this chunk."""
        self.before = before
        self.scene = scene
        self.state = state
        self.sessions = sessions
        self.entries: list[str] = []
        self.records: list[Record] = []

    def text(self, boot: str, **fields: object) -> str:
        """Serialize the chunk for the page."""
        head = json.dumps({"boot": boot, "before": self.before, **fields})[:-1]
        return f'{head}, "scene": {self.scene}, "entries": [{",".join(self.entries)}]}}'


class Feed:
    """Converts records into timeline entries and views; not thread-safe."""

    def __init__(
        self, name: str, voters: tuple[int, ...], observers: tuple[int, ...]
    ) -> None:
        self.name = name
        self.voters = voters
        self.observers = observers
        self.boot = secrets.token_hex(4)  # identifies this numbering of the entries
        state = initial_state(voters, observers)
        self.entries = Entries(state, causes_max=_CAUSE_RECORDS_MAX)
        self.chunks: deque[Chunk] = deque([Chunk(0, "{}", state, Sessions())])
        self.file = SpooledTemporaryFile(max_size=1 << 16)  # noqa: SIM115
        self.archived: list[_Archived] = []
        self.waiting = ""  # what step mode holds back, as JSON
        self.has_ended = False  # the lab is gone
        self.version = 0
        self.updated = asyncio.Event()
        self.diagram_cache: tuple[tuple[int, str], str] = ((0, ""), "")

    @property
    def sids(self) -> tuple[int, ...]:
        """The ids of all nodes in the picture."""
        return self.voters + self.observers

    @property
    def newest(self) -> int:
        """The number of the newest entry."""
        return self.entries.number

    def append(self, record: Record) -> None:
        """Add the next record; a new node makes every page reload."""
        chunk = self._chunk_for([record])
        chunk.entries.append(_compact_json(self.entries.add(record)))
        chunk.records.append(record)
        self._notify()

    def extend(self, records: Sequence[Record], drawn_max: int) -> None:
        """Add records; if there are more than `drawn_max`, thin out the older ones."""
        count = len(records)
        newest = range(count - NEWEST_KEPT, count + 1)
        thinned = thin(records, newest) if count > drawn_max else whole(records)
        for step, left_out in thinned.steps():
            if left_out:
                self.append_gap(step, left_out, notice(left_out))
            else:
                self.append(step[0])

    def append_gap(self, records: Sequence[Record], count: int, why: Text) -> None:
        """Add `count` events that are not drawn; see `Entries.add_gap`."""
        chunk = self._chunk_for(records)
        last = self.entries.add_gap(records, count, why)
        chunk.entries += [_compact_json(blank_entry(last))] * (count - 1)
        chunk.entries.append(_compact_json(last))
        self._notify()

    def _chunk_for(self, records: Sequence[Record]) -> Chunk:
        """Return the chunk that takes these records; a gap is the end of its chunk."""
        for record in records:
            event = record.event
            if isinstance(event, NodeAdded) and event.sid not in self.sids:
                self._add_node(event.sid)
        chunk = self.chunks[-1]
        if len(chunk.records) == CHUNK_ENTRIES or len(chunk.entries) > len(
            chunk.records
        ):
            scene = _compact_json(self.entries.frames.scene)
            state, sessions = self.entries.state, self.entries.sessions.fork()
            self.chunks.append(Chunk(self.newest, scene, state, sessions))
            self._archive_old_chunks()
        return self.chunks[-1]

    def _add_node(self, sid: int) -> None:
        """Add a new node to the picture, including its earlier scenes."""
        self.observers += (sid,)
        self.boot = secrets.token_hex(4)
        for chunk in self.chunks:
            if sid not in chunk.state.peers:
                chunk.state = with_peer(chunk.state, NodeState(sid, voter=False))

    def fork(self) -> Self:
        """Return an independent copy of the feed that shares its archive file."""
        fork = copy(self)
        fork.boot = secrets.token_hex(4)
        fork.entries = self.entries.fork()
        fork.chunks = deque(_merge_chunks([chunk]) for chunk in self.chunks)
        fork.archived = [*self.archived]
        return fork

    def close(self) -> None:
        """Delete the file of archived chunks."""
        self.file.close()

    def set_held_messages(self, waiting: Any) -> None:
        """Record which messages step mode holds back."""
        text = _compact_json(waiting)
        if text != self.waiting:
            self.waiting = text
            self._notify()

    def end(self) -> None:
        """Mark the lab as removed."""
        self.has_ended = True
        self._notify()

    def since(self, number: int) -> list[str] | None:
        """Return the entries after this one; None if they are not in memory."""
        if not self.chunks[0].before <= number <= self.newest:
            return None
        joined_entries: list[str] = []
        for chunk in self.chunks:
            joined_entries += chunk.entries[max(0, number - chunk.before) :]
        return joined_entries

    def view(self, name: str, query: dict[str, str], lang: str) -> str | None:
        """Return the named view as JSON; None if there is no such view."""
        if name == "window":
            return self.window(entry_number(query.get("before", "0")))
        if name == "diagram" and lang in LANGUAGES and self.chunks[-1].records:
            return self.diagram(lang)
        return _compact_json(self.entries.rows.rows()) if name == "rows" else None

    def window(self, before: int = 0) -> str | None:
        """Return the chunk that ends before this entry; 0 gets the newest two."""
        if not before:
            newest = _merge_chunks([*self.chunks][-2:])
            return newest.text(self.boot, voters=self.voters, observers=self.observers)
        if before < 2 or before - 1 > self.newest:
            return None
        starts = [
            *(it.before for it in self.archived),
            *(c.before for c in self.chunks),
        ]
        index = bisect_left(starts, before - 1) - 1
        if index < len(self.archived):
            _, offset, size = self.archived[index]
            self.file.seek(offset)
            return self.file.read(size).decode().replace(_BOOT_ID_MARKER, self.boot, 1)
        return self.chunks[index - len(self.archived)].text(self.boot)

    def diagram(self, lang: str) -> str:
        """Return the space-time diagram of the newest entries."""
        key = (self.newest, lang)
        if self.diagram_cache[0] != key:
            chunk = _merge_chunks([*self.chunks][-2:])
            records = tuple(chunk.records)
            run = Recording(
                self.name,
                records,
                self.voters,
                self.observers,
                before=chunk.state,
                sessions=chunk.sessions,
            )
            diagram_data = diagram(layout(run, full_scope(run)), lang, chunk.before)
            self.diagram_cache = (key, _compact_json(diagram_data))
        return self.diagram_cache[1]

    def _archive_old_chunks(self) -> None:
        while len(self.chunks) > CHUNKS_IN_MEMORY:
            chunk = self.chunks.popleft()
            data = chunk.text(_BOOT_ID_MARKER).encode()
            offset = self.file.seek(0, 2)
            self.file.write(data)
            self.archived.append(_Archived(chunk.before, offset, len(data)))

    def _notify(self) -> None:
        self.version += 1
        self.updated.set()
        self.updated = asyncio.Event()

    async def changed(self, version: int) -> int:
        """Wait until the feed's version differs from `version`; return the new one."""
        while self.version == version:
            await self.updated.wait()
        return self.version


def entry_number(text: str) -> int:
    """Parse an entry number from a request; -1 if it is invalid."""
    return int(text) if text.isascii() and text.isdecimal() and len(text) < 12 else -1


def _merge_chunks(chunks: list[Chunk]) -> Chunk:
    first = chunks[0]
    merged_chunk = Chunk(first.before, first.scene, first.state, first.sessions)
    for chunk in chunks:
        merged_chunk.entries += chunk.entries
        merged_chunk.records += chunk.records
    return merged_chunk


def _compact_json(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))
