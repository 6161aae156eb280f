"""Report the outcome of a change, once the lab has settled."""

from typing import Any

from labctl.base.console.theme import Mark
from labctl.base.i18n.text import Text, text_or_literal
from labctl.base.system import clock
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.quorum import need_text, rule_text
from labctl.core.events.settled import (
    blocked_links,
    connected_groups,
    leader_of,
    settled,
)
from labctl.core.events.verdict.ensemble import links_of
from labctl.core.events.verdict.patience import PATIENCE_S
from labctl.core.faults import stepping
from labctl.core.faults.overlap import overlap_texts
from labctl.core.lab.conclusion import conclude
from labctl.core.lab.monitor import EventMonitor
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.status import faults_in_force, verdict
from labctl.core.narration.narrator.zab import was_joining
from labctl.core.runtimes.base import DOWN, UP
from node.events import events

_UNESTABLISHED = ("no-epoch-quorum", "outvoted", "no-epoch-acks", "no-newleader-quorum")


def print_detections(lab: OpenLab, monitor: EventMonitor) -> None:
    """Print which running nodes noticed a fault, how soon, and by which rule.

    Closed connections are skipped: they are noticed at once, and already narrated.
    So is a loss that an earlier fault may have caused. The summary names only the
    first node; its rows have the times of the others.
    """
    halted = (view.node.sid for view in monitor.before if view.run.condition != UP)
    earlier = {*faults_in_force(monitor.before), *halted}
    lab.console.gap()
    losses = sorted(monitor.commentary.losses.values(), key=lambda loss: loss[0].at_ms)
    for record, before in losses:
        sid, is_silence = record.node, record.event.why == "silent"
        is_immediate = record.event.why in ("closed", "reset")
        if is_immediate or lab.condition(sid) == DOWN:
            continue
        suspects = _suspects(before, sid, record.event)
        if not suspects or suspects & earlier:
            continue
        limit_s = monitor.cluster.peers[sid].sync_limit_s or lab.sync_limit_s
        after = max(0.0, record.at_ms - lab.console.origin_ms) / 1000
        rule = _describe_detection(record.event, limit_s, monitor.cluster.seen_by(sid))
        if is_silence and was_joining(before, sid, record.event):  # initLimit may apply
            rule, is_silence = Text("lost.silent.joining"), False
        params = {"sid": sid, "after": f"{after:.1f}", "rule": rule}
        lab.console.field("noticed", Text("noticed", params))
        if lab.console.summarizes:
            if is_silence and round(after, 1) < limit_s:
                lab.console.field("noticed", Text("noticed.early"))
            return


def _suspects(cluster: ClusterState, sid: int, loss: object) -> set[str | int]:
    """Return the faults and the halted servers that can explain a lost connection."""
    match loss:
        case events.LeaderLost(leader=peer) | events.LearnerLost(sid=peer):
            ends = {sid, peer}
        case _:
            ends = {*cluster.voters}
    suspects: set[str | int] = {*ends.difference(p.sid for p in cluster.alive())}
    for name in cluster.verdict().faults:
        if fault := cluster.faults.get(name):
            places = [{*link} for link in links_of(fault)]
            if any(place <= ends for place in places or [{n} for n in fault.nodes]):
                suspects.add(name)
    return suspects


def _describe_detection(event: Any, sync_limit_s: float, cluster: ClusterState) -> Text:
    params: dict[str, object] = {"limit": f"{sync_limit_s:g}"}
    if isinstance(event, events.LeadershipLost):
        need = event.need if cluster.quorum.is_plain else need_text(cluster.quorum)
        if event.why in _UNESTABLISHED:
            return Text("rule.unestablished", {"need": need})
        params |= {"have": len(event.synced), "need": need}
        return text_or_literal(f"rule.{event.why}", event.why, params)
    params["peer"] = event.leader if isinstance(event, events.LeaderLost) else event.sid
    if isinstance(event, events.LearnerLost) and event.why == "silent":
        return Text("rule.unanswered", params)  # it may answer PINGs but not PROPOSALs
    return text_or_literal(f"rule.{event.why}", event.why, params)


def skips_settling(lab: OpenLab, monitor: EventMonitor) -> bool:
    """Return whether to skip waiting: the caller opted out, or step mode is on."""
    if not lab.settles:
        return True
    if not stepping.is_step_mode(lab):
        return False
    stepping.wait_until_quiet(monitor)
    lab.console.gap()
    lab.console.warning(Text("step.stands"))
    return True


def conclude_fault(lab: OpenLab, fault: str, detail: Text | None = None) -> None:
    """End a command that has set a fault, and does not wait for its effect."""
    conclude(lab, *overlap_texts(lab, fault), detail, fault=fault)


