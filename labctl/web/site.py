"""The page and what it asks for: its window, its events, its pictures, its commands."""

import asyncio
import json
from collections.abc import AsyncIterator

from labctl.i18n.quoting import lab_option
from labctl.i18n.text import Text, text
from labctl.pictures.page import page
from labctl.web.commands import Commands, asked
from labctl.web.feed import Feed, entry_number
from labctl.web.guard import Guard, target_parts
from labctl.web.http import Answer, HttpRequest, Stream, plain

GATHER_S = 0.05  # what comes within that goes out together
BEAT_S = 15.0  # a sign of life, so that a reader who has gone is noticed
_BATCH = 200  # entries in one event


class Site:
    """Answers the requests of one lab's page."""

    def __init__(
        self, feed: Feed, guard: Guard, lang: str, commands: Commands | None
    ) -> None:
        """Serve this feed; `commands` is None when watching is all that is allowed."""
        self.feed = feed
        self.guard = guard
        self.lang = lang
        self.commands = commands
        self.watchers = 0
        self.unwatched = asyncio.Event()
        self.unwatched.set()

    async def respond(self, request: HttpRequest) -> Answer | Stream:
        """Return the answer to one request."""
        if refused := self.guard.refusal(request):
            return refused
        path, query = target_parts(request.target)
        if request.method == "POST" and path == "/do":
            return await self._do(request.body)
        if request.method != "GET":
            return plain(405, "GET, or POST /do")
        if path == "/" and self.guard.brings_token(request):
            cookie = f"{self.guard.cookie}={self.guard.token}"
            cookie += "; Path=/; HttpOnly; SameSite=Lax"
            more = [("Location", "/"), ("Set-Cookie", cookie)]
            return Answer(303, "text/plain", b"", more)
        if path == "/events":
            after = request.headers.get("last-event-id") or query.get("after", "")
            return Stream(self._events(after))
        return self._get(path, query)

    def _get(self, path: str, query: dict[str, str]) -> Answer:
        if path == "/":
            return Answer(200, "text/html; charset=utf-8", self._page().encode())
        view = self.feed.view(path[1:], query, query.get("lang", self.lang))
        if view is None:
            return plain(404, "not found")
        return Answer(200, "application/json", view.encode())

    def _page(self) -> str:
        feed = self.feed
        title = text(Text("page.title.live", {"name": feed.name}), self.lang)
        document = {
            "name": feed.name,
            "voters": feed.voters,
            "observers": feed.observers,
            "lang": self.lang,
            "boot": feed.boot,
            "controls": self.commands is not None,
            "suffix": lab_option(feed.name),
        }
        return page("live", document, title)

    async def _do(self, body: bytes) -> Answer:
        if self.commands is None:
            return plain(403, "this page only watches")
        command = asked(body)
        if command is None:
            return plain(400, "no command that a page may give")
        try:
            done = await self.commands.run(command)
        except TimeoutError:
            return plain(504, "it took too long")
        return Answer(200, "application/json", json.dumps(done).encode())

    async def _events(self, after: str) -> AsyncIterator[bytes]:
        """Yield what comes after an entry, as server-sent events, until the end."""
        feed = self.feed
        boot, _, number = after.partition("-")
        at = entry_number(number)
        seen = -1
        waiting = ""
        self.watchers += 1
        self.unwatched.clear()
        try:
            while True:
                entries = feed.since(at) if boot == feed.boot else None
                if entries is None:
                    yield _event("reload", "{}")
                    return
                for first in range(0, len(entries), _BATCH):
                    part = entries[first : first + _BATCH]
                    at += len(part)
                    yield _event("", f"[{','.join(part)}]", f"{feed.boot}-{at}")
                if feed.waiting != waiting:
                    waiting = feed.waiting
                    yield _event("waiting", waiting)
                if feed.over:
                    yield _event("over", "{}")
                    return
                try:
                    async with asyncio.timeout(BEAT_S):
                        seen = await feed.changed(seen)
                except TimeoutError:
                    yield b":\n\n"
                await asyncio.sleep(GATHER_S)
        finally:
            self.watchers -= 1
            if not self.watchers:
                self.unwatched.set()


def _event(name: str, data: str, id_: str = "") -> bytes:
    lines = [f"event: {name}\n"] if name else []
    lines += [f"id: {id_}\n"] if id_ else []
    return "".join((*lines, f"data: {data}\n\n")).encode()
