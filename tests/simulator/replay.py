"""Replays one seed of the simulator tests, and prints all its events."""

import argparse
import sys
from contextlib import nullcontext

from simulator.bugs.plant import BUGS, planted
from tests.simulator.fast_mode import Listener, run_schedule

REPLAY_COMMAND = "python -m tests.simulator.replay"


def show(at_ms: float, description: object, sids: tuple[int, ...]) -> None:
    node_names = ",".join(f"n{sid}" for sid in sids)
    sys.stdout.write(f"t+{at_ms / 1000:.3f} {node_names} {description}\n")


def main(words: list[str]) -> str | None:
    """Replay a seed; return the violated guarantee, if there is one."""
    parser = argparse.ArgumentParser(REPLAY_COMMAND, description=__doc__)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--bug", choices=BUGS, metavar="NAME")
    parser.add_argument("--no-drills", dest="drills", action="store_false")
    options = parser.parse_args(words)
    listener = Listener(lambda r: show(r.at_ms, r.event, (r.node,)), show)
    with planted(options.bug) if options.bug else nullcontext():
        result = run_schedule(options.seed, biased=options.drills, listener=listener)
    return result.broken or None


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
