"""`labctl watch --web`: the lab's page, served from the running lab until Ctrl-C."""

import asyncio
import os
import secrets
import socket
import sys
from collections import deque
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from errno import EADDRINUSE
from pathlib import Path
from threading import Event
from typing import NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.theme import Mark
from labctl.base.errors import ENVIRONMENT, LabError
from labctl.base.i18n.text import Text
from labctl.core.config.topology import Topology, load
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.recording import parse_condensed
from labctl.core.execution.context import Context
from labctl.core.execution.following import follow_labs
from labctl.core.faults import stepping
from labctl.core.files.lock import is_being_started
from labctl.core.lab.monitor import Hooks
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.runs import current_recording, follow
from labctl.web.live.app import Site
from labctl.web.live.commands import CommandRunner
from labctl.web.live.feed import Feed
from labctl.web.live.guard import Guard, is_address, keep_token, lab_token
from labctl.web.live.http import Handler, HttpRequest, Response, Stream
from labctl.web.pictures.thinning import EVENTS_MAX, NEWEST_KEPT
from node.events.events import Record

PORT = 8180
_FALLBACK_PORTS = 20  # ports after it, if none was asked for
_STEP_POLL_S = 0.3  # between polls of the messages that step mode holds back
_PREVIEW_EVENTS_MIN = 1000  # fewer are drawn in a moment
_BACKLOG_DRAWN_MAX = 2 * NEWEST_KEPT  # a page must not fall behind a busy lab
_THREAD_TURN_S = 0.0005  # each system call of a response waits for the reader's turn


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


def serve(ctx: Context, address: Address) -> None:
    """Serve the page until Ctrl-C, or until the lab is gone and nobody watches."""
    sys.setswitchinterval(_THREAD_TURN_S)
    asyncio.run(_serve(ctx, address))


async def _serve(ctx: Context, address: Address) -> None:
    lab = _first_lab(ctx)
    commands = None if address.read_only else CommandRunner(ctx.lab)
    token = lab_token(lab.folder) if lab else secrets.token_hex(16)
    guard = Guard(token, address.port, exposed=address.exposed)
    site = Site(Feed(ctx.lab, (), ()), guard, ctx.console.page_lang, commands)
    stream = LabStream(site, ctx.console, ctx.folder)
    try:
        async with serving(stream.respond, address) as port:
            guard.use_port(port)
            _print_link(ctx.console, address, guard)
            await _follow(ctx, stream, site)
    finally:
        site.feed.close()


async def _follow(ctx: Context, stream: "LabStream", site: Site) -> None:
    stepping_task = asyncio.create_task(_poll_step_mode(stream, site))
    try:
        await asyncio.to_thread(
            follow_labs, ctx, stream.follow, stream.is_watched, stream.await_lab
        )
    finally:
        stream.stopped.set()
        stepping_task.cancel()


def _first_lab(ctx: Context) -> OpenLab | None:
    """Open the lab. A person at a terminal may start it later; a program may not."""
    try:
        return ctx.open_lab()
    except LabError:
        if ctx.has_lab or ctx.caller.sandbox or not ctx.console.is_interactive:
            raise
        return None


def _new_feed(topology: Topology) -> Feed:
    return Feed(topology.lab, topology.voters, topology.observers)


@asynccontextmanager
async def serving(respond: Handler, address: Address) -> AsyncIterator[int]:
    """Serve on the address during the block, and yield the port."""
    from labctl.web.live.http_server import listening  # the browser has no Tornado

    ports = [address.port] if address.port else range(PORT, PORT + _FALLBACK_PORTS + 1)
    async with AsyncExitStack() as stack:
        for port in ports:
            try:
                await stack.enter_async_context(listening(respond, address.host, port))
                break
            except OSError as error:
                if error.errno != EADDRINUSE or port == ports[-1]:
                    raise _listen_error(error, address.host, port) from error
        yield port


def _listen_error(error: OSError, host: str, port: int) -> LabError:
    number = error.errno or 0  # below 0: the name was not found
    reason = os.strerror(number) if number > 0 else error.strerror
    hint = "web.port.hint" if number == EADDRINUSE else "web.host.hint"
    return LabError.of("web.port", ENVIRONMENT, hint, host=host, port=port, why=reason)


