"""`make bench SUITE=first_run`: times the first `labctl up`, and `make up` in a clone.

Each measurement gets a new, current engine that has only the base image, so it needs
what tests/docker/current-engine needs. That engine has no network, so the installation
runs before it starts, and the two times are added. pip's cache is off.
"""

import argparse
import os
import subprocess
import tempfile
import time
from pathlib import Path
from statistics import median

ROOT = Path(__file__).parents[1]
_TIMED_UP = "TIMEFORMAT=%R; time LABCTL_RUNTIME=docker make up >/dev/null"


def time_first_run(commit: str) -> dict[str, float]:
    """Return the seconds of the installation and of `up` in a clone of this commit."""
    with tempfile.TemporaryDirectory() as folder:
        clone = Path(folder, "clone")
        subprocess.run(["git", "clone", "-q", ROOT, clone], check=True)
        subprocess.run(["git", "checkout", "-q", commit], cwd=clone, check=True)
        variables = {"LABCTL_HOME": f"{folder}/home", "PIP_NO_CACHE_DIR": "1"}

        def run(*command: str | Path) -> str:
            return subprocess.check_output(
                command,
                cwd=clone,
                env=os.environ | variables,
                stderr=subprocess.STDOUT,
                text=True,
            )

        began = time.perf_counter()
        run("make", ".venv/ready")
        install_s = time.perf_counter() - began
        output = run(ROOT / "tests/docker/current-engine", "bash", "-c", _TIMED_UP)
        up_s = float(output.split()[-1])
        return {"install": install_s, "first up": up_s, "make up": install_s + up_s}


def main() -> None:
    """Measure HEAD and another commit in turn, and print the medians."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--against", default="6bcbc3a2", metavar="COMMIT")
    options = parser.parse_args()
    rounds = [
        (time_first_run("HEAD"), time_first_run(options.against))
        for _ in range(options.rounds)
    ]
    for name in rounds[0][0]:
        ours = median(new[name] for new, _ in rounds)
        theirs = median(old[name] for _, old in rounds)
        ratio = median(new[name] / old[name] for new, old in rounds)
        print(f"{name:<9} {ours:.1f} s, against {theirs:.1f} s: ratio {ratio:.2f}")


if __name__ == "__main__":
    main()
