"""Finds the servers whose data differs, or may differ, from their leader's."""

from collections.abc import Iterable

from node import events


def recorded_mismatches(records: Iterable[events.Record]) -> dict[int, int]:
    """Return, by server, the zxid at which it reported a digest mismatch.

    A report holds for the tree that the server had: a start or a SNAP loads another.
    """
    mismatches = {}
    for record in records:
        match record.event:
            case events.TreeDiffers(zxid=zxid):
                mismatches[record.node] = zxid
            case events.NodeStarted() | events.SyncReceived(mode="SNAP"):
                mismatches.pop(record.node, None)
            case _:
                pass
    return mismatches


def keeps_solo_writes(records: Iterable[events.Record]) -> bool:
    """Return whether one server's history may have writes that it took standalone."""
    shared_zxid = None  # where those writes begin; None: it has none
    is_standalone = False
    is_leaving = False  # this start is its first one without the ensemble
    for record in records:
        match record.event:
            case events.NodeStarted(role=role):
                is_standalone = role == "standalone"
                is_leaving = is_standalone and shared_zxid is None
                if is_leaving:
                    shared_zxid = 0  # a standalone Java server does not say
            case events.Recovered(last_zxid=zxid) if is_leaving:
                shared_zxid = zxid
            case events.SyncReceived(mode="SNAP"):
                shared_zxid = None
            case events.Recovered(last_zxid=zxid) | events.SyncReceived("TRUNC", zxid):
                if shared_zxid is not None and zxid <= shared_zxid:
                    shared_zxid = zxid if is_standalone else None
            case _:
                pass
    return shared_zxid is not None
