"""The commands for link faults: partition, cut, hold, delay, heal."""

import re
from collections.abc import Sequence

from labctl.base.console.line import Action
from labctl.base.console.theme import Mark
from labctl.base.errors import NO_MATCH, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.core.config.fault_ledger import Ledger
from labctl.core.config.selectors import SelectableNode, select
from labctl.core.events.fault_kinds import (
    CLIENT_FAULTS,
    CONTAINER_FAULTS,
    LINK_FAULTS,
    ClientFault,
    Cut,
    Hold,
    Lose,
    Partition,
    Unplug,
)
from labctl.core.events.settled import Goal
from labctl.core.events.verdict.beliefs import Loss, awaited
from labctl.core.faults import grammar
from labctl.core.faults.active import NETWORK, Fault, fault_rows, faults
from labctl.core.faults.client_targets import (
    is_client_target,
    resolve_client,
    session_name,
)
from labctl.core.faults.inject import (
    LinkFaultSpec,
    adapt_to_java,
    heal,
    heal_links,
    set_links,
)
from labctl.core.faults.matrix import print_faults
from labctl.core.faults.outcome import (
    assess_outcome,
    conclude_fault,
    print_detections,
    print_sides,
    skips_settling,
)
from labctl.core.faults.resuming import recall_paused_roles, refresh_resumed_nodes
from labctl.core.faults.waiting import CLOSE_GRACE_S, settle
from labctl.core.lab.conclusion import conclude
from labctl.core.lab.monitor import EventMonitor
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.status import candidates, verdict
from labctl.core.runtimes.base import DOWN, UP

_TCP_RETRY_MAX_S = 120.0  # the longer a real cut lasts, the later TCP retransmits


def partition(
    lab: OpenLab, args: Sequence[str], for_ms: int, *, real: bool = False
) -> None:
    """Cut the network into groups, and narrate until each side has settled."""
    groups = grammar.parse_groups(args, _selectable_nodes(lab))
    spec = LinkFaultSpec(
        Partition(groups), grammar.links_between(groups), for_ms, real=real
    )
    overlap = sum(map(len, groups)) > len({sid for group in groups for sid in group})
    reason = Text("partition.overlap" if overlap else "partition.why")
    _disrupt(lab, spec, Text("partition.set", {"groups": _group_names(groups)}), reason)


def cut_link(lab: OpenLab, link: str, for_ms: int, *, real: bool = False) -> None:
    """Cut links, and report which nodes detect the failure."""
    links = grammar.parse_links(link, _selectable_nodes(lab))
    spec = LinkFaultSpec(Cut(), links, for_ms, real=real)
    params = {"links": _format_arrows(links)}
    one_way = any((b, a) not in links for a, b in links)
    reason = Text("cut.one-way" if one_way else "cut.why")
    _disrupt(lab, spec, Text("cut.set", params), reason)


def unplug_nodes(lab: OpenLab, targets: Sequence[str], for_ms: int) -> None:
    """Disconnect nodes from the network, so no peer or client reaches them."""
    nodes = _selectable_nodes(lab)
    target_sids = select(targets, nodes, lab.console.print)
    rest = [node.sid for node in nodes if node.sid not in target_sids]
    links = grammar.links_between([rest, *([sid] for sid in target_sids)])
    spec = LinkFaultSpec(Unplug(), links, for_ms, unplug=target_sids, real=True)
    _disrupt(lab, spec, Text("unplug.set", {"nodes": target_sids}), Text("unplug.why"))


def lose(lab: OpenLab, link: str, kind: str, times: int, *, for_ms: int) -> None:
    """Drop individual messages, which real TCP would never do."""
    links = grammar.parse_links(link, _selectable_nodes(lab))
    kind = grammar.parse_message_type(kind)
    spec = LinkFaultSpec(Lose(kind, times), links, for_ms)
    params = {"links": _format_arrows(links), "type": kind, "times": times}
    lab.console.warning(Text("model.fifo.broken"))
    _announce(
        lab, spec, Text("lose.set", params), Text("lose.why"), Text("fault.spends")
    )


