"""The servers of a Compose project, or of `docker run`, as a lab.

The user owns the containers, the networks and the volumes. labctl signals and starts
the containers, but never creates or removes any of these, and mounts no volume.
"""

import posixpath
from collections import Counter
from collections.abc import Iterable, Sequence
from functools import partial
from itertools import dropwhile
from math import inf
from pathlib import Path
from typing import IO, Any, cast

from docker.models.containers import Container

from labctl.base.errors import CONFLICT, LabError
from labctl.base.i18n.quoting import lab_option
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.config.capabilities import ComposeCapabilities, Impairments, Sighting
from labctl.core.config.server_files import ServerFiles, read_server_files
from labctl.core.config.starts import may_reconfigure
from labctl.core.config.topology import DOCKER_RUN, Node, Topology
from labctl.core.events.recorder import read_events
from labctl.core.events.recording import decode_line
from labctl.core.runtimes.admin_http import over_tcp
from labctl.core.runtimes.base import DOWN, UP, NodeRun, Signal
from labctl.core.runtimes.docker import (
    advice,
    control,
    endpoints,
    engine_events,
    impairment,
)
from labctl.core.runtimes.docker.compose_services import (
    ONE_OFF,
    PROJECT,
    SERVICE,
    Store,
    config_path,
    key_for,
    lab_of,
    load_services,
    project_of,
    refusal_of,
    runs_server,
    service_of,
    users_containers,
)
from labctl.core.runtimes.docker.copied_events import CopiedEvents
from labctl.core.runtimes.docker.description import Description
from labctl.core.runtimes.docker.engine import call, clock_ms, connect, find, run_once
from labctl.core.runtimes.docker.output import ContainerOutput, last_output
from labctl.core.runtimes.docker.tunnel import Tunnels
from labctl.core.runtimes.engine_clock import EngineClock
from labctl.core.runtimes.exits import EXIT_REFUSED
from labctl.core.runtimes.output import EventSource
from labctl.core.runtimes.remote import RemoteRuntime
from labctl.core.runtimes.servers import check_command

_STARTING = ("up", "start", "restart")
_ENDING = ("stop", "kill", "restart", "crash", "exit")
# What Compose or any client could do as well. All other commands are faults.
_WITHOUT_TOKEN = (*_STARTING, *"stop kill pause resume do send heal".split())


