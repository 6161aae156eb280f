"""`labctl do`, `send` and `call`: run client commands and explain the replies."""

import math
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled
from labctl.base.console.glyphs import GLYPHS
from labctl.base.console.results import Json, Result
from labctl.base.console.theme import ATTENTION, Mark
from labctl.base.console.values import Reply
from labctl.base.errors import (
    ASKED_FALSE,
    DONE,
    NO_MATCH,
    PARTLY,
    TIMED_OUT,
    USAGE,
    LabError,
)
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.clients.background import (
    OPEN,
    SEND_REQUESTED,
    SENT,
    ClientProcess,
    read_status,
    running,
    set_stage,
    stage_of,
    status_path,
)
from labctl.core.clients.client import Client
from labctl.core.clients.endpoints import (
    TIMEOUT_S,
    nodes_to_try,
    record_result,
    run_and_record,
    run_in_session,
    select_nodes,
    timeouts_for,
)
from labctl.core.clients.execute import (
    CommandResult,
    has_planted_bug,
    result_text,
)
from labctl.core.clients.grammar import Command, as_lines, parse_command
from labctl.core.clients.history import Event
from labctl.core.clients.named_client import ClientSpec, Notice, request
from labctl.core.clients.node_reads import read
from labctl.core.clients.reply_output import print_line, print_reply
from labctl.core.clients.stored_input import RENEWAL_MARKER, Input
from labctl.core.clients.unawaited_write import WriteSpec, start_writer
from labctl.core.clients.write_steps import showing_write_steps
from labctl.core.events.states import LEADING
from labctl.core.events.verdict.findings import SecondEnsemble, Standalone
from labctl.core.lab.divergence import mismatch_texts, mismatches
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.status import NodeView, verdict
from node.zxid import counter_of, epoch_of, show

_POLL_S = 0.02
Replies = dict[int, CommandResult | None]  # by node


class DoOptions(NamedTuple):
    """The options of `do`."""

    lines: Sequence[str]
    node: str | None
    timeout_ms: int
    source: Input = Input()


@dataclass
class SessionReplies(Result):
    """The replies and notices of one session; each was narrated when it arrived."""

    results: list[CommandResult]
    notices: list[Notice]

    @property
    def code(self) -> int:
        """The exit code: 1 if a server refused a request."""
        return DONE if all(result.ok for result in self.results) else ASKED_FALSE

    @property
    def value(self) -> list[Reply]:
        """The replies that `Lab.do` returns."""
        return [_to_reply(result) for result in self.results]

    def show(self, console: Console) -> None:
        """Offer the tree, if the last request was refused."""
        if self.results and not (self.results[-1].ok or self.results[-1].is_expired):
            console.offer(Text("next.tree"))

    def document(self, console: Console) -> Json:
        """Return the replies and the notices as JSON."""
        notices = [notice._asdict() for notice in self.notices]
        return {"answers": [*map(vars, self.value)], "notices": notices}


def do(lab: OpenLab, options: DoOptions) -> SessionReplies:
    """Execute each client command in one session, until that expires."""
    commands = [parse_command(line) for line in options.lines]
    sids = nodes_to_try(lab, options.node)
    for line, command in zip(options.lines, commands, strict=True):
        if command.create_flags or command.version >= 0:  # the reply omits them
            lab.record_command("do", [line], sids if options.node else ())
    explains = lab.console.shows_text and not has_planted_bug()
    views = lab.look() if explains else []
    work = partial(_run_commands, lab, commands, views)
    with _naming_code_failures(lab), showing_write_steps(lab) as results:
        replies = run_in_session(lab, sids, work, options.timeout_ms)
        results.extend(replies.results)
    if views:
        _print_new_mismatches(lab, views)
    return replies


