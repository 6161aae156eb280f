"""`make code-mutants`: a mutant that passes `code check` must pass a long search too.

    make code-mutants
    make code-mutants ARGS="--track server-election --design ticking --seed 2000"
    make code-mutants ARGS=--resume       after an interruption, or a new run in a check

A mutant that escapes is printed with a short run. Name its situation in situations.py,
and choose more seeds with seeds.py.
A new track needs a `Subject`, and a line in SUBJECTS.
"""

import argparse
import gc
import shelve
import sys
import tempfile
from collections import Counter

from labctl.base.system.parallel import scratch_parent
from labctl.cli import commands
from tests.mutation.assignments import rules, staged
from tests.mutation.assignments.mutants import mutants_of
from tests.mutation.assignments.search import Fate, Search
from tests.mutation.mutants import ROOT

SUBJECTS = {
    "server-election": staged.ELECTION,
    "server-replication": staged.REPLICATION,
    "rules": rules.SUBJECT,
}
RESULTS = ROOT / "build" / "code-mutants"


def main():
    """Return 1 if a mutant escapes, or a right file fails."""
    args, designs = _parse_args()
    commands.load()
    gc.set_threshold(50_000)  # as in labctl
    tempfile.tempdir = scratch_parent()
    RESULTS.parent.mkdir(exist_ok=True)
    with shelve.open(str(RESULTS), "c" if args.resume else "n") as results:
        problems = [_mutate(subject, name, args, results) for subject, name in designs]
    return 1 if any(problems) else 0


def _mutate(subject, design, args, results):
    """Print the fate of each mutant of a right file; return the number of problems."""
    right = subject.designs[design]
    search = Search(subject, right, range(args.seed, args.seed + args.runs), results)
    failures = search.failures_of_right_file()
    for failure, run in failures:
        _print(f"{design} itself fails with {failure}: {subject.shorten(right, run)}")
    fates = Counter()
    for mutant in mutants_of(right):
        fate, failure, run = search.judge(mutant.text, args.plays)
        gc.unfreeze()  # a server that got a tree has exempted its lab from collection
        gc.collect()
        fates[fate] += 1
        _print(f"{fate:9}{failure:15} {design}, {mutant.change}")
        if fate is Fate.ESCAPED:
            _print(f"    {subject.shorten(mutant.text, run)}")
    _print(f"{design}: " + ", ".join(f"{fates[fate]} {fate}" for fate in Fate))
    return len(failures) + fates[Fate.ESCAPED]


def _print(line):
    sys.stdout.write(f"{line}\n")
    sys.stdout.flush()


def _parse_args():
    parser = argparse.ArgumentParser(prog="make code-mutants")
    parser.add_argument("--track", choices=SUBJECTS, help="one track; else all")
    parser.add_argument("--design", help="one right file; else all")
    parser.add_argument(
        "--seed", type=int, default=1000, help="of the first random run"
    )
    parser.add_argument("--runs", type=int, default=150, help="how many random runs")
    parser.add_argument(
        "--plays", type=int, default=150, help="the most of them to simulate per mutant"
    )
    parser.add_argument(
        "--resume",
        action="store_true",
        help="keep the saved results; not after a change to a property or the server",
    )
    args = parser.parse_args()
    designs = [
        (subject, name)
        for track, subject in SUBJECTS.items()
        for name in subject.designs
        if args.track in (None, track) and args.design in (None, name)
    ]
    if not designs:
        parser.error(f"unknown design: {args.design}")
    return args, designs


if __name__ == "__main__":
    sys.exit(main())
