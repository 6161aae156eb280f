"""`labctl compare`: one script against a Python, a Java and a mixed ensemble."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from secrets import token_hex
from typing import NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.json_console import JsonConsole
from labctl.base.console.results import Json, Result
from labctl.base.console.theme import Mark
from labctl.base.errors import ASKED_FALSE, DONE, USAGE, LabError, root_cause_text
from labctl.base.i18n.decoding import decode_text
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.inputs import read_limited
from labctl.core.clients.client import Client
from labctl.core.clients.endpoints import client_session, nodes_by_port, with_timeout
from labctl.core.clients.execute import ERROR_NAMES, execute_command
from labctl.core.clients.grammar import Command, parse_command
from labctl.core.clients.history import EVENT_NAMES, Call, Event
from labctl.core.clients.steps import run_in_steps
from labctl.core.config.topology import JAVA, LabSpec, free_base_port
from labctl.core.files.lock import locked
from labctl.core.lab.open_lab import OpenLab
from labctl.core.operations.rollback import kill_nodes
from labctl.core.operations.up import up
from labctl.core.runtimes.java.choice import parse
from labctl.core.runtimes.java.distribution import is_image, locate
from node.zxid import counter_of

_PORT = 21_010  # clear of the ports of `play`
_SCRIPT_BYTES_MAX = 16 << 20
_SESSION_TIMEOUT_MS = 40_000
KINDS = ANSWER, EVENTS, TREE = "answer", "events", "tree"

Script = Mapping[str, Command]  # by "LINE NUMBER: TEXT"
Outcome = dict[tuple[str, str], str]  # kind and place -> what was seen there


class Difference(NamedTuple):
    """One result on which the compared ensembles disagree."""

    kind: str
    place: str
    seen: Mapping[str, str | None]  # by ensemble


def compare(
    path: Path, impl: str, base_port: int | None, console: Console, *, strict: bool
) -> "Comparison":
    """Run the script on each of the three ensembles."""
    script = read_script(path)
    choice = parse(impl)
    if choice.nodes or choice.impl != JAVA:
        raise LabError.of("compare.form", USAGE, word=impl)
    name = locate(choice.distribution)
    runtime = "docker" if is_image(name) else "process"
    spec = LabSpec(runtime=runtime, base_port=base_port or free_base_port(first=_PORT))
    # n2 leads and the client talks to n1: in the mixed one each write passes both.
    layouts = {"python": "python", "java": f"java:{name}", "mixed": f"2=java:{name}"}
    outcomes = {}
    console.heading(Text("compare.heading", {"path": path}))
    for ensemble, impl_option in layouts.items():
        console.field(ensemble, Text(f"compare.{ensemble}"))
        with _temporary_lab(spec._replace(impl=(impl_option,))) as lab:
            outcomes[ensemble] = clock.run(_run_script(lab, script, strict=strict))
    return Comparison(outcomes)


def read_script(path: Path) -> Script:
    """Parse a script of `labctl sh` commands; an error names its line."""
    try:
        data = read_limited(path, _SCRIPT_BYTES_MAX, "compare.shorten")
    except (OSError, ValueError) as error:
        raise LabError.of(
            "compare.unreadable", USAGE, path=path, why=root_cause_text(error)
        ) from None
    script = {}
    for number, line in enumerate(map(str.strip, decode_text(data).splitlines()), 1):
        if not line or line.startswith("#"):
            continue
        try:
            command = parse_command(line)
        except LabError as error:
            params = {"path": f"{path}:{number}", "why": error.message}
            message = Text("compare.unreadable", params)
            raise LabError(message, error.hint, USAGE) from None
        script[f"{number}: {line}"] = command
    if not script:
        raise LabError.of("compare.empty", USAGE, hint="data.grammar", path=path)
    return script


def differences(outcomes: Mapping[str, Outcome]) -> Iterator[Difference]:
    """Yield each result that differs, or is missing, between the ensembles."""
    for key in dict.fromkeys(key for outcome in outcomes.values() for key in outcome):
        seen = {ensemble: outcome.get(key) for ensemble, outcome in outcomes.items()}
        if len(set(seen.values())) > 1:
            yield Difference(*key, seen)


@dataclass
class Comparison(Result):
    """The result of `labctl compare`: each ensemble's responses to the script."""

    outcomes: Mapping[str, Outcome]

    @property
    def counts(self) -> dict[str, int]:
        """The number of compared results of each kind."""
        keys = {key for outcome in self.outcomes.values() for key in outcome}
        return {kind: sum(key[0] == kind for key in keys) for kind in KINDS}

    @property
    def code(self) -> int:
        """The exit code: 1 if the ensembles' responses differ."""
        return ASKED_FALSE if any(differences(self.outcomes)) else DONE

    def show(self, console: Console) -> None:
        """Print the differences and how much was compared."""
        mismatches = list(differences(self.outcomes))
        console.gap()
        for kind, place, seen in mismatches:
            console.item(Mark.BAD, Text(f"compare.{kind}", {"place": place}))
            with console.indented():
                for ensemble, text in seen.items():
                    console.field(ensemble, text or "-")
        key = "compare.differ" if mismatches else "compare.same"
        params = {**self.counts, "count": len(mismatches)}
        console.result(Mark.of(not mismatches), Text(key, params))

    def document(self, console: Console) -> Json:
        """Return the differences between the ensembles as JSON."""
        rows = [difference._asdict() for difference in differences(self.outcomes)]
        return {"compared": self.counts, "differences": rows}


