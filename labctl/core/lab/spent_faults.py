"""Detects faults that were limited to N messages and have reached that limit.

The node knows this, but the lab's fault ledger (faults.json) does not. A stale entry
would be injected again when a node starts, and offered for healing.
"""

from collections.abc import Iterable, Mapping
from typing import Any

from labctl.core.config.fault_ledger import Entry, Ledger
from labctl.core.events.fault_kinds import CLIENT_FAULTS, LINK_FAULTS
from labctl.core.lab.admin import AdminClient


def remaining_faults(ledger: Ledger, admin: AdminClient) -> list[Entry]:
    """Return the ledger's active faults, except those the nodes have exhausted."""
    return [entry for entry in ledger.active() if not _is_used_up(entry, admin)]


def remove_used_up(ledger: Ledger, admin: AdminClient) -> None:
    """Remove exhausted faults from the ledger; the caller must hold the lab's lock."""
    for entry in ledger.active():
        if _is_used_up(entry, admin):
            ledger.drop(entry.id)


def full_disk(entries: Iterable[Entry], sid: int) -> str:
    """Return the disk fault that keeps this node from starting, or ""."""
    failing = (entry for entry in entries if entry.what.effect.fails_writes)
    return next((entry.id for entry in failing if sid in entry.commands), "")


def used_up_client_faults(listings: Iterable[Mapping[str, Any] | None]) -> set[str]:
    """Return the client faults that reached their `count` limit and hold nothing.

    One node's report suffices: a restarted node may not know the count yet.
    """
    rows = [row for kinds in listings for row in (kinds or {}).get(CLIENT_FAULTS, [])]
    used_up_ids = {row["id"] for row in rows if row.get("used_up")}
    return used_up_ids - {row["id"] for row in rows if row.get("holding")}


def _is_used_up(entry: Entry, admin: AdminClient) -> bool:
    """Whether the fault has reached its `count` limit, as far as the nodes confirm."""
    if any(command.get("count") for command in entry.client_commands):
        listings = map(admin.active_faults, admin.topology.sids)
        return entry.id in used_up_client_faults(listings)
    if not entry.what.effect.loses or not entry.applied:
        return False
    for sid, kinds in entry.commands.items():
        active = admin.active_faults(sid)
        ids = {command["id"] for command in kinds.get(LINK_FAULTS, [])}
        if active is None or ids & {
            fault.get("id") for fault in active.get(LINK_FAULTS, [])
        }:
            return False
    return True
