"""`labctl watch --web`: the lab's page, served from the running lab until Ctrl-C."""

import asyncio
import os
import socket
from contextlib import suppress
from errno import EADDRINUSE
from threading import Event, Thread
from typing import NamedTuple

from labctl.console.theme import Mark
from labctl.errors import ENVIRONMENT, LabError
from labctl.events.cluster_state import ClusterState
from labctl.faults import stepping
from labctl.i18n.text import Text
from labctl.lab.monitor import Hooks
from labctl.lab.open_lab import OpenLab
from labctl.lab.runs import follow
from labctl.live.app import Site
from labctl.live.commands import CommandRunner
from labctl.live.feed import Feed
from labctl.live.guard import Guard, is_address, lab_token
from labctl.live.http import HttpServer
from node.events import Record

PORT = 8180
_FALLBACK_PORTS = 20  # ports after it, if none was asked for
_STEP_POLL_S = 0.3  # between polls of the messages that step mode holds back
_SHUTDOWN_GRACE_S = 10.0  # for a page that is slow to read the last events


class Address(NamedTuple):
    """The host and port to listen on, and whether the page is read-only."""

    host: str
    port: int  # 0: the first one free from PORT on
    read_only: bool

    @property
    def exposed(self) -> bool:
        """Whether other machines can reach this address."""
        return not (self.host == "localhost" or is_address(self.host, loopback=True))

    def link(self, port: int) -> str:
        """Return the URL under which a browser finds this port."""
        host = local_address() if self.host in ("0.0.0.0", "::") else self.host
        return f"http://[{host}]:{port}" if ":" in host else f"http://{host}:{port}"


def serve(lab: OpenLab, address: Address) -> None:
    """Serve the page until the lab is removed or the user interrupts."""
    asyncio.run(_serve(lab, address))


async def _serve(lab: OpenLab, address: Address) -> None:
    topology = lab.topology
    feed = Feed(topology.lab, topology.voters, topology.observers)
    commands = None if address.read_only else CommandRunner(topology.lab)
    guard = Guard(lab_token(lab.folder), address.port, exposed=address.exposed)
    site = Site(feed, guard, lab.console.page_lang, commands)
    server = HttpServer(site.respond)
    guard.use_port(await listen(server, address))
    _print_link(lab, address, guard)
    # After hours, the history takes seconds to read; early requests wait.
    stream = LabStream(lab, feed)
    stream.thread.start()
    try:
        await _serve_until_lab_ends(lab, feed, site)
    finally:
        stream.stop()
        await server.close()
        feed.close()


async def listen(server: HttpServer, address: Address) -> int:
    """Start listening on the address, and return the port."""
    ports = [address.port] if address.port else range(PORT, PORT + _FALLBACK_PORTS + 1)
    for port in ports:
        try:
            await server.listen(address.host, port)
            break
        except OSError as error:
            is_taken = error.errno == EADDRINUSE
            if is_taken and port != ports[-1]:
                continue
            number = error.errno or 0  # below 0: the name was not found
            reason = os.strerror(number) if number > 0 else error.strerror
            hint = "web.port.hint" if is_taken else "web.host.hint"
            raise LabError.of(
                "web.port", ENVIRONMENT, hint, host=address.host, port=port, why=reason
            ) from error
    return port


def _print_link(lab: OpenLab, address: Address, guard: Guard) -> None:
    link = f"{address.link(guard.port)}/?token={guard.token}"
    lab.console.result(Mark.GOOD, Text("web.link", {"link": link}))
    if address.read_only:
        lab.console.print(Text("web.read-only"))
    elif address.exposed:
        lab.console.warning(Text("web.exposed"))
    lab.console.note(Text("web.end"))
    lab.console.pipe.flush()


def local_address() -> str:
    """Return this machine's address on its network, without sending a packet."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        try:
            probe.connect(("192.0.2.1", 9))
            return str(probe.getsockname()[0])
        except OSError:
            return socket.gethostname()


async def _serve_until_lab_ends(lab: OpenLab, feed: Feed, site: Site) -> None:
    """Run until the lab ends; poll step mode while a page is connected."""
    while not feed.has_ended:
        await asyncio.sleep(_STEP_POLL_S)
        if site.viewer_count and stepping.is_step_mode(lab):
            feed.set_held_messages(await asyncio.to_thread(step_mode_status, lab))
        elif feed.waiting:
            feed.set_held_messages({"stepping": False, "messages": []})
    lab.console.result(Mark.NONE, Text("watch.over", {"lab": lab.topology.lab}))
    with suppress(TimeoutError):
        async with asyncio.timeout(_SHUTDOWN_GRACE_S):
            await site.no_viewers.wait()  # every page learns that the lab is gone


def step_mode_status(lab: OpenLab) -> dict[str, object]:
    """Return the messages that step mode holds back."""
    try:
        held_messages = stepping.held_messages(lab)
    except LabError:  # a node has just ended
        return {"stepping": True, "messages": []}
    messages = [
        {"id": m.id, "from": m.sender, "to": m.to, "type": m.kind, "first": m.first}
        for m in held_messages.waiting
    ]
    return {"stepping": True, "messages": messages}


class LabStream:
    """Reads the lab's events in a background thread that never waits for a page."""

    def __init__(self, lab: OpenLab, feed: Feed) -> None:
        """Add the past records to the feed; the thread will add the new ones."""
        self.lab = lab
        self.feed = feed
        self.loop = asyncio.get_running_loop()
        history, self.monitor = follow(lab, Hooks(on_record=self._publish), brief=False)
        for record in history.records:
            feed.append(record)
        self.stopped = Event()
        self.thread = Thread(target=self._run, daemon=True)

    def stop(self) -> None:
        """Stop the thread."""
        self.stopped.set()
        self.thread.join()
        self.monitor.close()

    def _publish(self, record: Record) -> None:
        self.loop.call_soon_threadsafe(self.feed.append, record)

    def _run(self) -> None:
        try:
            with suppress(LabError):  # the lab was taken down
                self.monitor.until(self._should_stop, float("inf"))
        finally:
            self.loop.call_soon_threadsafe(self.feed.end)

    def _should_stop(self, _state: ClusterState) -> bool:
        is_removed = not (self.lab.folder / "lab.json").exists()
        return is_removed or self.stopped.is_set()
