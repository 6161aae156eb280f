"""Diagnoses why a step is not done, and finds the commands that unblock it."""

from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from labctl.classroom.attempts.attempt import Attempt, has_lab
from labctl.classroom.attempts.progress import Action, Command, actions_of, progress
from labctl.classroom.exercises.exercise import Step, Variables, split_commands
from labctl.classroom.journal import StepBegan, StepDone, events_of
from labctl.classroom.scoring.marking import Marks, Window
from labctl.classroom.scoring.verdicts import is_action
from labctl.config.selectors import named_ids
from labctl.console.console import Console
from labctl.events.lab_events import FaultSet, LabOpened, NodeEnded, VerbGiven
from labctl.execution.declaration import names_of
from labctl.execution.recorded import invocation_of, shell_invocation
from labctl.i18n.quoting import join_command
from labctl.i18n.text import Text
from labctl.system.durations import parse_duration_ms
from node.events import (
    LeaderEstablished,
    LeaderLost,
    LearnerLost,
    Record,
    SessionExpired,
)
from node.fault_events import ReplyLost, RequestLost

_DOWN_COMMAND = ("labctl", "down", "--yes")


class Obstacle(NamedTuple):
    """A reason why a step is blocked, and the commands (if any) that fix it."""

    cause: Text
    repair: Sequence[Command] = ()
    left_with: str = ""  # the command with which the student left the scenario
    left_in_step: int = 0  # the number of that command's step, if it is an earlier one


def find_obstacle(
    active: Attempt, step: Step, window: Window, marks: Marks, console: Console
) -> Obstacle:
    """Return the first problem that blocks an unfinished step."""
    obstacle = _diagnose(active, step, window, marks.variables, console)
    scenario = marks.scenarios[step.id]
    key = obstacle.cause.key.removeprefix("blocked.")
    has_no_own_lab = step.starts_lab and not events_of(LabOpened, window.records)
    departure = scenario.split.piece if scenario.split else scenario.departure
    if not departure or has_no_own_lab or key in ("no-lab", "interrupted"):
        return obstacle
    cause = obstacle.cause
    if scenario.split:
        whole = scenario.split.planned.invocation
        command = join_command(["labctl", *whole.rewrite_args(without=["lab"])])
        cause = Text("blocked.split", {"verb": whole.name, "command": command})
    elif key == "down" and scenario.can_return:
        return obstacle
    elif key in ("remaining", "outcome", "extra"):
        cause = Text("blocked.extra", {"command": departure.command})
    earlier_step = _ended_step(active, window.lab_records[departure.start :])
    return Obstacle(cause, (), departure.command, earlier_step)


def _ended_step(active: Attempt, records: Sequence[Record]) -> int:
    """Return the number of the first step that ends in these records; 0 if none."""
    begun = [event.step for event in events_of(StepBegan, records)]
    step_ids = [step.id for step in active.exercise.steps]
    return step_ids.index(begun[0]) if begun and begun[0] in step_ids else 0


def _diagnose(
    active: Attempt, step: Step, window: Window, variables: Variables, console: Console
) -> Obstacle:
    commands = split_commands(step.do, variables)
    if step.track:
        cause = Text("blocked.code", {"track": step.track})
        is_new = not Path(f"{step.track}.py").exists()
        return Obstacle(cause, commands if is_new else commands[-1:])
    if step.is_exhibit:
        return Obstacle(Text("blocked.remaining"), commands)
    if window.rebuilding:
        return Obstacle(Text("blocked.interrupted"))
    lab_is_up = has_lab(active, console)
    if step.starts_lab and not events_of(LabOpened, window.records):
        return _not_started_obstacle(commands, window, lab_is_up=lab_is_up)
    if not lab_is_up:
        return Obstacle(Text("blocked.no-lab"))
    has_acted = any(map(is_action, window.records))
    if step.limit and has_acted and _timed_out(window.lab_records):
        return Obstacle(Text("blocked.time"))
    if step.started_sids and len(window.cluster.peers) < len(step.started_sids):
        sizes = {"has": len(window.cluster.peers), "needs": len(step.started_sids)}
        return Obstacle(Text("blocked.size", sizes))
    remaining, unexpected = progress(commands, window.records)
    setup_commands = split_commands(active.exercise.setup_commands(step), variables)
    if down_sids := _unplanned_down_nodes(window, [*setup_commands, *commands]):
        start = ("labctl", "start", *map(str, down_sids))
        only_stops = all(action.verb in _stop_commands() for action in unexpected)
        repair = [start, *remaining] if remaining and only_stops else []
        return Obstacle(Text("blocked.down", {"nodes": down_sids}), repair)
    if not step.starts_lab and _changed_between_steps(window.lab_records):
        return Obstacle(Text("blocked.early"))
    if not remaining and (fault := _unfired_fault(window.records)):
        return Obstacle(Text("blocked.unfired", fault._asdict()))
    if not remaining:  # this step is complete: check the earlier ones
        overall_progress = progress([*setup_commands, *commands], window.lab_records)
        if not overall_progress.remaining:
            unexpected = overall_progress.unexpected
    changes = [action for action in unexpected if action.verb not in ("get", "sync")]
    changes = _without_stray_writes(step, changes, [*setup_commands, *commands])
    return _deviation(remaining, unexpected, changes)


