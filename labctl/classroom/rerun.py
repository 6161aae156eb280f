"""`grade --rerun`: replay a recording's commands, and grade the result.

A recording can be forged, but the outcome of replaying its commands in the
simulator from a fresh seed cannot. Only the lab's own verbs are recognised here,
each with its target nodes, so untrusted text never reaches a shell or the file
system.
"""

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import Any, NamedTuple

from labctl.classroom.exercise import Exercise
from labctl.classroom.journal import is_note
from labctl.classroom.marking import Marks, mark, replayed
from labctl.classroom.stage import Stage
from labctl.clients.grammar import understand
from labctl.errors import LabError
from labctl.lab.durations import span_ms
from labctl.lab.simulation import TYPING_S
from labctl.lab.topology import TICK_MS
from labctl.story.lab_events import (
    ClientDid,
    FaultHealed,
    FaultSet,
    NodeWiped,
    VerbGiven,
)
from labctl.story.world import LabWorld
from labctl.words.phrase import Phrase
from node.events import NodeStarted, Record

COMMANDS_MAX = 200
NODES_MAX = 9
GAP_MS_MAX = 60_000  # of virtual time between two commands
WHOLE_MS_MAX = 600_000  # of virtual time in all of these together
_TYPING_MS = int(TYPING_S * 1000)  # that `wait` takes beyond what it is asked for
_MOVES = ("kill", "stop", "start", "restart", "pause", "resume", "crash", "remove")
_FLAGS = ("--together", "--dynamic", "--observer", "--patient", "--torn-tail")
_LINKS = ("partition", "cut", "hold", "delay")
_IMPLIED = ("chaos", "wipe", "disk", "clock")  # by the verbs and events that follow
_UNREPEATABLE = ("ex", "recipe")
_SPOILT_VERSION = 2**31 - 2  # no node is as old: what was refused is refused again


class Act(NamedTuple):
    """One command as the recording has it, or what the student did in the exercise."""

    at_ms: float
    words: tuple[str, ...]  # () if the student did not act on the lab
    nodes: tuple[int, ...]  # its targets
    world: LabWorld  # as it was recorded then
    event: Any = None  # of the exercise


class Pace(NamedTuple):
    """How fast commands follow one another."""

    scale: float  # virtual time of a recorded millisecond
    gap_ms_max: int  # of virtual time; 0: as soon as the last has settled


class Rerun(NamedTuple):
    """The marks of the second run, and where it stopped if it ended early."""

    marks: Marks
    stopped: Phrase | None


def repeatable(exercise: Exercise) -> bool:
    """Return whether a recording of this exercise says all that was done.

    A recipe's clients are not lab verbs, and exhibits were produced beforehand.
    """
    commands = [command for step in exercise.steps for command in step.solution]
    typed = all(command.split()[1] not in _UNREPEATABLE for command in commands)
    return typed and not exercise.files and "sim" in exercise.runtimes


def rerun(
    exercise: Exercise, records: Sequence[Record], seed: int, fresh: int
) -> Rerun:
    """Replay the recording's commands; `seed` is the student's, `fresh` is new.

    First at their original pace, measured in server ticks, then each as soon as the
    last has settled: on a busy machine a real lab takes seconds where a simulated one
    takes none. A result from either run counts.
    """
    runs = []
    for gap_ms_max in (GAP_MS_MAX, 0):
        pace = Pace(_scale(records), gap_ms_max)
        stopped = None
        with Stage(fresh) as lab:
            try:
                _perform(lab, list(commands_in(records)), pace)
            except LabError as error:
                stopped = error.message
            except (ArithmeticError, LookupError, TypeError, ValueError):
                stopped = Phrase("rerun.senseless")
            runs.append(Rerun(mark(exercise, lab.records, seed), stopped))
        if runs[-1].marks.score == runs[-1].marks.most:
            break
    return max(runs, key=lambda run: run.marks.score)


def confirmed(first: Marks, second: Marks) -> Marks:
    """Return the recording's marks, each worth no more than the rerun shows."""
    words = {True: "passed", False: "failed", None: "unreached"}
    both = tuple(
        one._replace(
            passed=again.passed if one.passed else one.passed,
            score=min(one.score, again.score),
            rerun=words[again.passed],
            recorded=words[one.passed],
        )
        for one, again in zip(first.marks, second.marks, strict=True)
    )
    return first._replace(marks=both)


def commands_in(records: Sequence[Record]) -> Iterator[Act]:
    """Yield the recorded actions in order, as lab commands."""
    typed: list[tuple[str, str]] = []  # what `do` was told, its answer outstanding
    asked: set[int] = set()  # nodes that one `call` has asked
    before: tuple[str, ...] = ()
    for world, record, _ in replayed(records):
        event = record.event
        blank = Act(record.at_ms, (), (), world)
        if is_note(record):
            yield blank._replace(event=event)
        elif isinstance(event, ClientDid):
            if event.client == "call":
                call = ("call", _line(event))
                if call != before or event.node in asked:
                    asked = set()
                    yield blank._replace(words=call)
                asked = asked | {event.node}
                before = call
            elif (event.op, event.path) in typed:
                typed.remove((event.op, event.path))
            elif event.client in ("do", "sh"):
                nodes = (event.node,) if event.node else ()
                yield blank._replace(words=("do", _line(event)), nodes=nodes)
        elif words := _words(event, world):
            if words[0] == "do":
                command = understand(words[-1])
                typed.append((command.kind, command.path))
            nodes = getattr(event, "nodes", ()) or (getattr(event, "sid", 0),)
            yield blank._replace(words=words, nodes=tuple(n for n in nodes if n))
        if is_note(record) or isinstance(event, VerbGiven):
            before = ()


