"""Says how a new fault combines with the active faults on the same targets."""

from collections.abc import Collection, Iterator

from labctl.base.i18n.text import Text
from labctl.core.config.fault_ledger import Entry, Ledger
from labctl.core.events.fault_kinds import (
    ALL_CLIENTS,
    EVERY_MESSAGE,
    ClientFault,
    Delay,
)
from labctl.core.lab.open_lab import OpenLab


def overlap_texts(lab: OpenLab, fault: str) -> Iterator[Text]:
    """Yield a sentence for each other fault that changes what this one does."""
    entries = {entry.id: entry for entry in Ledger(lab.folder).active()}
    new = entries.pop(fault, None)
    if new is None:  # it is over already
        return
    for old in entries.values():
        if rule := _rule(new, old, lab.topology.sids):
            params = {"new": new.id, "old": old.id, "what": str(old.what)}
            yield Text(f"overlap.{rule}", params)


def _rule(new: Entry, old: Entry, sids: Collection[int]) -> str:
    """Return the name of the rule by which two faults combine; "" if they do not."""
    if isinstance(new.what, ClientFault) and isinstance(old.what, ClientFault):
        return _client_rule(new.what, old.what)
    if isinstance(new.what, Delay):
        return _delay_rule(new, old) if new.links(sids) & old.links(sids) else ""
    if type(new.what) is type(old.what) and new.commands.keys() & old.commands.keys():
        return new.what.overlap
    return ""


def _delay_rule(new: Entry, old: Entry) -> str:
    if old.what.effect.stops(EVERY_MESSAGE):
        return "blocked"
    if not isinstance(old.what, Delay):
        return ""
    # A `--real` delay begins where the server's own has ended.
    return "longest" if new.needs_lifting == old.needs_lifting else "sum"


def _client_rule(new: ClientFault, old: ClientFault) -> str:
    share_a_client = new.client == old.client or ALL_CLIENTS in (new.client, old.client)
    if new.action != "delay" or not share_a_client:
        return ""
    if old.action == "isolate":
        return "blocked"
    if new.messages != old.messages:
        return ""
    return {"delay": "longest", "hold": "blocked"}.get(old.action, "")
