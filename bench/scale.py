"""`make bench SUITE=scale`: measures ensembles with more voters and observers.

The figures go to `results.json`, and from there to the performance page.
"""

import argparse
import tempfile
from pathlib import Path
from typing import NamedTuple

from bench import measure, speed
from bench.measure import Shape
from bench.parts import SETTINGS
from bench.sides import python_side
from tools.harness.ensemble import Ensemble, ours

SHAPES = ((3, 0), (5, 0), (9, 0), (25, 0), (3, 2), (3, 4), (3, 6))  # voters, observers
LOAD = Shape(6, 32)


class Point(NamedTuple):
    """The measurements of one ensemble."""

    voters: int
    observers: int
    start_s: float  # all started together, until all serve
    next_write_s: float  # after the leader was killed
    ops_per_s: float
    cpu_us: float  # per write, of all servers


def main() -> None:
    """Measure the ensembles one after another and write the pages."""
    parser = argparse.ArgumentParser(description="What more servers cost.")
    parser.add_argument("--writes", type=int, default=20_000)
    parser.add_argument("--most", type=int, default=25, help="servers, at most")
    parser.add_argument("--dir", default=None, help="where the servers keep their data")
    options = parser.parse_args()
    points = []
    with tempfile.TemporaryDirectory(prefix="quorumlab-", dir=options.dir) as top:
        tool = measure.build_zkload(Path(top))
        for voters, observers in SHAPES:
            if voters + observers <= options.most:
                folder = Path(top) / f"{voters}-{observers}"
                points.append(point(folder, tool, voters, observers, options.writes))
                print(points[-1], flush=True)
        machine = measure.machine(Path(top), [python_side()])
    speed.write({"scale": {"machine": machine, "points": points}})


def point(folder: Path, tool: Path, voters: int, observers: int, count: int) -> Point:
    """Start an ensemble, load it, and kill its leader."""
    sids = range(voters + 1, voters + observers + 1)
    kinds = [ours] * (voters + observers)
    with Ensemble(
        folder, kinds, observers=sids, settings=SETTINGS, events=False
    ) as servers:
        start_s = measure.seconds_to_quorum(servers)
        measure.load(tool, servers, "set", LOAD, count // 4)
        load = measure.load(tool, servers, "set", LOAD, count)
        next_s = measure.seconds_to_next_write(tool, servers)
        return Point(voters, observers, start_s, next_s, load.ops_per_s, load.cpu_us)


if __name__ == "__main__":
    main()
