"""Commands that show the state of a lab, and explain it."""

import re
import sys
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from labctl.base.console.results import Result
from labctl.base.errors import NO_MATCH, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.base.system.clock import Clock
from labctl.cli.commands import completers
from labctl.cli.commands.common import (
    OptionalNodesOrPrograms,
    OptionalTargets,
    OutputFile,
    RecordingArgument,
    RecordingOption,
    WebPort,
    format_of,
)
from labctl.core.execution.context import Context
from labctl.core.execution.declaration import Access, command
from labctl.core.execution.params import Traits

if TYPE_CHECKING:
    from labctl.core.lab.open_lab import OpenLab

read_command = partial(command, topic="inspect", access=Access.RECORDING)

_EXPORT_FORMATS = ("svg", "html", "mermaid", "text", "csv", "jsonl", "cast")
_QUESTION_CHARS_MAX = 100_000  # characters


@read_command("labctl status", access=Access.STATUS, common=2, suggested_for=("ps",))
def status(
    ctx: Context,
    targets: OptionalNodesOrPrograms = None,
    watch: Annotated[bool, typer.Option("--watch", "-w")] = False,
) -> Result | None:
    """Show whether there is a quorum, and the state of each node."""
    from labctl.cli.reports.status import status_report

    if ctx.programs:  # all of them are listed
        targets = None
    if not watch:
        return status_report(ctx.open_lab(), targets or ())
    from labctl.cli.reports.dashboard import watch_status

    if ctx.wants_json:
        ctx.refuse_options("json.endless", "watch")
    full_screen = ctx.console.out.is_terminal and not ctx.caller.sandbox
    watch_status(ctx.open_lab(), targets or (), full_screen=full_screen)
    return None


@read_command("labctl why leader", common=4)
def why(
    ctx: Context,
    targets: OptionalNodesOrPrograms = None,
    event: Annotated[int, typer.Option(min=0, metavar="N")] = 0,
    run: RecordingOption = "",
) -> Result:
    """Explain the state of nodes or of the lab, an event, or what clients did."""
    if targets and not event and (target := _story_target(ctx, targets, run)):
        from labctl.cli.reports.client_story import client_story

        timeline = ctx.timeline(run, for_story=ctx.console.summarizes)
        return client_story(timeline, target)
    return _explain_why(ctx, targets, event, run)


def _story_target(ctx: Context, targets: list[str], run: str) -> str:
    """Return the clients or the znode that `why` is asked about, or ""."""
    from labctl.cli.reports.why import names_nodes

    if names_nodes(targets):
        return ""
    from labctl.cli.reports.client_story import asks_for_story, clients_named
    from labctl.core.files.program_files import program_names

    target = re.sub(r"^client (?=\w+$)", "client:", " ".join(targets))
    if asks_for_story(target) or (not run and target in program_names(ctx.folder)):
        return target
    if not (run or ctx.has_lab) or not re.fullmatch(r"[\w,:]+", target):
        return ""
    # A bare name; or the id of a session on server 0, which is as short as a zxid.
    owners = ctx.timeline(run, condensed=True).owners
    return target if any(clients_named(target, owners)) else ""


def _explain_why(
    ctx: Context, targets: list[str] | None, event: int = 0, run: str = ""
) -> Result:
    from labctl.base.console.remark import Remark
    from labctl.cli.reports.why import (
        WhyReport,
        is_question,
        lab_remarks,
        reasons,
        with_exit_messages,
    )
    from labctl.core.events.divergence import recorded_mismatches
    from labctl.core.lab.divergence import mismatches, with_mismatches
    from labctl.core.narration.code_findings import code_problems
    from labctl.core.narration.live_timeline import LiveTimeline
    from labctl.core.narration.verdict import repair_text
    from labctl.core.runtimes.sim_script import CachedClock, simulated

    if targets and not event and is_question(targets):
        from labctl.cli.reports import answer

        question = " ".join(targets)
        targets = answer.servers_in(question)
        if not targets or not (run or ctx.has_lab):
            return answer.explain(question, ctx)
    timeline = ctx.timeline(run, condensed=ctx.console.summarizes and not event)
    if event > len(timeline):
        raise LabError.of("why.no-event", NO_MATCH, number=event, last=len(timeline))
    is_live = not run and not event and ctx.has_lab
    if is_live:
        lab_clock = CachedClock(ctx.folder) if simulated(ctx.folder) else Clock()
        timeline = LiveTimeline(timeline, lab_clock.now_ms())
    explanations = reasons(timeline, targets or [], event)
    remarks: list[Remark] = []
    diverged = {} if event else recorded_mismatches(timeline.recording.records)
    if is_live:
        lab = ctx.open_lab()
        views = lab.final_views = lab.look()
        diverged = mismatches(lab.runtime, views)  # no event says that one has ended
        remarks += lab_remarks(lab, views, explanations)
        explanations = [
            with_exit_messages(reason, timeline, lab.runtime) for reason in explanations
        ]
        verdict = timeline.at(timeline.end).verdict()
        if start := lab.start_remedy(verdict):
            repair = repair_text(verdict, start)
            explanations = [
                reason._replace(repair=repair) if reason.repair else reason
                for reason in explanations
            ]
    cluster = timeline.at(timeline.end)
    explanations = [with_mismatches(r, cluster, diverged) for r in explanations]
    remarks += map(Remark, code_problems(timeline))
    name, leader = timeline.recording.name, cluster.quorum_leader()
    args = _why_args(targets or [], event, run)
    shown = None if event else timeline
    return WhyReport(name, explanations, remarks, leader, shown, args)


