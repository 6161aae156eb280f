"""`make bench SUITE=large_labs`: the longest waits, beside another version.

`--against FOLDER` is a checkout of that version. Each side builds its own labs with the
same work, and then they take turns. Name some parts to run only those.
"""

import argparse
import json
import logging
import shutil
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import NamedTuple
from urllib.request import HTTPCookieProcessor, ProxyHandler, build_opener

from bench.busy_clients import CLIENTS, work
from bench.commands import ROOT
from bench.pairs import Side, compare
from labctl.base.errors import ASKED_FALSE, DONE, INCONCLUSIVE
from tools.harness.kazoos import connected

WRITES = 6200  # one at a time, they make about 43,000 events
ZNODES = 20_000
LOAD_S = 120  # about 12,000 events
EXERCISES = 10
_SOLUTION = (
    "ex start kill-leader",
    "ex predict 3",
    "up --runtime sim",
    "do 'create /fig 1'",
    "kill leader",
    "ex check",
    "ex next",
    "ex predict 1",
    "start 2",
    "kill 3",
    "do 'create /fig-2 1'",
    "kill 1,2",
    "start 1,3 --together",
)
_ANY_MARKS = (DONE, ASKED_FALSE, INCONCLUSIVE)


class Pair(NamedTuple):
    """Both sides of one part, and the benchmark's options."""

    sides: Sequence[Side]
    options: argparse.Namespace

    def run(self, *lines: str) -> None:
        """Run these commands on each side."""
        for side in self.sides:
            for line in lines:
                _labctl(side, line)

    def compare(self, name: str, measure: Callable[[Side], float]) -> None:
        """Print the times of a measurement."""
        compare(name, self.sides, measure, self.options.rounds)

    def compare_command(self, name: str, line: str) -> None:
        """Print the times of a command."""
        self.compare(name, lambda side: _labctl(side, line))

    @contextmanager
    def real_labs(self) -> Iterator[None]:
        """Give each side three processes."""
        with ExitStack() as stack:
            for side in self.sides:
                side.up("process")
                stack.callback(side.labctl, "down --yes")
            yield


def _labctl(side: Side, line: str) -> float:
    codes = _ANY_MARKS if line.startswith("ex check") else (DONE,)
    return side.labctl(line, codes)


def first_picture(side: Side, *, is_live: bool = False) -> float:
    """Return the seconds until `watch --web` has served the page and a scene.

    An old lab's first scene is a still; with `is_live`, wait until it is replaced.
    """
    began = time.perf_counter()
    browser = build_opener(ProxyHandler({}), HTTPCookieProcessor())
    with side.start("watch --web") as server:
        try:
            assert server.stdout
            words = (word for line in server.stdout for word in line.split())
            link = next(word for word in words if word.startswith("http://"))
            with browser.open(link) as page:
                page.read()
            while True:
                with browser.open(link.partition("?")[0] + "window") as window:
                    is_still = len(json.load(window)["entries"]) == 1
                if not (is_live and is_still):
                    return time.perf_counter() - began
                time.sleep(0.1)
        finally:
            server.kill()


def web(pair: Pair) -> None:
    """Time the live page of a new lab, and of an old one."""
    with pair.real_labs():
        pair.compare("web, new lab", first_picture)
        for side in pair.sides:
            with ExitStack() as stack:
                clients = [
                    stack.enter_context(connected(side.hosts)) for _ in range(CLIENTS)
                ]
                for number in range(WRITES):
                    clients[number % CLIENTS].create(f"/n{number}")
        pair.compare("web, old lab", first_picture)
        live_s = first_picture(pair.sides[0], is_live=True)
        print(f"{'':<12} it moves after {live_s:.2f} s", flush=True)


def site(pair: Pair) -> None:
    """Time a site's first build, and those after an edit of an exercise."""
    for side in pair.sides:
        (side.home / "own").mkdir()
        for number in range(EXERCISES):
            side.labctl(f"ex new own-{number}", cwd="own")
    line = "site public --exercises own"
    compare("first site", pair.sides, lambda side: _labctl(side, line), rounds=1)

    def build_again(side: Side) -> float:
        with (side.home / "own/own-0.yaml").open("a", encoding="utf-8") as file:
            file.write("# edited\n")
        return _labctl(side, line)

    pair.compare("second site", build_again)


def grade(pair: Pair) -> None:
    """Time the grading of a class, which has handed in copies of one submission."""
    pair.run(*_SOLUTION)
    for side in pair.sides:
        (side.home / "class").mkdir()
        _labctl(side, "ex submit --student ada -o ada.sub.gz")
        for number in range(pair.options.students):
            shutil.copy(side.home / "ada.sub.gz", side.home / f"class/{number}.sub.gz")
    pair.compare_command("grade", "grade class")
    pair.compare_command("--rerun", "grade class --rerun")


def export(pair: Pair) -> None:
    """Time the export of a long load and a kill."""
    pair.run("up --runtime sim", f"load --for {LOAD_S}s", "kill leader")
    pair.compare_command("export", "export -o lab.html")


def tree(pair: Pair) -> None:
    """Time the listing of a large tree."""
    with pair.real_labs():
        for side in pair.sides:
            with connected(side.hosts) as client:
                for parent in range(ZNODES // 100):
                    transaction = client.transaction()
                    transaction.create(f"/p{parent}")
                    for child in range(99):
                        transaction.create(f"/p{parent}/c{child}", b"data")
                    transaction.commit()
        pair.compare_command("tree", "tree")


def exercise(pair: Pair) -> None:
    """Time a kill in an exercise, after a long load."""
    pair.run("ex start kill-leader", "ex predict 3", "up --runtime sim")
    pair.run(f"load --for {LOAD_S}s")
    pair.compare("ex: kill", Side.kill_leader)
    pair.compare_command("ex check", "ex check")


def busy(pair: Pair) -> None:
    """Time the views of an exercise's lab on which twenty clients have worked."""
    pair.run("ex start kill-leader")
    with pair.real_labs():
        with ExitStack() as stack, ThreadPoolExecutor(2 * CLIENTS) as pool:
            jobs = []
            for side in pair.sides:
                for number in range(CLIENTS):
                    client = stack.enter_context(connected(side.hosts))
                    seconds = pair.options.minutes * 60
                    jobs.append(pool.submit(work, client, number, seconds))
            for job in jobs:
                job.result()
        for line in ("why", "why clients", "ex check"):
            pair.compare_command(f"busy: {line}", line)
        pair.compare_command("busy: export", "export -o lab.html")
        pair.compare("busy: web", first_picture)


PARTS = {
    part.__name__: part for part in (web, site, grade, export, tree, exercise, busy)
}


def main() -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--part", action="append", choices=PARTS, help="all, if none")
    parser.add_argument("--against", type=Path, metavar="FOLDER", required=True)
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--students", type=int, default=300)
    parser.add_argument("--minutes", type=float, default=1, help="of busy clients")
    options = parser.parse_args()
    logging.disable(logging.WARNING)  # kazoo's
    for name in options.part or PARTS:
        with tempfile.TemporaryDirectory() as folder:
            sides = [
                Side(ROOT, Path(folder, "bench-new")),
                Side(options.against.resolve(), Path(folder, "bench-old")),
            ]
            PARTS[name](Pair(sides, options))


if __name__ == "__main__":
    main()
