"""Show the list of recordings, and where two of them differ."""

import time

from labctl.cluster.runs import summaries
from labctl.console.console import Console
from labctl.events.recording import Recording
from labctl.i18n.text import Text, text
from labctl.narration.diff import Milestone, compare


def show_runs(console: Console) -> None:
    """Print every recording, the labs that are up at the end."""
    rows, unread = summaries(console)
    if console.quiet:
        skipped = [{"run": n, "why": console.text(why)} for n, why in unread.items()]
        listed = [row._asdict() for row in rows]
        console.document({"v": 1, "runs": listed, "unread": skipped})
        return
    for name, why in unread.items():
        console.print(Text("runs.unread", {"name": name, "why": why}))
    if not rows:
        if not unread:
            console.print(Text("runs.none"))
        return
    table = console.table(
        "run", "began", "took", "nodes", "events", "state", no_wrap=True
    )
    for row in rows:
        began = time.strftime("%Y-%m-%d %H:%M", time.localtime(row.began_ms / 1000))
        state = Text("runs.present" if row.present else "runs.kept")
        took = f"{row.took_ms / 1000:.1f} s"
        shown = (began, took, str(row.nodes), str(row.events), console.text(state))
        table.add_row(row.id, *shown)
    console.show(table)


def show_diff(a: Recording, b: Recording, console: Console) -> bool:
    """Print the first difference; return whether the stories are the same."""
    parting, alike = compare(a, b)
    if console.quiet:
        console.document(
            {
                "v": 1,
                "same": parting is None,
                "alike": alike,
                "node": parting.node if parting else None,
                "a": _document(parting.a, console) if parting else None,
                "b": _document(parting.b, console) if parting else None,
            }
        )
        return parting is None
    if parting is None:
        console.print(Text("diff.same", {"steps": alike}))
        return True
    console.print(Text("diff.alike", {"steps": alike}))
    for side, run, beat in (("A", a, parting.a), ("B", b, parting.b)):
        console.print(Text("diff.side", {"side": side, "id": run.name}))
        console.origin_ms = run.records[0].at_ms
        if beat is None:
            console.print(Text("diff.ends"))
        else:
            console.narrate(beat.line, tag=f"e{beat.number}")
    return False


def _document(beat: Milestone | None, console: Console) -> dict[str, object] | None:
    if beat is None:
        return None
    return {
        "event": beat.number,
        "essence": list(beat.key),
        "what": text(beat.line.what, console.lang),
    }
