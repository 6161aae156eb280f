"""Commands that act as clients: they read and write znodes, and check histories."""

import math
import re
from functools import partial
from pathlib import Path
from typing import Annotated

import typer

from labctl.base.console.results import Result
from labctl.base.errors import USAGE, LabError
from labctl.base.system.durations import parse_duration_ms
from labctl.cli.commands import completers
from labctl.cli.commands.common import TEXT_RE, BasePort
from labctl.cli.commands.programs import type_to_programs
from labctl.core.execution.context import Context
from labctl.core.execution.declaration import Access, command
from labctl.core.execution.params import Traits

client = partial(command, topic="clients", access=Access.CHANGE)

OneNode = Annotated[
    str | None,
    typer.Option(metavar="NODE"),
    Traits(complete=completers.nodes, names_nodes=True),
]


@client(
    'labctl do "create /a 1"',
    common=10,
    page_args=("--node|--client", "[A-Za-z0-9]{1,20}", TEXT_RE),
    takes_requests=True,
)
def do(
    ctx: Context,
    lines: Annotated[list[str], typer.Argument(metavar="COMMAND…")],
    node: OneNode = None,
    session_timeout: Annotated[
        str, typer.Option(metavar="TIME"), Traits(is_duration=True)
    ] = "10s",
    is_async: Annotated[bool, typer.Option("--async")] = False,
    later: bool = False,
    after: Annotated[str, typer.Option(metavar="TIME")] = "",
    hold: Annotated[str, typer.Option(metavar="TIME"), Traits(is_duration=True)] = "",
    client: Annotated[str, typer.Option(metavar="NAME")] = "",
) -> Result | None:
    """Send one or more requests in one session."""
    from labctl.core.clients import do
    from labctl.core.clients.grammar import as_lines, help_texts
    from labctl.core.clients.stored_input import Input

    for option, value in (("--later", later), ("--after", after), ("--hold", hold)):
        if value and not is_async:
            raise LabError.of("data.async.only", USAGE, option=option)
    if client and is_async:
        raise LabError.of("data.client.async", USAGE)
    if later and after:
        raise LabError.of("data.async.when", USAGE)
    if "help" in as_lines(lines):
        for text in help_texts():
            ctx.console.print(text)
        lines = [line for line in lines if line != "help"]
        if not lines:
            return do.SessionReplies([], [])
    lab = ctx.open_lab()
    requests = do.DoOptions(
        as_lines(lines),
        node,
        parse_duration_ms(session_timeout),
        Input(ctx.caller.stored_input, ctx.on_line),
    )
    if client:
        return do.do_as_named_client(lab, requests, client)
    if not is_async:
        return do.do(lab, requests)
    hold_ms = parse_duration_ms(hold) if hold else requests.timeout_ms
    after_s = math.inf if later else parse_duration_ms(after) / 1000
    do.do_async(lab, requests, hold_ms / 1000, after_s)
    return None


@client("labctl sh --node 2", json=False)
def sh(ctx: Context, node: OneNode = None) -> int:
    """Open a shell on the tree."""
    from labctl.core.clients import shell
    from labctl.core.clients.stored_input import Input

    source = Input(ctx.caller.stored_input, ctx.on_line)
    return shell.shell(ctx.open_lab(), node, source)


@client("labctl send")
def send(
    ctx: Context,
    program: Annotated[
        str,
        typer.Argument(metavar="[PROGRAM]"),
        Traits(complete=completers.programs, names_programs=True),
    ] = "",
    words: Annotated[
        list[str] | None,
        typer.Argument(metavar="[TEXT…]"),
        Traits(free_text=True, is_private=True),
    ] = None,
) -> None:
    """Type a line to a program, or send the write of `do --async --later`."""
    if program:
        type_to_programs(ctx, program, " ".join(words or ()))
        return
    from labctl.core.clients import do

    do.send(ctx.open_lab())


@client('labctl call "get /a"', takes_requests=True)
def call(
    ctx: Context, request: Annotated[list[str], typer.Argument(metavar="COMMAND")]
) -> Result:
    """Send the same read to every node."""
    from labctl.core.clients import do

    return do.call(ctx.open_lab(), request)


