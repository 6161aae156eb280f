"""The figure of chapter 5's story, drawn from one run under each rule for votes."""

import json
from typing import NamedTuple

from labctl.cli import commands
from labctl.core.execution.sandbox import Sandbox
from node.events import events
from node.zxid import epoch_of
from tools.figures.canvas import BAD, GOOD, INK, KEY, SERVER, SOFT, XY, Canvas
from tools.figures.recorded import SEED, run_commands

_STEPS_1_AND_2 = [
    "do --client A --node 2 'create /x 0'",
    "do --client B --node 3 'get /x'",
    "hold 2->* --from PROPOSAL",
    "do --client A 'set /x X' (exit 6)",
    "kill 2",
    "hold 3->1 --from PROPOSAL",
    "do --client B 'set /x Y' (exit 6)",
    "kill 1 3",
    "heal --all",
]
_STEP_3 = ["start 1 2"]
_STEP_4 = ["kill 2", "start 3"]
_WRITE_OF_EPOCH = {1: "X", 2: "Y"}
_PANEL_SIZE = 168


class Server(NamedTuple):
    """A server after a step of the story."""

    name: str
    state: str
    current_epoch: int
    write: str  # X, Y or nothing


def draw(c: Canvas) -> int:
    start, committed, lost = _run("--bug vote-ignores-epoch", _STEP_3, _STEP_4)
    same_start, dropped = _run("", _STEP_3)
    assert start == same_start
    writes = [[s.write for s in step] for step in (start, committed, lost, dropped)]
    assert writes == [["", "X", "Y"], ["X", "X", "Y"], ["Y", "X", "Y"], ["", "", "Y"]]

    c.text((180, 20), ("after steps 1 and 2", "第 1、2 步之后"), f"{INK} b")
    _servers(c, (180, 52), start)
    c.arrow((150, 122), (100, 146), SOFT)
    c.arrow((210, 122), (260, 146), KEY)
    c.text((92, 162), ("only zxids", "只比 zxid"), f"{INK} b")
    c.text((268, 162), ("the epoch first", "先比 epoch"), f"{KEY} b")
    for top, step, servers, outcome, tone in (
        ((92, 178), 3, committed, ("X is committed", "X 已提交"), SOFT),
        ((92, 352), 4, lost, ("X is lost", "X 丢失"), BAD),
        ((268, 178), 3, dropped, ("X is dropped", "X 被丢弃"), KEY),
    ):
        x, y = top
        c.rect((x - _PANEL_SIZE / 2, y), (_PANEL_SIZE, _PANEL_SIZE), f"{SOFT} area", 8)
        c.text((x, y + 14), (f"step {step}", f"第 {step} 步"), SOFT)
        _servers(c, (x, y + 56), servers)
        c.note((x, y + 147), outcome, tone)
    harmless = ("never committed,\nnever read", "从未提交，\n也没有人读到")
    c.note((268, 376), harmless, GOOD)
    return 528


def _run(bug_option: str, *steps: list[str]) -> list[list[Server]]:
    """Return the servers after step 2, and after each further step."""
    commands.load()
    states = []
    with Sandbox(SEED) as box:
        run_commands(box, [f"up --patient {bug_option}"])
        for step in (_STEPS_1_AND_2, *steps):
            run_commands(box, step)
            states.append(_observe(box))
    return states


def _observe(box: Sandbox) -> list[Server]:
    epochs = {
        record.node: record.event.epoch
        for record in box.records()
        if isinstance(record.event, events.EpochSaved)
    }
    writes = {
        int(sid): _WRITE_OF_EPOCH[epoch_of(int(entry["zxid"], 16))]
        for entry in json.loads(box.run("log --json").out)["log"]
        for sid, state in entry["nodes"].items()
        if entry["type"] == "set-data" and state in ("logged", "committed", "doomed")
    }
    # A server that has received a SNAP has the write in its tree, not in its log.
    answers = json.loads(box.run("call 'get /x' --json").out)["nodes"]
    for answer in filter(None, answers.values()):
        writes[answer["node"]] = answer["value"] if answer["version"] else ""
    nodes = json.loads(box.run("status --json").out)["nodes"]
    states = {node["id"]: node["state"] for node in nodes}
    return [
        Server(f"n{sid}", state, epochs[sid], writes.get(sid, ""))
        for sid, state in states.items()
    ]


def _servers(c: Canvas, middle: XY, servers: list[Server]) -> None:
    """Draw each server above its currentEpoch and its write; grey if it is down."""
    y = middle[1]
    for offset, server in zip((-55, 0, 55), servers, strict=True):
        x = middle[0] + offset
        tone = SOFT if server.state == "DOWN" else SERVER
        c.server((x, y), server.name, tone, leads=server.state == "LEADING")
        c.text((x, y + 27), f"epoch {server.current_epoch}", f"{tone} small")
        c.box((x, y + 52), (30, 24), f"{tone} {'box' if server.write else 'line dash'}")
        c.text((x, y + 52), server.write, f"{tone} b")
