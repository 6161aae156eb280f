"""Commands that create and remove labs, and start, stop and replace their servers."""

from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Literal, NamedTuple, get_args

import typer

from labctl.base.console.results import Result
from labctl.base.errors import CONFLICT, DONE, USAGE, LabError
from labctl.cli.commands import completers
from labctl.cli.commands.common import (
    NAMED_RE,
    NODE_RE,
    BasePort,
    NodesOrPrograms,
    Targets,
)
from labctl.cli.commands.programs import program_files, users_environment
from labctl.core.execution.context import Context, lab_name
from labctl.core.execution.declaration import Access, command
from labctl.core.execution.params import Traits
from labctl.core.files.home import default_runtime, has_started_exercise

if TYPE_CHECKING:
    from labctl.core.config.topology import LabSpec
    from labctl.core.runtimes.sim_script import Script

lifecycle_command = partial(command, topic="lifecycle", access=Access.CHANGE)

RuntimeName = Literal["auto", "docker", "kubernetes", "process", "sim", "swarm"]
TogetherOption = Annotated[bool | None, typer.Option("--together/--no-together")]
LabFile = Annotated[Path | None, typer.Option("--file", "-f", metavar="LAB.yaml")]
PlantedBug = Annotated[
    str | None, typer.Option(metavar="NAME"), Traits(complete=completers.planted_bugs)
]


class _RunOptions(NamedTuple):
    """The options of `up` that decide how the servers run."""

    together: bool
    seed: int | None
    bug: str | None
    rules: Path | None


@lifecycle_command(
    "labctl up --nodes 3",
    common=1,
    creates_lab=True,
    needs_machine=lambda values: (
        values["runtime"] not in ("auto", "sim")
        or values["rules"]
        or values["election"]
        or values["replication"]
    ),
    rerun="events",  # the command may name the student's files and ports
)
def up(
    ctx: Context,
    nodes: Annotated[int | None, typer.Option(min=1, max=100)] = None,
    observers: Annotated[int | None, typer.Option(min=0, max=99)] = None,
    runtime: RuntimeName = "auto",
    base_port: BasePort = None,
    together: TogetherOption = None,
    dynamic: bool | None = None,
    patient: bool = False,
    config: Annotated[str | None, typer.Option(metavar="GLOB")] = None,
    file: LabFile = None,
    impl: Annotated[list[str] | None, typer.Option(metavar="[NODES=]IMPL")] = None,
    seed: int | None = None,
    bug: PlantedBug = None,
    rules: Annotated[Path | None, typer.Option(metavar="FILE")] = None,
    election: Annotated[str | None, typer.Option(metavar="[NODES=]FILE")] = None,
    replication: Annotated[str | None, typer.Option(metavar="[NODES=]FILE")] = None,
) -> int:
    """Create a lab, or start those of its nodes that are down."""
    from labctl.core.config.topology import PATIENT_SETTINGS, LabSpec
    from labctl.core.operations.replay_up import replay_up

    if ctx.caller.replaying:
        replay_up(ctx.lab, ctx.console, together=bool(together))
        return DONE
    spec = LabSpec(
        nodes=nodes,
        observers=observers,
        runtime=None if runtime == "auto" else runtime,
        base_port=base_port,
        config=config,
        dynamic=dynamic,
        impl=impl,
        election=election,
        replication=replication,
    )
    if file is not None:
        spec, together = _with_lab_file(ctx, file, spec, together=together)
    settings = dict(ctx.caller.settings)
    if patient:
        settings.update(PATIENT_SETTINGS)
    if settings:
        spec = spec._replace(settings={**(spec.settings or {}), **settings})
    options = _RunOptions(bool(together), seed, bug, rules)
    return _create_or_start(ctx, spec, options)