@contextmanager
def _naming_code_failures(lab: OpenLab) -> Iterator[None]:
    """Afterwards, name the servers that a student's Zab has stopped."""
    try:
        yield
    finally:
        if lab.topology.replication_file and not lab.console.is_mute:
            from labctl.core.lab.code_alarms import failure_lines  # few labs need it

            for line in failure_lines(lab, lab.look()):
                lab.console.warning(line, Mark.BAD)


def _print_new_mismatches(lab: OpenLab, before: Sequence[NodeView]) -> None:
    """Name the servers that a write's digest has just shown to hold other data."""
    views = lab.look()
    found = mismatches(lab.runtime, views)
    known = {
        v.node.sid for v in before if v.answer and v.answer.diverged_at is not None
    }
    serving = [view.node.sid for view in views if view.serving]
    lab.print_alarms(mismatch_texts(found, found.keys() - known, serving))


def do_as_named_client(lab: OpenLab, options: DoOptions, name: str) -> SessionReplies:
    """Execute each client command in the persistent session of a named client."""
    for line in options.lines:
        parse_command(line)  # a mistake in any of them sends none
    sids = nodes_to_try(lab, options.node)
    session_ms = timeouts_for(lab, sids, options.timeout_ms).session_ms
    spec = ClientSpec(lab.topology.lab, name, sids, session_ms)
    if options.source.renews_session:
        options.source.record(RENEWAL_MARKER)
    notices = []

    def report(notice: Notice) -> None:
        notices.append(notice)
        print_line(lab.console, notice.text(name))

    with _naming_code_failures(lab), showing_write_steps(lab) as results:
        for line in options.lines:
            lab.record_command("do", ["--client", name, line], ())
            result = request(lab, spec, line, report, options.source)
            print_reply(lab, result)
            results.append(result)
            if result.is_expired:
                break
    return SessionReplies(results, notices)


async def _run_commands(
    lab: OpenLab,
    commands: Sequence[Command],
    views: Sequence[NodeView],
    client: Client,
) -> SessionReplies:
    """Run the commands; `views` explain the way of the first write that succeeds."""
    results: list[CommandResult] = []
    notices = []

    def report(event: Event) -> None:
        notices.append(Notice.of(event))
        print_line(lab.console, notices[-1].text("do"))

    client.on_event = report
    client.reports_expiry = True
    for command in commands:
        result = await run_and_record(lab, client, command, "do")
        is_first_write = _is_write(result) and not any(map(_is_write, results))
        print_reply(lab, result, _leader_of(result, views) if is_first_write else None)
        if is_first_write:
            _warn_of_new_leader(lab, result, views)
        results.append(result)
        if result.is_expired:
            break
    return SessionReplies(results, notices)


def _warn_of_new_leader(
    lab: OpenLab, write: CommandResult, views: Sequence[NodeView]
) -> None:
    """Say if a write was ordered in a later epoch than any server had before it."""
    epochs = [view.answer.epoch for view in views if view.answer and view.serving]
    if epochs and (epoch := epoch_of(write.call.zxid)) > max(epochs):
        lab.console.warning(Text("data.new-epoch", {"epoch": epoch}))


def _is_write(result: CommandResult) -> bool:
    return result.command.writes and result.ok


def _leader_of(write: CommandResult, views: Sequence[NodeView]) -> int | None:
    """Return the leader that ordered a write, if the views show it."""
    view = next((view for view in views if view.node.sid == write.node), None)
    if view is None or view.answer is None or not view.serving:
        return None
    if view.answer.epoch != epoch_of(write.call.zxid):
        return None  # the leader has changed since we looked
    return view.answer.leader


