"""Client faults on programs: they hit every session that a program has, or opens."""

from collections.abc import Sequence
from dataclasses import replace

from labctl.base.errors import NO_MATCH, LabError, ProgramFailed
from labctl.base.system import clock
from labctl.core.events.fault_kinds import ClientFault
from labctl.core.faults.active import faults
from labctl.core.faults.client_faults import apply_to_sessions, prepare_client_fault
from labctl.core.faults.inject import heal
from labctl.core.lab.open_lab import OpenLab
from labctl.core.programs.dialing import refuse_unnamed
from labctl.core.programs.story import narrating
from labctl.core.runtimes.base import UP


def set_fault(
    lab: OpenLab, names: Sequence[str], spec: ClientFault, for_ms: int
) -> None:
    """Set a fault on each of these programs."""
    refuse_unnamed(lab, names)
    with narrating(lab, names) as story:
        for name in names:
            own_spec = replace(spec, client=f"client:{name}")
            event, send = prepare_client_fault(lab, own_spec, for_ms)
            lab.record_action(event, send)
            story.fault_ends_ms = clock.now_ms() + for_ms if for_ms else 0.0


def act_on_sessions(lab: OpenLab, names: Sequence[str], action: str) -> None:
    """Expire the sessions of these programs, or disconnect them."""
    lab.topology.require_python(lab.topology.sids, action)
    refuse_unnamed(lab, names)
    with narrating(lab, names) as story:
        sessions = [it.id for it in story.state.sessions.of_programs(names)]
        if not sessions:
            raise ProgramFailed.of("program.no-session", NO_MATCH, names=tuple(names))
        lab.record_command(action, [",".join(f"client:{n}" for n in names)], ())
        remaining = sessions
        for sid in lab.nodes(UP):  # a client that moves is not hit twice
            hit = apply_to_sessions(lab, sid, action, remaining)
            remaining = [session for session in remaining if session not in hit]
        if remaining == sessions:
            key = "client.no-leader" if action == "expire" else "client.not-connected"
            raise LabError.of(key, NO_MATCH, target=",".join(names))
        story.await_losses({*sessions} - {*remaining})


def faults_on_programs(
    lab: OpenLab, target: str, names: Sequence[str]
) -> dict[str, str]:
    """Return the faults that `heal` selects, each with its program.

    The result is empty if it selects any other fault, or would have to ask which.
    """
    programs = {
        fault.id: fault.what.program if isinstance(fault.what, ClientFault) else ""
        for fault in faults(lab)
    }
    if names:
        selected = {key: name for key, name in programs.items() if name in names}
        if not selected:
            raise LabError.of("program.no-fault", NO_MATCH, names=tuple(names))
    elif target == "all" or (not target and len(programs) == 1):
        selected = programs
    else:
        selected = {key: name for key, name in programs.items() if key == target}
    return selected if all(selected.values()) else {}


def heal_programs(lab: OpenLab, programs_by_fault: dict[str, str]) -> None:
    """End these faults, and narrate until their programs are back."""
    with narrating(lab, list(dict.fromkeys(programs_by_fault.values()))):
        lab.record_command("heal", list(programs_by_fault), ())
        heal(lab, list(programs_by_fault))