def hold_messages(lab: OpenLab, link: str, kind: str, for_ms: int) -> None:
    """Hold messages back in order, and explain what to expect."""
    links = grammar.parse_links(link, _selectable_nodes(lab))
    kind = grammar.parse_message_type(kind) if kind else ""
    spec = LinkFaultSpec(Hold(kind), links, for_ms)
    params: dict[str, object] = {"links": _format_arrows(links), "type": kind}
    params["limit"] = f"{lab.sync_limit_s:g}"
    key = "hold.set-from" if kind else "hold.set"
    reason = Text("hold.why-from" if kind else "hold.why", params)
    params["nodes"] = tuple({receiver for _, receiver in links})
    stale = Text("hold.stale", params) if kind in ("COMMIT", "INFORM") else None
    _announce(lab, spec, Text(key, params), reason, stale)


def delay(
    lab: OpenLab, link: str, duration: str, for_ms: int, *, real: bool = False
) -> None:
    """Delay messages without reordering them."""
    latency = grammar.parse_delay(duration)
    links = grammar.parse_links(link, _selectable_nodes(lab))
    spec = LinkFaultSpec(latency, links, for_ms, real=real)
    params = {"links": _format_arrows(links), "late": latency.detail}
    _announce(lab, spec, Text("delay.set", params), Text("delay.why"))


def heal_faults(lab: OpenLab, target: str) -> None:
    """Heal one fault, every fault on a link, or all of them."""
    active = faults(lab)
    names = [fault.id for fault in active]
    spent = {loss.fault for _, loss in _losses(lab)} - {*names}
    names += sorted(spent)
    if not names:
        lab.console.result(Mark.GOOD, Text("heal.nothing"))
        return
    if is_client_target(target):
        fault_ids = _client_faults(lab, target, active)
    elif target in ("", "all"):
        fault_ids = names
    elif target in names or re.fullmatch(r"f\d+", target):
        fault_ids = [name for name in names if name == target]
    else:
        links = grammar.parse_links(target, candidates(lab.look()))
        _heal(lab, Text("heal.links", {"links": _format_arrows(links)}), links=links)
        return
    if not fault_ids:
        params = {"fault": target, "active": tuple(names), "id": names[0]}
        raise LabError.of("heal.gone", NO_MATCH, "heal.hint", **params)
    if not target and len(names) > 1:
        print_faults(lab.console, active)
        if not lab.console.confirm(Text("heal.sure")):
            raise LabError.of("heal.which", USAGE, hint="heal.hint", id=names[0])
    _heal(lab, Text("heal.done", {"faults": tuple(fault_ids)}), names=fault_ids)


def _client_faults(lab: OpenLab, target: str, active: Sequence[Fault]) -> list[str]:
    """Return the ids of all client faults, or of those of one session, live or not."""
    session = target.lower()
    if not session.startswith("0x"):
        session_id = resolve_client(lab, target)
        session = session_name(session_id) if session_id else ""
    return [
        fault.id
        for fault in active
        if isinstance(fault.what, ClientFault) and session in ("", fault.what.client)
    ]


def _selectable_nodes(lab: OpenLab) -> list[SelectableNode]:
    """Return the nodes with their current roles, and print the leader."""
    views = lab.look()
    leader = verdict(views).leader
    if leader is not None and not lab.console.summarizes:
        lab.console.print(Text("is.LEADING", {"sid": leader}))
    return candidates(views)


def _disrupt(lab: OpenLab, spec: LinkFaultSpec, what: Text, why: Text) -> None:
    """Set the fault, narrate until the lab settles, and report each side's state."""
    with lab.monitor() as monitor:
        fault = _inject(lab, monitor, spec, what, why)
        lab.unlock()
        outcome = None
        if not skips_settling(lab, monitor):
            settle(lab, monitor)
            print_detections(lab, monitor)
            if not monitor.commentary.losses:
                lab.console.field("noticed", Text("noticed.nobody"))
            outcome = assess_outcome(lab, monitor, even_if_unchanged=False)
            print_sides(lab, monitor.cluster)
    conclude(lab, outcome, fault=fault)


def _announce(
    lab: OpenLab, spec: LinkFaultSpec, what: Text, why: Text, detail: Text | None = None
) -> None:
    """Set a fault, and conclude without waiting for its effect."""
    with lab.monitor() as monitor:
        fault = _inject(lab, monitor, spec, what, why)
        monitor.narrate_available()
    conclude_fault(lab, fault, detail)


def _inject(
    lab: OpenLab, monitor: EventMonitor, spec: LinkFaultSpec, what: Text, why: Text
) -> str:
    spec = adapt_to_java(lab, spec)  # what is refused is not recorded
    lab.record_command(*_command_line(spec), spec.endpoints)
    fault = set_links(lab, spec)
    monitor.note(
        None, Text("fault.set", {"fault": fault, "what": what}), why, Action.SET_FAULT
    )
    return fault


