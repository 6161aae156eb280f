"""`make bench`: our three servers and Java's, one run, one machine, one table.

The ensembles stand side by side as processes on loopback, fsync on, ZooKeeper's
default timing; they are measured in turn, several rounds, and the medians are
compared.  The load generator shares the cores with the servers, for all of them.
PyPy gets a column if `make .venv/pypy/ready` has installed it.

    make bench ARGS="--part reads --part writes"

measures a part; the other parts' earlier results stay in `results.json`, from which
docs/design/performance.md and the ratios in the README are written.
"""

import argparse
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing
from pathlib import Path

from bench import measure, speed
from bench.parts import PARTS, Bench, Row
from bench.sides import Side, java_side, python_side
from tools.harness import pypy


def new_parser(description: str) -> argparse.ArgumentParser:
    """Return a parser with the options that `run_parts` reads, and `--python`."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=2.0, help="of load a round")
    parser.add_argument("--dir", default=None, help="where the servers keep their data")
    parser.add_argument("--no-write", dest="write", action="store_false")
    parser.add_argument(
        "--python",
        action="append",
        default=[],
        metavar="PATH",
        help="also measure our server on this interpreter",
    )
    return parser


def run_parts(
    parts: Mapping[str, Callable[[Bench], Iterator[Row]]],
    sides: Sequence[Side],
    options: argparse.Namespace,
) -> None:
    """Measure the parts, print their rows, and store them unless `--no-write`."""
    names = [side.name for side in sides]
    print(*speed.header(names), sep="\n")
    measured = {}
    with (
        tempfile.TemporaryDirectory(prefix="quorumlab-bench-", dir=options.dir) as top,
        closing(Bench(Path(top), sides, options.rounds, options.seconds)) as bench,
    ):
        for name, part in parts.items():
            rows = []
            for row in part(bench):
                rows.append(row._asdict())
                print(speed.line(rows[-1], names), flush=True)
            machine = measure.machine(bench.top, sides)
            measured[name] = {"machine": machine, "sides": names, "rows": rows}
    if options.write:
        speed.write(measured)


def main() -> None:
    """Measure the parts that are asked for and print the table."""
    parser = new_parser("Compare our servers with Java's.")
    parser.add_argument("--part", action="append", choices=PARTS, help="all, if none")
    parser.add_argument(
        "--jars",
        type=Path,
        metavar="FOLDER",
        help="the jars of a ZooKeeper release, instead of Debian's",
    )
    options = parser.parse_args()
    pythons = [pypy.PYTHON] if Path(pypy.PYTHON).exists() else []
    pythons += options.python
    sides = [python_side(), *map(python_side, pythons), java_side(options.jars)]
    run_parts({name: PARTS[name] for name in options.part or PARTS}, sides, options)


if __name__ == "__main__":
    main()