class ComposeRuntime(RemoteRuntime, ComposeCapabilities):
    """One lab's nodes as the containers of a Compose project."""

    def __init__(self, topology: Topology, folder: Path) -> None:
        super().__init__(topology, folder)
        self.client = connect(topology.engine)
        self.clock = EngineClock(folder, partial(clock_ms, self.client))
        self.output = ContainerOutput(self._container)
        self.services = load_services(folder, topology.source, topology.sids)
        self._tunnels = Tunnels(self.client, topology.lab, self._container)
        self._container_ids: dict[int, str] = {}
        self._events = CopiedEvents(
            self,
            self.client,
            self._container,
            self.exchange,
            lambda sid: self.services[sid].events,
        )

    def refusal(self, command: str, sids: Sequence[int] = ()) -> LabError | None:
        """Refuse what is Compose's to do, and faults that its file does not allow."""
        if command == "wipe":
            return self._error("compose.wipe")
        if command == "reconfig" and may_reconfigure(self.topology, self.folder):
            return self._error("compose.reconfig")
        if command == "reconfig":
            return self._replacing_error("compose.members", self.topology.sids)
        if command == "down":
            return self._down_error()
        if command in _STARTING and (error := self._missing_containers_error(sids)):
            return error
        if command in _ENDING and (names := self._removed_on_exit(sids)):
            return self._error("docker-run.rm", services=names)
        if command in ("stop", "kill") and sids and all(map(self._is_looping, sids)):
            looping = " ".join(map(self.container_name, sids))
            return self._error("compose.looping", nodes=tuple(sids), names=looping)
        if command == "connect":
            return self._unpublished_error(sids)
        if command == "limit" and (limited := list(filter(self._has_own_limits, sids))):
            return advice.own_limits_error(self._containers(limited))
        lacking = {
            sid: s.name for sid, s in self.services.items() if not s.takes_faults
        }
        if lacking and command not in _WITHOUT_TOKEN:
            services = ", ".join(lacking.values())
            return self._replacing_error(
                "compose.no-faults", lacking, services=services
            )
        return None

    @property
    def _project_params(self) -> dict[str, str]:
        programs = (s.program for s in self.services.values() if s.name)
        return {
            "project": self.topology.source,
            "compose": next(programs, ""),
            "lab": lab_option(self.topology.lab),
        }

    def _error(self, key: str, hint: str = "", **params: object) -> LabError:
        key, hint = self._key(key), self._key(hint)
        return LabError.of(key, CONFLICT, hint, **self._project_params, **params)

    def _replacing_error(
        self, key: str, sids: Iterable[int], **params: Any
    ) -> LabError:
        """Return an error whose hint gives these nodes new containers."""
        return advice.replacing(self._error(key, **params), self._containers(sids))

    def _key(self, key: str) -> str:
        return key_for(self.topology.source, key)

    def _removed_on_exit(self, sids: Sequence[int]) -> tuple[str, ...]:
        """Return the names of the containers that were started with `--rm`."""
        described = map(Description, self._containers(sids))
        return tuple(c.name for c in described if c.is_removed_on_exit)

    def _has_own_limits(self, sid: int) -> bool:
        container = self._container(sid)
        if container is None or impairment.has_limit_fault(self.folder, sid):
            return False
        return impairment.has_limits(self.client, container)

    def _is_looping(self, sid: int) -> bool:
        """Return whether the engine keeps restarting a server that refuses to start."""
        container = self._container(sid)
        if container is None or container.status not in ("running", "restarting"):
            return False
        return bool(refusal_of(container))

    def _down_error(self) -> LabError | None:
        containers = [Description(c) for c in self._all_containers()]
        if not containers:
            return None
        params = {**self._project_params, "profile": self._profile()}
        hint = advice.down_hint(containers, self.topology.source, params)
        return LabError(Text(self._key("compose.down"), params), hint, CONFLICT)

    def _profile(self) -> str:
        """Return the option without which `down` would leave our file's observers."""
        names = {self.services[sid].name for sid in self.topology.observers}
        return " --profile observers" if names & {"zoo4", "zoo5"} else ""

    def _missing_containers_error(self, sids: Sequence[int]) -> LabError | None:
        missing = tuple(sid for sid in sids if not self._container(sid))
        if not missing:
            return None
        if failed := tuple(container.name for container in self._failed_duplicates()):
            return self._error("compose.duplicates", nodes=missing, names=failed)
        names = [self.services[sid].name for sid in missing]
        services = "".join(f" {name}" for name in names) if all(names) else ""
        return self._error(
            "compose.missing",
            nodes=missing,
            services=services,
        )

    def _unpublished_error(self, sids: Sequence[int]) -> LabError | None:
        if not sids or any(self.topology.node(sid).client for sid in sids):
            return None
        service = self.services[sids[0]]
        if not service.client_port:
            return None  # it takes only TLS, or has never had a container
        return self._replacing_error(
            "compose.unpublished",
            sids[:1],
            service=service.name,
            port=service.client_port,
        )

    def _failed_duplicates(self) -> list[Description]:
        """Return the containers that have failed and stand for no node."""
        members = self._containers(self.topology.sids)
        others = [Description(c) for c in self._all_containers() if c not in members]
        return [container for container in others if container.has_failed]

    def duplicate_notes(self) -> list[Text]:
        """Name the failed containers that stand for no node, with their last errors."""
        return [
            Text("compose.duplicate", {"name": c.name, "why": c.last_error()})
            for c in self._failed_duplicates()
        ]

    def names_note(self) -> Text:
        """Name the project, and each node's service."""
        names = tuple(f"n{sid} {s.name}" for sid, s in self.services.items() if s.name)
        return Text(
            self._key("compose.services"), {**self._project_params, "names": names}
        )

    def ending_note(self) -> Text:
        """Say where the data stays, and whether the next containers will get it."""
        services = [service for service in self.services.values() if service.name]
        stores: dict[Store, str] = {}
        for service in services:
            for folder, store in service.stores.items():
                stores.setdefault(store, f"{service.name}:{folder}")
        left = [s for s in stores if s.host_folder or self._has_volume(s.volume)]
        reused = tuple(s.volume or s.host_folder for s in left if s.is_reused)
        unnamed = tuple(f"{s.volume} ({stores[s]})" for s in left if not s.is_reused)
        params = {**self._project_params, "places": reused, "unnamed": unnamed}
        if not left:
            key = "compose.no-data"
        elif unnamed:
            key = "compose.data.split" if reused else "compose.data.unnamed"
        else:
            key = "compose.data" if len(left) == len(stores) else "compose.data.part"
        return Text(self._key(key), params)

    def _has_volume(self, name: str) -> bool:
        return bool(name) and find(self.client.volumes.get, name) is not None

    def container_name(self, sid: int) -> str:
        """Return the name that Compose gave the container; without one, the service."""
        container = self._container(sid)
        return str(container.name) if container else self.services[sid].name

    def server_files(self, sid: int) -> ServerFiles:
        """Fetch the files from the node's container; LabError if there is none."""
        check_command(self, "start", [sid])
        container = cast(Container, self._container(sid))

        def read(path: str) -> str:
            folder, name = posixpath.split(control.absolute_path(container, path))
            if name == "myid" and Description(container).is_in_memory(folder):
                return f"{sid}\n"  # written at each start, where the engine cannot read
            return control.read_text(container, path)

        return read_server_files(config_path(container), read, str(container.name))

    def event_source(self, sid: int) -> EventSource:
        """Return the file in the node's data directory."""
        return self._events

    def history(self, sid: int) -> Iterable[str]:
        """Return the node's events, without those of earlier labs on its volume."""
        opened_ms = min([r.at_ms for r in read_events(self.folder, "LabOpened")] or [0])

        def is_earlier(line: str) -> bool:
            record = decode_line(self.to_local_time([line])[0])
            return record is None or record.at_ms < opened_ms

        return dropwhile(is_earlier, super().history(sid))

    def exchange(
        self,
        node: Node,
        limit_s: float,
        request_line: tuple[str, str],
        body: bytes,
        token: str,
    ) -> tuple[int, bytes]:
        """Send a request to a published AdminServer, or else through the engine."""
        if node.admin:
            return over_tcp(node, limit_s, request_line, body, token)
        return self._tunnels.exchange(node, limit_s, request_line, body)

    def start(self, sid: int) -> None:
        """Start the node's container again."""
        check_command(self, "start", [sid])
        self.reconnect(sid)
        if container := self._container(sid):
            call(container.start)

    def send_signal(self, sid: int, name: Signal) -> None:
        """Signal the node's container."""
        control.send_signal(self._container(sid), self.node_folder(sid), name)

    def process_state(self, sid: int) -> NodeRun:
        """Return the state of the node's container."""
        container = self._container(sid)
        if container is None:
            return NodeRun(DOWN, is_removed=True)
        is_connected = self._is_connected(sid, container)
        run = control.state_of(
            container, self.node_folder(sid), is_connected=is_connected
        )
        if run.condition == UP and refusal_of(container):  # between two refusals
            return run._replace(condition=DOWN, pid=0, exit_code=EXIT_REFUSED)
        return run

    def created_ms(self, sid: int) -> float:
        """Return when Compose made the node's container; inf if it is gone."""
        container = self._container(sid)
        if container is None:
            return inf
        return self.clock.to_local_ms(engine_events.time_ms(container.attrs["Created"]))

    def sightings(self) -> dict[int, list[Sighting]]:
        """Return what the engine remembers of each node, with local times."""
        events = engine_events.recent_events(self.client, clock_ms(self.client))
        found = {}
        for sid in self.topology.sids:
            container, service = self._container(sid), self.services[sid]
            labels = {
                PROJECT: self.topology.source,
                SERVICE: service.name,
                ONE_OFF: "False",
            }
            if self.topology.source == DOCKER_RUN:
                labels = {"name": service.name}
            sightings = engine_events.sightings(
                events, container, labels, self._network(sid)
            )
            found[sid] = [
                seen._replace(at_ms=self.clock.to_local_ms(seen.at_ms))
                for seen in sightings
            ]
            volume = service.volume
            if container is None and volume and not self._has_volume(volume):
                found[sid].append(Sighting(clock.now_ms(), "no-volume"))
        return found

    def impair(self, sid: int, impairments: Impairments) -> None:
        """Set the container's network rules and limits."""
        container = self._container(sid)
        if container is None:
            return
        if impairment.has_limit_fault(self.folder, sid):  # others are the user's
            impairment.set_limits(self.client, container, impairments)
        if not control.is_alive(container):
            return
        networks = control.networks_of(container)
        if len(networks) == 1 and "host" not in networks:
            helper = partial(self._run_once, container.attrs["Image"])
            rules = impairment.script(impairments, self._address)
            impairment.set_rules(helper, container, rules)
        elif any(item["action"] != impairment.LIMIT for item in impairments):
            raise self._error("compose.no-real", service=self.services[sid].name)

    def reconnect(self, sid: int) -> None:
        """Connect a node's container to the other servers again, as it was before."""
        container, service = self._container(sid), self.services[sid]
        if container is None or self._is_connected(sid, container):
            return
        shared = service.endpoints.keys() & self._networks_of_others(sid).keys()
        for name in sorted(shared) or [self._network(sid)]:
            network = call(self.client.networks.get, name)
            endpoints.restore_endpoint(network, container, self._endpoint(sid, name))

    def reconnection_order(self, sids: Iterable[int]) -> list[int]:
        """Sort by last address, since Docker hands out the lowest free one."""
        addresses = {
            sid: endpoints.last_address(self._endpoint(sid, self._network(sid)))
            for sid in sids
        }
        return sorted(addresses, key=lambda sid: addresses[sid])

    def moved_error(self, sids: Iterable[int]) -> LabError | None:
        """Say which of these servers listen on an address that they have lost."""
        moved = tuple(
            sid
            for sid in sorted(sids)
            if (container := self._container(sid))
            and endpoints.listens_on_lost_address(container)
        )
        if not moved:
            return None
        error = self._error(
            "compose.moved",
            hint="docker-run.moved.rm" if self._removed_on_exit(moved) else "",
            moved=moved,
            nodes=",".join(map(str, moved)),
            names=" ".join(map(self.container_name, moved)),
        )
        return advice.restarting(error, self._containers(moved))

    def _endpoint(self, sid: int, network: str) -> endpoints.Endpoint:
        container, service = self._container(sid), self.services[sid]
        known = service.endpoints.get(network, {})
        if known or container is None:
            return known
        peers = [e for s in self.services.values() if (e := s.endpoints.get(network))]
        names = [service.name, service.host]
        return endpoints.guessed_endpoint(container, network, names, peers)

    def open_txn_logs(self, sid: int) -> Iterable[IO[bytes]]:
        """Fetch the log files from the container, running or not."""
        return control.txn_logs(self._container(sid), self.services[sid].log_folder)

    def last_output(self, sid: int) -> str:
        """Return the container's last output line."""
        return last_output(self._container(sid))

    def _run_once(self, image: str, entrypoint: list[str], **options: Any) -> bytes:
        return call(run_once, self.client, image, entrypoint=entrypoint, **options)

    def _address(self, sid: int) -> str:
        """Return the node's address on the servers' network, or "" if it has none."""
        container = self._container(sid)
        networks = control.networks_of(container) if container else {}
        return str(networks.get(self._network(sid), {}).get("IPAddress") or "")

    def _is_connected(self, sid: int, container: Container) -> bool:
        """Return whether a container shares a network with another server."""
        if container.attrs["HostConfig"]["NetworkMode"].startswith("container:"):
            return True
        wanted = self._networks_of_others(sid) or self.services[sid].endpoints
        return not wanted or not wanted.keys().isdisjoint(
            control.networks_of(container)
        )

    def _network(self, sid: int) -> str:
        """Return the network on which a node reaches most of the other servers."""
        counts = self._networks_of_others(sid) or Counter(
            self.services[sid].endpoints.keys()
        )
        return max(sorted(counts), key=counts.__getitem__, default="")

    def _networks_of_others(self, sid: int) -> Counter[str]:
        """Count the other servers on each network, with those that have left it."""
        others = (service for peer, service in self.services.items() if peer != sid)
        return Counter(network for service in others for network in service.endpoints)

    def _container(self, sid: int) -> Container | None:
        """Return the node's container, freshly inspected, if it has opted in."""
        service = self.services.get(sid)
        if service is None or not service.name:
            return None
        known_id = self._container_ids.get(sid, service.container_id)
        if known_id and (container := find(self.client.containers.get, known_id)):
            return container
        for container in self._all_containers():
            if service_of(container) == service.name:
                self._container_ids[sid] = str(container.id)
                return container
        return None

    def _containers(self, sids: Iterable[int]) -> list[Container]:
        return list(filter(None, map(self._container, sids)))

    def _all_containers(self) -> list[Container]:
        """Return the project's servers that have opted in, whatever their ids."""
        containers = [
            container
            for container in filter(runs_server, users_containers(self.client))
            if project_of(container) == self.topology.source
            and lab_of(container) == self.topology.lab
        ]
        return sorted(containers, key=service_of)