def _create_or_start(ctx: Context, spec: "LabSpec", options: _RunOptions) -> int:
    """Check the options against the lab, bring the lab up, and print its status."""
    from labctl.core.config.capabilities import VirtualTime, has
    from labctl.core.execution.simulated import run_in_virtual_time
    from labctl.core.files.ownership import check_free, remove_files
    from labctl.core.lab.status import status_of
    from labctl.core.operations.ended_lab import retire_ended_lab
    from labctl.core.operations.up import up

    console = ctx.console
    together, seed, bug, rules = options
    retire_ended_lab(ctx.lab, console)
    is_new = not ctx.has_lab
    if ctx.caller.sandbox or (is_new and spec.runtime is None):
        spec = spec._replace(runtime=_default_runtime())

    def bring_up() -> int:
        lab, views = up(ctx.lab, spec, console, together=together, sure=ctx.options.yes)
        ctx.opened_lab = lab
        return ctx.render(status_of(lab.topology, views))

    is_new_simulation = is_new and has(spec.runtime, VirtualTime)
    if rules is not None and (bug or not is_new_simulation):
        raise LabError.of("rules.new-lab", USAGE)
    for part in spec.code_options:
        if bug or rules:
            raise LabError.of("election.alone", USAGE, part=part)
    if is_new:
        check_free(ctx.folder)
    if is_new_simulation:
        return run_in_virtual_time(ctx, bring_up, _new_script(ctx, seed, bug, rules))
    if is_new:  # remove what a simulated lab left when it lost its lab.json
        remove_files(ctx.folder, only="sim")
    _check_seed_and_bug(ctx.folder, seed, bug)
    return bring_up()


def _with_lab_file(
    ctx: Context, file: Path, spec: "LabSpec", *, together: bool | None
) -> tuple["LabSpec", bool | None]:
    """Fill in from a lab file the options that were not typed."""
    from labctl.core.config.lab_file import read_lab_file  # this module loads YAML

    spec, together_in_file = read_lab_file(file, spec)
    if together_in_file and together is None:
        together = True
        ctx.invocation.args.append("--together")  # a replay reads no file
    return spec, together


def _default_runtime() -> str | None:
    """Return the runtime that LABCTL_RUNTIME names."""
    name = default_runtime() or "auto"
    if name not in get_args(RuntimeName):
        raise LabError.of(
            "runtime.unknown", USAGE, name=name, names=get_args(RuntimeName)
        )
    return None if name == "auto" else name


def _new_script(
    ctx: Context, seed: int | None, bug: str | None, rules: Path | None
) -> "Script":
    """Return an empty command script for a new simulated lab, with its seed and bug."""
    from labctl.base.usercode.source import read_source
    from labctl.core.config.code_store import store_source
    from labctl.core.files.ownership import has_server_data
    from labctl.core.runtimes.sim_script import Script

    if has_server_data(ctx.folder):  # of a lab that lost its lab.json
        raise LabError.of("sim.data", CONFLICT, folder=ctx.folder)
    default = ctx.caller.sandbox.script if ctx.caller.sandbox else Script(seed=1)
    origin_ms = default.origin_ms
    if has_started_exercise():
        from labctl.classroom.attempts.sim_time import origin_of_next_lab

        origin_ms = origin_of_next_lab(ctx.lab)
    return Script(
        seed=default.seed if seed is None else seed,
        bug=bug or default.bug,
        origin_ms=origin_ms,
        rules=store_source(read_source(rules)) if rules else default.rules,
    )


def _check_seed_and_bug(folder: Path, seed: int | None, bug: str | None) -> None:
    """Reject a --seed or --bug that differs from the existing lab's."""
    from labctl.core.runtimes.sim_script import read_script, simulated

    if seed is None and bug is None:
        return
    if not simulated(folder):
        raise LabError.of("sim.only", USAGE)
    script = read_script(folder)
    if seed not in (None, script.seed) or bug not in (None, script.bug):
        raise LabError.of("sim.other", CONFLICT, hint="sim.anew", seed=script.seed)


@lifecycle_command("labctl down", common=12, removes_lab=True, reveals_outcome=False)
def down(ctx: Context) -> None:
    """Stop a lab and delete it with its data."""
    from labctl.core.operations.down import down

    if not ctx.caller.replaying:  # a script that holds `down` was tampered with
        down(ctx.lab, ctx.console, sure=ctx.options.yes)


@lifecycle_command(
    "labctl start down",
    common=7,
    page_args=(f"{NODE_RE}|{NAMED_RE}",),  # it runs the command that `run` has stored
    takes_nodes=True,
)
def start(
    ctx: Context, targets: NodesOrPrograms, together: TogetherOption = None
) -> None:
    """Start nodes that are down, or programs that have ended."""
    from labctl.core.operations import kill_start as change

    with ctx.changing() as lab:
        if ctx.programs:
            from labctl.core.programs import starting

            starting.start(lab, program_files(ctx), users_environment(ctx))
        else:
            change.start(lab, targets, together=bool(together), sure=ctx.options.yes)