def _command_line(spec: LinkFaultSpec) -> tuple[str, tuple[str, ...]]:
    """Return the command and arguments that set this fault, with roles resolved."""
    limit = (f"--for {spec.for_ms / 1000:g}s",) if spec.for_ms else ()
    what = spec.what
    target = (
        what.detail if isinstance(what, Partition) else _format_argument(spec.links)
    )
    command = what.kind if isinstance(what, Unplug) else what.command
    return command, (target, *what.options, *limit)


def _heal(
    lab: OpenLab,
    what: Text,
    *,
    names: Sequence[str] = (),
    links: Sequence[grammar.Link] = (),
) -> None:
    """Heal, then narrate until the ensemble has settled again."""
    rows = [row for row in fault_rows(lab) if row.fault in names]
    paused = [row.sid for row in rows if not row.command]
    # False for the faults of a disk or a clock.
    reopens_links = links or paused or any(row.link for row in rows)
    with lab.monitor() as monitor:
        if paused:
            recall_paused_roles(lab, monitor)
        lab.record_command("heal", [_format_argument(links)] if links else names, ())
        why = Text("heal.why") if reopens_links else None
        action = Action.HEAL_LINKS if links else Action.HEAL_FAULT
        with monitor.noting(None, what, why, action):
            if links:
                heal_links(lab, links)
            else:
                heal(lab, names)
        for sid in lab.nodes(UP, DOWN, among=paused):
            monitor.set_paused(sid, paused=False)
        if paused:
            refresh_resumed_nodes(lab, monitor, paused)
        _reset_damaged_connections(lab)
        lab.unlock()
        monitor.follow_faults()
        for name in monitor.cluster.faults.keys() - {fault.id for fault in faults(lab)}:
            if monitor.cluster.faults[name].links:  # as after a disconnection by hand
                monitor.forget_fault(name)
        only_client_faults = {row.command for row in rows} == {CLIENT_FAULTS}
        if not only_client_faults and not skips_settling(lab, monitor):
            was_real = any(row.command in (CONTAINER_FAULTS, NETWORK) for row in rows)
            extra_s = _TCP_RETRY_MAX_S if was_real else 0.0
            settle(lab, monitor, Goal(stable_s=CLOSE_GRACE_S, extra_s=extra_s))
        outcome = assess_outcome(lab, monitor, even_if_unchanged=False)
        print_sides(lab, monitor.cluster)
    left = tuple(f"{fault.id} ({fault.what})" for fault in faults(lab))
    conclude(
        lab, outcome, Text("heal.left" if left else "heal.whole", {"faults": left})
    )


def _losses(lab: OpenLab) -> list[tuple[int, Loss]]:
    """Return the messages that are missing from open connections, and their senders."""
    answers = {view.node.sid: view.answer for view in lab.look() if view.answer}
    return [
        (sid, loss)
        for sid, answer in answers.items()
        for loss in awaited(answer.lost, answer.uncommitted, is_serving=answer.serving)
    ]


def _reset_damaged_connections(lab: OpenLab) -> None:
    """Close the connections that an ended fault took messages from.

    Zab never repeats a message; a new connection synchronizes the follower instead.
    """
    for sid, loss in _losses(lab):
        entry = Ledger(lab.folder).get(loss.fault)
        if entry and not entry.has_expired and (sid, loss.to) in entry.links(()):
            continue
        lab.admin.send(sid, LINK_FAULTS, {"reset": loss.fault})


def _group_names(groups: Sequence[Sequence[int]]) -> str:
    return " / ".join(" ".join(f"n{sid}" for sid in group) for group in groups)


def _format_argument(links: Sequence[grammar.Link]) -> str:
    return ",".join(_format_links(links, "{}-{}", "{}->{}"))


def _format_arrows(links: Sequence[grammar.Link]) -> str:
    return ", ".join(_format_links(links, "n{}↔n{}", "n{}→n{}"))


def _format_links(
    links: Sequence[grammar.Link], two_way_format: str, one_way: str
) -> list[str]:
    """Format links, joining each pair of opposite directions into one."""
    pairs = [two_way_format.format(a, b) for a, b in links if a < b and (b, a) in links]
    return pairs + [one_way.format(a, b) for a, b in links if (b, a) not in links]