def do_async(lab: OpenLab, options: DoOptions, hold_s: float, after_s: float) -> None:
    """Send one write without waiting for its outcome.

    It is sent at once, or after a delay; `inf` waits for `send`.
    """
    if len(options.lines) != 1:
        raise LabError.of("data.async.one", USAGE)
    (line,) = options.lines
    parse_command(line)
    node = select_nodes(lab, options.node or "leader")[0]
    is_deferred = math.isinf(after_s)
    args = ["--async"]
    if is_deferred:
        args.append("--later")
    elif after_s:
        args += ["--after", f"{after_s:g}s"]
    args += ["--session-timeout", f"{options.timeout_ms / 1000:g}s"]
    if hold_s * 1000 != options.timeout_ms:
        args += ["--hold", f"{hold_s:g}s"]
    lab.record_command("do", [*args, line], [node])
    limit_s, session_ms = timeouts_for(lab, [node], options.timeout_ms)
    spec = WriteSpec(lab.topology.lab, line, node, session_ms, after_s, hold_s)
    name = clock.token(3)
    writer = start_writer(spec, name)
    stages = (OPEN, SEND_REQUESTED, SENT) if after_s else (SENT,)
    path = status_path(lab.folder, "async", name)
    session = _session_of(writer, path, stages, node, limit_s)
    params = {"line": line, "node": node, "session": session, "pid": writer.pid}
    params |= {"hold": f"{hold_s:g}", "after": f"{after_s:g}"}
    console = lab.console
    if is_deferred:
        console.result(Mark.NONE, Text("data.async.soon", params))
        console.note(Text("data.async.open", params))
        return
    held = Text("data.async.held" if writer.pid else "sim.held", params)
    if after_s:
        console.result(Mark.NONE, Text("data.async.after", params))
        console.note(held)
        return
    console.result(Mark.NONE, Text("data.async.sent", params))
    console.print(Text("data.async.unknown"))
    console.note(held)
    console.offer(Text("next.log"))


def send(lab: OpenLab) -> None:
    """Send the write prepared by `do --async --later`, and wait until it is sent."""
    open_writers = [writer for writer in running(lab.folder) if writer.stage == OPEN]
    if not open_writers:
        raise LabError.of("data.send.none", NO_MATCH)
    lab.record_command("send", (), ())
    deadline = clock.monotonic() + TIMEOUT_S
    for writer in open_writers:
        set_stage(writer.path, SEND_REQUESTED)
    for writer in open_writers:
        while (stage := stage_of(writer.path)) == SEND_REQUESTED:
            if clock.monotonic() > deadline:
                params = {"line": writer.detail, "limit": f"{TIMEOUT_S:g}"}
                raise LabError.of("data.send.late", TIMED_OUT, **params)
            clock.sleep(_POLL_S)
        if stage != SENT:
            raise LabError.of("data.send.ended", ASKED_FALSE, line=writer.detail)
        lab.console.result(Mark.NONE, Text("data.send.sent", {"line": writer.detail}))
        lab.console.print(Text("data.async.unknown"))
    lab.console.offer(Text("next.log"))


def _session_of(
    writer: ClientProcess, path: Path, stages: Sequence[str], node: int, limit_s: float
) -> str:
    """Wait until the background writer reaches a stage; return its session id."""
    deadline = clock.monotonic() + limit_s
    while (entry := read_status(path)).get("stage") not in stages:
        if clock.monotonic() > deadline:
            writer.kill()
            raise LabError.of(
                "data.async.none", TIMED_OUT, nodes=(node,), limit=f"{limit_s:g}"
            )
        clock.sleep(_POLL_S)
    return str(entry["session"])


def call(lab: OpenLab, args: Sequence[str]) -> "NodeReplies":
    """Send the same read to every node."""
    line, *extra_lines = as_lines(args)
    if extra_lines:
        raise LabError.of(
            "data.too-much", USAGE, hint="data.grammar", word=extra_lines[0], line=line
        )
    command = parse_command(line)
    if command.writes:
        raise LabError.of("data.call.reads", USAGE)
    replies: Replies = {}
    for view in lab.look():
        sid = view.node.sid
        replies[sid] = read(lab, sid, command) if view.serving else None
    for result in filter(None, replies.values()):
        record_result(lab, result, "call")
    return NodeReplies(replies, {view.node.sid: view for view in lab.look()})


