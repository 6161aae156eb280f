"""Searches seeds for a violated guarantee, or replays one and prints its events.

Five seeds in twelve reconfigure, and two in three aim their faults at the steps of a
handshake or a reconfig; see `simulator/churn.py`. Their servers save members with the
node's own code, and a removed one returns by the rule of `labctl add`.
"""

import argparse
import sys
from collections.abc import Sequence
from contextlib import nullcontext
from time import process_time

from simulator.bugs.plant import BUGS, planted
from simulator.schedule import Result
from tests.simulator.fast_mode import Listener, run_schedule

REPLAY_COMMAND = "python -m tests.simulator.replay"
# The options of `run_schedule` that consecutive seeds take in turn.
MIX: Sequence[Sequence[str]] = (
    (),
    ("churning",),
    ("churning", "reconfiguring"),
    ("purging", "expiring"),
    ("churning", "purging"),
    ("churning", "reconfiguring", "purging"),
    ("reconfiguring",),
    ("churning", "grouped"),
    ("churning", "reconfiguring"),
    (),
    ("churning", "relaying"),
    ("churning", "reconfiguring"),
)


def run_mixed(seed: int, listener: Listener | None = None) -> Result:
    """Run one schedule, with the features that fall to its seed."""
    features = dict.fromkeys(MIX[seed % len(MIX)], True)
    return run_schedule(seed, listener=listener, **features)


def show(at_ms: float, description: object, sids: tuple[int, ...]) -> None:
    node_names = ",".join(f"n{sid}" for sid in sids)
    sys.stdout.write(f"t+{at_ms / 1000:.3f} {node_names} {description}\n")


def search(seeds: range) -> str | None:
    """Run the seeds until one violates a guarantee; return the violation."""
    for seed in seeds:
        if broken := run_mixed(seed).broken:
            return f"{broken}\nreplay: {REPLAY_COMMAND} --mixed --seed {seed}"
    each_s = process_time() / len(seeds)
    sys.stdout.write(f"seeds {seeds[0]} to {seeds[-1]} pass, {each_s:.2f} s each\n")
    return None


def main(words: list[str]) -> str | None:
    """Replay a seed or search several; return the violated guarantee, if any."""
    parser = argparse.ArgumentParser(REPLAY_COMMAND, description=__doc__)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--bug", choices=BUGS, metavar="NAME")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--no-drills", dest="drills", action="store_false")
    mode.add_argument("--mixed", action="store_true", help="as in a search")
    mode.add_argument("--search", type=int, default=0, metavar="COUNT")
    options = parser.parse_args(words)
    seed = options.seed
    listener = Listener(lambda r: show(r.at_ms, r.event, (r.node,)), show)
    with planted(options.bug) if options.bug else nullcontext():
        if options.search > 0:
            return search(range(seed, seed + options.search))
        if options.mixed:
            return run_mixed(seed, listener).broken or None
        return (
            run_schedule(seed, biased=options.drills, listener=listener).broken or None
        )


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
