"""Runs commands on a simulated lab, and turns what happened into a timeline."""

from collections.abc import Sequence

from labctl.cli import commands
from labctl.core.events.lab_events import LabOpened
from labctl.core.events.recording import Recording
from labctl.core.execution.sandbox import Sandbox
from labctl.web.pictures.client_lanes import client_lanes
from labctl.web.pictures.messages import Arrow
from labctl.web.pictures.spacetime import Point, Scope, arrows_in
from tools.figures.canvas import Words
from tools.figures.timeline import Lane, Message, Timeline

SEED = 1  # as in the transcripts
_AFTER_ARRIVAL = 0.6  # of a step


class RecordedTimeline(Timeline):
    """Shows every message between its lanes that the commands in `shown` caused."""

    def __init__(
        self, lanes: Sequence[Lane], *, setup: Sequence[str], shown: Sequence[str]
    ) -> None:
        super().__init__(lanes)
        commands.load()
        with Sandbox(SEED) as box:
            run_commands(box, setup)
            self.first = len(box.records()) + 1
            run_commands(box, shown)
            self.records = box.records()
        (lab,) = (r.event for r in self.records if isinstance(r.event, LabOpened))
        run = Recording("figure", self.records, lab.voters, lab.observers)
        clients = client_lanes(run)
        index_of = {sid: i for i, lane in enumerate(lanes) for sid in lane.sids}
        names = [lane.name for lane in lanes]
        for client, name in clients.names.items():
            if (name or "A") in names:  # `do --async` cannot name its client
                index_of[client] = names.index(name or "A")
        for arrow in arrows_in(run, clients, Scope(self.first, len(self.records))):
            source, target = index_of.get(arrow.source), index_of.get(arrow.target)
            if None not in (source, target) and source != target:
                self.add(arrow._replace(source=source, target=target))

    def add(self, arrow: Arrow) -> Message:
        """Add an arrow. It starts a row below its cause, to leave room for labels."""
        sent_step, received_step = arrow.steps
        arrow = arrow._replace(steps=(sent_step + _AFTER_ARRIVAL, received_step))
        message = Message(arrow, _label(arrow))
        self.messages.append(message)
        return message

    def number(self, kind: type, node: int | None = None, **fields: object) -> int:
        """Return the number of the first such record in the part that is shown."""
        for number in range(self.first, len(self.records) + 1):
            record = self.records[number - 1]
            if (
                isinstance(record.event, kind)
                and node in (None, record.node)
                and all(getattr(record.event, k) == v for k, v in fields.items())
            ):
                return number
        raise LookupError(f"the run has no {kind.__name__} with {fields} on {node}")

    def lane(self, name: str) -> int:
        return [lane.name for lane in self.lanes].index(name)

    def before(self, number: int, lane: str) -> Point:
        """Return a point just above the arrows of a record."""
        return Point(number, -0.5, self.lane(lane))

    def at(self, number: int, lane: str) -> Point:
        """Return a point between the arrows that a record receives and sends."""
        return Point(number, _AFTER_ARRIVAL / 2, self.lane(lane))

    def after(self, number: int, lane: str) -> Point:
        """Return a point just below the arrows of a record."""
        return Point(number, 2, self.lane(lane))

    def find(self, kind: str, source: str = "", target: str = "") -> list[Message]:
        """Return the messages of a kind, in the order in which they were sent."""
        return [
            message
            for message in self.messages
            if message.arrow.kind == kind
            and source in ("", self.lanes[message.arrow.source].name)
            and target in ("", self.lanes[message.arrow.target].name)
        ]

    def omit(self, *messages: Message) -> None:
        self.messages = [kept for kept in self.messages if kept not in messages]

    def keep(self, *kinds: str) -> None:
        self.messages = [kept for kept in self.messages if kept.arrow.kind in kinds]


def run_commands(box: Sandbox, lines: Sequence[str]) -> None:
    """Run commands; one that is meant to fail ends in its exit code: "… (exit 1)"."""
    for command in lines:
        line, _, code = command.removesuffix(")").partition(" (exit ")
        result = box.run(line)
        assert result.code == int(code or 0), f"{line}\n{result.out}{result.err}"


def _label(arrow: Arrow) -> Words:
    """Shorten an export's label: `set x=1` for `set /x 1`, and no zxids."""
    words = [word for word in arrow.label.split() if word not in ("-e", "-s", "-w")]
    match arrow.kind, words:
        case "REQUEST", ["set", "/x", value]:
            return f"set x={value}"
        case "REQUEST", [op, "/x"]:
            return "sync" if op == "sync" else f"{op} x"
        case "REQUEST", ["connect" | "reconnect"]:
            return ("reconnect", "重连")
        case "REQUEST", [op, path, *_]:
            return f"{op} {path.rstrip('0123456789')}"
        case "REPLY", ["ok"]:
            return "OK"
        case "REPLY", [answer]:
            return answer.strip('"')
        case "FORWARD", _:
            return ("forward", "转发")
        case "NOTIFICATION", [_, candidate, *_]:
            return (f"vote for {candidate}", f"投给 {candidate}")
        case "EVENT", [_, "deleted"]:
            return ("notification", "通知")
        case _:
            return arrow.kind
