"""Narrates how a server treats its clients: sessions, logins, limits."""

from labctl.core.narration.narrator.narration import (
    Narration,
    Narrators,
    detail,
    story,
    turning,
)
from node import events, login_events, service_events


def _narrate_session_opened(event: events.SessionOpened) -> Narration:
    if event.reattached:
        return story("SessionOpened.resumed", "SessionOpened.resumed.why")
    return detail("SessionOpened")


def _narrate_client_lost(event: events.ClientLost) -> Narration:
    if not event.why:
        return detail("ClientLost", "ClientLost.why")
    level = story if event.why == "too-large" else detail
    return level("ClientLost.closed", "ClientLost.{why}")


def _login_refused(event: login_events.ClientLoginRefused) -> Narration:
    text_key = "ClientLoginRefused" if event.user else "ClientLoginRefused.nobody"
    return story(text_key, "ClientLoginRefused.{why}")


def _quota_exceeded(event: service_events.QuotaExceeded) -> Narration:
    key = "QuotaExceeded.bytes" if event.what == "bytes" else "QuotaExceeded.count"
    return story(key, "QuotaExceeded.refused" if event.hard else "QuotaExceeded.told")


NARRATORS: Narrators = {
    events.SessionOpened: _narrate_session_opened,
    events.SessionRefused: story("SessionRefused", "SessionRefused.{why}"),
    events.SessionExpired: story("SessionExpired", "SessionExpired.why"),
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
