"""Step mode: the user delivers the messages between servers one by one.

Each node holds back its outgoing messages and freezes its clock. A file in the lab's
folder puts nodes that start later into step mode too.
"""

import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any, NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled
from labctl.base.console.line import PROTOCOL, STORY, WIRE, Line
from labctl.base.console.results import Json, Result
from labctl.base.console.roles import Role
from labctl.base.console.theme import NOTE, Mark
from labctl.base.errors import CONFLICT, NO_MATCH, USAGE, LabError
from labctl.base.i18n.text import Text, text_or_literal
from labctl.base.system import clock
from labctl.core.config.fault_ledger import STEPPING_MARKER
from labctl.core.events.settled import settled
from labctl.core.lab.conclusion import conclude
from labctl.core.lab.monitor import EventMonitor
from labctl.core.lab.open_lab import OpenLab
from labctl.core.narration.peer_message import Message, content
from labctl.core.runtimes.base import UP
from node.events.events import Record
from node.events.fault_events import MessageDelivered

QUIET_PERIOD_S = 0.35  # a node publishes its writes within a fifth of a second
RESUME_TIMEOUT_S = 40.0
SHOWN_MAX = 12  # messages


class Timer(NamedTuple):
    """A timer that is frozen in step mode."""

    sid: int
    name: str  # tick | init | call | redial | resend | finalize
    left_ms: int


def is_step_mode(lab: OpenLab) -> bool:
    """Return whether the lab is in step mode."""
    return (lab.folder / STEPPING_MARKER).exists()


def held_messages(lab: OpenLab) -> "HeldMessages":
    """Return the messages and timers that the running nodes are holding."""
    sids: list[int] = []
    waiting: list[Message] = []
    timers: list[Timer] = []
    for sid in _running_python_nodes(lab):
        listing = lab.admin.listed(sid, "step")
        if not listing["on"]:
            continue
        sids.append(sid)
        waiting += [_parse_message(sid, fields) for fields in listing["waiting"]]
        timers += [Timer(sid, *timer) for timer in listing["timers"].items()]
    waiting.sort(key=lambda message: (message.at_ms, message.sender, message.number))
    timers.sort(key=lambda timer: timer.left_ms)
    return HeldMessages(lab.topology.lab, tuple(sids), tuple(waiting), tuple(timers))


def step(lab: OpenLab, count: int | None) -> "HeldMessages":
    """Enter step mode, or deliver the oldest messages; then list the rest."""
    entered_sids = _enter_step_mode(lab)
    if entered_sids:
        lab.console.heading(Text("step.entered", {"nodes": tuple(entered_sids)}))
        lab.console.note(Text("step.clients"))
    args = [] if count is None else [str(count)]
    lab.record_command("step", args, held_messages(lab).on)
    number = count if count is not None else (0 if entered_sids else 1)
    with _message_monitor(lab) as monitor:
        for _ in range(number):
            messages = held_messages(lab)
            ready = [message for message in messages.waiting if message.first]
            if ready:
                _deliver(lab, monitor, ready[0])
            elif messages.timers:
                _advance_to_next_timer(lab, monitor, messages)
            else:
                break
    return held_messages(lab)


def deliver(lab: OpenLab, name: str, *, out_of_model: bool) -> "HeldMessages":
    """Deliver a held message by id; skipping older ones needs --out-of-model."""
    match = re.fullmatch(r"n?(\d+)>n?(\d+)#(\d+)", name.replace(" ", ""))
    if match is None:
        raise LabError.of("deliver.unknown", USAGE, id=name)
    if not is_step_mode(lab):
        raise LabError.of("step.not", CONFLICT)
    _enter_step_mode(lab)
    key = tuple(int(part) for part in match.groups())
    waiting = held_messages(lab).waiting
    message = next((m for m in waiting if (m.sender, m.to, m.number) == key), None)
    if message is None:
        raise LabError.of("deliver.gone", NO_MATCH, id=name)
    if not message.first and not out_of_model:
        before = _oldest_message_id(waiting, message)
        raise LabError.of("deliver.order", CONFLICT, id=message.id, before=before)
    lab.record_command("deliver", [message.id], (message.sender, message.to))
    with _message_monitor(lab) as monitor:
        if not message.first:
            lab.console.warning(Text("deliver.beyond"))
        _deliver(lab, monitor, message)
    return held_messages(lab)


def leave_step_mode(lab: OpenLab) -> None:
    """Leave step mode; the timers continue from where they were frozen."""
    messages = held_messages(lab)
    was_stepping = is_step_mode(lab) or bool(messages.on)
    lab.record_command("go", [], messages.on)
    with lab.monitor() as monitor:
        for sid in _running_python_nodes(lab):
            lab.admin.send(sid, "step", {"on": False})
        (lab.folder / STEPPING_MARKER).unlink(missing_ok=True)
        if not was_stepping:
            lab.console.result(Mark.GOOD, Text("step.off"))
            return
        lab.console.heading(Text("step.gone", {"waiting": len(messages.waiting)}))
        monitor.until(
            settled,
            RESUME_TIMEOUT_S,
            stable_s=QUIET_PERIOD_S,
            what=Text("long-wait.settle"),
        )
    conclude(lab)


