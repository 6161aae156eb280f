"""`ZooKeeperLab`: an ensemble that a test has to itself, and may break.

Its methods match the commands of `labctl` and name nodes the same way. Each returns
once the ensemble has settled. Their narration goes to standard output, so pytest shows
it when a test fails.

The lab is in a process of its own: a program under test may have a `node.py`.
"""

import os
from collections.abc import Mapping
from importlib.util import find_spec
from pathlib import Path
from tempfile import mkdtemp
from typing import TYPE_CHECKING, Any, Self, Unpack

from labctl.api.fault import Fault, Selection, client_name, is_client, warn_of_unfired
from labctl.errors import CONFLICT, USAGE, LabError
from labctl.i18n.text import CHINESE, ENGLISH, Text, text
from labctl.shipped import SHIPPED
from labctl.testing.keeper import keeper

if TYPE_CHECKING:
    from labctl.cluster.lab import OpenLab
    from labctl.config.topology import LabSpec

# A silent server is noticed after 3 s; sessions may last as long as by ZooKeeper's
# own tickTime.
SETTINGS: Mapping[str, int | str] = {
    "tickTime": 200,
    "initLimit": 50,
    "syncLimit": 15,
    "maxSessionTimeout": 40_000,
}
_OWN = ("dataDir", "clientPort", "clientPortAddress", "admin", "server", "quorumlab")
_ANY_MESSAGE = Selection(op="", path="", count=0, skip=0)
_NEXT_WRITE = Selection(op="write", count=1)


