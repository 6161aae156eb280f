"""Explain which voters a server can reach, and which faults are in its way."""

from labctl.base.i18n.text import Text
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.lab_events import is_outside
from labctl.core.events.verdict.decision import Verdict
from labctl.core.events.verdict.ensemble import Link, links_of
from labctl.core.narration.counting import count_text

_ABSENT = ("DOWN", "PAUSED")


def minority_text(cluster: ClusterState, sid: int) -> Text | None:
    """Count the voters that a server reaches; None if they are a quorum."""
    unreachable: set[int] = set()
    for fault in cluster.faults.values():
        if fault.what.effect.stops("NOTIFICATION"):
            unreachable |= _other_ends(links_of(fault), sid)
    voters = cluster.quorum.voters
    running = (p.sid for p in cluster.alive() if cluster.server_id(p.sid) in voters)
    reached = tuple(voter for voter in running if voter not in unreachable)
    if cluster.agree(reached) or cluster.changed_rule:
        return None
    params = {
        "have": len(reached),
        "voters": cluster.voter_count,
        "reached": reached,
        "need": cluster.need,
    }
    count = Text("why.reach.none", params)
    if reached:
        count = count_text(cluster, Text("why.reach.count", params), reached)
    return Text("why.reach", {"sid": sid, "count": count})


def obstacles(cluster: ClusterState, sid: int) -> list[Text]:
    """Name each active fault on a server's links."""
    texts = []
    for name, fault in cluster.faults.items():
        if others := _other_ends(links_of(fault), sid):
            params = {"sid": sid, "nodes": tuple(others), "fault": name}
            params["what"] = str(fault.what)
            key = (
                "why.cut-off"
                if fault.what.effect.stops("NOTIFICATION")
                else "why.hindered"
            )
            texts.append(Text(key, params))
    return texts


def lab_obstacles(cluster: ClusterState, verdict: Verdict) -> list[Text]:
    """Name the faults, the paused voters and, without a quorum, the stopped ones."""
    caveats = (caveat._asdict().get("faults", ()) for caveat in verdict.caveats)
    blamed = () if verdict.outlook.stall else verdict.blamed
    told = {*blamed, *(fault.fault for faults in caveats for fault in faults)}
    # An action outside labctl has a sentence of its own.
    told |= {name for name, fault in cluster.faults.items() if is_outside(fault)}
    texts = []
    for name, fault in cluster.faults.items():
        if name in {*verdict.faults, *verdict.repair.heal} - told:
            params = {"fault": name, "what": str(fault.what), "nodes": fault.nodes}
            texts.append(Text("why.fault", params))
    statuses = ("PAUSED",) if verdict.can_commit else _ABSENT
    return texts + absent_voters(cluster, statuses)


def read_only_servers(cluster: ClusterState, only_sid: int | None = None) -> list[Text]:
    """Name the servers that answer reads although they have no leader."""
    peers = (peer for peer in cluster.alive() if only_sid in (None, peer.sid))
    sids = tuple(peer.sid for peer in peers if peer.phase == "read-only")
    return [Text("why.read-only", {"nodes": sids})] if sids else []


def absent_voters(
    cluster: ClusterState, statuses: tuple[str, ...] = _ABSENT
) -> list[Text]:
    """Name the voters that are down or paused, as far as that is known."""
    texts = []
    known = [sid for sid in cluster.voters if not cluster.silent_host(sid)]
    for status in statuses:
        sids = tuple(s for s in known if cluster.peers[s].status == status)
        if sids:
            texts.append(Text(f"why.absent.{status}", {"nodes": sids}))
    return texts


def _other_ends(links: set[Link], sid: int) -> set[int]:
    return {end for link in links if sid in link for end in link} - {sid}
