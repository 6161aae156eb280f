"""Serves the static site, and drives it as a user would in any browser."""

import json
import math
import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread

from tools.harness.browser.chromium import Page
from tools.harness.browser.driver import Browser
from tools.harness.browser.firefox import Firefox, find_geckodriver, program
from tools.harness.browser.webkit import CONSOLE_RECORDER, WebKit

BROWSERS = ("chromium", "firefox")
ALL_BROWSERS = (*BROWSERS, "webkit")
IS_IDLE_JS = "document.body.dataset.busy === '0' && !document.querySelector('#loading')"
TIMELINE_JS = "quorumlab.player.timeline"
_TERMINAL_SCREEN_JS = "quorumlab.lab.terminal.screen"
# Scrolls to an element and returns its middle, unless something covers it.
CLICK_POINT_JS = """(selector, index) => {
  const part = document.querySelectorAll(selector)[index];
  part.scrollIntoView({block: "center", behavior: "instant"});
  const box = part.getBoundingClientRect();
  const point = [box.x + box.width / 2, box.y + box.height / 2].map(Math.round);
  const hit = document.elementFromPoint(...point);
  if (!part.contains(hit)) throw Error(`${selector} is hidden by ${hit?.outerHTML}`);
  return point;
}"""
# Taps that are further apart than either of these are never a double tap.
_DOUBLE_TAP_PX = 50
_DOUBLE_TAP_S = 0.5


def missing_programs() -> str:
    programs = (program() or "firefox", "WebKitWebDriver", "Xvfb", "npm")
    absent = [name for name in programs if not shutil.which(name)]
    if not find_geckodriver():
        absent.append("geckodriver (make .venv/geckodriver/ready)")
    return f"not installed: {', '.join(absent)}" if absent else ""


class _Handler(SimpleHTTPRequestHandler):
    def do_GET(self) -> None:
        user_agent = self.headers.get("User-Agent", "")
        if (
            not self.path.endswith("/")
            or "WebKit" not in user_agent
            or "Chrome" in user_agent
        ):
            super().do_GET()
            return
        page = Path(self.translate_path(self.path), "index.html").read_bytes()
        self.send_response(200)
        self.send_header("Content-Type", "text/html; charset=utf-8")
        self.end_headers()
        self.wfile.write(page.replace(b"<script", CONSOLE_RECORDER + b"<script", 1))

    def log_message(self, *_: object) -> None:
        pass


@contextmanager
def serve_site(folder: Path) -> Iterator[str]:
    """Serve a site as `python -m http.server` would, from a subfolder."""
    handler = partial(_Handler, directory=folder.parent)
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        Thread(target=server.serve_forever, args=(0.05,)).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/{folder.name}/"
        finally:
            server.shutdown()


class Reader:
    """A simulated user who clicks, types and waits for the lab to respond."""

    def __init__(self, page: Browser, download_dir: Path) -> None:
        self.page = page
        self._last_tap: list[int] | None = None
        self.downloads = download_dir

    def visit(self, url: str, size: tuple[int, int] = (1440, 900)) -> None:
        self.page.reopen()
        self.page.set_size(*size)
        self.page.open(url)
        self._await_start()

    def reload(self) -> None:
        self.page.reload()
        self._await_start()

    def _await_idle(self) -> None:
        self.page.evaluate("quorumlab.recordings.idle.then(() => null)")
        self.page.evaluate("quorumlab.session.idle.then(() => null)")  # no polling
        self.page.until(IS_IDLE_JS)

    def _await_start(self) -> None:
        self.page.until("Boolean(window.quorumlab)")
        self.page.evaluate("quorumlab.opened.then(() => null)")
        self._await_idle()
        assert self.page.evaluate("document.body.dataset.status") == "ready"

    def click(self, selector: str, index: int = 0) -> None:
        """Click with the mouse: unlike a scripted event, that also moves the focus."""
        point = self.page.evaluate(
            f"({CLICK_POINT_JS})({json.dumps(selector)}, {index})"
        )
        if self.page.pointer_type == "touch":
            self._avoid_double_tap(point)
        self.page.click_at(*point)
        self._await_idle()

    def skip_playback(self) -> None:
        """Go to the end of the picture, where a card shows its verdicts."""
        self.page.evaluate("quorumlab.player.end()")

    def run(self, selector: str, index: int = 0) -> None:
        """Click a command on a card, and skip to its result."""
        self.click(selector, index)
        self.skip_playback()

    def _avoid_double_tap(self, point: list[int]) -> None:
        """Scrolling can put two targets in one place; the page ignores a second tap."""
        if self._last_tap and math.dist(point, self._last_tap) < _DOUBLE_TAP_PX:
            time.sleep(_DOUBLE_TAP_S)
        self._last_tap = point

    def fill(self, selector: str, text: str) -> None:
        """Click a text field and type into it."""
        self.click(selector)
        for key in text:
            self.page.press(key)

    def paste(self, selector: str, text: str) -> None:
        """Click a text field and replace its contents; in Chromium only."""
        self.click(selector)
        self.page.evaluate(f"document.querySelector({json.dumps(selector)}).select()")
        self.page.ask("Input.insertText", text=text)

    def type(self, line: str, key: str = "Enter") -> str:
        if not self.texts("#terminal[open]"):
            self.click("#terminal summary")
        field = "quorumlab.lab.terminal.input"
        self.page.evaluate(f"{field}.focus(), {field}.value = {json.dumps(line)}")
        self.page.press(key)
        self._await_idle()
        return self.output

    def texts(self, selector: str) -> list[str]:
        parts = f"[...document.querySelectorAll({json.dumps(selector)})]"
        return self.page.evaluate(f"{parts}.map((part) => part.textContent)")

    @property
    def output(self) -> str:
        """The last block of output in the page's terminal."""
        return "".join(self.texts("#screen pre:last-child"))

    @property
    def code(self) -> int:
        return int(self.page.evaluate(f"{_TERMINAL_SCREEN_JS}.lastChild.dataset.code"))

    @property
    def leader(self) -> int | None:
        return self.page.evaluate(f"{TIMELINE_JS}.latest.leader")

    @property
    def commands(self) -> list[str]:
        """The commands that made the lab, without `labctl`."""
        script = "new URLSearchParams(quorumlab.lab.link).getAll('do')"
        return self.page.evaluate(script)

    @property
    def events(self) -> list[object]:
        return json.loads(self.page.evaluate(f"JSON.stringify({TIMELINE_JS}.entries)"))


@contextmanager
def open_reader(
    browser: str, folder: Path, scheme: str = "light", *, animated: bool = False
) -> Iterator[Reader]:
    """Open a browser; on exit, assert no console errors and no external requests."""
    profile = folder / browser
    if browser == "firefox":
        page = Firefox(profile, scheme, animated=animated)
    elif browser == "webkit":
        page = WebKit(profile)
    else:
        colour_flag = f"--blink-settings=preferredColorScheme={int(scheme == 'light')}"
        motion_flags = [] if animated else ["--force-prefers-reduced-motion"]
        page = Page(profile, colour_flag, *motion_flags)
    with page:
        yield Reader(page, profile / "downloads")
        check_page(page)


def check_page(page: Browser) -> None:
    """Assert that there were no console errors and no external requests."""
    assert page.console_errors == [], page.console_errors
    local_url_prefixes = ("http://127.0.0.1:", "data:", "blob:", "file:")
    assert [
        url for url in page.requests if not url.startswith(local_url_prefixes)
    ] == []
