"""Finds the call that caused a recipe's violation, and a hint that the run supports."""

from collections.abc import Sequence

from labctl.base.usercode.source import Source
from labctl.classroom.assignments.recipes.actions import (
    APPLY,
    CONNECTION_THREAD,
    DEADLOCK,
    LOGGED,
    MUTEX,
    RAISE,
    STATE_NAMES,
    TIMEOUT,
    WAIT,
    WORK,
    as_bytes,
    client_of,
    did_write,
)
from labctl.classroom.assignments.recipes.search import Counterexample
from labctl.classroom.assignments.recipes.story import LOSE_REQUEST
from labctl.classroom.assignments.recipes.world import (
    CRASH,
    DISCONNECT,
    EXPIRE,
    LAG,
    LOSE_REPLY,
    RunStep,
)
from labctl.core.clients.grammar import EPHEMERAL, SEQUENTIAL
from node.wire.client import Err

Blame = tuple[RunStep | None, str | None]  # a step, and the name of a hint

_CLEAR_DISTANCE = 3  # lines above a wait, in which a clear() is suspect
# Harms in which something fails to happen.
_WAITING_KINDS = ("stuck", "stale-config", "no-leader", "dead-leader", "disagreement")
_HINT_OF_ERROR = {
    "ConnectionLoss": "retry",
    "SessionExpiredError": "retry",
    "RetryFailedError": "retry-limit",
    "NoNodeError": "uncaught",
    "NodeExistsError": "uncaught",
    "BadVersionError": "uncaught",
    "NotEmptyError": "uncaught",
}
_HINT_OF_FAULT = {
    LOSE_REPLY: "lost-reply",
    LOSE_REQUEST: "lost-request",
    EXPIRE: "expired",
    DISCONNECT: "disconnected",
    CRASH: "crashed",
    LAG: "stale-read",
}


def find_culprit(found: Counterexample, story: Sequence[RunStep]) -> Blame:
    """Return the step that caused the violation and a hint; either may be None."""
    harm = found.harm
    own = [step for step in story if step.name == harm.client and step.action.kind]
    if harm.kind == DEADLOCK:
        return own[-1], "listener-request"
    if harm.kind == RAISE:
        return _last_request(own), _HINT_OF_ERROR.get(str(harm.params["error"]))
    blame = _blame_threads(found, story, own) or _blame_call(found, story, own)
    if blame := blame or _blame_fault(story):
        return blame
    culprit = _last_request(own) or (own[-1] if own else None)
    if found.run.scenario.variation:  # the plain scenario has passed
        return culprit, found.run.scenario.variation
    return culprit, _hint_without_fault(found, story, own)


def blocked_line(found: Counterexample, source: Source) -> tuple[int, str] | None:
    """Return a line and a hint if the way in which a thread waits explains the harm."""
    if found.harm.kind not in _WAITING_KINDS:
        return None
    running = [client for client in found.run.end.clients if client.running]
    waits = [
        (client.point.name, action)
        for client in running
        for action in client.point.actions
        if action.kind == WAIT and action.stack
    ]
    for _, action in waits:
        if action.thread == CONNECTION_THREAD:
            return action.stack[0], "listener-blocked"
    for name, action in waits:
        if action.value == MUTEX and name == found.harm.client:
            return action.stack[0], "mutex"
    for name, action in waits:
        if _has_missed_event(found.run.steps, name):
            for line in range(
                action.stack[0], max(action.stack[0] - _CLEAR_DISTANCE, 0), -1
            ):
                if ".clear()" in source.line(line):
                    return line, "cleared"
    return None


def _has_missed_event(steps: Sequence[RunStep], name: str) -> bool:
    """Return whether a watch has fired without error since a client's last request."""
    for step in reversed(steps):
        if step.name != name:
            continue
        if step.action.command or step.action.kind == LOGGED:
            break
        if step.input.event is not None and step.input.event not in STATE_NAMES:
            return True
    return False


def _blame_threads(
    found: Counterexample, story: Sequence[RunStep], own: Sequence[RunStep]
) -> Blame | None:
    """Blame the way in which a client's threads work together."""
    if found.harm.kind in _WAITING_KINDS:
        for step in reversed(story):
            if step.action.kind == LOGGED:
                same = [s for s in story[: story.index(step)] if s.name == step.name]
                is_from_kazoo = ":" not in str(step.action.value)
                return (_last_request(same) if is_from_kazoo else None), "logged"
    applies = [step for step in own if step.action.kind == APPLY]
    threads = {step.action.thread for step in applies[-2:]}
    if found.harm.kind == "older-config" and len(threads) == 2:
        return applies[-1], "two-threads"
    return None


