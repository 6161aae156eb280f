"""`make bench-site`: how soon the lab in a browser starts and answers, and its memory.

The site is built and served on the loopback, so download time is not included.  Each
browser visits it with an empty cache and again with a warm one, then runs 360 commands
in one lab.  With `--pause 10` that is an hour of use.  Memory is read after every
command: the USS of the browser's largest process.
"""

import argparse
import json
import statistics
import tempfile
import time
from collections.abc import Iterator
from contextlib import suppress
from itertools import cycle, islice
from pathlib import Path

import psutil

from labctl.browser.command import load as load_commands
from labctl.execution.sandbox import Sandbox
from tests.browser.site import BROWSERS, Reader, hosted, reading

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
STARTED = """["picture", "live"].map(
  (name) => performance.getEntriesByName(name)[0].startTime)"""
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


def megabytes(reader: Reader) -> float:
    """The memory that the browser's largest process shares with no other."""
    sizes = []
    for child in psutil.Process(reader.page.process.pid).children(recursive=True):
        with suppress(psutil.NoSuchProcess):
            sizes.append(child.memory_full_info().uss)
    return max(sizes) / 1e6


def measured(reader: Reader, url: str, commands: int, pause_s: float) -> Iterator[str]:
    """Yield one browser's figures, a row at a time."""
    page = reader.page
    for cache in ("empty", "warm"):
        reader.visit(f"{url}#seed=7&do=up&do=kill+leader")
        picture, quorum = page.evaluate(STARTED)
        yield f"{cache} cache: picture {picture:,.0f} ms, live servers {quorum:,.0f} ms"
        page.until("Boolean(navigator.serviceWorker.controller)")
    page.evaluate(
        "quorumlab.prepared"
    )  # a reader would be in the first story meanwhile
    reader.type("start down")
    times: dict[str, list[float]] = {line: [] for line in ROUND}
    memory = []
    for line in islice(cycle(ROUND), commands):
        time.sleep(pause_s)
        times[line].append(page.evaluate(f"({ANSWERED})({json.dumps(line)})"))
        assert reader.code == 0, reader.output
        memory.append(megabytes(reader))
        if len(memory) % 60 == 0 or len(memory) == commands:
            yield f"{len(memory)} commands: {memory[-1]:.0f} MB, peak {max(memory):.0f}"
    for line, ms in times.items():
        median = statistics.median(ms)
        yield f"{line}: first {ms[0]:.0f} ms, median {median:.0f}, last {ms[-1]:.0f}"
    undo = page.evaluate(f"({ANSWERED})('undo')")
    yield f"undo: {undo:,.0f} ms"


def main() -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description="Measure the lab in a browser.")
    parser.add_argument("--commands", type=int, default=360)
    parser.add_argument("--pause", type=float, default=0, help="seconds before each")
    parser.add_argument("--browser", choices=BROWSERS)
    parser.add_argument("--site", type=Path, help="one that is built already")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as scratch, Sandbox() as box:
        site = options.site or Path(scratch, "site")
        if not options.site:
            result = box.run(["site", str(site)])
            print(result.out, result.err, end="")
        size = sum(path.stat().st_size for path in site.iterdir())
        print(f"the site: {size / 1e6:.1f} MB")
        for browser in [options.browser] if options.browser else BROWSERS:
            with hosted(site) as url, reading(browser, Path(scratch)) as reader:
                for row in measured(reader, url, options.commands, options.pause):
                    print(f"{browser}: {row}", flush=True)


if __name__ == "__main__":
    load_commands()
    main()
