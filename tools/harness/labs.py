"""Runs labctl in tests, with a separate home directory and port range per lab."""

import json
import os
import re
import secrets
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

from labctl.base.i18n.text import LANGUAGES, Text, text
from labctl.base.shipped import our_environment
from labctl.base.system.ports import is_port_in_use
from labctl.base.system.processes import table
from tools.harness.forked import ROOT, labctl

__all__ = ["ROOT", "Cli", "labs", "sample_config_files", "without_wait_notices"]
_FIRST_PORT, _LAST_PORT, _PORT_BLOCK_SIZE = (
    24_000,
    32_000,
    400,
)  # below the kernel's ephemeral ports
_RESERVED_OFFSET = 99  # the last port of the client family; no lab here is that big

# Kills the command as soon as every node has applied its fault.
_KILL_AFTER_FAULT_CODE = """
import os, signal
from labctl.__main__ import main
from labctl.core.config.fault_ledger import Ledger
mark_applied = Ledger.mark_applied
def and_end(ledger, fault):
    mark_applied(ledger, fault)
    os.kill(os.getpid(), signal.SIGKILL)
Ledger.mark_applied = and_end
main()
"""
_WAIT_NOTICES = (
    Text("long-wait", {"what": "ANY", "left": "ANY"}),
    Text("engine.waiting", {"step": "ANY…", "seconds": "ANY"}),
)


def without_wait_notices(stderr: str) -> str:
    """Drop the notices of long waits, which depend on the machine's speed."""
    for lang in LANGUAGES:
        for notice in _WAIT_NOTICES:
            pattern = re.escape(text(notice, lang)).replace("ANY", ".*")
            stderr = re.sub(rf"(?m)^{pattern}\n", "", stderr)
    return stderr


class Cli:
    """Runs `labctl` commands with their own home directory and ports."""

    def __init__(self, home: Path, base_port: int) -> None:
        self.home = home
        self.base_port = base_port
        self.runtime = "process"
        self.files = ""  # zoo.cfg files for `up`; empty: generated
        self.environment = {
            **os.environ,
            "PYTHONPATH": our_environment()["PYTHONPATH"],
            "LABCTL_HOME": str(home),
            "LABCTL_LANG": "en",
            "NO_COLOR": "1",
        }

    def name(self) -> None:
        """Give the lab a unique name."""
        self.environment["LABCTL_LAB"] = f"t{self.base_port}-{secrets.token_hex(4)}"

    def run(self, *args: str, **kwargs: str) -> subprocess.CompletedProcess[str]:
        return labctl(args, {**self.environment, **kwargs})

    def kill_after_fault(self, *args: str) -> None:
        """Run a fault command, and kill labctl as soon as the fault is set."""
        process = subprocess.run(
            [sys.executable, "-c", _KILL_AFTER_FAULT_CODE, *args],
            env=self.environment,
            cwd=ROOT,
            capture_output=True,
            text=True,
            timeout=300,
            check=False,
        )
        assert process.returncode == -signal.SIGKILL, process.stdout + process.stderr

    def ok(self, *args: str) -> str:
        process = self.run(*args)
        assert process.returncode == 0, f"{args}: {process.stdout}{process.stderr}"
        return process.stdout

    def up(self, *args: str) -> str:
        if self.files:
            return self.ok("up", "--config", self.files, *args)
        options = ("--runtime", self.runtime, "--base-port", str(self.base_port))
        consent = ["--yes"] if self.runtime == "swarm" else []  # its ports are open
        return self.ok("up", *options, *consent, *args)

    def status(self) -> dict[str, Any]:
        document: dict[str, Any] = json.loads(self.ok("status", "-o", "json"))
        return document

    def popen(self, *args: str) -> subprocess.Popen[str]:
        return subprocess.Popen(
            [sys.executable, "-m", "labctl", *args],
            env=self.environment,
            cwd=ROOT,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )

    def end(self) -> None:
        """Remove the labs, and kill any remaining node processes."""
        self.run("down", "--yes")
        for run in self.home.glob("labs/*/*/run.json"):
            pid = json.loads(run.read_text())["pid"]
            if pid and str(self.home) in (table.find(pid) or ""):
                table.kill(pid)


def labs(home: Path) -> Iterator[Cli]:
    """Yield a `Cli` with an exclusively reserved port range."""
    for base_port in range(_FIRST_PORT, _LAST_PORT, _PORT_BLOCK_SIZE):
        with closing(socket.socket()) as claim:
            try:
                claim.bind(("127.0.0.1", base_port + _RESERVED_OFFSET))
            except OSError:
                continue
            if not all(
                _ports_are_free(base_port + port_offset)
                for port_offset in (0, 100, 200, 300)
            ):
                continue
            cli = Cli(home, base_port)
            try:
                yield cli
            finally:
                cli.end()
            return
    raise AssertionError("no free block of ports")


def _ports_are_free(first: int) -> bool:
    return not any(map(is_port_in_use, range(first, first + 6)))


def sample_config_files(folder: Path, base_port: int, *, tick_ms: int = 2000) -> str:
    """Copy conf/zoo_sample*.cfg with other ports; return their glob pattern.

    Whatever `tick_ms` is, clients may still request a one-minute session timeout.
    """
    port_offsets = {}
    for index in range(3):
        port_offsets[2181 + index] = base_port + index
        port_offsets[2888 + index] = base_port + 100 + index
        port_offsets[3888 + index] = base_port + 200 + index
        port_offsets[8081 + index] = base_port + 300 + index
    for source in sorted(ROOT.glob("conf/zoo_sample*.cfg")):
        text = source.read_text()
        for old, new in port_offsets.items():
            text = text.replace(str(old), str(new))
        if tick_ms != 2000:
            tick_settings = f"tickTime={tick_ms}\nmaxSessionTimeout=60000"
            text = text.replace("tickTime=2000", tick_settings)
        (folder / source.name).write_text(text)
    return str(folder / "zoo_sample*.cfg")
