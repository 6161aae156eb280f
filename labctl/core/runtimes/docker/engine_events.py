"""Reads what a Docker engine remembers of a container: its last 256 events of all."""

from collections.abc import Iterator, Mapping
from contextlib import closing, suppress
from datetime import datetime
from typing import Any

from docker import DockerClient
from docker.models.containers import Container

from labctl.base.errors import LabError
from labctl.core.config.capabilities import Sighting
from labctl.core.runtimes.docker.engine import call

_ACTIONS = ["kill", "die", "oom", "pause", "unpause", "connect", "disconnect"]
_SIGNALS = {"9": "kill", "18": "unpause", "19": "pause"}


def recent_events(client: DockerClient, now_ms: float) -> list[dict[str, Any]]:
    """Return the engine's events; Podman may keep none. `now_ms` is its own time."""
    span: Any = {"since": 1, "until": f"{now_ms / 1000:.6f}"}

    def read() -> list[dict[str, Any]]:
        stream = client.events(filters={"event": _ACTIONS}, decode=True, **span)
        with closing(stream):
            return list(stream)

    with suppress(LabError):
        return call(read)
    return []


def sightings(
    events: list[dict[str, Any]],
    container: Container | None,
    labels: Mapping[str, str],
    network: str,
) -> Iterator[Sighting]:
    """Yield what happened to a node's containers, which have these labels."""
    for event in events:
        attributes = event["Actor"]["Attributes"]
        at_ms = event["timeNano"] / 1e6
        if event["Type"] == "network":
            is_ours = container and attributes.get("container") == container.id
            if is_ours and attributes.get("name") == network:
                yield Sighting(at_ms, event["Action"])
        elif labels.items() <= attributes.items():
            code = attributes.get("exitCode")
            action = event["Action"]
            if action == "kill":
                action = _SIGNALS.get(attributes.get("signal"))
            if action:
                yield Sighting(at_ms, action, int(code) if code else None)
    state = container.attrs["State"] if container else {}
    if (finished_ms := time_ms(state.get("FinishedAt", ""))) > 0:
        # Starting a container resets its exit code.
        has_code = state["Status"] in ("exited", "restarting")
        yield Sighting(finished_ms, "die", state["ExitCode"] if has_code else None)
        yield Sighting(time_ms(state["StartedAt"]), "start")
        if has_code and state.get("OOMKilled"):
            yield Sighting(finished_ms, "oom")


def time_ms(text: str) -> float:
    """Parse one of the engine's times; it is not positive if there is none."""
    return datetime.fromisoformat(text).timestamp() * 1000 if text else 0.0
