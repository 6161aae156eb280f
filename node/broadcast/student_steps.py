"""Reports what a student's code did with a write, and what its server knew by then."""

from node.broadcast import effects as do
from node.effects import Note
from node.events.service_events import ReplicationCodeStep

STEPS_PER_HALF_TICK = 100  # under load, the rest are not reported


class StepReporter:
    """Gathers the steps of one input event, and merges those that are alike."""

    def __init__(self, filename: str, logged_zxid: int) -> None:
        self.filename = filename
        self.logged_zxid = logged_zxid  # the last one on our own disk
        self.acked_zxids: dict[int, int] = {}  # by follower, also a disconnected one
        self.steps_left = STEPS_PER_HALF_TICK
        self._receivers: dict[tuple[str, int, int], set[int]] = {}

    def record_ack(self, sid: int, zxid: int) -> None:
        """Note that a follower has acknowledged everything up to this zxid."""
        self.acked_zxids[sid] = max(self.acked_zxids.get(sid, 0), zxid)

    def add(self, action: str, line: int, zxid: int, *receivers: int) -> None:
        """Note a message about a transaction, or its `apply`."""
        if self.steps_left:
            self._receivers.setdefault((action, line, zxid), set()).update(receivers)

    def take(self) -> list[do.Effect]:
        """Return the effects that publish the gathered steps."""
        notes: list[Note] = []
        latest: dict[tuple[str, int], int] = {}  # its index, by action and line
        for (action, line, zxid), receivers in self._receivers.items():
            step = self._step(action, zxid, receivers)
            index = latest.get((action, line))
            if index is not None and _continues(notes[index].event, step):
                merged = notes[index].event._replace(last=zxid)
                notes[index] = notes[index]._replace(event=merged)
            elif self.steps_left:
                self.steps_left -= 1
                latest[action, line] = len(notes)
                notes.append(Note(step, (), f"{self.filename}:{line}"))
        self._receivers.clear()
        return [do.NoteWithWrites(note) for note in notes]

    def on_half_tick(self) -> None:
        """Renew the limit on steps."""
        self.steps_left = STEPS_PER_HALF_TICK

    def _step(self, action: str, zxid: int, receivers: set[int]) -> ReplicationCodeStep:
        acked = (sid for sid, last in self.acked_zxids.items() if last >= zxid)
        return ReplicationCodeStep(
            action,
            first=zxid,
            last=zxid,
            to=tuple(sorted(receivers)),
            on_disk=zxid <= self.logged_zxid,
            acked=tuple(sorted(acked)),
        )


def _continues(earlier: ReplicationCodeStep, step: ReplicationCodeStep) -> bool:
    next_zxid = earlier.last + 1
    return step == earlier._replace(first=next_zxid, last=next_zxid)
