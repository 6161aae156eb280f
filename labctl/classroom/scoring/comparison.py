"""Walks through the recorded changes, and ticks off the tasks that they fulfil.

A task may be done in pieces, and independent tasks in any order. The changes from the
first such piece until the plan has caught up are a *batch*. A batch stands for its
tasks unless it could change who is elected afterwards.

Harmless are reads, writes that fail or go to other paths, and a detour that is undone
without an election. Any other change is a *departure*, and ends the comparison.
"""

from collections import deque
from collections.abc import Sequence
from itertools import takewhile

from labctl.classroom.exercises.exercise import Step, Variables
from labctl.classroom.scoring.changes import (
    BACKGROUND,
    CLIENT_FAULT,
    FAILED_WRITE,
    READ,
    REQUESTS,
    WRITE,
    Change,
    RecordedChange,
)
from labctl.classroom.scoring.matching import could_match, patterns_of
from labctl.classroom.scoring.plan import Task
from labctl.classroom.scoring.states import NO_LAB
from labctl.events.cluster_state import ClusterState

_LINK_FAULTS = ("cut", "hold", "delay")
_UNDOABLE = (
    *("stop", "start", "pause", "resume", "add", "remove"),
    *(*_LINK_FAULTS, "heal", CLIENT_FAULT),
)
_REPEATABLE = ("wipe", "expire", "disconnect")  # a second time changes nothing more
# Changes of the kinds in one group may come in any order.
_INDEPENDENT = (("stop", "pause", "wipe"), ("start", "resume", "heal"), _LINK_FAULTS)