@client("labctl tree --diff 1 3", access=Access.QUERY)
def tree(
    ctx: Context,
    path: Annotated[str, typer.Argument()] = "/",
    node: OneNode = None,
    diff: Annotated[tuple[str, str] | None, typer.Option(metavar="A B")] = None,
) -> Result:
    """Show a node's tree, or how the trees of two nodes differ."""
    from labctl.core.clients.tree import diff_trees, list_tree

    lab = ctx.open_lab()
    if diff is not None:
        ctx.warn_unused("--diff", "node")
        return diff_trees(lab, diff, path)
    return list_tree(lab, path, node)


@client("labctl sessions", access=Access.QUERY)
def sessions(ctx: Context) -> Result:
    """Show the sessions."""
    from labctl.core.clients.sessions import list_sessions

    return list_sessions(ctx.open_lab())


@client("labctl watches", access=Access.QUERY)
def watches(ctx: Context) -> Result:
    """Show the watches."""
    from labctl.core.clients.sessions import list_watches

    return list_watches(ctx.open_lab())


@client("labctl load --clients 4 --for 10s", reveals_outcome=False, rerun="events")
def load(
    ctx: Context,
    clients: Annotated[int, typer.Option(min=1, max=50)] = 4,
    rate: Annotated[float, typer.Option(min=0.1, max=2000)] = 50.0,
    mix: Annotated[str, typer.Option(metavar="rNwM")] = "r70w30",
    seed: int = 1,
    duration: Annotated[str | None, typer.Option("--for", metavar="TIME")] = None,
    background: bool = False,
    stop: bool = False,
) -> Result | None:
    """Read and write with many clients, and record their history."""
    from labctl.base.system import clock
    from labctl.core.clients.load import LoadPlan, load, start_in_background, stop_loads

    lab = ctx.open_lab()
    if stop:
        unused_options = ("clients", "rate", "mix", "seed", "duration", "background")
        ctx.warn_unused("--stop", *unused_options)
        stop_loads(lab)
        return None
    limit_s = math.inf if background else 10.0
    if duration:
        limit_s = parse_duration_ms(duration) / 1000
    plan = LoadPlan(clients, rate, read_percentage(mix), seed, limit_s)
    if background:
        start_in_background(lab, plan)
        return None
    return clock.run(load(lab, plan))


def read_percentage(mix: str) -> int:
    """Return the percentage of reads in `r70w30`."""
    match = re.fullmatch(r"r(\d+)w(\d+)", mix)
    if match is None or int(match[1]) + int(match[2]) != 100:
        raise LabError.of("data.mix", USAGE, mix=mix)
    return int(match[1])


@client("labctl check history", access=Access.QUERY)
def check(
    ctx: Context,
    what: Annotated[str, typer.Argument(metavar="history", hidden=True)] = "history",
    file: Annotated[Path | None, typer.Argument()] = None,
) -> Result:
    """Check a recorded client history for consistency violations."""
    from labctl.core.clients.check import check_history

    if what != "history":
        raise LabError.of("data.check.what", USAGE, hint="data.check.hint", what=what)
    return check_history(ctx.open_lab(), file)


@client("labctl compare conf/java/basics.txt", access=Access.NONE, real_only=True)
def compare(
    ctx: Context,
    file: Annotated[Path, typer.Argument()],
    impl: str = "java",
    strict: bool = False,
    base_port: BasePort = None,
) -> Result:
    """Run a script on Python, Java and mixed ensembles, and compare the responses."""
    from labctl.base.shipped import resolve_conf_path
    from labctl.core.operations.compare import compare

    return compare(resolve_conf_path(file), impl, base_port, ctx.console, strict=strict)


@client("labctl recipe lock --bad", rerun="never")
def recipe(
    ctx: Context,
    name: Annotated[str, typer.Argument(metavar="lock", hidden=True)],
    good: Annotated[bool, typer.Option("--good/--bad")] = True,
    clients: Annotated[int, typer.Option(min=2, max=50)] = 20,
) -> Result:
    """Run a recipe and measure its cost."""
    from labctl.core.clients.recipe import lock

    if name != "lock":
        raise LabError.of("data.recipe.what", USAGE, hint="data.recipe.hint", name=name)
    return lock(ctx.open_lab(), clients, use_queue=good)
