"""Runs `labctl` in a process forked from one that has already imported it.

Importing takes half a second, and the tests run about a thousand commands. The
documentation tests and background commands use `python -m labctl` instead.
"""

import multiprocessing
import os
import subprocess
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

ROOT = Path(__file__).resolve().parents[2]
_STREAMS = ("stdin", "stdout", "stderr")
if sys.platform == "linux":
    _context = multiprocessing.get_context("forkserver")
    _context.set_forkserver_preload([__name__, "tools.harness.preloaded"])


def labctl(
    words: Sequence[str],
    environment: Mapping[str, str],
    lines: str = "",
    within_s: float = 300,
    cwd: Path = ROOT,
) -> subprocess.CompletedProcess[str]:
    """Run `labctl` with this input; return its exit code and output."""
    if sys.platform != "linux":  # Windows cannot fork, and on macOS it is unsafe
        return subprocess.run(
            [sys.executable, "-m", "labctl", *words],
            input=lines,
            env={**environment, "PYTHONIOENCODING": "utf-8", "PYTHONUTF8": "0"},
            cwd=cwd,
            capture_output=True,
            encoding="utf-8",
            timeout=within_s,
            check=False,
        )
    with TemporaryDirectory() as folder:
        stream_paths = tuple(Path(folder, name) for name in _STREAMS)
        for path, text in zip(stream_paths, (lines, "", ""), strict=True):
            path.write_text(text, encoding="utf-8")
        arguments = (words, dict(environment), stream_paths, cwd)
        child = _context.Process(target=_main, args=arguments)
        child.start()
        child.join(within_s)
        if child.exitcode is None:
            child.kill()
            child.join()
            raise subprocess.TimeoutExpired(["labctl", *words], within_s)
        out, err = (path.read_text(encoding="utf-8") for path in stream_paths[1:])
        return subprocess.CompletedProcess(["labctl", *words], child.exitcode, out, err)


def _main(
    words: Sequence[str],
    environment: dict[str, str],
    stream_paths: Sequence[Path],
    cwd: Path,
) -> None:
    """Set up the child's environment, directory and streams, then run labctl."""
    os.environ.clear()
    os.environ.update(environment)
    os.chdir(cwd)
    for number, (name, path) in enumerate(zip(_STREAMS, stream_paths, strict=True)):
        file = os.open(path, os.O_WRONLY if number else os.O_RDONLY)
        os.dup2(file, number)
        os.close(file)
        setattr(sys, name, os.fdopen(number, "w" if number else "r", encoding="utf-8"))
    sys.argv = ["labctl", *words]
    from labctl.__main__ import main

    main()
