"""`make bench SUITE=site`: the browser lab's targets, each beside its limit.

The site is built and served on the loopback, so download time is not included. Times
are medians. `--commands 360` then runs that many commands in one lab, which with
`--pause 10` is an hour of use, and reads the memory (USS) of the largest process.

About 40 % of a warm start goes to replaying and drawing the link's two commands, 20 %
to starting WebAssembly and 15 % to loading the page. A click first pulses its target;
its events follow when Python has run the move and saved the lab, after about 0.5 s.
"""

import argparse
import json
import statistics
import tempfile
import time
from collections.abc import Iterator
from contextlib import suppress
from itertools import cycle, islice
from operator import truediv
from pathlib import Path

import psutil

from labctl.cli.commands import load as load_commands
from labctl.core.execution.sandbox import Sandbox
from tools.harness.browser.site import BROWSERS, Reader, open_reader, serve_site

VISITS = 3
SHARED_LINK = "#seed=7&do=up&do=kill+leader"
FIVE_SERVERS = "#seed=7&do=up+--nodes+5"
LONG_CHAPTER = "#course=recovery"
EXERCISE = "#exercise=kill-leader"
MOVES = ("write", "kill-leader", "write", "start-all")
ROUND = (
    "kill leader",
    "status",
    'do "create -s /a 1"',
    "start down",
    "why",
    "partition leader / rest",
    "votes",
    "heal --all",
)
# The picture is drawn and painted.
PICTURE_MS = """Math.max(...["picture", "first-contentful-paint"].map(
  (name) => performance.getEntriesByName(name)[0]?.startTime ?? Infinity))"""
CHAPTER_MS = PICTURE_MS.replace("picture", "chapter")
EXERCISE_MS = PICTURE_MS.replace("picture", "exercise")
LIVE_MS = "performance.getEntriesByName('live')[0].startTime"
SNAPSHOT_CACHED = "caches.match('memory').then(Boolean)"
# From the next click to the first frame with an animation in the picture, and to the
# first frame of the servers' events; then the intervals between the frames that follow.
WATCH_MOVE = """void (window.watched = new Promise((resolve) => {
  const { player, stage } = quorumlab;
  const result = { intervals: [] };
  const start = player.position;
  const onClick = ({ timeStamp }) => {
    let previous;
    const frame = (time) => {
      const elapsed = performance.now() - timeStamp;
      if (!result.animated && stage.picture.element.getAnimations({subtree: true})[0]) {
        result.animated = elapsed;
      }
      if (result.events) result.intervals.push(time - previous);
      else if (player.position > start) result.events = elapsed;
      previous = time;
      if (result.events && (!player.playing || elapsed > 3000)) resolve(result);
      else requestAnimationFrame(frame);
    };
    requestAnimationFrame(frame);
  };
  addEventListener("click", onClick, {once: true, capture: true});
}))"""
# From the command to its output, which is printed when its animation starts.
ANSWERED = """async (line) => {
  const begun = performance.now();
  let answered;
  const watcher = new MutationObserver(() => { answered ??= performance.now(); });
  const { screen } = quorumlab.lab.terminal;
  watcher.observe(screen, {subtree: true, attributeFilter: ["data-code"]});
  await quorumlab.lab.run(line);
  watcher.disconnect();
  return answered - begun;
}"""


def row(name: str, times_ms: list[float], limit_ms: int = 0) -> str:
    """Return a median with its range, and with its limit if it has one."""
    median = statistics.median(times_ms)
    line = f"{name}: {median:,.0f} ms ({min(times_ms):,.0f} to {max(times_ms):,.0f})"
    if limit_ms:
        line += f"; limit {limit_ms:,}: {'met' if median <= limit_ms else 'MISSED'}"
    return line


def first_paint(
    reader: Reader, site: Path, fragment: str, mark: str = PICTURE_MS
) -> float:
    """Open the site with an empty cache: a new port is a new origin."""
    with serve_site(site) as url:
        reader.page.reopen()
        reader.page.set_size(1440, 900)
        reader.page.open(url + fragment)
        reader.page.until(f"{mark} < Infinity")
        reader.page.until("quorumlab.session.python.running")  # it has the bundle
        return float(reader.page.evaluate(mark))


def live_servers(reader: Reader, url: str) -> Iterator[str]:
    """Yield the time until a shared link's servers run."""
    times = []
    for _ in range(1 + VISITS):
        reader.visit(url + SHARED_LINK)
        times.append(reader.page.evaluate(LIVE_MS))
        reader.page.until(SNAPSHOT_CACHED)
    yield row("live servers, empty cache", times[:1])
    yield row("live servers, warm cache", times[1:], 3000)


