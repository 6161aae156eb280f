"""Commands that break nodes and links, and repair them."""

from functools import partial
from typing import TYPE_CHECKING, Annotated, Literal

import typer

from labctl.base.console.results import Result
from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.base.system.durations import parse_duration_ms
from labctl.cli.commands import completers
from labctl.cli.commands.common import (
    CLIENT_RE,
    LINK_RE,
    NAMED_RE,
    NODE_RE,
    NODES,
    ForOption,
    NodesOrPrograms,
    Targets,
    no_targets,
)
from labctl.cli.commands.programs import program_files
from labctl.core.execution.context import Context
from labctl.core.execution.declaration import Access, command
from labctl.core.execution.params import Traits

if TYPE_CHECKING:
    from labctl.core.events.fault_kinds import ClientFault

fault_command = partial(command, topic="faults", access=Access.CHANGE)

_LOSS_KIND = {"request": "requests", "reply": "replies"}
_CLIENT_OPTIONS = ("messages", "op", "path", "count", "skip")
_TYPES = ("PROPOSAL", "ACK", "COMMIT", "NEWLEADER", "UPTODATE", "INFORM", "PING", "fle")
LinkOrClient = Annotated[
    str,
    typer.Argument(metavar="LINK|CLIENT"),
    Traits(
        complete=lambda folder: (
            *completers.links(folder),
            "clients",
            *completers.programs(folder),
        ),
        names_nodes=True,
        names_programs=True,
    ),
]
Client = Annotated[
    str,
    typer.Argument(metavar="CLIENT"),
    Traits(
        complete=lambda folder: ("clients", "owner:/", *completers.programs(folder)),
        names_programs=True,
    ),
]
MessagesOption = Annotated[str, typer.Option(metavar="requests|replies|events")]
Operation = Annotated[str, typer.Option(metavar="OP")]
PathPattern = Annotated[str, typer.Option(metavar="PATTERN")]
CountOption = Annotated[int, typer.Option(min=0)]


@fault_command(
    "labctl kill leader",
    common=5,
    page_args=(f"{NODE_RE}|{NAMED_RE}",),
    takes_nodes=True,
)
def kill(ctx: Context, targets: NodesOrPrograms) -> None:
    """Kill nodes or programs with SIGKILL."""
    from labctl.core.operations import kill_start as change

    with ctx.changing() as lab:
        if ctx.programs:
            from labctl.core.programs import signals

            signals.kill(lab, program_files(ctx))
        else:
            change.kill(lab, targets)


@fault_command("labctl partition leader / rest", common=8, takes_links=True)
def partition(
    ctx: Context,
    groups: Annotated[
        list[str],
        typer.Argument(metavar="GROUPS"),
        Traits(
            complete=lambda folder: (*completers.nodes(folder), "rest", "/"),
            names_nodes=True,
        ),
    ],
    duration: ForOption = "",
    real: bool = False,
) -> None:
    """Split the network into groups; clients still reach every node."""
    from labctl.core.faults import link_faults

    for_ms = parse_duration_ms(duration)
    with ctx.changing() as lab:
        link_faults.partition(lab, groups, for_ms, real=real)


@fault_command(
    "labctl heal --all",
    common=9,
    page_args=(r"f\d{1,6}|--all",),
    suggested_for=("reconnect",),
)
def heal(
    ctx: Context,
    what: Annotated[
        str,
        typer.Argument(metavar="[ID|LINK]"),
        Traits(complete=completers.faults, names_nodes=True, names_programs=True),
    ] = "",
    everything: Annotated[bool, typer.Option("--all")] = False,
) -> None:
    """Remove one fault, the faults on a link, or all of them."""
    from labctl.core.faults import link_faults, stepping

    if everything or (ctx.options.yes and not what):
        what = "all"
    with ctx.changing() as lab:
        if everything and stepping.is_step_mode(lab):
            stepping.leave_step_mode(lab)
        if ctx.has_programs:
            from labctl.core.programs.faults import faults_on_programs, heal_programs

            if selected := faults_on_programs(lab, what, ctx.programs):
                heal_programs(lab, selected)
                return
        link_faults.heal_faults(lab, what)


@fault_command("labctl pause leader --for 8s", page_args=(NODE_RE,), takes_nodes=True)
def pause(ctx: Context, targets: NodesOrPrograms, duration: ForOption = "") -> None:
    """Pause nodes or programs with SIGSTOP."""
    from labctl.core.operations import kill_start as change

    for_ms = parse_duration_ms(duration)
    with ctx.changing() as lab:
        if ctx.programs:
            from labctl.core.programs import signals

            signals.pause(lab, program_files(ctx), for_ms)
        else:
            change.pause(lab, targets, for_ms)


