"""Narrates changes of the ensemble's membership."""

from labctl.base.i18n.text import Text
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.states import LEADING
from labctl.core.narration.narrator.narration import (
    Narration,
    Narrators,
    StatefulNarrator,
    detail,
    story,
    turning,
)
from node.events import events
from node.zxid import counter_of


def _narrate_config(
    cluster: ClusterState,
    sid: int,
    event: events.ConfigProposed | events.ConfigActivated,
) -> Narration:
    """Narrate a proposed or activated membership configuration.

    Only the leader's report of a reconfig is a key event; other nodes repeat it. A
    version with zxid counter 0 is no reconfig: a new leader has versioned zoo.cfg.
    """
    is_new = counter_of(event.version) > 0 and cluster.peers[sid].state == LEADING
    level = turning if is_new else detail
    text_key = type(event).__name__
    why = f"{text_key}.same" if event.voters == event.old_voters else f"{text_key}.why"
    key = "Config.observers" if event.observers else "Config.voters"
    members = Text(key, event._asdict())
    return level(text_key, why, members=members, count=len(event.voters))


def _config_not_saved(event: events.ConfigUnwritten) -> Narration:
    """Narrate a failure to save the membership; it matters only after a reconfig."""
    if event.reconfigured:
        return story("ConfigUnwritten", "ConfigUnwritten.why")
    return detail("ConfigUnwritten", "ConfigUnwritten.same")


def _leader_designated(
    _cluster: ClusterState, sid: int, event: events.LeaderDesignated
) -> Narration:
    if event.leader == sid:
        return story("LeaderDesignated.stays")
    if event.leader < 0:
        return turning("LeaderDesignated.nobody")
    return turning("LeaderDesignated", "LeaderDesignated.why")


NARRATORS: Narrators = {
    events.ConfigProposed: StatefulNarrator(_narrate_config),
    events.ConfigActivated: StatefulNarrator(_narrate_config),
    events.ConfigUnwritten: _config_not_saved,
    events.LeaderDesignated: StatefulNarrator(_leader_designated),
}
