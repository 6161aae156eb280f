"""Narrates a lab that runs a student's Zab: what was done, never Zab's reason for it.

A built-in server's line changes too, where it would vouch for the student's server.
"""

from labctl.base.i18n.text import Text
from labctl.core.events.cluster_state import ClusterState
from labctl.core.narration.narrator.narration import (
    Narration,
    Narrators,
    detail,
    routine,
    story,
)
from labctl.core.narration.student_replication import heard_text, step_facts, zxids_text
from node.events import events, service_events

_LINE = "replication.line"


def factual_narration(
    cluster: ClusterState, sid: int, event: object
) -> Narration | None:
    """Return what replaces the usual narration of a server's event, if anything."""
    if cluster.peers[sid].replication_file and (own := _by_code(sid, event)):
        return own
    match event:
        case events.NewLeaderReceived():
            return detail("NewLeaderReceived")
        case events.NewLeaderAcked():
            return detail("replication.ackleader")
        case events.LeaderEstablished():
            return story("LeaderEstablished", heard_text("ACKLEADER", sid, event.sids))
        case events.UpToDate():
            return routine("UpToDate.follower", "replication.serves")
        case _:
            return None


def _by_code(sid: int, event: object) -> Narration | None:
    match event:
        case events.EpochProposed():
            facts = heard_text("FOLLOWERINFO", sid, event.heard)
            return routine("EpochProposed", "replication.facts", facts=facts)
        case events.EpochAccepted():
            return detail("replication.accepted", _LINE)
        case events.EpochSaved():
            return detail("EpochSaved", _LINE)
        case events.LeaderEstablished():
            facts = heard_text("ACKLEADER", sid, event.sids)
            return story("LeaderEstablished", "replication.facts", facts=facts)
        case events.UpToDate():
            facts = Text("replication.serves", event._asdict())
            return routine("UpToDate.follower", "replication.facts", facts=facts)
        case events.TxnsProposed(first=first, last=last):
            return detail("replication.request", which=zxids_text(first, last))
        case events.TxnsCommitted(first=first, last=last):
            return detail("replication.applied", which=zxids_text(first, last))
        case _:
            return None


def _step(event: service_events.ReplicationCodeStep) -> Narration:
    facts = step_facts(event)
    return detail(
        "ReplicationCodeStep.{action}",
        "replication.facts" if facts else _LINE,
        which=zxids_text(event.first, event.last),
        facts=facts or "",
    )


NARRATORS: Narrators = {
    service_events.ReplicationCodeLoaded: detail(
        "ReplicationCodeLoaded", "ReplicationCodeLoaded.why"
    ),
    service_events.ReplicationCodeStep: _step,
    service_events.ReplicationCodePrinted: story("ReplicationCodePrinted", "as-is"),
}