class ZooKeeperLab:
    """Quorum servers for a test, from `with` to the end of its block."""

    def __init__(
        self,
        nodes: int = 3,
        *,
        observers: int = 0,
        runtime: str = "docker",
        settings: Mapping[str, int | str] | None = None,
        base_port: int | None = None,
    ) -> None:
        """Choose the number of nodes and the runtime: `docker` or `process`.

        `settings` are lines of every zoo.cfg, as `{"syncLimit": 5}`.
        `base_port` is the first client port; by default, free ports are chosen.
        """
        if runtime not in ("docker", "process"):
            key = "testing.sim" if runtime == "sim" else "testing.runtime"
            raise LabError.of(key, USAGE, runtime=repr(runtime))
        lines = {**SETTINGS, **(settings or {})}
        if own := [key for key in lines if key.split(".")[0] in _OWN]:
            raise LabError.of("setting.own", USAGE, keys=", ".join(own))
        texts = {key: str(value) for key, value in lines.items()}
        self._size = nodes, observers, runtime, texts, base_port
        self._client_faults: list[Fault] = []
        self._folder = ""

    def __enter__(self) -> Self:
        """Start the ensemble; every node serves when this returns."""
        self._folder = keeper().ask("", "open", *self._size, language())
        return self

    def __exit__(self, *_: object) -> None:
        """Kill every node and delete its data; warn of faults that never fired."""
        try:
            warn_of_unfired(self._client_faults)
        finally:
            self._ask("close")
            self._folder = ""
            self._client_faults.clear()

    @property
    def lab(self) -> "OpenLab":
        """The underlying lab, as `labctl` uses it internally.

        This imports quorumlab's `node` package into the test's own process.
        """
        folder = Path(self._opened())
        _check_node()
        from labctl.testing.opened import opened

        return opened(folder, language())

    @property
    def spec(self) -> "LabSpec":
        """The size, runtime and settings. Like `lab`, it needs our `node`."""
        _check_node()
        from labctl.config.topology import LabSpec

        nodes, observers, runtime, settings, base_port = self._size
        return LabSpec(nodes, observers, runtime, base_port, settings=settings)

    @property
    def connection(self) -> str:
        """The connection string: `127.0.0.1:2181,127.0.0.1:2182,…`."""
        return str(self._ask("connection"))

    @property
    def network(self) -> str:
        """The containers' network; its names are `n1`, `n2`, …, the port is 2181."""
        assert self._size[2] == "docker", "processes have none"
        return str(self._ask("network"))

    @property
    def leader(self) -> int:
        """The id of the node that leads a majority; 0: none does."""
        return int(self._ask("leader"))

    def connection_to(self, *nodes: int | str) -> str:
        """Return a connection string for these nodes only."""
        return str(self._ask("connection_to", _words(nodes)))

    # --- faults of servers; with `wait=False` they return before things settle ----

    def kill(self, *nodes: int | str, wait: bool = True) -> None:
        """Kill nodes with SIGKILL: `2`, `"leader"`, `"follower:1"`, `"all"`."""
        self._change("kill", _words(nodes), wait=wait)

    def crash(self, *nodes: int | str, wait: bool = True) -> None:
        """Cut the power to nodes: they lose what they have not synced."""
        self._change("crash", _words(nodes), wait=wait)

    def stop(self, *nodes: int | str, wait: bool = True) -> None:
        """Stop nodes with SIGTERM."""
        self._change("stop", _words(nodes), wait=wait)

    def start(self, *nodes: int | str, wait: bool = True) -> None:
        """Start nodes again; by default, all that are down."""
        self._change("start", _words(nodes) or ["down"], wait=wait)

    def restart(self, *nodes: int | str, wait: bool = True) -> None:
        """Stop nodes and start them again."""
        self._change("restart", _words(nodes), wait=wait)

    def pause(self, *nodes: int | str, wait: bool = True) -> Fault:
        """Pause nodes: they are silent, their connections stay open."""
        return self._change("pause", _words(nodes), wait=wait)

    def resume(self, *nodes: int | str, wait: bool = True) -> None:
        """Resume paused nodes."""
        self._change("resume", _words(nodes), wait=wait)

    def partition(self, groups: str, *, wait: bool = True) -> Fault:
        """Cut the network into groups: `"leader / rest"`, `"1,2 / 3"`."""
        return self._change("partition", [groups], wait=wait)

    def cut(self, links: str, *, wait: bool = True) -> Fault:
        """Cut links: `"1-2"`, or one direction, `"leader->*"`."""
        if is_client(links):
            return self.isolate(links)
        return self._change("cut", links, wait=wait)

    def heal(self, *, wait: bool = True) -> None:
        """Undo every fault that lasts: partitions, cuts, pauses, client faults."""
        self._change("heal", wait=wait)

    # --- faults of clients: a session id, `"owner:/path"` or `"clients"` ----------

    def expire(self, client: int | str = "clients") -> Fault:
        """End sessions now: their ephemeral znodes are gone when this returns."""
        return self._change("expire", client_name(client))

    def disconnect(self, client: int | str = "clients") -> Fault:
        """Drop connections once; their sessions live on."""
        return self._change("disconnect", client_name(client))

    def isolate(self, client: int | str = "clients") -> Fault:
        """Let nothing pass between clients and any server, until healed."""
        return self._client_fault("isolate", client, "requests", {})

    def lose_request(
        self, client: int | str = "clients", **selection: Unpack[Selection]
    ) -> Fault:
        """Drop the connection instead of delivering the next write, or other match."""
        return self._client_fault("lose", client, "requests", _NEXT_WRITE | selection)

    def lose_reply(
        self, client: int | str = "clients", **selection: Unpack[Selection]
    ) -> Fault:
        """Carry out the next write, or other match, and drop the connection."""
        return self._client_fault("lose", client, "replies", _NEXT_WRITE | selection)

    def delay(
        self,
        target: int | str,
        latency: str,
        *,
        messages: str = "",
        **selection: Unpack[Selection],
    ) -> Fault:
        """Delay a link's messages, or a client's requests, replies or events."""
        if is_client(target):
            messages = messages or "requests"
            return self._client_fault("delay", target, messages, selection, latency)
        if messages or selection:
            raise LabError.of("testing.link-filter", USAGE, link=target)
        return self._change("delay", target, latency)

    def hold(
        self, target: int | str, *, messages: str = "", **selection: Unpack[Selection]
    ) -> Fault:
        """Hold messages until healed; on a link, from the type `messages` on."""
        if is_client(target):
            return self._client_fault("hold", target, messages or "requests", selection)
        if selection:
            raise LabError.of("testing.link-filter", USAGE, link=target)
        return self._change("hold", target, messages)

    def _client_fault(
        self,
        action: str,
        client: int | str,
        messages: str,
        selection: Mapping[str, object],
        latency: str = "",
    ) -> Fault:
        if unknown := set(selection) - set(_ANY_MESSAGE):
            raise TypeError(f"unexpected keyword argument {min(unknown)!r}")
        name = client_name(client)
        fields = {"action": action, "client": name, "messages": messages}
        selected = [*{**_ANY_MESSAGE, **selection}.values()]
        fault_id = self._ask(
            "client_fault", {**fields, "filter": selected, "latency": latency}
        )
        parts = [action, name] if action == "isolate" else [action, messages, name]
        parts += [f"{key}={value}" for key, value in selection.items()]
        fault = Fault(fault_id, " ".join(parts), self._heal_one, self._has_fired)
        self._client_faults.append(fault)
        return fault

    def _change(self, command: str, *args: object, wait: bool = True) -> Fault:
        if wait:
            fault_id = self._ask(command, *args)
        else:
            fault_id = self._ask("no_wait", command, *args)
        return Fault(fault_id, command, self._heal_one)

    def _heal_one(self, fault_id: str) -> None:
        self._ask("heal_one", fault_id)

    def _has_fired(self, fault_id: str, timeout_s: float) -> bool:
        return bool(self._ask("has_fired", fault_id, timeout_s))

    # --- what happened ------------------------------------------------------------

    @property
    def write_count(self) -> int:
        """How many writes clients have made."""
        return int(self._ask("write_count"))

    def timeline(self) -> str:
        """Return the latest sessions, writes, watches and faults, one to a line."""
        return str(self._ask("timeline"))

    def _failure_report(self) -> str:
        """Save the page of the run; return the timeline and the page's path."""
        if not self._folder:
            return ""
        path = Path(mkdtemp(prefix="quorumlab-failed-"), "run.html")
        self._ask("save_page", str(path))
        saved = text(Text("testing.page", {"path": path}), language())
        return f"{self.timeline()}\n{saved}"

    def wait(self, condition: str, timeout_s: float = 30.0) -> None:
        """Wait for `"quorum"`, `"no-quorum"`, `"synced"` or, say, `"n2=FOLLOWING"`."""
        self._ask("wait", condition, timeout_s)

    def _opened(self) -> str:
        assert self._folder, "ZooKeeperLab must be used as a context manager"
        return self._folder

    def _ask(self, verb: str, *words: object) -> Any:
        return keeper().ask(self._opened(), verb, *words)


def _check_node() -> None:
    """Raise LabError if `node` is not quorumlab's package, without importing it."""
    try:
        spec = find_spec("node")
    except ValueError:  # the module has no spec
        spec = None
    origin = (spec and spec.origin) or "?"
    if Path(origin).resolve() != SHIPPED / "node" / "__init__.py":
        raise LabError.of("testing.node", CONFLICT, path=origin)


def language() -> str:
    """Return the language of narration and reports."""
    return CHINESE if os.environ.get("LABCTL_LANG") == CHINESE else ENGLISH


def _words(nodes: tuple[int | str, ...]) -> list[str]:
    return [str(node) for node in nodes]
