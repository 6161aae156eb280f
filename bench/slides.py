"""`make bench SUITE=slides`: the time and size of the first lesson's slides."""

import statistics
import subprocess
import sys
import time
from pathlib import Path
from tempfile import TemporaryDirectory

TARGET_S = 10
TARGET_BYTES = 1_000_000
RUNS = 3


def measure() -> tuple[float, int]:
    """Write the slides in a new process; return the seconds and the file's size."""
    with TemporaryDirectory() as folder:
        file = Path(folder) / "slides.html"
        command = [sys.executable, "-m", "labctl", "ex", "present", "lesson", "-o"]
        began = time.perf_counter()
        subprocess.run([*command, str(file)], capture_output=True, check=True)
        return time.perf_counter() - began, file.stat().st_size


def main() -> int:
    """Print the median time and the size; exit 1 if either misses its target."""
    times, sizes = zip(*(measure() for _ in range(RUNS)), strict=True)
    elapsed_s = statistics.median(times)
    print(f"{elapsed_s:.1f} s; target: {TARGET_S} s")
    print(f"{max(sizes):,} bytes; target: {TARGET_BYTES:,} bytes")
    return int(elapsed_s > TARGET_S or max(sizes) > TARGET_BYTES)


if __name__ == "__main__":
    sys.exit(main())