class Comparison:
    """The progress of a student through a plan."""

    def __init__(
        self,
        tasks: Sequence[Task],
        step: Step,
        steps: Sequence[Step],
        variables: Variables,
    ) -> None:
        """`steps` are those whose checks may depend on what happens in `step`."""
        self.tasks = tasks
        self.pending = list(tasks)
        self.skipped: list[Task] = []  # writes that were left out
        self.asides: list[RecordedChange] = []  # harmless requests
        self.detours: list[RecordedChange] = []
        self.batches: list[list[RecordedChange]] = [[]]  # the last one is open
        self.departure: RecordedChange | None = None
        self.can_undo = False  # the departure began a detour that is still under way
        self.can_correct = False  # the last change is a write that a `set` can correct
        self.split: Task | None = None  # its pieces have another effect than the whole
        self.cluster = NO_LAB  # where the comparison ended
        self._patterns = patterns_of(steps, variables)
        self._own_patterns = patterns_of([step], variables)
        self._captures = bool(step.captures)  # the run gives an answer
        self._queue: deque[RecordedChange] = deque()
        self._overtaken: set[Task] = set()
        self._due_leader: int | None = None  # after the open batch of starts

    @property
    def required(self) -> list[Task]:
        """The pending tasks without which the scenario is not complete.

        A write leaves no record if it is meant to fail; checks say which must succeed.
        """
        active = [task for task in self.pending if not task.is_passive]
        return [t for t in active if not t.is_write and t.open_changes(self.cluster)]

    def run(self, changes: Sequence[RecordedChange], step_start: int) -> None:
        """Compare these changes; reads count from the record `step_start` on."""
        self._queue.extend(changes)
        while self._queue:
            made = self._queue.popleft()
            self.cluster = made.before
            if made.change.kind == READ and made.start < step_start:
                self.asides.append(made)
            elif self.split or not self._accept(made):
                self.departure = made
                return
            self.cluster = made.after
            self._check_batch(made)

    def _accept(self, made: RecordedChange) -> bool:
        kind = made.change.kind
        if kind in (READ, FAILED_WRITE):
            self._note_request(made)
            return True
        if kind == WRITE:
            made = self._with_correction(made)
        if task := self._task_for(made, in_order=True):
            return self._tick_off(task, made)
        if kind in REQUESTS:
            self.asides.append(made)
            is_refused = kind == BACKGROUND and made.change.detail == "create"
            return self._is_aside(made) or (is_refused and self._is_repeated(made))
        if (kind in _REPEATABLE and self._is_repeated(made)) or self._skip_detour(made):
            return True
        if task := self._task_for(made, in_order=False):
            self.can_undo = False
            return self._tick_off(task, made)
        return False

    def _with_correction(self, made: RecordedChange) -> RecordedChange:
        """Merge a mistyped write with the `set` that follows and corrects it."""
        change = made.change
        writes = [t.request for t in self.pending if t.request and t.is_write]
        planned = next((w.data for w in writes if w.path == change.path), change.data)
        if planned == change.data:
            return made
        later = [m for m in self._queue if m.change.kind not in (READ, FAILED_WRITE)]
        counts_versions = any(p.get("result") == "BAD_VERSION" for p in self._patterns)
        if not later or counts_versions:
            self.can_correct = not counts_versions
            return made
        correction = later[0].change
        if correction != Change(WRITE, correction.targets, "set", change.path, planned):
            return made
        self._queue.remove(later[0])
        return made._replace(change=change._replace(data=planned))

    def _note_request(self, made: RecordedChange) -> None:
        """Note a read or a failed write. They matter only to the advice."""
        result = getattr(made.record.event, "result", "ok")
        for task in self.pending:
            if task.has_failed:
                continue
            is_next = any(self._fits(made, task, c) for c in task.changes(made.before))
            if is_next and task.is_passive and result != "unknown":
                task.made.append(made)
                self.pending.remove(task)
                return
            if is_next and task.is_write:
                is_expected = any(
                    "result" in pattern
                    and could_match(pattern, result=result, path=made.change.path)
                    for pattern in (
                        self._own_patterns if task.is_own else self._patterns
                    )
                )
                task.has_failed = is_expected or result == "NODE_EXISTS"
                return
            # No event marks the end of a wait, so a later read may be too early.
            waits = task.name == "wait" or (
                task.request and task.request.kind == "sync"
            )
            if waits or (task.is_write and task.is_own) or task in self.required:
                break
        self.asides.append(made)

    def _task_for(self, made: RecordedChange, *, in_order: bool) -> Task | None:
        """Return the pending task of which this change is a part."""
        fallback = None
        is_overtaking = False
        for task in (task for task in self.pending if not task.is_passive):
            changes = task.open_changes(made.before)
            if any(self._fits(made, task, change) for change in changes):
                if not task.has_failed:
                    return task
                fallback = task
            elif task.is_write or not changes:
                if is_overtaking:
                    break
            elif in_order or not all(_are_independent(made.change, c) for c in changes):
                break
            else:
                is_overtaking = True
        return fallback

    def _fits(self, made: RecordedChange, task: Task, planned: Change) -> bool:
        change = made.change
        if task.has("config"):  # its files give the size
            return change.kind == planned.kind
        if (change.detail, change.path) != (planned.detail, planned.path):
            return False
        if change.kind in REQUESTS:
            return self._is_same_request(made, task, planned)
        if change.kind != planned.kind or not planned.targets:
            return change.kind == planned.kind
        last_kind = task.made[-1].change.kind if task.made else ""
        if task.has("rolling") and change.kind == last_kind == "stop":
            return False  # the previous server is not back yet
        whole = {target for c in task.changes(made.before) for target in c.targets}
        return change.targets <= whole and bool(change.targets & planned.targets)

    def _is_same_request(
        self, made: RecordedChange, task: Task, planned: Change
    ) -> bool:
        change = made.change
        kinds = {WRITE if change.kind == FAILED_WRITE else change.kind}
        if change.kind == WRITE and "--client" in made.given.words:
            kinds.add(BACKGROUND)  # a named client keeps its session too
        if task.name == "call" and made.record.event.client != "call":
            return False  # it has asked only one server
        is_data_checked = any(
            "value" in pattern and could_match(pattern, path=change.path)
            for pattern in self._patterns
        )
        has_data = change.data == planned.data or not is_data_checked
        has_server = not planned.targets or change.targets <= planned.targets
        return planned.kind in kinds and has_data and has_server

    def _tick_off(self, task: Task, made: RecordedChange) -> bool:
        if task.name == "start" and self._elects_another_leader(task, made):
            self.split = task
            return False
        required = self.required
        for earlier in self.pending[: self.pending.index(task)]:
            if earlier in required:
                self._overtaken.add(earlier)
            elif not self._is_last_read(earlier):
                self.pending.remove(earlier)
                if earlier.is_write and not earlier.has_failed:
                    self.skipped.append(earlier)
        self.batches[-1].append(made)
        # A task that has overtaken this one may have the same server among its own.
        for begun in [other for other in self.pending if other is task or other.made]:
            planned = begun.open_changes(made.before)
            if any(self._fits(made, begun, change) for change in planned):
                begun.made.append(made)
                if begun.request or not begun.open_changes(made.after):
                    self.pending.remove(begun)
        if not any(other.made or other in self._overtaken for other in self.pending):
            self.batches.append([])
        return True

    def _is_last_read(self, task: Task) -> bool:
        """Return whether this is a read that no later task repeats."""
        later = self.tasks[self.tasks.index(task) + 1 :]
        is_read = task.is_passive and task.request is not None
        return is_read and all(other.request != task.request for other in later)

    def _elects_another_leader(self, task: Task, made: RecordedChange) -> bool:
        """Return whether starting servers in this way has changed the step's answer."""
        batch = [item for item in self.batches[-1] if item.change.kind == "start"]
        starts = [other for other in self.required if other.name == "start"]
        if not batch:
            self._due_leader = _next_leader(starts, made.before)
        leader = made.after.leader()
        if not (self._captures and task.is_own and leader):
            return False
        is_planned_command = (
            task is starts[0]
            and set(task.changes(made.before)[0].sids) <= set(made.given.nodes)
            and task.has("together") == ("--together" in made.given.words)
            and len(batch) == len(task.made)
            and all(item.given is made.given for item in batch)
        )
        has_elected = made.after.epoch > made.before.epoch
        return has_elected and not is_planned_command and leader.sid != self._due_leader

    def _check_batch(self, made: RecordedChange) -> None:
        """Note if the logs have come to differ amid a batch, where that matters."""
        batch = self.batches[-1]
        goes_on = made.given.verb and self._queue and self._queue[0].given is made.given
        if not batch or not self._captures or goes_on or not self.required:
            return
        task = self.required[0]
        later = [other for other in self.pending if not other.is_passive]
        has_elected = made.after.epoch != batch[0].before.epoch
        has_written = getattr(made.record.event, "client", "call") != "call"
        if task.name in ("kill", "stop"):
            following = next((t.name for t in later if t.name != task.name), "")
            is_split = following == "start" and (has_elected or has_written)
        else:
            is_split = batch[0].change.kind in _LINK_FAULTS and has_elected
        if is_split and task.is_own:
            self.split = task

    def _is_aside(self, made: RecordedChange) -> bool:
        """Return whether this is a request that leaves the exercise's paths alone."""
        change = made.change
        if change.kind not in (WRITE, BACKGROUND):
            return change.kind in REQUESTS
        writes = [t.request for t in self.tasks if t.request and not t.is_passive]
        return not f"{change.path}/".startswith(tuple(f"{w.path}/" for w in writes))

    def _is_repeated(self, made: RecordedChange) -> bool:
        earlier = [item.change for batch in self.batches for item in batch]
        kind = made.change.kind
        return made.change in takewhile(lambda c: c.kind == kind, reversed(earlier))

    def _skip_detour(self, first: RecordedChange) -> bool:
        """Skip the changes that lead back to the state before `first`, if any do."""
        goal = _condition(first.before)
        for count, made in enumerate((first, *self._queue)):
            if made.change.kind not in _UNDOABLE and not self._is_aside(made):
                return False
            if _condition(made.after) == goal:
                self.detours += [first, *(self._queue.popleft() for _ in range(count))]
                return True
        self.can_undo = True
        return False


def _are_independent(one: Change, other: Change) -> bool:
    return any(one.kind in kinds and other.kind in kinds for kinds in _INDEPENDENT)


def _next_leader(starts: Sequence[Task], cluster: ClusterState) -> int | None:
    """Return the best vote in the first quorum that these tasks bring up."""
    running = {peer.sid for peer in cluster.alive()}
    for task in starts:
        if cluster.agree(running):
            break
        for sid in (sid for change in task.changes(cluster) for sid in change.sids):
            if task.has("together") or not cluster.agree(running):
                running.add(sid)
    voters = [cluster.peers[sid] for sid in running if cluster.peers[sid].voter]
    votes = [(peer.current_epoch, peer.log.last, peer.sid) for peer in voters]
    return max(votes)[-1] if votes else None


def _condition(cluster: ClusterState) -> object:
    """Return what a detour must restore."""
    servers = {(peer.sid, peer.up, peer.paused) for peer in cluster.peers.values()}
    faults = {(fault.kind, fault.links) for fault in cluster.faults.values()}
    return servers, faults, cluster.epoch, cluster.voters
