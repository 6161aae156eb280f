"""The lines that a command adds if a student's code has stopped or harmed a server."""

from collections.abc import Sequence

from labctl.base.i18n.text import Text
from labctl.core.config.capabilities import VirtualTime, has
from labctl.core.events.recording import parse_condensed
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.runs import current_recording
from labctl.core.lab.status import NodeView
from labctl.core.narration.code_findings import code_failures, harms
from labctl.core.narration.student_election import stop_text
from labctl.core.narration.timeline import Timeline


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
