"""The experiments that a lab offers a newcomer, each until the lab has shown it.

What has been shown follows from the lab's own events, so `undo` takes it back too. Each
experiment counts once it has been tried, whatever came of it: the tour always ends.
"""

import json
import shlex
from collections.abc import Sequence
from contextlib import suppress
from functools import cached_property
from typing import TypeVar

from labctl.base.i18n.text import Text
from labctl.core.clients.background import running
from labctl.core.events.lab_events import (
    LAB_EVENTS,
    NodeEnded,
    NodeStartedOutside,
    NodeWiped,
    RecipeDone,
    VerbGiven,
)
from labctl.core.events.verdict.decision import Verdict
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.status import NodeView
from labctl.core.runtimes.sim_script import read_script, simulated
from node.events.client_events import ClientDid
from node.zxid import counter_of, epoch_of

_Event = TypeVar("_Event")
_PATH = "/hello"
_NEWCOMER_BYTES_MAX = 200_000  # of the lab's own events: several hundred commands
_ZXIDS_PER_REQUEST = 3  # `do` also opens and closes a session


class Tour:
    """Where a lab that serves stands in the tour."""

    def __init__(
        self, lab: OpenLab, views: Sequence[NodeView], status: Verdict
    ) -> None:
        self.lab = lab
        self.views = views
        self.status = status

    def next_experiment(self) -> Text | None:
        """Return what to try on a whole ensemble; None for somebody who is at work."""
        if self._has_own_files() or self._has_own_clients():
            return None
        status, leader = self.status, self.status.leader
        if len(status.voters) < 2 or not status.by.is_plain:
            return Text("next.exercises")
        if status.epoch < 2 or not self._of(NodeEnded):
            return Text("next.break", {"leader": leader})
        if step := self._next_for_a_write():
            return step
        spare = len(status.voters) - status.need
        if self._most_voters_down() <= spare:
            followers = [sid for sid in status.voters if sid != leader]
            ids = ",".join(map(str, followers[-(spare + 1) :]))
            return Text("next.outage", {"ids": ids})
        has_split = any(given.verb == "partition" for given in self._of(VerbGiven))
        if not has_split and not self.lab.topology.java:
            return Text("next.partition", {"leader": leader})
        return Text("next.exercises")

    @property
    def is_first_failover(self) -> bool:
        """Whether the first server to be stopped has just been replaced as leader."""
        return self.status.epoch == 2 and len(self._of(NodeEnded)) == 1

    def _next_for_a_write(self) -> Text | None:
        """Make a write, replace the leader that ordered it, and read it back."""
        writes = self._lasting_writes()
        if not writes:
            was_tried = any(did.path == _PATH for did in self._of(ClientDid))
            return None if was_tried else Text("next.write", {"path": _PATH})
        for did in self._of(ClientDid):
            is_read = did.op == "get" and did.path in writes
            if is_read and epoch_of(did.outcome.zxid) > writes[did.path]:
                return None
        path, epoch = next(iter(writes.items()))
        if epoch >= self.status.epoch:
            return Text("next.survive", {"leader": self.status.leader, "path": path})
        return Text("next.survived", {"request": shlex.join(("get", path))})

    def _lasting_writes(self) -> dict[str, int]:
        """Return the persistent znodes that were created, each with its epoch."""
        writes: dict[str, int] = {}
        unusual = set()  # `do` records its line if it has flags, such as `-e`
        for event in self._events:
            match event:
                case VerbGiven(verb="do"):
                    unusual.update(event.words[-1].split())
                case ClientDid(client="do", op="create") if event.path not in unusual:
                    if epoch := epoch_of(event.outcome.zxid):
                        writes[event.path] = epoch
                case ClientDid(op="get") if not epoch_of(event.outcome.zxid):
                    writes.pop(event.path, None)
                case ClientDid(op="delete" | "deleteall") | NodeWiped():
                    writes.clear()
                case _:
                    pass
        return writes

    def _most_voters_down(self) -> int:
        """Return how many voters have been down at once."""
        down: set[int] = set()
        most, command = 0, ""
        for event in self._events:
            match event:
                case VerbGiven():
                    command = event.verb
                    if command in ("up", "start"):
                        down -= set(event.nodes)
                case NodeStartedOutside():
                    down.discard(event.sid)
                case NodeEnded() if command not in ("restart", "swap"):
                    down.add(event.sid)
            most = max(most, len(down.intersection(self.status.voters)))
        return most

    def _has_own_files(self) -> bool:
        """Return whether the user has brought containers, files, code or a bug."""
        topology = self.lab.topology
        is_edited = any(v.config and not v.config.is_original for v in self.views)
        if topology.source or topology.runs_student_code or is_edited:
            return True
        folder = self.lab.folder
        return simulated(folder) and read_script(folder).changes_servers

    def _has_own_clients(self) -> bool:
        """Return whether clients other than labctl's are connected, or have written."""
        answers = [view.answer for view in self.views if view.answer]
        sessions = max(answer.sessions for answer in answers)
        connections = sum(answer.connections for answer in answers)
        # Either count alone may still include a client that has just left.
        if min(sessions, connections) > len(running(self.lab.folder)):
            return True
        if not self._events:
            return True
        if self._of(RecipeDone) or (self.lab.folder / "histories").exists():
            return False  # `recipe` and `load` do not record their requests here
        changes = max(counter_of(answer.zxid) for answer in answers)
        requests = len(self._of(ClientDid)) + len(self._of(VerbGiven))
        return changes > _ZXIDS_PER_REQUEST * requests

    @cached_property
    def _events(self) -> list[object]:
        """The lab's own events; none if there are more than any newcomer makes.

        `read_events` would load the servers' events too, and slow `status` down.
        """
        path = self.lab.folder / "lab.jsonl"
        if not path.exists() or path.stat().st_size > _NEWCOMER_BYTES_MAX:
            return []
        events = []
        for line in path.read_bytes().splitlines():
            with suppress(ValueError, LookupError, TypeError):  # torn, or unknown
                fields = json.loads(line)
                kind = LAB_EVENTS[fields["event"]]
                given = fields.keys() & kind._fields
                events.append(kind(**{name: fields[name] for name in given}))
        return events

    def _of(self, kind: type[_Event]) -> list[_Event]:
        return [event for event in self._events if isinstance(event, kind)]
