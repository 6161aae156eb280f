"""The end of a command's screen: the quorum, and whatever needs attention."""

from collections.abc import Mapping, Sequence

from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled
from labctl.base.console.glyphs import GLYPHS
from labctl.base.console.theme import Mark
from labctl.base.i18n.text import Text
from labctl.core.config.fault_ledger import Ledger
from labctl.core.events.verdict.decision import Verdict
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.solo_history import solo_history_texts
from labctl.core.lab.status import NodeView, mixed_code_text, verdict
from labctl.core.narration.verdict import fault_label, headline, repair_text, wait_text
from labctl.core.runtimes.base import PAUSED


def print_verdict(
    console: Console, status: Verdict, states: Mapping[int, str] | None = None
) -> None:
    """Print the quorum status, beside each node's symbol, and what holds it up."""
    symbols: list[Content] = [
        Styled(f"{GLYPHS[state]} n{sid}  ", state)
        for sid, state in (states or {}).items()
    ]
    console.result(Mark.of(status.is_well), headline(status), aside=symbols)
    if waiting := wait_text(status):
        console.print(waiting)


def conclude(
    lab: OpenLab, *details: Text | None, is_new: bool = False, fault: str = ""
) -> None:
    """Print the quorum status with these details, when `fault` ends, and warnings."""
    if not lab.console.is_mute:
        with lab.around_verdict() as is_outdated:
            details = () if is_outdated else details
            _print_conclusion(lab, details, fault, is_new=is_new)


def _print_conclusion(
    lab: OpenLab, details: Sequence[Text | None], fault: str, *, is_new: bool
) -> None:
    lab.name_silent_hosts()  # a host may have fallen silent during the command
    console, views = lab.console, lab.look()
    lab.final_views = views
    status = verdict(views, lab.changed_rule())
    print_verdict(console, status, {view.node.sid: view.state for view in views})
    for detail in filter(None, (*details, _fault_end_text(lab, fault))):
        console.print(detail)
    warnings = [*solo_history_texts(lab.runtime, views)]
    is_told = is_new and len(status.voters) > status.need  # by the heading of `up`
    if console.summarizes and not warnings and not is_told:
        _print_spare_voters(lab, views, status)
    others = mixed_code_text(lab.topology, views), lab.full_disk(views)
    for warning in filter(None, (*warnings, *others)):
        console.warning(warning)


def _fault_end_text(lab: OpenLab, fault: str) -> Text | None:
    """Say when a fault ends by itself; None if it lasts until healed, or is over."""
    entry = Ledger(lab.folder).get(fault) if fault else None
    if entry is None or entry.has_expired or entry.left_ms is None:
        return None
    return Text("fault.ends", {"fault": fault, "left": f"{entry.left_ms / 1000:.1f}"})


def quorum_repair(lab: OpenLab, status: Verdict) -> Text | None:
    """Return the commands that let writes commit again, if any are needed."""
    if not any(status.repair):
        return None
    return repair_text(status, lab.start_remedy(status))


def _print_spare_voters(
    lab: OpenLab, views: Sequence[NodeView], status: Verdict
) -> None:
    """Say how many voters may fail, if a plain count decides that."""
    has_oracle = "oraclePath" in lab.topology.settings
    if not status.is_well or has_oracle or not status.by.is_plain:
        return
    if status.caveats or status.odd:
        return
    is_joining = any(
        view.up and not view.serving and view.node.sid not in status.cut_off
        for view in views
        if view.run.condition != PAUSED
    )
    if is_joining:
        return
    spare = len(status.in_contact) - status.need
    # Another leader uses other ports and timeouts, which nothing has tried yet.
    is_edited = any(v.up and v.config and not v.config.is_original for v in views)
    if not spare and (ending := status.outlook.spare):
        lab.console.warning(Text("short.spare.timed", {"ending": fault_label(ending)}))
    elif not spare and len(status.running) > status.need:  # another majority may form
        lab.console.warning(Text("short.spare.cut-off"))
    elif not spare:
        lab.console.warning(Text("short.spare.none"))
    elif status.faults:  # the next failure may strike a link that the others rely on
        return
    elif is_edited or lab.topology.runs_student_code:
        lab.console.print(Text("short.spare.untried", {"spare": spare}))
    else:
        lab.console.print(Text("short.spare", {"spare": spare}))