@contextmanager
def _temporary_lab(spec: LabSpec) -> Iterator[OpenLab]:
    silent = JsonConsole("en")  # it collects the text, and no document follows
    lab, _ = up(f"compare-{token_hex(3)}", spec, silent, together=False, sure=True)
    try:
        yield lab
    finally:
        with locked(lab.folder, "down"):
            kill_nodes(lab, lab.topology.sids)
            lab.remove()


async def _run_script(lab: OpenLab, script: Script, *, strict: bool) -> Outcome:
    outcome: Outcome = {}
    events: list[Event] = []
    nodes = nodes_by_port(lab)
    async with client_session(lab, [1], _SESSION_TIMEOUT_MS) as client:
        client.on_event = events.append
        for place, command in script.items():
            try:
                answer = await run_in_steps(
                    command,
                    lambda step: with_timeout(
                        execute_command(client, step, nodes), [1]
                    ),
                )
                outcome[ANSWER, place] = _describe_reply(answer.call, strict=strict)
            except LabError:
                outcome[ANSWER, place] = "CONNECTION_LOSS"
            # The command's events arrive before this reply.
            await with_timeout(client.call("sync", "/"), [1])
            if events:
                outcome[EVENTS, place] = _describe_events(events, strict=strict)
                events.clear()
        for sid in lab.topology.sids:  # while the script's ephemerals are alive
            async with client_session(lab, [sid], _SESSION_TIMEOUT_MS) as reader:
                outcome |= await _read_tree(reader, sid)
    return outcome


async def _read_tree(client: Client, sid: int) -> Outcome:
    await with_timeout(client.call("sync", "/"), [sid])
    outcome: Outcome = {}
    paths = ["/"]
    while paths:
        path = paths.pop()
        znode = await with_timeout(client.call("get", path), [sid])
        outcome[TREE, f"n{sid} {path}"] = _describe_reply(znode, strict=False)
        children = await with_timeout(client.call("children", path), [sid])
        paths += [f"{path.rstrip('/')}/{name}" for name in sorted(children.names)]
    return outcome


def _describe_reply(call: Call, *, strict: bool) -> str:
    """Describe a reply without run-specific values: times, session ids, the epoch."""
    parts = [ERROR_NAMES.get(call.err, str(call.err))]
    if call.value:
        parts.append(repr(call.value))
    if call.names:
        parts.append(repr([*call.names] if strict else sorted(call.names)))
    if call.stat is not None:
        for name, value in call.stat._asdict().items():
            if name != "owner":
                parts.append(f"{name}={counter_of(value) if 'zxid' in name else value}")
        parts += ["ephemeral"] if call.stat.owner else []
    return " ".join(parts)


def _describe_events(watch_events: Sequence[Event], *, strict: bool) -> str:
    def describe(event: Event) -> str:
        zxid = counter_of(event.zxid) if event.zxid > 0 else event.zxid
        description = f"{EVENT_NAMES.get(event.kind, event.kind)} {event.path}"
        return f"{description} zxid={zxid}" if strict else description

    return ", ".join(map(describe, watch_events))
