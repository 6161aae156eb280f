"""The lines that a command adds if a student's code has stopped or harmed a server."""

from collections.abc import Sequence

from labctl.config.capabilities import VirtualTime, has
from labctl.events.recording import parse_condensed
from labctl.i18n.text import Text
from labctl.lab.open_lab import OpenLab
from labctl.lab.runs import current_recording
from labctl.lab.status import NodeView
from labctl.narration.code_findings import code_failures, harms
from labctl.narration.student_election import stop_text
from labctl.narration.timeline import Timeline


def failure_lines(lab: OpenLab, views: Sequence[NodeView]) -> list[Text]:
    """Name the line at which each of these servers has stopped, and the repair."""
    down_sids = [view.node.sid for view in views if not view.up]
    if not down_sids:
        return []
    failures = code_failures(current_recording(lab, parse_condensed).records)
    sids = [sid for sid in down_sids if sid in failures]
    lines = [stop_text(sid, failures[sid]) for sid in sids]
    files = sorted({failures[sid].file for sid in sids})
    return lines + [Text("why.repair.failed-code", {"file": file}) for file in files]


def harm_lines(lab: OpenLab) -> list[Text]:
    """Report lost and stray transactions; a simulated lab has its monitor for that."""
    if not lab.topology.replication_file or has(lab.topology.runtime, VirtualTime):
        return []
    return harms(Timeline(current_recording(lab, parse_condensed)))