@dataclass
class HeldMessages(Result):
    """The messages and timers that wait in step mode."""

    lab: str
    on: tuple[int, ...]  # the nodes in step mode
    waiting: tuple[Message, ...]  # oldest first
    timers: tuple[Timer, ...]  # earliest first

    def show(self, console: Console) -> None:
        """List the messages, oldest first, or else the next timer."""
        if not self.waiting:
            params = _timer_params(self) if self.timers else {}
            console.result(
                Mark.NONE, Text("step.idle" if params else "step.dead", params)
            )
        else:
            console.result(
                Mark.NONE, Text("step.waiting", {"count": len(self.waiting)})
            )
        shown = self.waiting[:SHOWN_MAX]
        console.table([_message_cells(message) for message in shown], headings=False)
        if more := len(self.waiting) - len(shown):
            console.note(Text("step.more", {"count": more}))
        ready = [message.id for message in shown if message.first]
        if ready and console.shows(Role.BACKGROUND):
            console.note(Text("step.next.deliver", {"id": tuple(ready[-1:])}))

    def document(self, console: Console) -> Json:
        """Return the messages and the timers."""
        return {
            "lab": self.lab,
            "stepping": list(self.on),
            "waiting": [
                {
                    "id": message.id,
                    "from": message.sender,
                    "to": message.to,
                    "type": message.kind,
                    "content": console.text(content(message)),
                    "first": message.first,
                    "at_ms": round(message.at_ms, 3),
                }
                for message in self.waiting
            ],
            "timers": [timer._asdict() for timer in self.timers],
        }


def wait_until_quiet(monitor: EventMonitor) -> None:
    """Narrate until the nodes have had time to publish what they did."""
    monitor.narrate_for(QUIET_PERIOD_S)


@contextmanager
def _message_monitor(lab: OpenLab) -> Iterator[EventMonitor]:
    """Narrate individual messages, as step mode requires."""

    def show(line: Line, _record: Record | None) -> None:
        if not isinstance(line.event, MessageDelivered):  # `step` reports deliveries
            lab.console.narrate(line)

    level = lab.console.level
    if level != WIRE:
        lab.console.level = PROTOCOL
    try:
        with lab.monitor(show) as monitor:
            yield monitor
    finally:
        lab.console.level = level


def _deliver(lab: OpenLab, monitor: EventMonitor, message: Message) -> None:
    description = Text("step.delivers", _message_params(message))
    lab.console.narrate(
        Line(clock.now_ms(), None, STORY, description, content(message))
    )
    body = {"deliver": message.number, "to": message.to}
    if not message.first:
        body["out_of_order"] = True
    lab.admin.send(message.sender, "step", body)
    wait_until_quiet(monitor)


def _advance_to_next_timer(
    lab: OpenLab, monitor: EventMonitor, held: HeldMessages
) -> None:
    timer = held.timers[0]
    params = _timer_params(held)
    why = text_or_literal(f"timer.{timer.name}", timer.name, params)
    lab.console.narrate(
        Line(clock.now_ms(), None, STORY, Text("step.time", params), why)
    )
    for sid in sorted(held.on, key=lambda sid: sid == timer.sid):
        lab.admin.send(sid, "step", {"advance_ms": timer.left_ms})
    wait_until_quiet(monitor)


def _enter_step_mode(lab: OpenLab) -> list[int]:
    """Put every running node in step mode; return those that were not in it."""
    lab.topology.require_python(lab.topology.sids, "step")
    (lab.folder / STEPPING_MARKER).touch()
    entered_sids = []
    for sid in _running_python_nodes(lab):
        if not lab.admin.listed(sid, "step")["on"]:
            lab.admin.send(sid, "step", {"on": True})
            entered_sids.append(sid)
    return entered_sids


def _running_python_nodes(lab: OpenLab) -> list[int]:
    python_nodes = (sid for sid in lab.topology.sids if sid not in lab.topology.java)
    return lab.nodes(UP, among=python_nodes)


def _parse_message(sender: int, fields: Mapping[str, Any]) -> Message:
    return Message(
        sender,
        int(fields["to"]),
        int(fields["number"]),
        str(fields["kind"]),
        bytes.fromhex(fields["data"]),
        float(fields["at_ms"]),
        bool(fields["first"]),
    )


def _oldest_message_id(waiting: tuple[Message, ...], message: Message) -> str:
    """Return the earliest pending message on this message's connection."""
    link = (message.sender, message.to)
    older_messages = [m for m in waiting if m.first and (m.sender, m.to) == link]
    vote = message.kind == "NOTIFICATION"
    same_connection = [m for m in older_messages if (m.kind == "NOTIFICATION") == vote]
    return (same_connection or older_messages)[0].id


def _message_cells(message: Message) -> dict[str, Content]:
    what: list[Content] = [content(message)]
    if not message.first:
        what += [" ", Styled(Text("step.behind"), NOTE)]
    return {"id": message.id, "type": message.kind, "what": what}


def _message_params(message: Message) -> dict[str, object]:
    return {"id": message.id, "type": message.kind}


def _timer_params(held: HeldMessages) -> dict[str, object]:
    timer = held.timers[0]
    timer_key = (timer.name, timer.left_ms)
    return {
        "nodes": tuple(t.sid for t in held.timers if (t.name, t.left_ms) == timer_key),
        "ms": timer.left_ms,
        "name": text_or_literal(f"timer-name.{timer.name}", timer.name),
    }
