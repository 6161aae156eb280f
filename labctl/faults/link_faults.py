"""The commands for link faults: partition, cut, hold, delay, heal."""

import math
import re
from collections.abc import Sequence

from labctl.cluster.lab import OpenLab
from labctl.cluster.monitor import EventMonitor
from labctl.cluster.status import candidates, verdict
from labctl.config.fault_ledger import CLIENT_FAULTS
from labctl.config.selectors import SelectableNode, select
from labctl.errors import NO_MATCH, USAGE, LabError
from labctl.events.settled import settled
from labctl.faults import grammar
from labctl.faults.active import Fault, blocked_links, fault_rows, faults
from labctl.faults.client_targets import is_client_target, resolve_client, session_name
from labctl.faults.inject import (
    LinkFaultSpec,
    adapt_to_java,
    heal,
    heal_links,
    set_links,
)
from labctl.faults.matrix import print_faults
from labctl.faults.outcome import (
    RIPPLE_S,
    print_detections,
    print_fault_end,
    print_outcome,
    print_sides,
    refresh_resumed_nodes,
    settle,
    skips_settling,
)
from labctl.i18n.text import Text
from labctl.runtimes.base import DOWN, UP
from labctl.system import clock

MESSAGES = (
    "NOTIFICATION FOLLOWERINFO OBSERVERINFO LEADERINFO ACKEPOCH DIFF TRUNC SNAP"
    " NEWLEADER UPTODATE PROPOSAL ACK COMMIT INFORM PING REVALIDATE SYNC REQUEST"
).split()


def partition(
    lab: OpenLab, words: Sequence[str], for_ms: int, *, real: bool = False
) -> None:
    """Cut the network into groups, and narrate until each side has settled."""
    groups = grammar.parse_groups(words, _candidates(lab))
    shown = grammar.format_groups(groups)
    wanted = LinkFaultSpec(
        "partition", grammar.links_between(groups), shown, for_ms, real=real
    )
    overlap = sum(map(len, groups)) > len({sid for group in groups for sid in group})
    why = Text("partition.overlap" if overlap else "partition.why")
    _break(lab, wanted, Text("partition.set", {"groups": _named(groups)}), why)


def cut(lab: OpenLab, link: str, for_ms: int, *, real: bool = False) -> None:
    """Cut links, and say who notices."""
    links = grammar.parse_links(link, _candidates(lab))
    wanted = LinkFaultSpec("cut", links, for_ms=for_ms, real=real)
    params = {"links": _arrows(links)}
    one_way = any((b, a) not in links for a, b in links)
    why = Text("cut.one-way" if one_way else "cut.why")
    _break(lab, wanted, Text("cut.set", params), why)


def unplug(lab: OpenLab, targets: Sequence[str], for_ms: int) -> None:
    """Disconnect nodes from the network, so no peer or client reaches them."""
    nodes = _candidates(lab)
    chosen = select(targets, nodes)
    rest = [node.sid for node in nodes if node.sid not in chosen]
    links = grammar.links_between([rest, *([sid] for sid in chosen)])
    wanted = LinkFaultSpec("unplug", links, for_ms=for_ms, unplug=chosen, real=True)
    _break(lab, wanted, Text("unplug.set", {"nodes": chosen}), Text("unplug.why"))


def lose(lab: OpenLab, link: str, kind: str, times: int, *, for_ms: int) -> None:
    """Lose single messages, which TCP never does."""
    links = grammar.parse_links(link, _candidates(lab))
    kind = parse_message_type(kind)
    detail = f"{times} × {kind}"
    wanted = LinkFaultSpec("lose", links, detail, for_ms, from_type=kind, times=times)
    params = {"links": _arrows(links), "type": kind, "times": times}
    lab.console.print(Text("model.fifo"))
    _announce(lab, wanted, Text("lose.set", params), Text("lose.why"))


def hold(lab: OpenLab, link: str, kind: str, for_ms: int) -> None:
    """Hold messages back, in order, and say what to expect."""
    links = grammar.parse_links(link, _candidates(lab))
    kind = parse_message_type(kind) if kind else ""
    detail = f"from {kind}" if kind else ""
    wanted = LinkFaultSpec("hold", links, detail, for_ms, from_type=kind)
    params: dict[str, object] = {"links": _arrows(links), "type": kind}
    params["limit"] = f"{lab.topology.sync_limit_s:g}"
    key = "hold.set-from" if kind else "hold.set"
    why = Text("hold.why-from" if kind else "hold.why", params)
    _announce(lab, wanted, Text(key, params), why)
    params["nodes"] = tuple({receiver for _, receiver in links})
    key = "hold.stale" if kind in ("COMMIT", "INFORM") else "hold.later"
    lab.console.print(Text(key, params))


