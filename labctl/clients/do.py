"""`labctl do`, `send` and `call`: run client commands and explain the replies."""

import math
from collections.abc import Sequence
from pathlib import Path
from typing import Any, NamedTuple

from labctl.clients.background import (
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
from labctl.clients.endpoints import (
    LIMIT_S,
    client_session,
    nodes_to_try,
    record_result,
    run_command,
    select_nodes,
)
from labctl.clients.execute import (
    CommandResult,
    has_planted_bug,
    result_text,
    zxid_text,
)
from labctl.clients.grammar import Command, as_lines, parse_command
from labctl.clients.node_reads import read
from labctl.clients.unawaited_write import WriteSpec, start_writer
from labctl.cluster.lab import OpenLab
from labctl.errors import (
    ASKED_FALSE,
    DONE,
    NO_MATCH,
    PARTLY,
    TIMED_OUT,
    USAGE,
    LabError,
)
from labctl.events.states import LEADING
from labctl.i18n.text import Text
from labctl.system import clock
from node.zxid import show

_POLL_S = 0.02
Replies = dict[int, CommandResult | None]  # by node


class DoOptions(NamedTuple):
    """The options of `do`."""

    lines: Sequence[str]
    node: str | None
    timeout_ms: int


def do(lab: OpenLab, asked: DoOptions) -> int:
    """Carry out each line in one session; exit 1 if a server refused one."""
    commands = [parse_command(line) for line in asked.lines]
    sids = nodes_to_try(lab, asked.node)
    for line, command in zip(asked.lines, commands, strict=True):
        if command.flags or command.version >= 0:  # its answer does not say so
            lab.record_command("do", [line], sids if asked.node else ())
    answers = clock.run(_run_commands(lab, commands, sids, asked.timeout_ms))
    if lab.console.quiet:
        lab.console.document({"v": 1, "answers": [document(a) for a in answers]})
    return DONE if all(answer.ok for answer in answers) else ASKED_FALSE


async def _run_commands(
    lab: OpenLab, commands: Sequence[Command], sids: Sequence[int], timeout_ms: int
) -> list[CommandResult]:
    answers = []
    async with client_session(lab, sids, timeout_ms) as client:
        for command in commands:
            answer = await run_command(lab, client, command, "do")
            record_result(lab, answer, "do")
            lab.console.print(result_text(answer))
            lab.console.print(zxid_text(answer))
            answers.append(answer)
    _explain_write_path(lab, answers)
    return answers


def _explain_write_path(lab: OpenLab, answers: Sequence[CommandResult]) -> None:
    """Print once how a write travels from the contacted node to the leader."""
    written = [answer for answer in answers if answer.command.writes and answer.ok]
    if not written or lab.console.quiet or has_planted_bug():
        return
    node = written[-1].node
    views = [view for view in lab.look() if view.node.sid == node and view.serving]
    leader = views[0].answer.leader if views and views[0].answer else 0
    if leader:
        key = "data.way.leader" if leader == node else "data.way.follower"
        lab.console.print(Text(key, {"node": node, "leader": leader}))


def do_async(lab: OpenLab, asked: DoOptions, hold_s: float, after_s: float = 0) -> None:
    """Send one write without waiting for its outcome.

    It is sent at once, or after a delay; `inf` waits for `send`.
    """
    if len(asked.lines) != 1:
        raise LabError.of("data.async.one", USAGE)
    (line,) = asked.lines
    parse_command(line)
    node = select_nodes(lab, asked.node or "leader")[0]
    later = math.isinf(after_s)
    delay_args: tuple[str, ...] = ("--later",) if later else ()
    if after_s and not later:
        delay_args = ("--after", f"{after_s:g}s")
    session_args: tuple[str, ...] = (
        "--session-timeout",
        f"{asked.timeout_ms / 1000:g}s",
    )
    if hold_s * 1000 != asked.timeout_ms:
        session_args = (*session_args, "--hold", f"{hold_s:g}s")
    lab.record_command("do", ["--async", *delay_args, *session_args, line], [node])
    spec = WriteSpec(lab.topology.lab, line, node, asked.timeout_ms, after_s, hold_s)
    name = clock.token(3)
    helper = start_writer(spec, name)
    stages = (OPEN, SEND_REQUESTED, SENT) if after_s else (SENT,)
    session = _session_of(helper, status_path(lab.folder, "async", name), stages, node)
    params = {"line": line, "node": node, "session": session, "pid": helper.pid}
    params |= {"hold": f"{hold_s:g}", "after": f"{after_s:g}"}
    if later:
        lab.console.print(Text("data.async.soon", params))
        return
    lab.console.print(
        Text("data.async.after" if after_s else "data.async.sent", params)
    )
    lab.console.print(Text("data.async.held" if helper.pid else "sim.held", params))


def send(lab: OpenLab) -> None:
    """Send what `do --async --later` has prepared; return once it is sent."""
    prepared = [helper for helper in running(lab.folder) if helper.stage == OPEN]
    if not prepared:
        raise LabError.of("data.send.none", NO_MATCH)
    lab.record_command("send", (), ())
    deadline = clock.monotonic() + LIMIT_S
    for helper in prepared:
        set_stage(helper.path, SEND_REQUESTED)
    for helper in prepared:
        while (stage := stage_of(helper.path)) == SEND_REQUESTED:
            if clock.monotonic() > deadline:
                raise LabError.of(
                    "data.send.late",
                    TIMED_OUT,
                    line=helper.detail,
                    limit=f"{LIMIT_S:g}",
                )
            clock.sleep(_POLL_S)
        if stage != SENT:
            raise LabError.of("data.send.ended", ASKED_FALSE, line=helper.detail)
        lab.console.print(Text("data.send.sent", {"line": helper.detail}))


def _session_of(
    helper: ClientProcess, path: Path, stages: Sequence[str], node: int
) -> str:
    """Wait until the helper is at one of these stages; return its session."""
    deadline = clock.monotonic() + LIMIT_S
    while (entry := read_status(path)).get("stage") not in stages:
        if clock.monotonic() > deadline:
            helper.kill()
            raise LabError.of(
                "data.async.none", TIMED_OUT, nodes=(node,), limit=f"{LIMIT_S:g}"
            )
        clock.sleep(_POLL_S)
    return str(entry["session"])


def call(lab: OpenLab, words: Sequence[str]) -> int:
    """Ask every node directly, and say where and why they differ."""
    line, *more = as_lines(words)
    if more:
        raise LabError.of(
            "data.too-much", USAGE, hint="data.grammar", word=more[0], line=line
        )
    command = parse_command(line)
    if command.writes:
        raise LabError.of("data.call.reads", USAGE)
    replies = _read_all_nodes(lab, command)
    same = len({_comparison_key(answer) for answer in replies.values() if answer}) <= 1
    if lab.console.quiet:
        nodes = {str(sid): one and document(one) for sid, one in replies.items()}
        lab.console.document({"v": 1, "nodes": nodes, "same": same})
    else:
        _show_table(lab, replies, same=same)
    return DONE if all(replies.values()) else PARTLY


def _read_all_nodes(lab: OpenLab, command: Command) -> Replies:
    replies: Replies = {}
    for view in lab.look():
        sid = view.node.sid
        replies[sid] = read(lab, sid, command) if view.serving else None
    for answer in replies.values():
        if answer is not None:
            record_result(lab, answer, "call")
    return replies


def _show_table(lab: OpenLab, replies: Replies, *, same: bool) -> None:
    console = lab.console
    views = {view.node.sid: view for view in lab.look()}
    table = console.table("node", "state", "zxid", "answer")
    newest = max((a.call.zxid for a in replies.values() if a), default=0)
    usual = _most_common(replies)
    for sid, answer in replies.items():
        shown = console.text(result_text(answer) if answer else Text("data.call.none"))
        differs = answer is not None and _comparison_key(answer) != usual
        mark = console.fit(" ≠" if differs else "")
        zxid = show(answer.call.zxid) if answer else "-"
        table.add_row(f"n{sid}", console.fit(views[sid].state), zxid, shown + mark)
    console.show(table)
    if same:
        console.print(Text("data.call.same"))
        return
    leaders = tuple(s for s, v in views.items() if v.serving and v.state == LEADING)
    if len(leaders) > 1 and has_planted_bug():
        console.print(Text("data.call.split", {"leaders": leaders}))
        return
    behind = tuple(s for s, a in replies.items() if a and a.call.zxid < newest)
    key = "data.call.differ" if behind else "data.call.diverged"
    console.print(Text(key, {"nodes": behind, "zxid": show(newest)}))


def _comparison_key(answer: CommandResult) -> tuple[object, ...]:
    call = answer.call
    return call.err, call.value, call.names, call.stat


def _most_common(replies: Replies) -> tuple[object, ...]:
    """Return the most common answer; the newest zxid breaks a tie."""
    answers = sorted(filter(None, replies.values()), key=lambda one: -one.call.zxid)
    keys = [_comparison_key(answer) for answer in answers]
    return max(keys, key=keys.count, default=())


def document(answer: CommandResult) -> dict[str, Any]:
    """Return the answer as JSON data."""
    call = answer.call
    stat = call.stat
    return {
        "node": answer.node,
        "op": answer.command.kind,
        "path": answer.command.path,
        "result": answer.result,
        "zxid": show(call.zxid),
        "value": call.value,
        "children": sorted(call.names) if answer.command.kind == "children" else None,
        "version": stat.version if stat else None,
        "ephemeral_owner": f"0x{stat.owner:x}" if stat and stat.owner else None,
        "took_ms": round(answer.took_ms, 1),
    }
