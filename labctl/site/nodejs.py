"""Runs a site's own Pyodide under Node.js: to compile its bytecode, and to test it."""

import shutil
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from labctl.base.errors import ENVIRONMENT, LabError

_STARTED_MARKER = "pyodide started"
_SCRIPT = f"""
import {{ loadPyodide }} from "./runtime/pyodide.mjs";
// The bytecode needs no column numbers, which only underline a traceback's lines.
const env = {{ HOME: "/lab", USER: "student", PYTHONNODEBUGRANGES: "1" }};
const python = await loadPyodide({{ env }});
python.mountNodeFS("/app", ".");
console.log("{_STARTED_MARKER}");
try {{
  python.runPython(`import sys; sys.path[0] = "/app"; ${{process.argv[1]}}`);
}} catch (error) {{
  console.error(error.message);
  process.exitCode = 1;
}}
"""
# Optimizing the WebAssembly costs a short run more than it saves.
_SHORT_RUN = """
import { setFlagsFromString } from "node:v8";
setFlagsFromString("--no-wasm-tier-up --no-wasm-dynamic-tiering");
"""
_REASON_LENGTH_MAX = 300  # characters


@contextmanager
def precompiling(app: Path, libraries: list[str]) -> Iterator[Callable[[], bool]]:
    """Compile bytecode with Pyodide's Python, while the caller does other work.

    The yielded function waits, and returns False if Node.js cannot run Pyodide.
    """
    code = (
        "from labctl.site.bytecode import Path, precompile;"
        f" precompile(Path('/app'), {libraries!r})"
    )
    if shutil.which("node") is None:
        yield lambda: False
        return
    with _running(app, code) as process:
        yield partial(_await_bytecode, process)


def _await_bytecode(process: subprocess.Popen[str]) -> bool:
    output, errors = process.communicate()
    if _STARTED_MARKER not in output:
        return False
    _require_success(process.returncode, errors)
    return True


def try_command(app: Path) -> None:
    """Run `labctl up` as the page would; LabError if it fails."""
    code = "from labctl.cli.browser import try_command; try_command()"
    with _running(app, code, _SHORT_RUN) as process:
        _, errors = process.communicate()
    _require_success(process.returncode, errors)


@contextmanager
def _running(
    app: Path, code: str, prelude: str = ""
) -> Iterator[subprocess.Popen[str]]:
    node = shutil.which("node") or "node"
    with subprocess.Popen(  # noqa: S603
        [node, "--input-type=module", "--eval", prelude + _SCRIPT, code],
        cwd=app,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        encoding="utf-8",
        errors="replace",
    ) as process:
        try:
            yield process
        finally:
            process.kill()  # if the caller has failed


def _require_success(exit_code: int, errors: str) -> None:
    if exit_code:
        reason = errors.strip().rpartition("\n")[2]
        raise LabError.of("site.broken", ENVIRONMENT, why=reason[:_REASON_LENGTH_MAX])
