"""Finds the servers whose data differs, or may differ, from their leader's."""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence

from node.events import events
from node.zxid import make_zxid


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


def split_epochs(records: Iterable[events.Record]) -> set[int]:
    """Return the epochs that had more than one leader."""
    terms = {
        (record.event.epoch, record.node)
        for record in records
        if isinstance(record.event, events.LeaderEstablished)
    }
    leader_counts = Counter(epoch for epoch, _ in terms)
    return {epoch for epoch, count in leader_counts.items() if count > 1}


def keeps_solo_writes(records: Sequence[events.Record], split: Collection[int]) -> bool:
    """Return whether one server's history may have writes that its ensemble lacks.

    It took them standalone, or in a split epoch by a quorum rule that it has given up.
    """
    odd_boots = _boots_with_another_rule(records)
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
            case events.ServingClients(epoch=epoch) if shared_zxid is None:
                if epoch in split and record.boot in odd_boots:
                    shared_zxid = make_zxid(epoch, 0)
            case events.SyncReceived(mode="SNAP"):
                shared_zxid = None
            case events.Recovered(last_zxid=zxid) | events.SyncReceived("TRUNC", zxid):
                if shared_zxid is not None and zxid <= shared_zxid:
                    shared_zxid = zxid if is_standalone else None
            case _:
                pass
    return shared_zxid is not None


def _boots_with_another_rule(records: Iterable[events.Record]) -> set[str]:
    """Return one server's runs that had other voters or groups than its last."""
    rules: dict[str, tuple[tuple[int, ...], str]] = {}
    rule: tuple[tuple[int, ...], str] = (), ""
    for record in records:
        if isinstance(record.event, events.NodeStarted):
            rule = rules[record.boot] = record.event.voters, ""
        elif isinstance(record.event, events.QuorumGrouped):
            rule = rules[record.boot] = rule[0], record.event.lines
    return {boot for boot, earlier_rule in rules.items() if earlier_rule != rule}
