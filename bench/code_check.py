"""`make bench SUITE=code_check`: times `code check` in a terminal and a browser.

The mistake is the one in each starter file.  In the terminal every check is a process
of its own, and includes opening the failing run.  In the browser the time runs from the
click on Check until the lesson and the picture are there; Python has already started.
"""

import argparse
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from labctl.classroom.assignments.check import TRACKS
from labctl.classroom.assignments.track import filename_of
from labctl.cli.commands import load as load_commands
from labctl.core.execution.sandbox import Sandbox
from labctl.core.files.home import environment
from node import rules
from tools.harness.browser.site import open_reader, serve_site

_DATA = Path(__file__).parents[1] / "tests" / "data"
_RIGHT = _DATA / "recipes" / "right"
_HARMLESS = "trunc-across-epochs"
SOLUTIONS = {
    "rules": Path(rules.__file__),
    "counter": _RIGHT / "counter-list.txt",
    "lock": _RIGHT / "lock-queue.txt",
    "fencing": _RIGHT / "fencing-sequence.txt",
    "server-election": _DATA / "elections" / "right" / "eager.txt",
    "server-replication": _DATA / "replication" / "right" / "zab.txt",
}


def terminal_seconds(path: Path, exit_code: int) -> float:
    """Check a file in a new process, and return the time that it took."""
    command = [sys.executable, "-m", "labctl", "code", "check", str(path)]
    began = time.perf_counter()
    result = subprocess.run(command, capture_output=True, check=False)
    assert (result.returncode, result.stderr) == (exit_code, b""), result
    return time.perf_counter() - began


def measure_terminal(folder: Path) -> None:
    """Print the times for each track's mistake and solution."""
    with environment(LABCTL_HOME=str(folder / "home")):
        for track, solution in SOLUTIONS.items():
            starter = folder / filename_of(track)
            starter.write_text(TRACKS[track].starter("en"), encoding="utf-8")
            mistake_s = terminal_seconds(starter, 1)
            pass_s = terminal_seconds(solution, 0)
            print(f"terminal, {track}: mistake {mistake_s:.1f} s, pass {pass_s:.1f} s")
        for part in ("elections", "replication"):
            paths = _DATA.glob(f"{part}/wrong/*")
            times = [terminal_seconds(p, 1) for p in paths if p.stem != _HARMLESS]
            print(
                f"terminal, {part}, {len(times)} wrong files: median"
                f" {statistics.median(times):.1f} s,"
                f" {min(times):.1f} to {max(times):.1f} s"
            )


def measure_browser(site: Path, folder: Path) -> None:
    """Print the time for each track's mistake, and right server code, in Chromium."""
    with serve_site(site) as url, open_reader("chromium", folder) as reader:
        reader.visit(f"{url}#code")
        reader.page.evaluate("quorumlab.prepared")
        for track, solution in SOLUTIONS.items():
            reader.page.evaluate(f"quorumlab.app.navigate('code={track}')")
            reader.page.until("Boolean(quorumlab.app.screen.starter)")
            began = time.perf_counter()
            reader.click("#code-check")
            mistake_s = time.perf_counter() - began
            assert reader.texts("#lesson[data-status=failed]")
            print(f"browser, {track}: mistake {mistake_s:.1f} s")
            if track.startswith("server-"):
                reader.paste("#source", solution.read_text("utf-8"))
                began = time.perf_counter()
                reader.click("#code-check")
                assert reader.texts("#lesson[data-status=passed]")
                print(f"browser, {track}: pass {time.perf_counter() - began:.1f} s")


def main() -> None:
    """Measure both."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--site", type=Path, help="a site that is already built")
    site = parser.parse_args().site
    load_commands()
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        measure_terminal(folder)
        if site is None:
            site = folder / "lab"
            with Sandbox() as box:
                result = box.run(["site", str(site)])
            assert result.code == 0, result.err
        measure_browser(site.absolute(), folder)


if __name__ == "__main__":
    main()
