"""Runs a site's own Pyodide under Node.js: to compile its bytecode, and to test it."""

import shutil
import subprocess
from pathlib import Path

from labctl.errors import ENVIRONMENT, LabError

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


def precompile(app: Path, libraries: list[str]) -> bool:
    """Compile bytecode with Pyodide's Python; False if Node.js cannot run Pyodide."""
    code = (
        "from labctl.site.bytecode import Path, precompile;"
        f" precompile(Path('/app'), {libraries!r})"
    )
    if shutil.which("node") is None:
        return False
    result = _run(app, code)
    if _STARTED_MARKER not in result.stdout:
        return False
    _require_success(result)
    return True


def try_command(app: Path) -> None:
    """Run `labctl up` as the page would; LabError if it fails."""
    code = "from labctl.site.start import try_command; try_command()"
    _require_success(_run(app, code, _SHORT_RUN))


def _run(app: Path, code: str, prelude: str = "") -> subprocess.CompletedProcess[str]:
    node = shutil.which("node") or "node"
    return subprocess.run(  # noqa: S603
        [node, "--input-type=module", "--eval", prelude + _SCRIPT, code],
        cwd=app,
        capture_output=True,
        encoding="utf-8",
        errors="replace",
        check=False,
    )


def _require_success(result: subprocess.CompletedProcess[str]) -> None:
    if result.returncode:
        reason = result.stderr.strip().rpartition("\n")[2]
        raise LabError.of("site.broken", ENVIRONMENT, why=reason[:_REASON_LENGTH_MAX])
