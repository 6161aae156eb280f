"""The live page's routes: the page, its event stream, its views and its commands."""

import asyncio
import json

from labctl.base.i18n.quoting import lab_option
from labctl.base.i18n.text import Text, text
from labctl.base.system import clock
from labctl.web.live.commands import CommandRunner, parse_request
from labctl.web.live.feed import Feed, entry_number
from labctl.web.live.guard import Guard, split_target
from labctl.web.live.http import HttpRequest, Response, Stream, text_response
from labctl.web.pictures.page import page

BATCH_WINDOW_S = 0.05  # entries within this time are sent together
HEARTBEAT_S = 15.0  # between heartbeats, which detect a disconnected client
_ENTRIES_PER_EVENT = 200


class Site:
    """Handles the requests of the page, which shows one lab at a time."""

    def __init__(
        self, feed: Feed, guard: Guard, lang: str, commands: CommandRunner | None
    ) -> None:
        """Serve this feed; `commands` is None for a read-only page."""
        self.feed = feed
        self.guard = guard
        self.lang = lang
        self.commands = commands
        self.viewer_count = 0

    def show(self, feed: Feed) -> None:
        """Replace the feed; every page then loads the new one."""
        previous, self.feed = self.feed, feed
        previous.end()
        previous.close()

    async def respond(self, request: HttpRequest) -> Response | Stream:
        """Return the response to one request."""
        if rejection := self.guard.rejection(request):
            return rejection
        path, query = split_target(request.target)
        if request.method == "POST" and path == "/do":
            return await self._run_command(request.body)
        if request.method != "GET":
            return text_response(405, "GET, or POST /do")
        if path == "/" and self.guard.has_token_in_url(request):
            cookie = f"{self.guard.cookie}={self.guard.token}"
            cookie += "; Path=/; HttpOnly; SameSite=Lax"
            headers = [("Location", "/"), ("Set-Cookie", cookie)]
            return Response(303, "text/plain", b"", headers)
        if path == "/events":
            after = request.headers.get("last-event-id") or query.get("after", "")
            return self._events(after)
        return self._handle_get(path, query)

    def _handle_get(self, path: str, query: dict[str, str]) -> Response:
        if path == "/":
            return Response(200, "text/html; charset=utf-8", self._page().encode())
        view = self.feed.view(path[1:], query, query.get("lang", self.lang))
        if view is None:
            return text_response(404, "not found")
        return Response(200, "application/json", view.encode())

    def _page(self) -> str:
        feed = self.feed
        title = text(Text("page.title.live", {"name": feed.name}), self.lang)
        document = {
            "name": feed.name,
            "lang": self.lang,
            "controls": self.commands is not None,
            "suffix": lab_option(feed.name),
        }
        return page("live", document, title)

    async def _run_command(self, body: bytes) -> Response:
        if self.commands is None:
            return text_response(403, "this page only watches")
        command = parse_request(body)
        if command is None:
            return text_response(400, "no command that a page may give")
        try:
            result = await self.commands.run(command)
        except TimeoutError:
            return text_response(504, "it took too long")
        return Response(200, "application/json", json.dumps(result).encode())

    async def _events(self, after: str) -> Stream:
        """Stream the entries after `after` as server-sent events."""
        feed = self.feed
        boot, _, number = after.partition("-")
        position = entry_number(number)
        version = -1
        waiting = ""
        self.viewer_count += 1
        try:
            if not clock.current_virtual():
                yield _server_sent_event("clock", str(clock.now_ms()))
            while True:
                entries = feed.since(position) if boot == self.feed.boot else None
                if entries is None:
                    yield _server_sent_event("reload", "{}")
                    return
                for first in range(0, len(entries), _ENTRIES_PER_EVENT):
                    part = entries[first : first + _ENTRIES_PER_EVENT]
                    position += len(part)
                    yield _server_sent_event(
                        "", f"[{','.join(part)}]", f"{feed.boot}-{position}"
                    )
                if feed.waiting != waiting:
                    waiting = feed.waiting
                    yield _server_sent_event("waiting", waiting)
                if feed.has_ended:
                    yield _server_sent_event("over", "{}")
                try:
                    async with asyncio.timeout(HEARTBEAT_S):
                        version = await feed.changed(version)
                except TimeoutError:
                    yield b":\n\n"
                await asyncio.sleep(BATCH_WINDOW_S)
        finally:
            self.viewer_count -= 1


def _server_sent_event(name: str, data: str, id_: str = "") -> bytes:
    lines = [f"event: {name}\n"] if name else []
    lines += [f"id: {id_}\n"] if id_ else []
    return "".join((*lines, f"data: {data}\n\n")).encode()