def delay(
    lab: OpenLab, link: str, how_long: str, for_ms: int, *, real: bool = False
) -> None:
    """Delay messages without reordering them."""
    late = grammar.parse_delay(how_long)
    links = grammar.parse_links(link, _candidates(lab))
    spread = f" ± {late.jitter_ms} ms" if late.jitter_ms else ""
    detail = f"{late.ms} ms{spread}"
    wanted = LinkFaultSpec("delay", links, detail, for_ms, wait=late, real=real)
    params = {"links": _arrows(links), "late": detail}
    silent_ms = min(late.ms, for_ms or late.ms)  # everything arrives when it ends
    patient = silent_ms < lab.topology.sync_limit_s * 1000
    why = Text("delay.why" if patient else "delay.too-long")
    _announce(lab, wanted, Text("delay.set", params), why)


def heal_faults(lab: OpenLab, what: str) -> None:
    """Heal one fault, every fault on a link, or all of them."""
    active = faults(lab)
    names = [fault.id for fault in active]
    if not active:
        lab.console.print(Text("heal.nothing"))
        return
    if re.fullmatch(r"f\d+", what) and what not in names:
        raise LabError.of(
            "heal.gone", NO_MATCH, hint="heal.hint", fault=what, active=tuple(names)
        )
    if is_client_target(what):
        _heal_clients(lab, what, active)
        return
    if what and what not in ("all", *names):
        links = grammar.parse_links(what, candidates(lab.look()))
        _heal(lab, Text("heal.links", {"links": _arrows(links)}), links=links)
        return
    chosen = names if what in ("", "all") else [what]
    if not what:
        print_faults(lab, active)
        if not lab.console.asks(Text("heal.sure")):
            raise LabError.of("heal.which", USAGE, hint="heal.hint")
    _heal(lab, Text("heal.done", {"faults": tuple(chosen)}), names=chosen)


def _heal_clients(lab: OpenLab, target: str, active: Sequence[Fault]) -> None:
    """Heal all client faults, or those of one session, which may have expired."""
    session = target.lower()
    if not session.startswith("0x"):
        resolved = resolve_client(lab, target)
        session = session_name(resolved) if resolved else ""
    on_clients = [fault for fault in active if not fault.nodes]
    names = [f.id for f in on_clients if session in ("", f.detail.partition(" ")[0])]
    if not names:
        params = {"fault": target, "active": tuple(fault.id for fault in active)}
        raise LabError.of("heal.gone", NO_MATCH, "heal.hint", **params)
    _heal(lab, Text("heal.done", {"faults": tuple(names)}), names=names)


def parse_message_type(word: str) -> str:
    """Return the message's name in capitals; `fle` is NOTIFICATION, too."""
    name = "NOTIFICATION" if word.lower() in ("fle", "vote") else word.upper()
    if name not in MESSAGES:
        params = {"word": word, "known": " ".join(MESSAGES)}
        raise LabError.of("message.unknown", USAGE, "message.hint", **params)
    return name


def _candidates(lab: OpenLab) -> list[SelectableNode]:
    """Look up the nodes' roles once, and say which one leads."""
    views = lab.look()
    if leader := verdict(views).leader:
        lab.console.print(Text("leader.is", {"sid": leader}))
    return candidates(views)


def _break(lab: OpenLab, wanted: LinkFaultSpec, what: Text, why: Text) -> None:
    """Set the fault, narrate until it settles, say how each side ended."""
    with lab.monitor() as watch:
        fault = _set(lab, watch, wanted, what, why)
        lab.changed()
        end = clock.monotonic() + (wanted.for_ms / 1000 or math.inf)

        def over() -> bool:
            return end < clock.monotonic()

        if not skips_settling(lab, watch):
            links = blocked_links(lab)
            if not settle(lab, watch, links, over=over) and over():
                watch.note(0, Text("fault.over", {"fault": fault}))
                links = blocked_links(lab)
                settle(lab, watch, links, stable_s=RIPPLE_S)
            print_detections(lab, watch)
            if not watch.losses:
                lab.console.print(Text("noticed.nobody"))
            print_outcome(lab, watch, always=False)
            print_sides(lab, watch.cluster, links)
        if not over():
            print_fault_end(
                lab, fault, end - clock.monotonic() if wanted.for_ms else None
            )
    lab.conclude()


