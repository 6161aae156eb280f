"""Faults between clients and servers: expire, disconnect, isolate, delay, hold, lose.

Every node gets the same fault, so it follows a client to whichever server it moves.
"""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any

from labctl.base.console.line import Action
from labctl.base.console.theme import Mark
from labctl.base.errors import NO_MATCH, TIMED_OUT, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.core.config.capabilities import Containers, has
from labctl.core.events.fault_kinds import ALL_CLIENTS, CLIENT_FAULTS, ClientFault
from labctl.core.events.lab_events import FaultSet
from labctl.core.faults.active import fault_rows
from labctl.core.faults.client_targets import (
    ALL_CLIENTS_ID,
    connected_sessions,
    live_sessions,
    resolve_client,
    session_name,
)
from labctl.core.faults.inject import inject, next_fault_id
from labctl.core.faults.outcome import conclude_fault, skips_settling
from labctl.core.files.program_files import program_names
from labctl.core.lab.conclusion import conclude
from labctl.core.lab.monitor import EventMonitor
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.status import verdict
from labctl.core.runtimes.base import UP
from node.wire.client import program_tag
from node.wire.operations import OP_SELECTORS

MESSAGES = ("requests", "replies", "events")
COUNT_MAX = 1000
EXPIRE_LIMIT_S = 10.0
_CONTAINER_ADMIN_PORT = 8080


def set_client_fault(lab: OpenLab, spec: ClientFault, for_ms: int) -> None:
    """Set a client fault in every node, and describe it."""
    with lab.monitor() as monitor:
        event, send = prepare_client_fault(lab, spec, for_ms)
        description = Text("as-is", {"text": f"{spec.kind} {event.detail}"})
        expectation_key = spec.kind.replace("hold", "delay")
        cause = Text(f"client.expect.{expectation_key}")
        what = Text("fault.set", {"fault": event.fault, "what": description})
        with monitor.noting(None, what, cause, Action.SET_FAULT):
            lab.record_action(event, send)  # the fault may fire while being sent
        monitor.narrate_available()
    detail = Text("fault.spends") if spec.action == "lose" else None
    conclude_fault(lab, event.fault, detail)


def prepare_client_fault(
    lab: OpenLab, spec: ClientFault, for_ms: int
) -> tuple[FaultSet, Callable[[], None]]:
    """Record the command for a fault; return its event, and the call that sets it."""
    _validate(spec)
    lab.topology.require_python(lab.topology.sids, spec.kind)
    if spec.program in program_names(lab.folder):
        target, selector = spec.client, {"tag": program_tag(spec.program)}
    else:
        session = resolve_client(lab, spec.client)
        target = session_name(session) if session else ALL_CLIENTS
        selector = {"session": session}
    detail = replace(spec, client=target).detail
    event = FaultSet(next_fault_id(lab), spec.kind, (), (), detail, for_ms)
    command = _admin_command(lab, spec) | selector
    command |= {"id": event.fault, "detail": detail, "for_ms": for_ms}
    lab.record_command(*_command_line(spec, for_ms), ())
    commands = {sid: [command] for sid in lab.topology.sids}
    return event, partial(inject, lab, event, CLIENT_FAULTS, commands)


def expire_sessions(lab: OpenLab, client: str) -> None:
    """Expire sessions immediately, and wait until they are closed."""
    lab.topology.require_python(lab.topology.sids, "expire")
    session = resolve_client(lab, client)
    ephemerals = live_sessions(lab)
    sessions = [session]
    if session == ALL_CLIENTS_ID:
        sessions = sorted({*ephemerals, *connected_sessions(lab)})
    if not sessions:
        raise LabError.of("client.none", NO_MATCH)
    with lab.monitor() as monitor:
        lab.record_command("expire", [client if session else ALL_CLIENTS], ())
        expired_ids: list[int] = []
        for sid in lab.nodes(UP):
            expired_ids += apply_to_sessions(lab, sid, "expire", sessions)
        if not expired_ids:
            raise LabError.of("client.no-leader", NO_MATCH)
        if skips_settling(lab, monitor):
            return
        _await_expiry(lab, monitor, expired_ids)
    for session in expired_ids:
        paths = tuple(ephemerals.get(session, ()))
        params = {"session": session_name(session), "paths": paths}
        key = "client.expired.ephemerals" if paths else "client.expired"
        lab.console.result(Mark.GOOD, Text(key, params))
    conclude(lab)