def _why_args(targets: list[str], event: int, run: str) -> tuple[str, ...]:
    """Return the arguments that ask the same question again."""
    subject = ["--event", str(event)] if event else targets
    return (*subject, "--run", run) if run else tuple(subject)


@read_command("labctl export --format html -o story.html", unattended=False)
def export(
    ctx: Context,
    run: RecordingArgument = "",
    file_format: Annotated[
        str, typer.Option("--format", "-f"), Traits(complete=_EXPORT_FORMATS)
    ] = "text",
    file: OutputFile = None,
    first: Annotated[str, typer.Option("--from")] = "",
    last: Annotated[str, typer.Option("--to")] = "",
    at: str = "",
    real_time: bool = False,
) -> None:
    """Export a recording as a diagram, an HTML page or text."""
    from labctl.cli.reports.export import TimeOptions, draw
    from labctl.core.files.outputs import refuse_overwrite
    from labctl.core.lab.runs import find
    from labctl.web.pictures.saving import save

    if file and not ctx.given_flags("file_format"):
        file_format = format_of(ctx, file, _EXPORT_FORMATS)
    if file_format not in _EXPORT_FORMATS:
        raise LabError.of(
            "output.format", USAGE, format=file_format, formats=_EXPORT_FORMATS
        )
    if file_format != "svg":
        ctx.warn_unused(f"--format {file_format}", "real_time")
    refuse_overwrite(file, [Path(run).expanduser()])
    recording = find(run, ctx.lab, ctx.console)
    times = TimeOptions(first, last, at)
    lang = ctx.console.page_lang
    drawing = draw(recording, times, file_format, lang, real_time=real_time)
    if file is None:
        ctx.console.file(drawing.content)
    else:
        save(file, drawing.content, ctx.console)
    if drawing.omission:
        ctx.console.remark(drawing.omission)


@read_command("labctl watch --web", access=Access.STATUS, learning=2, unattended=False)
def watch(
    ctx: Context,
    columns: bool = False,
    topics: Annotated[
        str, typer.Option(metavar="vote,phase,sync,txn,session,fault")
    ] = "",
    web: bool = False,
    port: WebPort = 0,
    host: str = "127.0.0.1",
    read_only: bool = False,
) -> None:
    """Narrate events as they happen, until Ctrl-C."""
    from labctl.cli.reports.watch import Watch
    from labctl.core.events.topics import PHASE_TOPIC, TOPICS
    from labctl.core.execution.following import follow_labs

    if ctx.wants_json:
        ctx.refuse_options("json.and-format", "web", "columns")
    if web and ctx.caller.sandbox and ctx.has_lab:
        ctx.console.print(Text("sim.watch"))
        return
    if web:
        ctx.refuse_options("web.not", "columns", "topics")
        from labctl.web.live.serve import Address, serve

        serve(ctx, Address(host, port, read_only))
        return
    ctx.refuse_options("web.only", "port", "host", "read_only")
    known_topics = (*TOPICS, PHASE_TOPIC)
    topic_names = [topic.strip() for topic in topics.split(",") if topic.strip()]
    for topic in topic_names:
        if topic not in known_topics:
            raise LabError.of("watch.topic", USAGE, topic=topic, topics=known_topics)

    def narrate(lab: "OpenLab") -> None:
        Watch(lab, topic_names, columns=columns).run()

    lab = ctx.open_lab()
    if ctx.console.is_interactive and not ctx.caller.sandbox:
        follow_labs(ctx, narrate, lambda: True)
    else:
        narrate(lab)


@read_command("labctl votes")
def votes(ctx: Context, run: RecordingOption = "") -> Result:
    """Show the last election as a matrix."""
    from labctl.core.narration.votes import VoteMatrix

    timeline = ctx.timeline(run, condensed=True)
    if not run:
        ctx.open_lab()  # for the next step
    return VoteMatrix(timeline.at(timeline.end))