@lifecycle_command("labctl stop 3", common=6, takes_nodes=True)
def stop(ctx: Context, targets: NodesOrPrograms) -> None:
    """Stop nodes or programs with SIGTERM."""
    from labctl.core.operations import kill_start as change

    with ctx.changing() as lab:
        if ctx.programs:
            from labctl.core.programs import signals

            signals.stop(lab, program_files(ctx))
        else:
            change.stop(lab, targets)


@lifecycle_command("labctl restart followers", takes_nodes=True)
def restart(
    ctx: Context,
    targets: NodesOrPrograms,
    rolling: Annotated[bool, typer.Option("--rolling/--no-rolling")] = False,
) -> None:
    """Stop nodes or programs, and start them again."""
    from labctl.core.operations import kill_start as change

    with ctx.changing() as lab:
        if ctx.programs:
            from labctl.core.programs import signals

            ctx.refuse_options("program.node-option", "rolling")
            signals.restart(lab, program_files(ctx), users_environment(ctx))
        else:
            change.restart(lab, targets, rolling=rolling)


@lifecycle_command("labctl swap 3 --impl java", real_only=True, takes_nodes=True)
def swap(
    ctx: Context, impl: Annotated[str, typer.Option(metavar="IMPL")], targets: Targets
) -> None:
    """Restart nodes as Java or Python servers on the same data."""
    from labctl.core.operations.swap import swap

    with ctx.changing() as lab:
        swap(lab, targets, impl)


@lifecycle_command("labctl add 4,5", rerun="events")
def add(
    ctx: Context,
    ids: Annotated[list[str] | None, typer.Argument(metavar="[IDS]")] = None,
    observer: bool = False,
) -> None:
    """Start new servers and make them members."""
    from labctl.core.operations import members

    with ctx.changing() as lab:
        members.add(lab, ids or [], observer=observer)


@lifecycle_command("labctl remove leader", takes_nodes=True)
def remove(ctx: Context, targets: Targets) -> None:
    """Remove servers from the ensemble, then stop them."""
    from labctl.core.operations import members

    with ctx.changing() as lab:
        members.remove(lab, targets)


@lifecycle_command("labctl reconfig 4=observer")
def reconfig(
    ctx: Context,
    changes: Annotated[
        list[str] | None,
        typer.Argument(metavar="[N=ROLE]"),
        Traits(complete=completers.new_roles, names_nodes=True),
    ] = None,
) -> None:
    """Show the members, or turn voters into observers and back."""
    from labctl.core.operations import members

    if not changes:
        members.show_members(ctx.open_lab())
        return
    with ctx.changing() as lab:
        members.change(lab, changes)


@lifecycle_command(
    "labctl wait quorum --timeout 30",
    page_args=(r"\ds",),
    reveals_outcome=False,
    rerun="events",  # a rerun keeps the pace of the recording anyway
)
def wait(
    ctx: Context,
    condition: Annotated[
        str, typer.Argument(), Traits(complete=completers.conditions)
    ] = "quorum",
    timeout: Annotated[float, typer.Option(min=0), Traits(in_seconds=True)] = 60.0,
) -> None:
    """Wait until a condition is true."""
    from labctl.core.operations.wait import wait

    wait(ctx.open_lab(), condition, timeout)


@lifecycle_command("labctl ls -a", access=Access.NONE, suggested_for=("ps",))
def ls(
    ctx: Context, everything: Annotated[bool, typer.Option("--all", "-a")] = False
) -> Result:
    """List the labs on this machine."""
    from labctl.cli.reports.labs import list_labs

    return list_labs(ctx.console, include_orphans=everything)


@lifecycle_command("labctl prune --dry-run", access=Access.NONE)
def prune(ctx: Context, dry_run: bool = False) -> None:
    """Remove the resources that old labs left behind."""
    from labctl.core.operations.prune import prune

    lab_filter = lab_name(ctx.options.lab, ctx.caller, default="")
    prune(lab_filter, ctx.console, dry_run=dry_run, sure=ctx.options.yes)
