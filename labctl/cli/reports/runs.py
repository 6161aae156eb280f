"""Show the list of recordings, and where two of them differ."""

import time
from dataclasses import dataclass

from labctl.base.console.console import Console
from labctl.base.console.content import Content
from labctl.base.console.results import Json, Result
from labctl.base.console.theme import Mark
from labctl.base.errors import ASKED_FALSE, DONE
from labctl.base.i18n.text import Text, text
from labctl.core.events.recording import Recording
from labctl.core.lab.runs import RecordingSummary
from labctl.core.narration.diff import Divergence, Milestone


@dataclass
class RunList(Result):
    """The saved recordings, followed by those of the labs that are up."""

    rows: list[RecordingSummary]
    unread: dict[str, Text]  # why a recording could not be read, by its name

    def show(self, console: Console) -> None:
        """Print one row for each recording."""
        for name, reason in self.unread.items():
            console.warning(Text("runs.unread", {"name": name, "why": reason}))
        if not self.rows:
            if not self.unread:
                console.result(Mark.NONE, Text("runs.none"))
            return
        console.table([_cells(row) for row in self.rows])

    def document(self, console: Console) -> Json:
        """Return the summaries of the recordings as JSON."""
        unreadable_runs = [
            {"run": n, "why": console.text(reason)} for n, reason in self.unread.items()
        ]
        return {"runs": [row._asdict() for row in self.rows], "unread": unreadable_runs}


@dataclass
class RunDiff(Result):
    """The first difference between two recordings."""

    a: Recording
    b: Recording
    divergence: Divergence | None  # None: they are the same
    shared_milestones: int  # how many milestones they share

    @property
    def code(self) -> int:
        """The exit code: 1 if the two recordings differ."""
        return ASKED_FALSE if self.divergence else DONE

    def show(self, console: Console) -> None:
        """Print each side's first differing event."""
        params = {"steps": self.shared_milestones}
        if self.divergence is None:
            console.result(Mark.GOOD, Text("diff.same", params))
            return
        console.result(Mark.WARNING, Text("diff.alike", params))
        for side, run, milestone in (
            ("A", self.a, self.divergence.a),
            ("B", self.b, self.divergence.b),
        ):
            console.heading(f"{side} {run.name}")
            console.origin_ms = run.records[0].at_ms
            if milestone is None:
                console.note(Text("diff.ends"))
            else:
                console.narrate(milestone.line, tag=f"e{milestone.number}")

    def document(self, console: Console) -> Json:
        """Return each side's first differing event."""
        divergence = self.divergence
        return {
            "same": divergence is None,
            "alike": self.shared_milestones,
            "node": (divergence.node or 0) if divergence else None,  # as in a record
            "a": _milestone_to_json(divergence.a, console) if divergence else None,
            "b": _milestone_to_json(divergence.b, console) if divergence else None,
        }


def _milestone_to_json(milestone: Milestone | None, console: Console) -> Json | None:
    if milestone is None:
        return None
    return {
        "event": milestone.number,
        "essence": list(milestone.key),
        "what": text(milestone.line.what, console.lang),
    }


def _cells(row: RecordingSummary) -> dict[str, Content]:
    return {
        "run": row.id,
        "began": time.strftime("%Y-%m-%d %H:%M", time.localtime(row.began_ms / 1000)),
        "took": f"{row.took_ms / 1000:.1f} s",
        "nodes": str(row.nodes),
        "events": str(row.events),
        "state": Text("runs.present" if row.present else "runs.kept"),
    }
