"""A swarm's hosts, and the tasks of its services, as a manager sees them."""

import time
from collections.abc import Collection
from typing import Any, NamedTuple

from docker import DockerClient
from docker.models.services import Service

from labctl.base.errors import ENVIRONMENT, TIMED_OUT, LabError
from labctl.core.runtimes.base import HostSilent
from labctl.core.runtimes.docker.engine import call, find
from labctl.core.runtimes.docker.local_name import LOCAL_REGISTRY

Task = dict[str, Any]

FINAL_STATES = frozenset({"complete", "failed", "shutdown", "rejected", "orphaned"})
STARTED_STATES = FINAL_STATES | {"running"}
_TASK_TIMEOUT_S = 60.0
_SCHEDULING_S = 3.0  # the previous task may still have its ports
_POLL_S = 0.05
_PINNED = "node.id == "


class ImageMissing(LabError):
    """A host does not have a task's image under that name."""


class Host(NamedTuple):
    """A machine of the swarm."""

    id: str
    name: str
    address: str = ""
    is_silent: bool = True
    is_active: bool = False  # it takes new tasks


def all_hosts(client: DockerClient) -> dict[str, Host]:
    """Return the swarm's hosts by their ids."""
    hosts = [
        Host(
            attrs["ID"],
            attrs.get("Description", {}).get("Hostname") or attrs["ID"],
            attrs["Status"].get("Addr", ""),
            is_silent=attrs["Status"]["State"] != "ready",
            is_active=attrs["Spec"]["Availability"] == "active",
        )
        for attrs in (node.attrs for node in call(client.nodes.list))
    ]
    return {host.id: host for host in sorted(hosts)}


def pinned_to(host_id: str) -> list[str]:
    """Return the constraints that keep a service on a host."""
    return [_PINNED + host_id]


def host_of(client: DockerClient, service: Service) -> Host:
    """Return the host of one of our services; one that has left the swarm is silent."""
    constraints = service.attrs["Spec"]["TaskTemplate"]["Placement"]["Constraints"]
    host_id = constraints[0].removeprefix(_PINNED)
    return all_hosts(client).get(host_id, Host(host_id, host_id))


def tasks_of(service: Service) -> list[Task]:
    """Return a service's tasks, newest first."""
    tasks = find(service.tasks) or []
    return sorted(tasks, key=lambda task: str(task["CreatedAt"]), reverse=True)


def container_status(task: Task) -> dict[str, Any]:
    """Return what is known of a task's container; nothing if it never had one."""
    status: dict[str, Any] = task["Status"].get("ContainerStatus") or {}
    return status if status.get("ContainerID") else {}


def image_of(task: Task) -> str:
    """Return the id or the name by which a task asks for its image."""
    return str(task["Spec"]["ContainerSpec"]["Image"])


def runs_of(service: Service) -> list[Task]:
    """Return a service's tasks whose containers have started, newest first."""
    return [
        task
        for task in tasks_of(service)
        if container_status(task) and task["Status"]["State"] in STARTED_STATES
    ]


def latest_run(service: Service) -> Task | None:
    """Return a service's newest task whose container has started."""
    return next(iter(runs_of(service)), None)


def obstacle_of(task: Task) -> str:
    """Return why a task could not run, or "". An exit code is no such reason."""
    error = str(task["Status"].get("Err") or "")
    return "" if error.startswith("task: non-zero exit") else error


def await_task(
    client: DockerClient,
    service: Service,
    states: Collection[str],
    *,
    earlier: Collection[str] = (),
) -> Task:
    """Wait until a service's new task is in one of these states.

    A LabError as soon as it cannot get there. `earlier` has the ids of the old tasks.
    """
    began_s = time.monotonic()
    while not (host := host_of(client, service)).is_silent:
        waited_s = time.monotonic() - began_s
        new_tasks = (task for task in tasks_of(service) if task["ID"] not in earlier)
        if task := next(new_tasks, None):
            state, why = task["Status"]["State"], obstacle_of(task)
            # From Docker 29.7, a task reports the failed pull instead.
            if "no such image" in why.lower() or LOCAL_REGISTRY in why:
                params = {"host": host.name, "image": image_of(task)}
                raise ImageMissing.of("swarm.no-image", ENVIRONMENT, **params)
            if why and (state in FINAL_STATES or waited_s > _SCHEDULING_S):
                raise LabError.of("swarm.refused", ENVIRONMENT, host=host.name, why=why)
            if state in states:
                return task
        if waited_s > _TASK_TIMEOUT_S:
            limit = int(_TASK_TIMEOUT_S)
            raise LabError.of("swarm.waits", TIMED_OUT, host=host.name, limit=limit)
        time.sleep(_POLL_S)
    raise HostSilent.of("host.lost", ENVIRONMENT, host=host.name)
