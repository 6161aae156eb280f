"""`make bench SUITE=busy_clients`: what recording its clients costs a lab.

Two labs run side by side, one of this checkout and one of `--against FOLDER`, a
checkout of another version. They are measured in turn: throughput
under full load; then `status` and a kill of the leader, after twenty kazoo clients have
worked on each for `--minutes`. Half of those stay just within the recording's budget,
which makes the longest recording, and the others far exceed it.
"""

import argparse
import json
import logging
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

from bench.commands import ROOT
from bench.measure import build_zkload
from bench.pairs import Side, compare
from tools.harness.kazoos import connected

CLIENTS = 20
PAUSES_S = (0.5, 0.05)  # between a client's rounds of three requests
LOADS = {"set": 40_000, "get": 600_000, "mixed": 200_000}  # requests in one run


def load(side: Side, tool: Path, operation: str) -> float:
    """Return the seconds of one run under full load."""
    options = f"-s {side.hosts} -o {operation} -c 6 -w 32 -n {LOADS[operation]} -j"
    run = subprocess.run([tool, *options.split()], capture_output=True, check=True)
    return float(json.loads(run.stdout)["seconds"])


def work(client: Any, number: int, seconds: float) -> None:
    """Write one's own znode, and read a neighbour's with a watch."""
    own, other = f"/busy/c{number}", f"/busy/c{(number + 1) % CLIENTS}"
    client.ensure_path(own)
    client.ensure_path(other)
    deadline = time.monotonic() + seconds
    while (now := time.monotonic()) < deadline:
        client.set(own, str(now).encode())
        client.get(other, watch=id)
        client.get_children("/busy")
        time.sleep(PAUSES_S[number % 2])


def main() -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--against", type=Path, metavar="FOLDER", required=True)
    parser.add_argument("--runtime", default="process")
    parser.add_argument("--minutes", type=float, default=10)
    parser.add_argument("--rounds", type=int, default=11)
    options = parser.parse_args()
    logging.disable(logging.WARNING)  # kazoo logs each connection that a kill breaks
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        tool = build_zkload(folder)
        sides = [
            Side(ROOT, folder / "bench-new"),
            Side(options.against.resolve(), folder / "bench-old"),
        ]
        for side in sides:
            side.up(options.runtime)
            stack.callback(side.labctl, "down --yes")
        for name in LOADS:
            measure = partial(load, tool=tool, operation=name)
            compare(name, sides, measure, options.rounds)
        for side in sides:  # an empty recording
            side.labctl("down --yes")
            side.up(options.runtime)
        clients = [
            stack.enter_context(connected(side.hosts))
            for side in sides
            for _ in range(CLIENTS)
        ]
        with ThreadPoolExecutor(len(clients)) as pool:
            for job in [
                pool.submit(work, client, number % CLIENTS, options.minutes * 60)
                for number, client in enumerate(clients)
            ]:
                job.result()
        compare("status", sides, lambda side: side.labctl("status"), options.rounds)
        compare("kill leader", sides, Side.kill_leader, options.rounds)
        compare("why", sides, lambda side: side.labctl("why"), 3)
        compare("why clients", sides, lambda side: side.labctl("why clients"), 1)


if __name__ == "__main__":
    main()