@fault_command(
    "labctl resume all",
    page_args=(NODE_RE,),
    takes_nodes=True,
    suggested_for=("unpause",),
)
def resume(ctx: Context, targets: NodesOrPrograms) -> None:
    """Resume paused nodes or programs with SIGCONT."""
    from labctl.core.operations import kill_start as change

    with ctx.changing() as lab:
        if ctx.programs:
            from labctl.core.programs import signals

            signals.resume(lab, program_files(ctx))
        else:
            change.resume(lab, targets)


@fault_command("labctl crash 2", takes_nodes=True)
def crash(
    ctx: Context,
    targets: Targets,
    # A crash always does this; stored command lines may still have the option.
    _lose_unsynced: Annotated[
        bool, typer.Option("--lose-unsynced", hidden=True)
    ] = True,
    torn_tail: bool = False,
) -> None:
    """Simulate a power loss on nodes, discarding data that was not fsynced."""
    from labctl.core.operations import kill_start as change

    with ctx.changing() as lab:
        change.crash(lab, targets, torn=torn_tail)


@fault_command("labctl wipe 2", page_args=(NODE_RE,), takes_nodes=True)
def wipe(
    ctx: Context,
    targets: Targets,
    what: Annotated[str, typer.Option(metavar="log|snapshots|epochs|all")] = "all",
    out_of_model: bool = False,
) -> None:
    """Empty the disks of nodes; running nodes are killed first."""
    from labctl.core.faults.node_faults import parse_wipe_kind
    from labctl.core.operations.damage import wipe

    kind = parse_wipe_kind(what)
    with ctx.changing() as lab:
        wipe(lab, targets, kind, out_of_model=out_of_model, sure=ctx.options.yes)


@fault_command(
    'labctl cut "3->1"', page_args=(f"{LINK_RE}|{CLIENT_RE}",), takes_links=True
)
def cut(
    ctx: Context,
    link: LinkOrClient,
    duration: ForOption = "",
    lose: Annotated[str, typer.Option(metavar="TYPE")] = "",
    count: Annotated[int, typer.Option(min=1, max=256)] = 1,
    out_of_model: bool = False,
    real: bool = False,
    op: Operation = "",
    path: PathPattern = "",
    skip: CountOption = 0,
) -> None:
    """Cut a link or a client off. With --real, `cut 2` cuts n2 off from clients too."""
    from labctl.core.events.fault_kinds import ClientFault, RequestFilter
    from labctl.core.faults import link_faults

    for_ms = parse_duration_ms(duration)
    if _names_client(ctx, link, "op", "path", "skip"):
        ctx.refuse_options("client.link-option", "real", "out_of_model")
        if not lose:
            ctx.refuse_options("client.needs-lose", "count", "op", "path", "skip")
            _set_client_fault(ctx, ClientFault("isolate", link), for_ms)
            return
        if lose not in _LOSS_KIND:
            raise LabError.of("client.messages", USAGE, word=lose, known=(*_LOSS_KIND,))
        selection = RequestFilter(op or "write", path, count, skip)
        spec = ClientFault("lose", link, _LOSS_KIND[lose], selection)
        _set_client_fault(ctx, spec, for_ms)
        return
    if lose and real:
        raise LabError.of("cut.lose-real", USAGE)
    if not lose and (flag := ctx.given_flags("count")):
        raise LabError.of("cut.only-lose", USAGE, flag=flag)
    if lose and not out_of_model:
        raise LabError.of("model.fifo", USAGE, hint="model.hint")
    with ctx.changing() as lab:
        if lose:
            link_faults.lose(lab, link, lose, count, for_ms=for_ms)
        elif real and not any(mark in link for mark in "-→"):
            link_faults.unplug_nodes(lab, [link], for_ms)
        else:
            link_faults.cut_link(lab, link, for_ms, real=real)


@fault_command(
    'labctl hold "leader->1" --from COMMIT', page_args=(LINK_RE,), takes_links=True
)
def hold(
    ctx: Context,
    link: LinkOrClient,
    first_type: Annotated[
        str, typer.Option("--from", metavar="TYPE"), Traits(complete=_TYPES)
    ] = "",
    duration: ForOption = "",
    messages: MessagesOption = "requests",
    op: Operation = "",
    path: PathPattern = "",
    count: CountOption = 0,
    skip: CountOption = 0,
) -> None:
    """Hold back the messages of a link or a client, in order."""
    from labctl.core.events.fault_kinds import ClientFault, RequestFilter
    from labctl.core.faults import link_faults

    for_ms = parse_duration_ms(duration)
    if _names_client(ctx, link, *_CLIENT_OPTIONS):
        ctx.refuse_options("client.link-option", "first_type")
        selection = RequestFilter(op, path, count, skip)
        spec = ClientFault("hold", link, messages, selection)
        _set_client_fault(ctx, spec, for_ms)
        return
    with ctx.changing() as lab:
        link_faults.hold_messages(lab, link, first_type, for_ms)