def _print_link(console: Console, address: Address, guard: Guard) -> None:
    link = f"{address.link(guard.port)}/?token={guard.token}"
    console.result(Mark.GOOD, Text("web.link", {"link": link}))
    if address.read_only:
        console.print(Text("web.read-only"))
    elif address.exposed:
        console.warning(Text("web.exposed"))
    console.note(Text("web.end"))
    console.pipe.flush()


def local_address() -> str:
    """Return this machine's address on its network, without sending a packet."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        try:
            probe.connect(("192.0.2.1", 9))
            return str(probe.getsockname()[0])
        except OSError:
            return socket.gethostname()


async def _poll_step_mode(stream: "LabStream", site: Site) -> None:
    """Tell the pages which messages step mode holds back."""
    while True:
        await asyncio.sleep(_STEP_POLL_S)
        lab, feed = stream.lab, site.feed
        if lab and site.viewer_count and stepping.is_step_mode(lab):
            feed.set_held_messages(await asyncio.to_thread(step_mode_status, lab))
        elif feed.waiting:
            feed.set_held_messages({"stepping": False, "messages": []})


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
    """Reads a lab's events in a thread of its own, which never waits for a page."""

    def __init__(self, site: Site, console: Console, folder: Path) -> None:
        self.lab: OpenLab | None = None  # while it is being followed
        self._starting: Topology | None = None
        self.console = console
        self.folder = folder
        self.site = site
        self.loop = asyncio.get_running_loop()
        self.stopped = Event()
        self._has_history = asyncio.Event()

    async def respond(self, request: HttpRequest) -> Response | Stream:
        """Answer once the lab's history is read, so that no page shows it empty."""
        await self._has_history.wait()
        return await self.site.respond(request)

    def is_watched(self) -> bool:
        """Return whether a person is at the terminal, or has the page open."""
        # A page disconnects for a moment to load the lab that is starting.
        has_page = self.site.viewer_count > 0 or self._starting is not None
        has_person = self.console.is_interactive or has_page
        return has_person and not self.stopped.is_set()

    def await_lab(self) -> None:
        """Show the servers that `up` is starting; their events follow later."""
        self._starting = load(self.folder) if is_being_started(self.folder) else None
        self.loop.call_soon_threadsafe(self._show_unstarted, self._starting)

    def _show_unstarted(self, topology: Topology | None) -> None:
        feed = self.site.feed
        if topology and feed.has_ended:
            self.site.show(_new_feed(topology))
        elif not topology and not feed.has_ended:
            feed.end()
        self._has_history.set()

    def follow(self, lab: OpenLab) -> None:
        """Give the pages this lab's events, until it is removed."""
        self.lab = lab
        self._starting = None
        keep_token(lab.folder, self.site.guard.token)
        self._show_preview(lab)
        feed = _new_feed(lab.topology)
        backlog: deque[Record] = deque()

        def draw_backlog() -> None:
            records = [backlog.popleft() for _ in range(len(backlog))]
            feed.extend(records, _BACKLOG_DRAWN_MAX)

        def publish(record: Record) -> None:
            backlog.append(record)
            self.loop.call_soon_threadsafe(draw_backlog)

        history, monitor = follow(lab, Hooks(on_record=publish), brief=False)
        feed.extend(history.records, EVENTS_MAX)
        del history  # it may be large, and this call lasts as long as the lab
        self._show(feed)
        try:
            monitor.until(self._should_stop, float("inf"))
        finally:
            self.lab = None
            self.loop.call_soon_threadsafe(feed.end)
            monitor.close()

    def _show_preview(self, lab: OpenLab) -> None:
        """Show an old lab as it stands, since its history will take a while to read."""
        recording = current_recording(lab, parse_condensed)
        count = len(recording.records) + recording.left_out
        if count > _PREVIEW_EVENTS_MIN:
            feed = _new_feed(lab.topology)
            notice = Text("picture.reading", {"count": count})
            feed.append_gap(recording.records, 1, notice)
            self._show(feed)

    def _show(self, feed: Feed) -> None:
        self.loop.call_soon_threadsafe(self.site.show, feed)
        self.loop.call_soon_threadsafe(self._has_history.set)

    def _should_stop(self, _state: ClusterState) -> bool:
        is_removed = not (self.folder / "lab.json").exists()
        return is_removed or self.stopped.is_set()