def _words(event: Any, world: LabWorld) -> tuple[str, ...]:
    """The command behind an event of the lab; () if there is none."""
    match event:
        case VerbGiven(verb="up", words=words):
            voters = sum(peer.voter for peer in world.peers.values())
            observers = len(world.peers) - voters
            if not 0 < len(world.peers) <= NODES_MAX:
                raise ValueError(len(world.peers))
            shape = ("--nodes", str(voters), "--observers", str(observers))
            return ("up", *shape, *_flags(words))
        case VerbGiven(verb=verb, words=words) if verb in (*_MOVES, "add"):
            return (verb, *_flags(words))
        case VerbGiven(
            verb="do" | "reconfig" | "step" | "deliver" as verb, words=words
        ):
            return (verb, *words)
        case VerbGiven(verb=verb, words=words) if _on_links(verb, words):
            line = re.sub(r"(\d)-(\d)", r"\1<->\2", " ".join(words))
            return (verb, *line.replace("--lose", "--out-of-model --lose").split())
        case VerbGiven(verb="heal", words=words):
            return ("heal", words[0] if len(words) == 1 else "--all")
        case FaultHealed(fault, "time-up"):  # of a pause; the others have their --for
            return ("heal", fault)
        case FaultSet(kind="disk" | "clock" as kind, detail=detail, for_ms=for_ms):
            how = detail.replace(" ms", "ms").replace(" s", "s").replace(" ", "=")
            limit = ("--for", f"{for_ms}ms") if for_ms else ()
            return (kind, f"--{how}" if kind == "disk" else how, *limit)
        case NodeWiped(_, what):
            return ("wipe", "--what", what, "--out-of-model")
        case VerbGiven(verb=verb) if verb not in _IMPLIED:
            return (verb,)
        case _:
            return ()


def _on_links(verb: str, words: Sequence[str]) -> bool:
    return verb in _LINKS or (verb == "heal" and "-" in "".join(words))


def _flags(words: Sequence[str]) -> tuple[str, ...]:
    return tuple(flag for flag in _FLAGS if flag in words)


def _line(did: ClientDid) -> str:
    """Reconstruct a client's command from what it did."""
    verb = "ls" if did.op == "children" else did.op
    if did.op not in ("create", "set"):
        return f"{verb} {_quoted(did.path)}"
    version = f" {_SPOILT_VERSION}" if did.result == "BAD_VERSION" else ""
    return f"{verb} {_quoted(did.path)} {_quoted(did.value)}{version}"


def _quoted(word: str) -> str:
    return "'" + word.replace("'", "") + "'"


# --- doing it again -----------------------------------------------------------------


def _perform(lab: Stage, script: Sequence[Act], pace: Pace) -> None:
    left_ms = WHOLE_MS_MAX
    then_ms = began_ms = 0.0  # when the last command was given: recorded, and now
    acts = 0
    for one in script:
        if one.event is not None:
            lab.note(one.event)
            continue
        acts += 1
        if acts > COMMANDS_MAX:
            raise ValueError(acts)
        if acts > 1:
            gap_ms = (one.at_ms - then_ms) * pace.scale
            due_ms = began_ms + min(gap_ms, pace.gap_ms_max)
            if (wait_ms := min(int(due_ms - lab.now_ms), left_ms)) > _TYPING_MS:
                lab.act(["wait", f"{wait_ms - _TYPING_MS}ms"])
                left_ms -= wait_ms
        then_ms = one.at_ms
        began_ms = lab.now_ms
        error = lab.act(_scaled(_translated(one, lab), pace.scale)).error
        if error and error.message.key == "target.unknown-id":
            raise error


def _scale(records: Sequence[Record]) -> float:
    """Return how long a recorded millisecond lasts in the rerun, by their ticks."""
    for record in records:
        if isinstance(record.event, NodeStarted):
            return TICK_MS / max(1, record.event.tick_ms)
    return 1.0


def _scaled(words: Sequence[str], scale: float) -> list[str]:
    """Return the words with the durations of a `do` scaled to this pace."""
    spans = ("--session-timeout", "--hold", "--for")
    return [
        f"{span_ms(word) * scale:.0f}ms" if option in spans else word
        for option, word in pairwise(["", *words])
    ]


def _translated(one: Act, lab: Stage) -> list[str]:
    """Retarget the command at the nodes that now have the same roles.

    Another seed may elect another node, and a command aimed at the old leader must go
    to the new one.
    """
    verb, *words = one.words
    there = one.world.leader()
    here = lab.leader
    swap = {there.sid: here, here: there.sid} if there and here else {}
    nodes = [str(swap.get(sid, sid)) for sid in one.nodes]
    if verb in (*_MOVES, "wipe", "disk", "clock"):
        return [verb, *nodes, *words]
    if verb == "add":  # a newcomer had no role
        return [verb, *map(str, one.nodes), *words]
    if _on_links(verb, words) or verb == "reconfig":
        return [
            word if option == "--count" else _swapped(word, swap)
            for option, word in pairwise(["", *one.words])
        ]
    if verb == "do":
        *options, line = words
        while "--node" in options:
            at = options.index("--node")
            del options[at : at + 2]
        return [verb, *(("--node", nodes[0]) if nodes else ()), *options, line]
    return [verb, *words]


def _swapped(word: str, swap: dict[int, int]) -> str:
    if word.endswith("s"):  # a span of time
        return word
    return re.sub(r"\d+", lambda sid: str(swap.get(int(sid[0]), sid[0])), word)