def print_sides(lab: OpenLab, cluster: ClusterState) -> None:
    """Report the outcome on each side of a partition, if there is one."""
    if lab.console.is_mute:
        return
    blocked = blocked_links(cluster)
    if lab.sync_limit_s > PATIENCE_S and not settled(cluster, blocked):
        return  # the sides have not noticed yet; the verdict says so
    parts = connected_groups(cluster, blocked)
    if parts is None:
        status = cluster.verdict()
        if status.committer is not None and status.cut_off:
            out = {"out": status.cut_off, "leader": status.committer}
            lab.console.field("cut-off", Text("partial.out", out))
        return
    if len(parts) < 2:
        return
    for part in parts:
        peers = [cluster.peers[sid] for sid in part]
        leader = leader_of(cluster, part)
        params = {
            "part": part,
            "have": len([peer for peer in peers if peer.voter]),
            "need": cluster.effective_quorum_size,
            "voters": cluster.voter_count,
            "leader": leader.sid if leader else None,
            "epoch": leader.epoch if leader else 0,
        }
        state = Text("side.leads" if leader else "side.mute", params)
        quorum = cluster.quorum.during(peer.proposal for peer in peers)
        if not (leader or quorum.is_plain):
            state = Text("side.mute.by-rule", {**params, "need": need_text(quorum)})
        elif quorum.groups:
            state = Text("side.leads.groups", params)
        lab.console.field("sides", state)


def assess_outcome(
    lab: OpenLab, monitor: EventMonitor, *, even_if_unchanged: bool = True
) -> Text | None:
    """Print any harm to the data; return what the verdict does not say of the leader.

    Without `even_if_unchanged`, report only a change from one leader to another.
    """
    if lab.console.is_mute:
        return None
    if lab.sync_limit_s > PATIENCE_S and verdict(lab.look()).is_stalled:
        return None  # there is no outcome yet
    _print_harm(lab, monitor)
    before = verdict(monitor.before)
    cluster = monitor.cluster
    if not cluster.voter_count:
        return None  # there is no ensemble; the verdict names the standalone servers
    leader = cluster.leader()
    if cluster.odd:  # two leaders may have the same epoch
        leader = cluster.quorum_leader() or leader
    previous = (before.leader, before.epoch)
    has_changed = leader is not None and previous != (leader.sid, leader.epoch)
    if not even_if_unchanged and not (has_changed and before.quorum):
        return None
    if leader and _is_in_doubt(cluster, has_changed=has_changed):
        return None  # the verdict says why
    rule = cluster.changed_rule
    live_voters = [peer.sid for peer in cluster.alive() if peer.voter]
    params: dict[str, object] = {
        "old": before.leader,
        "new": leader.sid if leader else None,
        "old_epoch": before.epoch,
        "epoch": leader.epoch if leader else 0,
        "have": len(live_voters),
        "need": rule.need if rule else need_text(cluster.quorum),
        "voters": cluster.voter_count,
    }
    if leader is None and rule:
        outcome = "none.changed-rule"
        params["rule"] = rule_text(rule)
    elif leader is None:
        outcome = _leaderless_outcome(cluster, live_voters)
    elif not has_changed:
        params["out"] = out = _left_out(cluster, leader.sid)
        outcome = "same-without" if out else "same-joined"
        if monitor.commentary.elections == 0:
            outcome = "same"
    elif lab.console.summarizes:
        return None  # the rows and the verdict both name the new leader
    else:
        change = "again" if before.leader == leader.sid else "new"
        outcome = change if before.quorum else "first"
    return Text(f"outcome.{outcome}", params)


def _is_in_doubt(cluster: ClusterState, *, has_changed: bool) -> bool:
    """Return whether the leader leads only by a changed rule, or until a timeout."""
    status = cluster.verdict()
    if cluster.changed_rule and not status.quorum:
        return True
    return status.is_stalled and not has_changed


def _leaderless_outcome(cluster: ClusterState, live_voters: list[int]) -> str:
    rules = {peer.quorum for peer in cluster.alive() if peer.quorum}
    if cluster.odd and len(rules) > 1:
        return "none.own-counts"
    return "none-agreed" if cluster.agree(live_voters) else "none"


def _print_lost_writes(lab: OpenLab) -> None:
    """Only the recording knows what was committed before this command."""
    from labctl.core.events.recording import parse_condensed  # few commands need these
    from labctl.core.lab.runs import current_recording
    from labctl.core.narration.lost_writes import lost_writes_text
    from labctl.core.narration.timeline import Timeline

    timeline = Timeline(current_recording(lab, parse_condensed))
    if loss := lost_writes_text(timeline.at(timeline.end)):
        lab.console.warning(loss, Mark.BAD)


def _print_harm(lab: OpenLab, monitor: EventMonitor) -> None:
    if lab.topology.replication_file:
        from labctl.core.lab.code_alarms import harm_lines  # few labs need it

        lab.print_alarms(harm_lines(lab))
    elif monitor.commentary.has_seen_truncation and not clock.current().monitor():
        _print_lost_writes(lab)  # with a planted bug, the simulation's monitor does


def obstacles_text(cluster: ClusterState) -> Text | None:
    """If a running node does not serve, name the faults that the verdict does not."""
    status = cluster.verdict()
    if all(peer.serving for peer in cluster.alive()):
        return None
    unnamed = {*status.faults} - {*status.blamed}
    active = [fault for name, fault in cluster.faults.items() if name in unnamed]
    names = tuple(f"{fault.fault} ({fault.what})" for fault in active)
    return Text("heal.left", {"faults": names}) if names else None


def _left_out(cluster: ClusterState, leader: int) -> tuple[int, ...]:
    """Return the running nodes that do not serve under this leader."""
    known = [p for p in cluster.alive() if p.state and not p.is_standalone]
    return tuple(p.sid for p in known if not (p.serving and p.leader == leader))