def _without_stray_writes(
    step: Step, actions: list[Action], commands: Sequence[Command]
) -> list[Action]:
    """Drop the writes to other paths than the commands', which a scenario allows."""
    if not step.has_scenario:
        return actions
    planned = [action for command in commands for action in actions_of(command)]
    own_paths = tuple(f"{action.path}/" for action in planned if action.path)
    return [
        action
        for action in actions
        if not action.path or f"{action.path}/".startswith(own_paths)
    ]


def _not_started_obstacle(
    commands: Sequence[Command], window: Window, *, lab_is_up: bool
) -> Obstacle:
    rest = [command for command in commands if shell_invocation(command).name != "down"]
    if not lab_is_up:
        files = any("config" in shell_invocation(line).given for line in commands)
        return Obstacle(Text("blocked.files" if files else "blocked.remaining"), rest)
    was_used = any(map(is_action, window.records))
    return Obstacle(Text("blocked.old-lab"), () if was_used else [_DOWN_COMMAND, *rest])


def _timed_out(records: Sequence[Record]) -> bool:
    """Whether a server timed out on held messages, or a background client quit."""
    saw_hold = expired = False
    client_exit_ms = float("inf")
    for record in records:
        match record.event:
            case FaultSet(kind="hold"):
                saw_hold = True
            case VerbGiven(args=args) if "is_async" in invocation_of(args).given:
                client_exit_ms = record.at_ms + _client_lifetime_ms(args)
                expired = False  # only the latest client matters
            case LeaderLost(why="silent") | LearnerLost(why="silent") if saw_hold:
                return True
            case SessionExpired() if record.at_ms > client_exit_ms:
                expired = True
    return expired


def _client_lifetime_ms(args: Sequence[str]) -> float:
    """Return how long the client of a `do --async` keeps its session."""
    values = invocation_of(args).values
    return parse_duration_ms(values.get("hold") or values.get("session_timeout"))


def _unfired_fault(records: Sequence[Record]) -> FaultSet | None:
    """Return a fault that should have dropped a client message but never fired."""
    fired = {loss.fault for loss in events_of(RequestLost, records)}
    fired |= {loss.fault for loss in events_of(ReplyLost, records)}
    for fault in events_of(FaultSet, records):
        if fault.kind in ("lose-request", "lose-reply") and fault.fault not in fired:
            return fault
    return None


def _changed_between_steps(lab_records: Sequence[Record]) -> bool:
    """Whether the lab was changed between the end of a step and `ex next`."""
    kinds = [
        type(record.event)
        for record in reversed(lab_records)
        if isinstance(record.event, StepDone | StepBegan | VerbGiven)
    ]
    if StepDone not in kinds or StepBegan not in kinds:
        return False
    return VerbGiven in kinds[kinds.index(StepBegan) : kinds.index(StepDone)]


def _unplanned_down_nodes(
    window: Window, commands: Sequence[Command]
) -> tuple[int, ...]:
    """Return the nodes that are down although none of these commands stops them."""
    planned_targets = [
        target
        for invocation in map(shell_invocation, commands)
        if invocation.name in _stop_commands()
        for target in invocation.arguments
    ]
    planned_sids = named_ids(planned_targets)
    stopped: set[int] = set()
    leader: int | None = None
    for record in window.lab_records:
        match record.event:
            case LeaderEstablished():
                leader = record.node
            case VerbGiven(verb=verb, args=args, nodes=nodes) if (
                verb in _stop_commands()
            ):
                if set(invocation_of(args).arguments) <= set(planned_targets):
                    stopped -= set(nodes)
                else:
                    stopped |= set(nodes) - planned_sids
                if "leader" in planned_targets and leader in nodes:
                    stopped.discard(leader)
            case NodeEnded(sid, how, outside) if outside or how == "died":
                stopped.add(sid)
            case _:
                pass
    peers = window.cluster.peers
    return tuple(sid for sid, peer in peers.items() if sid in stopped and not peer.up)


def _deviation(
    remaining: Sequence[Command], unexpected: Sequence[Action], changes: list[Action]
) -> Obstacle:
    if not remaining:
        if changes:
            return Obstacle(Text("blocked.extra", {"command": str(changes[0])}))
        return Obstacle(Text("blocked.outcome"))
    command = next(filter(actions_of, remaining))
    expected = actions_of(command)[0]
    for action in unexpected:
        if action.verb == expected.verb and action.values != expected.values:
            cause = Text("blocked.values", {"used": str(action), "own": str(expected)})
            return Obstacle(cause, remaining if changes in ([], [action]) else ())
    if changes:
        return Obstacle(Text("blocked.skipped", {"command": join_command(command)}))
    return Obstacle(Text("blocked.remaining"), remaining)


def _stop_commands() -> set[str]:
    return names_of(lambda command: command.stops_nodes)