@fault_command(
    'labctl delay "leader->*" 300ms',
    page_args=(LINK_RE, r"\d{1,5}ms"),
    takes_links=True,
)
def delay(
    ctx: Context,
    link: LinkOrClient,
    latency: Annotated[str, typer.Argument(metavar="TIME")],
    duration: ForOption = "",
    real: bool = False,
    messages: MessagesOption = "requests",
    op: Operation = "",
    path: PathPattern = "",
    count: CountOption = 0,
    skip: CountOption = 0,
) -> None:
    """Delay the messages of a link or a client, in order."""
    from labctl.core.events.fault_kinds import ClientFault, RequestFilter
    from labctl.core.faults import grammar, link_faults

    for_ms = parse_duration_ms(duration)
    if _names_client(ctx, link, *_CLIENT_OPTIONS):
        ctx.refuse_options("client.link-option", "real")
        selection = RequestFilter(op, path, count, skip)
        delay_spec = grammar.parse_delay(latency)
        spec = ClientFault("delay", link, messages, selection, delay_spec)
        _set_client_fault(ctx, spec, for_ms)
        return
    with ctx.changing() as lab:
        link_faults.delay(lab, link, latency, for_ms, real=real)


@fault_command("labctl expire owner:/lock", page_args=(CLIENT_RE,))
def expire(ctx: Context, client: Client) -> None:
    """End clients' sessions now."""
    from labctl.core.faults.client_faults import expire_sessions

    with ctx.changing() as lab:
        if ctx.programs:
            from labctl.core.programs.faults import act_on_sessions

            act_on_sessions(lab, ctx.programs, "expire")
        else:
            expire_sessions(lab, client)


@fault_command("labctl disconnect clients", page_args=(CLIENT_RE, "--crash"))
def disconnect(ctx: Context, client: Client, crash: bool = False) -> None:
    """Drop clients' connections; their sessions live on."""
    from labctl.core.clients.named_client import crash_client
    from labctl.core.faults.client_faults import disconnect_clients

    with ctx.changing() as lab:
        if ctx.programs:
            from labctl.core.programs import faults, signals

            if crash:
                signals.kill(lab, program_files(ctx))
            else:
                faults.act_on_sessions(lab, ctx.programs, "disconnect")
        elif crash:
            crash_client(lab, client)
        else:
            disconnect_clients(lab, client)


def _names_client(ctx: Context, target: str, *client_options: str) -> bool:
    """Return whether the target is a client; reject client-only options on a link."""
    from labctl.core.faults.client_targets import is_client_target

    if is_client_target(target) or ctx.programs:
        return True
    ctx.refuse_options("client.client-option", *client_options)
    return False


def _set_client_fault(ctx: Context, spec: "ClientFault", for_ms: int) -> None:
    from labctl.core.faults.client_faults import set_client_fault

    with ctx.changing() as lab:
        if ctx.programs:
            from labctl.core.programs.faults import set_fault

            set_fault(lab, ctx.programs, spec, for_ms)
        else:
            set_client_fault(lab, spec, for_ms)


@fault_command(
    "labctl disk 2 --fsync-delay 800ms",
    takes_nodes=True,
    needs_one_of=("--fsync-delay", "--full", "--torn-tail"),
)
def disk(
    ctx: Context,
    targets: Targets,
    fsync_delay: Annotated[str | None, typer.Option(metavar="800ms")] = None,
    full: bool = False,
    torn_tail: bool = False,
    duration: ForOption = "",
    full_after: Annotated[int | None, typer.Option(min=1, max=1000)] = None,
) -> None:
    """Make the disks of nodes slow or full, or tear the log at the next crash."""
    from labctl.core.events.fault_kinds import FullDisk, NodeFault, SlowDisk, TornTail
    from labctl.core.operations.damage import inject

    given: list[NodeFault] = []
    if fsync_delay:
        given.append(SlowDisk(parse_duration_ms(fsync_delay)))
    if full or full_after:
        given.append(FullDisk(full_after or 0))
    if torn_tail:
        given.append(TornTail())
    if len(given) != 1:
        raise LabError.of("disk.one", USAGE)
    for_ms = parse_duration_ms(duration)
    with ctx.changing() as lab:
        inject(lab, targets, given[0], for_ms)


