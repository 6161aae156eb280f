"""Turn one record into a line of narration, using a table of event types.

Every event that a node or the lab can publish has an entry; a test counts them.
"""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

from labctl.base.console.line import Line
from labctl.base.i18n.text import Text, text_or_literal
from labctl.core.events.cluster_state import (
    ClusterState,
    with_epoch,
    with_nodes,
    with_voter_count,
)
from labctl.core.events.fault_kinds import ClientFault
from labctl.core.events.lab_events import PROGRAM_EVENTS, FaultSet
from labctl.core.events.requests import client_of
from labctl.core.narration.narrator import (
    client_faults,
    clients,
    election,
    faults,
    lab,
    process,
    programs,
    reconfig,
    requests,
    student_zab,
    zab,
)
from labctl.core.narration.narrator.narration import (
    Narrators,
    StatefulNarrator,
    Wording,
    turning,
)
from labctl.core.narration.narrator.wire import narrate_captured_message
from node.events import events
from node.events.client_events import ClientDid
from node.zxid import show

NARRATORS: Narrators = {
    **process.NARRATORS,
    **election.NARRATORS,
    **zab.NARRATORS,
    **student_zab.NARRATORS,
    **reconfig.NARRATORS,
    **clients.NARRATORS,
    **faults.NARRATORS,
    **client_faults.NARRATORS,
    **requests.NARRATORS,
    **programs.NARRATORS,
    **lab.NARRATORS,
    events.MessageTapped: StatefulNarrator(narrate_captured_message),
}
# A standalone server of ours publishes some of these, as the leader of itself.
_ENSEMBLE_EVENTS = {*election.NARRATORS, *zab.NARRATORS, events.StateChanged} - {
    events.ServingClients,
    events.TxnsLogged,
    events.TxnsCommitted,
}
_LAB_EVENTS = frozenset({*lab.NARRATORS, *programs.NARRATORS})
_HEX_FIELDS = frozenset(  # session ids and zxids
    """
    session zxid old_zxid new_zxid last_zxid snapshot_zxid oldest was
    learner_last min_committed max_committed truncate_to
    """.split()
)


NameOf = Callable[[int], str]  # a session's short name; "" if it is not known


def narrate(
    cluster: ClusterState, record: events.Record, name_of: NameOf | None = None
) -> Line | None:
    """Return the line for a record; None if its node is not in the lab."""
    narrator = NARRATORS.get(type(record.event))
    is_lab_event = type(record.event) in _LAB_EVENTS
    if narrator is None or not (is_lab_event or record.node in cluster.peers):
        return None
    record = with_voter_count(cluster, with_nodes(cluster, record))
    event = with_epoch(cluster, record).event
    if not is_lab_event and cluster.peers[record.node].is_standalone:
        if type(event) in _ENSEMBLE_EVENTS:
            return None
        if isinstance(event, events.ServingClients):
            narrator = turning("Standalone", "Standalone.why")
    if cluster.replication_file and not is_lab_event:
        factual = student_zab.factual_narration(cluster, record.node, event)
        narrator = factual or narrator
    if isinstance(narrator, StatefulNarrator):
        narration = narrator.narrate(cluster.seen_by(record.node), record.node, event)
    else:
        narration = narrator(event) if callable(narrator) else narrator
    params = {
        "me": record.node,
        "src_line": record.src.rpartition(":")[2],
        **_fields(event),
        **narration.params,
    }
    session = getattr(event, "session", 0)
    client = name_of(session) if name_of and session else ""
    if isinstance(event, ClientDid):
        client = client_of(event) or client
    if client:
        params |= {"session": client, "id": show(session)}
    if isinstance(event, PROGRAM_EVENTS):
        client = event.client
    if name_of and isinstance(event, FaultSet):
        params["detail"] = _with_short_name(event, name_of)
    return Line(
        record.at_ms,
        _subject_sid(cluster, event) if is_lab_event else record.node,
        narration.level,
        _to_text(narration.what, params),
        _to_text(narration.why, params) if narration.why else None,
        below=narration.below,
        turning=narration.turning,
        routine=narration.routine,
        event=event,
        client=client,
    )


def _with_short_name(event: FaultSet, name_of: NameOf) -> str:
    """Return a fault's detail, with the name of its session instead of the id."""
    fault = event.what
    if isinstance(fault, ClientFault) and (name := name_of(fault.session)):
        return replace(fault, client=f"client:{name}").detail
    return event.detail


def _fields(event: Any) -> dict[str, Any]:
    """Return an event's fields, formatted for display."""
    fields: dict[str, Any] = event._asdict()
    for name in _HEX_FIELDS.intersection(fields):
        fields[name] = show(fields[name])
    if port_purpose := fields.get("port_of"):
        fields["port_of"] = text_or_literal(f"port-of.{port_purpose}", port_purpose)
    return fields


def _to_text(wording: Wording, params: dict[str, Any]) -> Text:
    """Build a text from a key template; fall back to the raw field value."""
    if isinstance(wording, Text):
        return wording
    if "{" in wording:
        field = wording.partition("{")[2].partition("}")[0]
        return text_or_literal(wording.format_map(params), params[field], params)
    return Text(wording, params)


def _subject_sid(cluster: ClusterState, event: object) -> int | None:
    """Return the node that a lab event concerns; None if none or several."""
    if isinstance(event, ClientDid) and event.node in cluster.peers:
        return event.node
    return getattr(event, "sid", None)