def moves(reader: Reader, url: str) -> Iterator[str]:
    """Yield how soon and how smoothly clicked moves are animated."""
    page = reader.page
    reader.visit(url + FIVE_SERVERS)
    page.evaluate("quorumlab.prepared")  # a reader would be in a story meanwhile
    results = []
    for move in MOVES:
        page.evaluate("quorumlab.player.end()")
        page.until("document.getAnimations().length === 0")
        page.evaluate(WATCH_MOVE)
        reader.click(f"[data-move={move}]")
        results.append(page.evaluate("watched"))
    yield row("a move starts to animate", [one["animated"] for one in results], 100)
    yield row("  its first event is drawn", [one["events"] for one in results])
    intervals = [interval for one in results for interval in one["intervals"]]
    rate = 1000 / statistics.mean(intervals)
    verdict = "met" if round(rate) >= 60 else "MISSED"
    yield (
        f"five servers: {rate:.1f} frames/s over {len(intervals)} frames,"
        f" the longest {max(intervals):.0f} ms; target 60: {verdict}"
    )


def megabytes(reader: Reader) -> float:
    """Return the memory that the browser's largest process shares with no other."""
    sizes = []
    for child in psutil.Process(reader.page.process.pid).children(recursive=True):
        with suppress(psutil.NoSuchProcess):
            sizes.append(child.memory_full_info().uss)
    return max(sizes) / 1e6


def long_use(reader: Reader, url: str, commands: int, pause_s: float) -> Iterator[str]:
    """Yield the memory and the response times over many commands."""
    page = reader.page
    reader.visit(url + SHARED_LINK)
    page.evaluate("quorumlab.prepared")
    reader.type("start down")
    times: dict[str, list[float]] = {}
    memory = []
    for line in islice(cycle(ROUND), commands):
        time.sleep(pause_s)
        elapsed = page.evaluate(f"({ANSWERED})({json.dumps(line)})")
        times.setdefault(line, []).append(elapsed)
        assert reader.code == 0, reader.output
        memory.append(megabytes(reader))
        if len(memory) % 60 == 0 or len(memory) == commands:
            yield f"{len(memory)} commands: {memory[-1]:.0f} MB, peak {max(memory):.0f}"
    for line, times_ms in times.items():
        yield row(line, times_ms)
    yield row("undo", [page.evaluate(f"({ANSWERED})('undo')")])


def measure(reader: Reader, site: Path, options: argparse.Namespace) -> Iterator[str]:
    """Yield one browser's figures."""
    if options.first_pictures:
        yield from first_pictures(reader, site, options.first_pictures)
        return
    with serve_site(site) as url:
        # First, so that the browser has finished its own start before the short times.
        yield from live_servers(reader, url)
        yield from moves(reader, url)
        if options.commands:
            yield from long_use(reader, url, options.commands, options.pause)
    yield from first_pictures(reader, site)


def first_pictures(reader: Reader, site: Path, rounds: int = VISITS) -> Iterator[str]:
    """Yield the times until a page shows something, none of which needs Python.

    The pages take turns, so that a change in the machine's load affects them alike.
    """
    story, chapter, shared, text, exercise = [], [], [], [], []
    for _ in range(rounds):
        story.append(first_paint(reader, site, ""))
        chapter.append(first_paint(reader, site, LONG_CHAPTER))
        text.append(reader.page.evaluate(CHAPTER_MS))
        shared.append(first_paint(reader, site, SHARED_LINK))
        exercise.append(first_paint(reader, site, EXERCISE, EXERCISE_MS))
    yield row("first picture, a story, empty cache", story, 500)
    yield row("first picture, shared link, empty cache", shared, 500)
    yield row("first picture, a chapter, empty cache", chapter, 500)
    yield row("a chapter's text, empty cache", text, 500)
    yield row("an exercise's first screen, empty cache", exercise, 500)
    ratio = statistics.median(map(truediv, chapter, story))
    verdict = "met" if ratio <= 1.1 else "MISSED"
    yield f"first picture, chapter / story: {ratio:.2f}; limit 1.10: {verdict}"


def main() -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description="Measure the lab in a browser.")
    parser.add_argument("--commands", type=int, default=0)
    parser.add_argument("--pause", type=float, default=0, help="seconds before each")
    parser.add_argument("--browser", choices=BROWSERS, default="chromium")
    parser.add_argument("--site", type=Path, help="one that is built already")
    parser.add_argument(
        "--first-pictures", type=int, metavar="ROUNDS", help="measure nothing else"
    )
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as scratch, Sandbox() as box:
        site = options.site or Path(scratch, "site")
        if not options.site:
            result = box.run(["site", str(site)])
            print(result.out, result.err, end="")
        size = sum(path.stat().st_size for path in site.iterdir()) / 1e6
        print(f"the site: {size:.1f} MB; limit 15: {'met' if size < 15 else 'MISSED'}")
        with open_reader(options.browser, Path(scratch), animated=True) as reader:
            for line in measure(reader, site, options):
                print(line, flush=True)


if __name__ == "__main__":
    load_commands()
    main()