@fault_command("labctl clock 2 +30s", takes_nodes=True)
def clock(
    ctx: Context,
    targets: Annotated[list[str], typer.Argument(metavar="NODES OFFSET"), NODES],
    duration: ForOption = "",
) -> None:
    """Skew the wall clocks of nodes; one of the arguments is the offset."""
    from labctl.core.events.fault_kinds import ClockSkew
    from labctl.core.operations.damage import inject

    offsets = [arg for arg in targets if arg[:1] in "+-"]
    nodes = [arg for arg in targets if arg not in offsets]
    if not nodes:
        raise no_targets()
    if len(offsets) != 1:
        raise LabError.of("clock.none", USAGE)
    offset_ms = parse_duration_ms(offsets[0], signed=True)
    for_ms = parse_duration_ms(duration)
    with ctx.changing() as lab:
        inject(lab, nodes, ClockSkew(offset_ms), for_ms)


@fault_command(
    "labctl limit 2 --cpus 0.1 --for 20s",
    takes_nodes=True,
    needs_one_of=("--memory", "--cpus"),
)
def limit(
    ctx: Context,
    targets: Targets,
    memory: Annotated[str, typer.Option(metavar="64m")] = "",
    cpus: Annotated[float | None, typer.Option(min=0.01, max=64)] = None,
    duration: ForOption = "",
) -> None:
    """Give the containers of nodes less memory or CPU time."""
    from labctl.core.faults import node_faults
    from labctl.core.faults.outcome import conclude_fault
    from labctl.core.runtimes.servers import check_command

    limits = node_faults.parse_limits(memory, cpus)
    for_ms = parse_duration_ms(duration)
    with ctx.changing() as lab:
        sids = lab.select(targets, lab.look())
        if limits.memory:
            check_command(lab.runtime, "exit", sids)
        given = {"--memory": memory, "--cpus": cpus}
        options = [f"{flag} {value}" for flag, value in given.items() if value]
        lab.record_command("limit", [*targets, *options], sids)
        fault_id = node_faults.limit(lab, sids, limits, for_ms)
        params = {"fault": fault_id, "nodes": sids, "detail": limits.detail}
        lab.console.print(Text("limit.set", params))
        conclude_fault(lab, fault_id)


@fault_command("labctl chaos --seed 7 --for 30s", rerun="events")
def chaos(
    ctx: Context,
    seed: Annotated[int | None, typer.Option(min=0)] = None,
    faults: Annotated[
        str, typer.Option(metavar="KIND,KIND"), Traits(complete=completers.chaos_faults)
    ] = "kill,crash,pause,partition,cut,delay,disk,clock",  # a hold ends like a cut
    every: Annotated[str, typer.Option(metavar="TIME")] = "8s",
    duration: ForOption = "60s",
    spare: Annotated[
        str, typer.Option(metavar="NODES"), Traits(complete=completers.nodes)
    ] = "",
    dry_run: bool = False,
) -> Result:
    """Inject random faults by a seeded plan, and heal all of them at the end."""
    from labctl.core.faults import chaos
    from labctl.core.lab.status import select_sids

    kinds = chaos.parse_kinds(faults)
    every_ms = parse_duration_ms(every)
    for_ms = parse_duration_ms(duration)
    if seed is None:
        seed = chaos.random_seed()
    with ctx.changing() as lab:
        spared_sids = select_sids([spare], lab.look()) if spare else ()
        spec = chaos.ChaosSpec(seed, kinds, every_ms, for_ms, spared_sids)
        steps = chaos.plan(spec, lab.topology.sids)
        chaos.print_plan(lab, spec, steps)
        if not dry_run:
            chaos.run(lab, steps, for_ms)
    return chaos.ChaosPlan(spec, steps)


@fault_command("labctl net", access=Access.STATUS)
def net(ctx: Context) -> Result:
    """Show the matrix of links, and the active faults."""
    from labctl.core.faults.active import fault_rows
    from labctl.core.faults.matrix import LinkMatrix

    lab = ctx.open_lab()
    return LinkMatrix(ctx.lab, lab.look(), fault_rows(lab))


@fault_command("labctl fault ls", access=Access.STATUS)
def fault(
    ctx: Context,
    _ls: Annotated[Literal["ls"], typer.Argument(metavar="ls", hidden=True)] = "ls",
) -> Result:
    """List the active faults."""
    from labctl.core.faults.active import faults
    from labctl.core.faults.matrix import FaultList

    return FaultList(ctx.lab, faults(ctx.open_lab()))