@read_command("labctl log")
def log(
    ctx: Context,
    targets: OptionalTargets = None,
    lines: Annotated[int, typer.Option("--lines", "-n", min=1)] = 20,
    run: RecordingOption = "",
) -> Result:
    """Show each transaction, which nodes logged it, and whether it committed."""
    from labctl.core.clients.txn_logs import entries_in
    from labctl.core.config.selectors import select, selectable_nodes
    from labctl.core.narration.code_findings import code_problems, confirmations
    from labctl.core.narration.lost_writes import lost_writes_text
    from labctl.core.narration.transactions import LogComparison, log_rows

    timeline = ctx.timeline(run, condensed=True)
    if timeline.at(timeline.end).replication_file:  # each row needs the code's steps
        timeline = ctx.timeline(run)
    state = timeline.at(timeline.end)
    sids = select(targets or ["all"], selectable_nodes(state))
    entries = {}
    java_nodes: tuple[int, ...] = ()
    if not run:
        runtime = ctx.open_lab().runtime
        for sid in state.peers:
            entries[sid] = entries_in(runtime.open_txn_logs(sid), newest=lines + 1)
        java_nodes = runtime.topology.java
    rows = log_rows(state, entries, lines + 1)
    has_earlier = len({row.zxid for row in rows}) > lines
    return LogComparison(
        [row for row in rows if not has_earlier or row.zxid > rows[0].zxid],
        sids,
        java_nodes,
        has_earlier=has_earlier,
        loss=lost_writes_text(state),
        by_code=bool(state.replication_file),
        confirmed=confirmations(timeline, [row.zxid for row in rows]),
        findings=code_problems(timeline),
    )


@read_command(
    "labctl logs -f leader", access=Access.STATUS, common=11, unattended=False
)
def logs(
    ctx: Context,
    targets: OptionalNodesOrPrograms = None,
    follow: Annotated[bool, typer.Option("--follow", "-f")] = False,
    lines: Annotated[int, typer.Option("--lines", "--tail", "-n", min=0)] = 20,
) -> None:
    """Show the nodes' own logs, or the output of programs."""
    from labctl.cli.reports.logs import show_logs, show_program_logs

    if ctx.wants_json:
        ctx.refuse_options("json.endless", "follow")
    if ctx.programs:
        show_program_logs(ctx.open_lab(), ctx.programs, last=lines, follow=follow)
    else:
        show_logs(ctx.open_lab(), targets or ["all"], last=lines, follow=follow)


@read_command("labctl read zookeeper.log", access=Access.NONE)
def read(
    _ctx: Context,
    files: Annotated[list[str], typer.Argument(metavar="FILE…"), Traits(globs=True)],
    unknown: bool = False,
    transitions: bool = False,
    layout: Annotated[str, typer.Option(metavar="LAYOUT")] = "",
) -> Result:
    """Annotate ZooKeeper logs, and suggest likely causes."""
    from labctl.diagnosis.logs import report

    left_out: list[Text] = []
    parsed = report.read_files(files, report.named_layout(layout), left_out.append)
    return report.LogReport(parsed, report.LineFilter(unknown, transitions), left_out)


@read_command("labctl explain TRUNC", learning=4)
def explain(
    ctx: Context,
    term: Annotated[
        list[str] | None,
        typer.Argument(),
        Traits(complete=completers.terms, free_text=True),
    ] = None,
) -> Result:
    """Explain a term, an error, a log line, a key or a port."""
    from labctl.cli.reports import answer
    from labctl.core.glossary.explain import TermList

    question = " ".join(term or ())
    asks_why = re.search(r"(?i)^why\b|为什么|为何", question)
    if asks_why and ctx.has_lab and (servers := answer.servers_in(question)):
        return _explain_why(ctx, servers)
    if term == ["-"]:
        question = sys.stdin.read(_QUESTION_CHARS_MAX)
    return answer.explain(question, ctx) if term else TermList()


@read_command("labctl config 2", access=Access.NONE, common=3)
def config(
    ctx: Context,
    node: Annotated[
        str,
        typer.Argument(),
        Traits(complete=lambda folder: (*completers.node_ids(folder), "explain")),
    ] = "",
    key: Annotated[str, typer.Argument()] = "",
    comments: bool = True,
) -> None:
    """Show the nodes' zoo.cfg and myid, or explain one key."""
    from labctl.cli.reports.config import ConfigPage, explain_key
    from labctl.core.lab.status import select_sids
    from node.config.config_keys import find_key

    if node == "explain" and key:
        sentences = [*explain_key(key)]
        ctx.console.heading(key)
        for sentence in sentences:
            ctx.console.print(sentence)
        return
    if key or node in ("explain", "myid", "zoo.cfg") or find_key(node):
        raise LabError.of("config.form", USAGE, words=f"{node} {key}".strip())
    lab = ctx.open_lab()
    page = ConfigPage(lab, comments=comments)
    if not node:
        ctx.console.file(page.comparison())
        return
    sids = [int(node)] if node.isdecimal() else select_sids([node], lab.look())
    ctx.console.file(page.files_of(sids))
