"""`Lab`: the commands of labctl for notebooks, scripts and tests.

The commands run in another process (`labctl.api.host`), so a program may have its own
`node` module and may use labs from several threads.
"""

import json
import os
from collections.abc import Callable, Collection, Mapping, Sequence
from functools import partial
from secrets import token_hex
from typing import Any, Self, TypeVar, Unpack, cast

from labctl.api.connection import Host, SwitchedOff
from labctl.api.fault import Fault, Selection, client_name, is_client, warn_of_unfired
from labctl.api.program import LabCommands, Program, poll
from labctl.base.console.results import Status
from labctl.base.console.values import Change, Explanation, Output, Reply
from labctl.base.errors import NO_MATCH, USAGE, LabError
from labctl.base.i18n.text import ENGLISH

T = TypeVar("T")
Node = int | str  # an id, or a role such as "leader" and "follower:1"
Nodes = Node | Collection[Node]  # one node, or a list, tuple or set of them
Client = int | str  # a session id, "owner:/path" or "clients"
Settings = Mapping[str, int | str]

_PER_NODE = (
    "dataDir",
    "clientPort",
    "clientPortAddress",
    "admin",
    "server",
    "quorumlab",
)


class Lab:
    """A temporary lab, from `with` (or `open`) until the end of the block (`close`).

    Methods print nothing, and return once the ensemble has settled; with `wait=False`
    they return before that. A command that fails raises `LabError`, whose `code` is the
    exit code of the command line.
    """

    def __init__(
        self,
        nodes: int = 3,
        runtime: str = "sim",
        *,
        settings: Settings | None = None,
        **options: object,
    ) -> None:
        """Take the options of `labctl up`, such as `seed=7` and `observers=1`.

        `settings` are lines of every zoo.cfg, as `{"syncLimit": 5}`.
        """
        self._settings = {key: str(value) for key, value in (settings or {}).items()}
        if refused := [key for key in self._settings if key.split(".")[0] in _PER_NODE]:
            raise LabError.of("setting.own", USAGE, keys=", ".join(refused))
        if nodes == 1:  # a quorum of one, where ZooKeeper would run standalone
            self._settings.setdefault("standaloneEnabled", "false")
        self._options: dict[str, Any] = {"nodes": nodes, "runtime": runtime, **options}
        self._name = f"test-{token_hex(3)}"  # it names the containers, too
        self._host: Host | None = None
        self._client_faults: list[Fault] = []
        self._language = ENGLISH

    def open(self) -> Self:
        """Start the servers; all of them serve when this returns."""
        if self._host is None:
            try:
                self._start()
            except BaseException:
                self.close()
                raise
        return self

    def close(self) -> None:
        """Stop the servers and delete their data; warn of faults that never fired."""
        faults, self._client_faults = self._client_faults, []
        try:
            warn_of_unfired(faults)
        finally:
            host, self._host = self._host, None
            if host is not None:
                self._release_host(host)

    def __enter__(self) -> Self:
        return self.open()

    def __exit__(self, *_: object) -> None:
        self.close()

    def run(self, command: str, *args: object, **options: Any) -> Output:
        """Run any command: `run("pause", 2, for_="8s")` is `pause 2 --for 8s`."""
        return self._execute(_command_line(command, args, options))[0]

    def json(self, command: str, *args: object, **options: Any) -> Any:
        """Run any command with `--json`, and return the parsed document."""
        line = _command_line(command, args, {**options, "json": True})
        return json.loads(self._execute(line, echo=False)[0].text)

    def status(self, *nodes: Nodes) -> Status:
        """Return the state of the ensemble, and of these nodes or all of them."""
        line = _command_line("status", nodes, {})
        status: Status = self._execute(line, echo=False, exclusive=False)[0].value
        return status

    @property
    def leader(self) -> int:
        """The id of the node that leads a majority; 0 if none does.

        If a server has id 0, use `status().leader`, which is None without a leader.
        """
        return self.status().leader or 0

    @property
    def connection(self) -> str:
        """The connection string for clients; a simulated lab has no real ports."""
        return self.status().connection

    def connection_to(self, *nodes: Nodes) -> str:
        """Return a connection string for these nodes only."""
        return ",".join(node.client for node in self.status(*nodes).nodes.values())

    def do(self, *requests: str, node: Node | None = None) -> list[Reply]:
        """Send requests such as `"create /a 1"` in one session."""
        return list(self.run("do", *requests, node=node).value)

    def why(self, *nodes: Nodes) -> Explanation:
        """Explain the state of these nodes, or of the lab."""
        return cast(Explanation, self.run("why", *nodes))

    def start_program(
        self, name: str, command: str | Sequence[object], *, wait: bool = True
    ) -> Program:
        """Start a program as `labctl run` does, and wait until it has a session.

        In the command, `{connect}` stands for its connection string.
        """
        __tracebackhide__ = True
        if "," in name:
            raise LabError.of("program.name", USAGE, name=name)
        self._execute(_command_line("run", [name, command], {}), wait=wait)
        commands = LabCommands(self.status, self._change, self._inject, self._poll)
        return Program(commands, name, self._request("location"), self._language)

    def kill(self, *nodes: Nodes, wait: bool = True) -> Change:
        """Kill nodes with SIGKILL."""
        return self._change("kill", *nodes, wait=wait)

    def crash(self, *nodes: Nodes, wait: bool = True) -> Change:
        """Cut the power to nodes: they lose what they have not synced."""
        return self._change("crash", *nodes, wait=wait)

    def stop(self, *nodes: Nodes, wait: bool = True) -> Change:
        """Stop nodes with SIGTERM."""
        return self._change("stop", *nodes, wait=wait)

    def start(self, *nodes: Nodes, wait: bool = True) -> Change:
        """Start nodes; by default, all that are down."""
        together = self._options.get("together")
        return self._change("start", *(nodes or ["down"]), wait=wait, together=together)

    def restart(self, *nodes: Nodes, wait: bool = True) -> Change:
        """Stop nodes and start them again."""
        return self._change("restart", *nodes, wait=wait)

    def pause(self, *nodes: Nodes, wait: bool = True) -> Fault:
        """Pause nodes: they are silent, and their connections stay open."""
        return self._inject("pause", *nodes, wait=wait)

    def resume(self, *nodes: Nodes, wait: bool = True) -> Change:
        """Resume paused nodes."""
        return self._change("resume", *nodes, wait=wait)

    def partition(self, groups: str, *, wait: bool = True) -> Fault:
        """Split the network into groups: `"leader / rest"`, `"1,2 / 3"`."""
        return self._inject("partition", groups, wait=wait)

    def cut(self, links: str, *, wait: bool = True) -> Fault:
        """Cut links: `"1-2"`, or one direction, `"leader->*"`."""
        return self._inject("cut", links, wait=wait)

    def expire(self, client: Client = "clients") -> Fault:
        """End sessions now: their ephemeral znodes are gone when this returns."""
        return self._inject("expire", client_name(client))

    def disconnect(self, client: Client = "clients") -> Fault:
        """Drop connections once; their sessions live on."""
        return self._inject("disconnect", client_name(client))

    def isolate(self, client: Client = "clients", *, wait: bool = True) -> Fault:
        """Let nothing pass between clients and any server, until healed."""
        if not is_client(client):  # `cut` would take it for a link
            raise LabError.of("client.unknown", USAGE, target=client)
        return self._inject("cut", client_name(client), wait=wait)

    def lose_request(
        self, client: Client = "clients", **selection: Unpack[Selection]
    ) -> Fault:
        """Drop the connection before a matching request (default: a write) arrives."""
        return self._inject("cut", client_name(client), lose="request", **selection)

    def lose_reply(
        self, client: Client = "clients", **selection: Unpack[Selection]
    ) -> Fault:
        """Run a matching request (default: a write); disconnect before the reply."""
        return self._inject("cut", client_name(client), lose="reply", **selection)

    def delay(
        self,
        target: Client,
        latency: str,
        *,
        messages: str | None = None,
        **selection: Unpack[Selection],
    ) -> Fault:
        """Delay a link's messages, or a client's requests, replies or events."""
        return self._inject(
            "delay", client_name(target), latency, messages=messages, **selection
        )

    def hold(
        self,
        target: Client,
        *,
        messages: str | None = None,
        **selection: Unpack[Selection],
    ) -> Fault:
        """Hold messages until healed; on a link, `messages` is the type to start at."""
        if is_client(target):
            return self._inject(
                "hold", client_name(target), messages=messages, **selection
            )
        return self._inject("hold", client_name(target), from_=messages, **selection)

    def heal(self, fault: str = "all", *, wait: bool = True) -> Change:
        """Remove one fault by its id, or all of them."""
        return self._change("heal", fault, wait=wait)

    def wait(self, condition: str, timeout_s: float = 30.0) -> Change:
        """Wait for `"quorum"`, `"synced"`, `"n2=FOLLOWING"`, or a time: `"5s"`."""
        line = _command_line("wait", [condition], {"timeout": timeout_s})
        return cast(Change, self._execute(line, exclusive=False)[0])

    def undo(self, count: int = 1) -> Change:
        """Take back the last commands of a simulated lab."""
        return cast(Change, self.run("undo", count))

    def _repr_svg_(self) -> str | None:
        """Return the picture that Jupyter shows."""
        if self._host is None:
            return None
        return self._execute(["export", "--format=svg"], echo=False)[0].text

    def _start(self) -> None:
        self._host = Host(self._options["runtime"])
        self._bring_up(ENGLISH, "utf-8")

    def _bring_up(self, language: str, encoding: str) -> None:
        self._language = language
        up = _command_line("up", (), {"yes": True, **self._options})
        self._execute(self._request("prepare", up, self._settings, language, encoding))

    def _release_host(self, host: Host) -> None:
        host.close(timeout_s=60)  # it removes its labs

    def _echo(self, text: str) -> None:
        """Hook that receives a command's output; subclasses may display it."""

    def _poll(self, probe: Callable[[], T], timeout_s: float) -> T:
        __tracebackhide__ = True
        return poll(probe, timeout_s)

    def _change(
        self, command: str, *args: object, wait: bool, **options: object
    ) -> Change:
        line = _command_line(command, args, options)
        return cast(Change, self._execute(line, wait=wait)[0])

    def _inject(
        self, command: str, *args: Nodes, wait: bool = True, **options: object
    ) -> Fault:
        output, fault_id = self._execute(
            _command_line(command, args, options), wait=wait
        )
        change = cast(Change, output)
        words = _positional_args(args)
        description = " ".join([command, *words, *_option_args(options)])
        if not fault_id or not is_client(words[0]):  # it has taken effect
            return Fault(fault_id, description, change, self._heal_if_active)
        has_fired = partial(self._request, "has_fired")
        fault = Fault(fault_id, description, change, self._heal_if_active, has_fired)
        self._client_faults.append(fault)
        return fault

    def _heal_if_active(self, fault_id: str) -> None:
        if self._host is None or fault_id not in self.status().faults:
            return
        try:
            self.heal(fault_id)
        except LabError as error:
            if error.code != NO_MATCH:  # NO_MATCH: it has just ended by itself
                raise

    def _execute(
        self, args: list[str], *, echo: bool = True, **options: bool
    ) -> tuple[Output, str]:
        """Run a command line; return its output and the id of the fault it has set."""
        __tracebackhide__ = True  # pytest then points at the caller
        output, fault_id, error = self._request("run", args, {**os.environ}, **options)
        if echo:
            self._echo(output.text)
        if error:
            raise error
        return output, fault_id

    def _request(self, method: str, *args: object, **options: bool) -> Any:
        if self._host is None:
            raise LabError.of("api.closed", USAGE)
        try:
            return self._host.request(self._name, method, *args, **options)
        except KeyboardInterrupt:  # the command goes on, and would block all others
            self._client_faults.clear()
            self.close()
            raise


