"""Narrates how a server treats its clients: sessions, logins, limits."""

from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.session import UNSEEN
from labctl.core.events.sessions import is_deposed
from labctl.core.narration.narrator.narration import (
    Narration,
    Narrators,
    StatefulNarrator,
    detail,
    story,
    turning,
)
from node.events import events, login_events, service_events


def _narrate_session_opened(
    cluster: ClusterState, sid: int, event: events.SessionOpened
) -> Narration:
    if event.reattached and event.is_abandoned:
        return detail("SessionOpened.abandoned")
    if event.reattached and is_deposed(sid, cluster):
        return story("SessionOpened.stale", "SessionOpened.stale.why")
    if event.reattached:
        return story("SessionOpened.resumed", "SessionOpened.resumed.why")
    return detail("SessionOpened")


def _narrate_refusal(event: events.SessionRefused) -> Narration:
    if event.limit:
        host = event.client.rpartition(":")[0]
        return story("SessionRefused.host", "SessionRefused.host.why", host=host)
    level = detail if event.is_abandoned else story
    return level("SessionRefused", "SessionRefused.{why}")


def _narrate_expiry(cluster: ClusterState, sid: int, _event: object) -> Narration:
    if cluster.peers[sid].state == "LEADING" and cluster.verdict().committer != sid:
        return story("SessionExpired.stuck", "SessionExpired.stuck.why")
    return story("SessionExpired", "SessionExpired.why")


def _narrate_client_lost(event: events.ClientLost) -> Narration:
    if not event.why:
        return detail("ClientLost", "ClientLost.why")
    if event.why in UNSEEN:
        return detail("ClientLost.unseen", "ClientLost.{why}")
    level = story if event.why == "too-large" else detail
    return level("ClientLost.closed", "ClientLost.{why}")


def _login_refused(event: login_events.ClientLoginRefused) -> Narration:
    text_key = "ClientLoginRefused" if event.user else "ClientLoginRefused.nobody"
    return story(text_key, "ClientLoginRefused.{why}")


def _quota_exceeded(event: service_events.QuotaExceeded) -> Narration:
    key = "QuotaExceeded.bytes" if event.what == "bytes" else "QuotaExceeded.count"
    return story(key, "QuotaExceeded.refused" if event.hard else "QuotaExceeded.told")


NARRATORS: Narrators = {
    events.SessionOpened: StatefulNarrator(_narrate_session_opened),
    events.SessionRefused: _narrate_refusal,
    events.SessionExpired: StatefulNarrator(_narrate_expiry),
    events.SessionClosed: detail("SessionClosed", "SessionClosed.why"),
    events.ClientLost: _narrate_client_lost,
    login_events.ClientLoggedIn: detail("ClientLoggedIn", "ClientLoggedIn.why"),
    login_events.ClientLoginRefused: _login_refused,
    login_events.Audited: detail("Audited", "Audited.why"),
    service_events.SessionKept: detail("SessionKept", "SessionKept.why"),
    service_events.SessionUpgraded: story("SessionUpgraded", "SessionUpgraded.why"),
    service_events.ReadOnlyStarted: turning("ReadOnlyStarted", "ReadOnlyStarted.why"),
    service_events.ReadOnlyStopped: story("ReadOnlyStopped", "ReadOnlyStopped.why"),
    service_events.ConnectionsShed: story("ConnectionsShed", "ConnectionsShed.why"),
    service_events.DescriptorsExhausted: story(
        "DescriptorsExhausted", "DescriptorsExhausted.why"
    ),
    service_events.ExceptionRaised: story("ExceptionRaised", "ExceptionRaised.why"),
    service_events.RequestsThrottled: story(
        "RequestsThrottled", "RequestsThrottled.why"
    ),
    service_events.QuotaExceeded: _quota_exceeded,
}