def _blame_call(
    found: Counterexample, story: Sequence[RunStep], own: Sequence[RunStep]
) -> Blame | None:
    """Blame one call that explains the harm, whichever faults led to it."""
    kind = found.harm.kind
    for step in story:
        if _deletes_foreign_znode(step):
            return step, "foreign-delete"
    if kind not in (*_WAITING_KINDS, "endless"):
        for step in own:
            if step.repeats:
                return step, "gave-up"
        for step in own[-2:]:
            if step.action.kind == TIMEOUT:
                return step, "gave-up"
    request = _last_request(own)
    if request and kind in ("same-count", "low-count", "two-holders", "two-leaders"):
        command, reply = request.action.command, request.input.reply
        if (
            command
            and command.parts
            and not reply.err
            and not did_write(command, reply)
        ):
            return request, "unchecked-commit"
        if reply.err == Err.BAD_VERSION:
            return request, "refused-write"
    if kind == "stale-read" and (sync := _failed_sync(own)):
        return sync, "failed-sync"
    if kind in ("refused", "lost-update", "worked-twice"):
        return [step for step in own if step.action.kind == WORK][-1], kind
    return None


def _blame_fault(story: Sequence[RunStep]) -> Blame | None:
    """Blame the last fault: the smaller rounds without it have passed."""
    faults = [step for step in story if step.move in _HINT_OF_FAULT]
    if not faults:
        return None
    fault = faults[-1]
    own = [step for step in story if step.name == fault.name]
    command = fault.action.command
    if command is not None:
        is_named_in_data = fault.name in command.data and fault.name not in command.path
        if fault.move == LOSE_REPLY and command.flags & SEQUENTIAL and is_named_in_data:
            return fault, "lost-reply.named"
        return fault, _HINT_OF_FAULT[fault.move]
    if fault.move == CRASH:
        for step in own:
            command = step.action.command
            if command and command.kind == "create" and not command.flags & EPHEMERAL:
                return step, "not-ephemeral"
    return _last_request(own), _HINT_OF_FAULT[fault.move]


def _hint_without_fault(
    found: Counterexample, story: Sequence[RunStep], own: Sequence[RunStep]
) -> str | None:
    kind = found.harm.kind
    request = _last_request(own)
    command = request.action.command if request else None
    writes = [
        s.action.command for s in story if did_write(s.action.command, s.input.reply)
    ]
    if kind == "stuck" and request and command and command.watch:
        return "stuck" if command.path in request.tree.znodes else "already-gone"
    if kind == "stale-config":
        return _stale_config_hint(found, own)
    if kind == "same-count":
        if not writes:
            return "no-write"
        is_blind = any(w and w.kind == "set" and w.version == -1 for w in writes)
        return "same-count" if is_blind else "own-count"
    if kind == "high-count" and found.harm.params["calls"] != 1:
        return None
    return "stale-read.plain" if kind == "stale-read" else kind


def _stale_config_hint(found: Counterexample, own: Sequence[RunStep]) -> str | None:
    requests = [step for step in own if step.action.command]
    if not requests:
        return None
    reads = [step.input.reply.value for step in requests]
    if (
        isinstance(reads[-1], str)
        and repr(as_bytes(reads[-1])) == found.harm.params["current"]
    ):
        is_new_znode = dict(requests[-1].input.reply.stat)["version"] == 0
        return (
            "skipped-value.new" if is_new_znode and len(reads) > 1 else "skipped-value"
        )
    command, reply = requests[-1].action.command, requests[-1].input.reply
    if command and command.kind == "get" and command.watch and reply.err:
        return "failed-get"
    client = next(c for c in found.run.end.clients if c.point.name == found.harm.client)
    return "watch-gap" if client.watches else "no-watch"


def _failed_sync(steps: Sequence[RunStep]) -> RunStep | None:
    """Return the last sync, if it failed."""
    syncs = [s for s in steps if s.action.command and s.action.command.kind == "sync"]
    return syncs[-1] if syncs and syncs[-1].input.reply.err else None


def _last_request(steps: Sequence[RunStep]) -> RunStep | None:
    requests = [step for step in steps if step.action.command]
    return requests[-1] if requests else None


def _deletes_foreign_znode(step: RunStep) -> bool:
    """Return whether a step deleted another client's ephemeral znode."""
    command = step.action.command
    if command is None or step.action.kind == DEADLOCK:
        return False
    if not did_write(command, step.input.reply):
        return False
    for part in command.parts or (command,):
        if part.kind == "delete" and part.path in step.tree.znodes:
            owner = step.tree.znodes[part.path][1].ephemeral_owner
            if owner and client_of(owner) != step.name:
                return True
    return False