def _command_line(
    command: str, args: Sequence[object], options: dict[str, Any]
) -> list[str]:
    words = _positional_args(args)
    if command == "heal" and "--all" in words:  # no fault or link is spelled like that
        words.remove("--all")
        options = {**options, "all": True}
    return [*command.split(), *_option_args(options), "--", *words]


def _positional_args(args: Sequence[object]) -> list[str]:
    """Return arguments as words; a collection gives one word for each of its items."""
    words: list[str] = []
    for arg in args:
        if isinstance(arg, Collection) and not isinstance(arg, str | bytes):
            words += map(str, arg)
        else:
            words.append(str(arg))
    return words


def _option_args(options: dict[str, Any]) -> list[str]:
    """Return keyword arguments as options; None leaves an option out."""
    flags: list[str] = []
    for name, value in options.items():
        flag = f"--{name.rstrip('_').replace('_', '-')}"
        if value is True:
            flags.append(flag)
        elif value is False:
            flags.append(SwitchedOff(flag))
        elif isinstance(value, list):  # the option is repeated
            flags += [f"{flag}={item}" for item in value]
        elif isinstance(value, tuple):  # the option takes several values
            flags += [flag, *map(str, value)]
        elif value is not None:
            flags.append(f"{flag}={value}")
    return flags