def disconnect_clients(lab: OpenLab, client: str) -> None:
    """Drop the clients' connections once."""
    lab.topology.require_python(lab.topology.sids, "disconnect")
    session = resolve_client(lab, client)
    sessions_by_node: dict[int, list[int]] = {}
    for connected, sid in connected_sessions(lab).items():
        if session in (ALL_CLIENTS_ID, connected):
            sessions_by_node.setdefault(sid, []).append(connected)
    if not sessions_by_node:
        raise LabError.of("client.not-connected", NO_MATCH, target=client)
    with lab.monitor() as monitor:
        lab.record_command("disconnect", [client if session else ALL_CLIENTS], ())
        # Each node gets only its own sessions: a client that moves is not hit twice.
        for sid, sessions in sessions_by_node.items():
            apply_to_sessions(lab, sid, "disconnect", sessions)
        monitor.narrate_available()
    conclude(lab)


def apply_to_sessions(
    lab: OpenLab, sid: int, action: str, sessions: list[int]
) -> list[int]:
    """Send session ids to a node in batches; return the sessions affected."""
    affected_ids: list[int] = []
    for start in range(0, len(sessions), COUNT_MAX):
        chunk = sessions[start : start + COUNT_MAX]
        affected_ids += lab.admin.send(sid, CLIENT_FAULTS, {action: chunk})
    return affected_ids


def _await_expiry(lab: OpenLab, monitor: EventMonitor, sessions: list[int]) -> None:
    """Wait until the sessions are gone on all nodes not affected by a link fault."""
    delayed_nodes = {row.link[1] for row in fault_rows(lab) if row.link}
    delayed_nodes.discard(verdict(monitor.before).leader)

    def have_expired(_state: object) -> bool:
        return live_sessions(lab, excluded=delayed_nodes).keys().isdisjoint(sessions)

    if not monitor.until(have_expired, EXPIRE_LIMIT_S, what=Text("long-wait.expiry")):
        raise LabError.of("client.expire-slow", TIMED_OUT, limit=int(EXPIRE_LIMIT_S))


def _validate(spec: ClientFault) -> None:
    op, path, limit, skip = spec.selection
    if spec.messages not in MESSAGES:
        raise LabError.of("client.messages", USAGE, word=spec.messages, known=MESSAGES)
    if op and op not in OP_SELECTORS:
        raise LabError.of("client.op", USAGE, word=op, known=OP_SELECTORS)
    if op and spec.messages == "events":
        raise LabError.of("client.op-events", USAGE)
    if path and not path.startswith(("/", "*")):
        raise LabError.of("client.path", USAGE, path=path)
    minimum = 1 if spec.action == "lose" or skip else 0
    if not (minimum <= limit <= COUNT_MAX and 0 <= skip <= COUNT_MAX):
        raise LabError.of("client.count", USAGE, most=COUNT_MAX)


def _admin_command(lab: OpenLab, spec: ClientFault) -> dict[str, Any]:
    in_containers = has(lab.topology.runtime, Containers)
    admin_ports = {
        str(node.sid): _CONTAINER_ADMIN_PORT if in_containers else node.admin
        for node in lab.topology.nodes
    }
    return {
        "action": spec.action,
        "messages": spec.messages,
        "op": spec.selection.op,
        "path": spec.selection.path,
        "count": spec.selection.limit,
        "skip": spec.selection.skip,
        "delay_ms": spec.delay.ms,
        "jitter_ms": spec.delay.jitter_ms,
        "admin_ports": admin_ports,
        "kind": spec.kind,
    }


def _command_line(spec: ClientFault, for_ms: int) -> tuple[str, list[str]]:
    """Return the command and the arguments that set this fault."""
    op, path, limit, skip = spec.selection
    args = [spec.client]
    if spec.action == "delay":
        args += spec.delay.options
    options = {"--op": op, "--path": path, "--count": limit, "--skip": skip}
    if spec.action == "lose":
        args += ["--lose", spec.lost_message]
        options["--count"] = limit if limit > 1 else 0
    elif spec.action != "isolate":
        args += ["--messages", spec.messages]
    options["--for"] = f"{for_ms / 1000:g}s" if for_ms else ""
    for option, value in options.items():
        if value:
            args += [option, str(value)]
    return spec.command, args