def _announce(lab: OpenLab, wanted: LinkFaultSpec, what: Text, why: Text) -> None:
    """Set a fault that has no immediate effect, and say how it will end."""
    with lab.monitor() as watch:
        fault = _set(lab, watch, wanted, what, why)
        watch.until(lambda _world: True, 0.3)
    if wanted.kind == "lose":
        lab.console.print(Text("fault.spends", {"fault": fault, "lab": lab.suffix}))
    else:
        print_fault_end(lab, fault, wanted.for_ms / 1000 or None)


def _set(
    lab: OpenLab, watch: EventMonitor, wanted: LinkFaultSpec, what: Text, why: Text
) -> str:
    wanted = adapt_to_java(lab, wanted)  # what is refused is not recorded
    lab.record_command(*_typed(wanted), wanted.ends)
    fault = set_links(lab, wanted)
    watch.note(0, Text("fault.set", {"fault": fault, "what": what}), why)
    return fault


def _typed(wanted: LinkFaultSpec) -> tuple[str, tuple[str, ...]]:
    """Return the command and arguments that set this fault, with roles resolved."""
    limit = (f"--for {wanted.for_ms / 1000:g}s",) if wanted.for_ms else ()
    links = _spelled(wanted.links)
    match wanted.kind:
        case "partition":
            return "partition", (wanted.detail, *limit)
        case "lose":
            count = (f"--count {wanted.times}",) if wanted.times > 1 else ()
            return "cut", (links, f"--lose {wanted.from_type}", *count, *limit)
        case "hold" if wanted.from_type:
            return "hold", (links, f"--from {wanted.from_type}", *limit)
        case kind:
            detail = (wanted.detail.replace(" ", ""),) if wanted.detail else ()
            return kind, (links, *detail, *limit)


def _heal(
    lab: OpenLab,
    what: Text,
    *,
    names: Sequence[str] = (),
    links: Sequence[grammar.Link] = (),
) -> None:
    """Heal, then narrate until the ensemble has settled again."""
    parts = [row for row in fault_rows(lab) if row.fault in names]
    paused = [row.sid for row in parts if not row.command]
    reconnects = links or paused or any(row.to for row in parts)  # not a disk or clock
    with lab.monitor() as watch:
        lab.record_command("heal", [_spelled(links)] if links else names, ())
        watch.note(0, what, Text("heal.why") if reconnects else None)
        if links:
            heal_links(lab, links)
        else:
            heal(lab, names)
        for sid in lab.nodes(UP, DOWN, among=paused):
            watch.set_paused(sid, paused=False)
        if paused:
            refresh_resumed_nodes(lab, watch, paused)
        lab.changed()
        still_blocked = blocked_links(lab)
        only_clients = {row.command for row in parts} == {CLIENT_FAULTS}
        if not only_clients and not skips_settling(lab, watch):
            settle(lab, watch, still_blocked, stable_s=RIPPLE_S)
        print_outcome(lab, watch, always=False)
        print_sides(lab, watch.cluster, still_blocked)
        if left := tuple(fault.id for fault in faults(lab)):
            lab.console.print(Text("heal.left", {"faults": left}))
        elif settled(watch.cluster):
            lab.console.print(Text("heal.whole"))
    lab.conclude()


def _named(groups: Sequence[Sequence[int]]) -> str:
    return " / ".join(" ".join(f"n{sid}" for sid in group) for group in groups)


def _spelled(links: Sequence[grammar.Link]) -> str:
    return ",".join(_paired(links, "{}-{}", "{}->{}"))


def _arrows(links: Sequence[grammar.Link]) -> str:
    return ", ".join(_paired(links, "n{}↔n{}", "n{}→n{}"))


def _paired(links: Sequence[grammar.Link], two_way: str, one_way: str) -> list[str]:
    """Format links, joining each pair of opposite directions into one."""
    both = [two_way.format(a, b) for a, b in links if a < b and (b, a) in links]
    return both + [one_way.format(a, b) for a, b in links if (b, a) not in links]
