"""The process behind a `labctl.Lab`: one JSON line in for each command, one line out.

A request is a command line, or a query: `fired` or `latest_fault`.
Its input ends when the lab is closed or its owner dies; then it removes the lab.
"""

import json
import os
import sys
from secrets import token_hex
from tempfile import TemporaryDirectory

from labctl.config.fault_ledger import Ledger
from labctl.config.topology import MAX_NODES_UNCONFIRMED, free_base_port
from labctl.console.streams import redirected
from labctl.execution.context import Caller, Context
from labctl.execution.execute import run_command_line
from labctl.execution.parser import parse
from labctl.execution.sandbox import Capture, Sandbox
from labctl.faults.firings import has_fired
from labctl.i18n.text import ENGLISH, text


def _caller_for(up: list[str], sandbox: Sandbox) -> Caller:
    """Return the caller for all commands of the lab that this `up` creates."""
    if "--runtime=sim" in up:
        os.environ["LABCTL_RUNTIME"] = "sim"
        return Caller("default", sandbox)
    if not any(arg.startswith(("--base-port", "--config")) for arg in up):
        # Labs that start at the same time begin their search at different ports.
        first = 21_000 + 400 * (os.getpid() % 20)
        up.insert(1, f"--base-port={free_base_port(MAX_NODES_UNCONFIRMED, first)}")
    return Caller(f"api-{token_hex(3)}")  # it names the containers, too


def _respond(args: list[str], caller: Caller) -> dict[str, object]:
    output = Capture()
    with redirected("", output, Capture()):
        code, error = run_command_line(args, caller)
    reason = None
    if error:
        reason = [part and text(part, ENGLISH) for part in (error.message, error.hint)]
    return {"code": code, "text": output.getvalue(), "error": reason}


def _query(request: dict[str, str], caller: Caller) -> object:
    """Answer a question about faults; this adds nothing to the lab's history."""
    ctx = Context(parse(["fault"]), caller, run_command_line)
    if request["query"] == "fired":
        return has_fired(ctx.open_lab(), request["fault"])
    return f"f{Ledger(ctx.folder).number}"


def main() -> None:
    """Serve requests until the input ends."""
    with TemporaryDirectory(prefix="quorumlab-") as home, Sandbox() as sandbox:
        os.environ["LABCTL_HOME"] = home
        caller = None
        try:
            for line in sys.stdin:
                request = json.loads(line)
                caller = caller or _caller_for(request, sandbox)
                handler = _query if isinstance(request, dict) else _respond
                sys.stdout.write(json.dumps(handler(request, caller)) + "\n")
                sys.stdout.flush()
        finally:
            if caller:
                _respond(["down", "--yes"], caller)


if __name__ == "__main__":
    main()