@dataclass
class NodeReplies(Result):
    """Each node's reply to the same read."""

    replies: Replies
    views: dict[int, NodeView]

    @property
    def all_agree(self) -> bool:
        """Whether all nodes that replied agree."""
        return len({*map(_comparison_key, filter(None, self.replies.values()))}) <= 1

    @property
    def code(self) -> int:
        """The exit code: 7 if a node did not reply."""
        return DONE if all(self.replies.values()) else PARTLY

    def show(self, console: Console) -> None:
        """Print the replies, and where and why they differ."""
        replies = self.replies
        rows: list[dict[str, Content]] = []
        newest = max((r.call.zxid for r in replies.values() if r), default=0)
        most_common_key = _most_common_key(replies)
        for sid, result in replies.items():
            answer = result_text(result) if result else Text("data.call.none")
            differs = result is not None and _comparison_key(result) != most_common_key
            state = self.views[sid].state
            rows.append(
                {
                    "node": f"n{sid}",
                    "state": Styled(state, state if state in GLYPHS else ""),
                    "zxid": show(result.call.zxid) if result else "-",
                    "answer": [answer, Styled(" ≠" if differs else "", ATTENTION)],
                }
            )
        console.table(rows)
        lagging = tuple(s for s, r in replies.items() if r and r.call.zxid < newest)
        if not any(replies.values()):
            console.result(Mark.BAD, Text("data.call.nobody"))
        elif self.all_agree:
            console.result(Mark.GOOD, Text("data.call.same"))
            if silent := tuple(sid for sid, reply in replies.items() if not reply):
                console.warning(Text("data.call.silent", {"nodes": silent}))
            if lagging and counter_of(newest) == 0:
                console.note(Text("data.call.new-epoch", {"zxid": show(newest)}))
        else:
            console.result(Mark.WARNING, Text("data.call.different"))
            console.print(self._why_different(lagging, newest))

    def _why_different(self, lagging: tuple[int, ...], newest: int) -> Text:
        leaders = tuple(
            s for s, v in self.views.items() if v.serving and v.state == LEADING
        )
        if len(leaders) > 1 and has_planted_bug():
            return Text("data.call.split", {"leaders": leaders})
        caveats = verdict([*self.views.values()]).caveats
        rivals = [c for c in caveats if isinstance(c, Standalone | SecondEnsemble)]
        if apart := tuple(sid for rival in rivals for sid in rival.servers):
            return Text("data.call.apart", {"nodes": apart})
        key = "data.call.differ" if lagging else "data.call.diverged"
        return Text(key, {"nodes": lagging, "zxid": show(newest)})

    def document(self, console: Console) -> Json:
        """Return the replies by node."""
        nodes = {str(sid): r and vars(_to_reply(r)) for sid, r in self.replies.items()}
        return {"nodes": nodes, "same": self.all_agree}


def _comparison_key(result: CommandResult) -> tuple[object, ...]:
    call = result.call
    return call.err, call.value, call.names, call.stat


def _most_common_key(replies: Replies) -> tuple[object, ...]:
    """Return the most common answer; the newest zxid breaks a tie."""
    results = sorted(filter(None, replies.values()), key=lambda reply: -reply.call.zxid)
    keys = [_comparison_key(result) for result in results]
    return max(keys, key=keys.count, default=())


def _to_reply(result: CommandResult) -> Reply:
    call = result.call
    stat = call.stat
    return Reply(
        node=result.node,
        op=result.command.kind,
        path=result.command.path,
        result=result.result,
        zxid=show(call.zxid),
        value=call.value,
        children=sorted(call.names) if result.command.kind == "children" else None,
        version=stat.version if stat else None,
        ephemeral_owner=f"0x{stat.owner:x}" if stat and stat.owner else None,
        took_ms=round(result.took_ms, 1),
    )
