"""Runs command lines inside this process, on simulated labs that stay in memory.

with Sandbox(seed=7) as box:
    box.run("labctl up")
    print(box.run("labctl kill leader").out)
"""

import io
import shlex
import shutil
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager, suppress
from itertools import chain
from pathlib import Path
from tempfile import mkdtemp
from typing import NamedTuple, TextIO

from labctl.base.console.console import Console
from labctl.base.console.roles import Role
from labctl.base.console.streams import redirected
from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import ENGLISH
from labctl.base.system import clock
from labctl.base.system.small_files import read_file
from labctl.core.events.order import causal_order
from labctl.core.events.recorder import FILE
from labctl.core.events.recording import decode_line
from labctl.core.events.signatures import signed_lines
from labctl.core.execution.context import Caller
from labctl.core.execution.execute import run_command_line
from labctl.core.files.home import environment
from labctl.core.runtimes.sim_script import (
    CachedClock,
    Script,
    ScriptEntry,
    read_cached_status,
    read_script,
    simulated,
)
from labctl.core.simlab.resident import ResidentLabs
from node.events.events import Record


class Captured(NamedTuple):
    """A command's exit code and captured output."""

    code: int
    out: str
    err: str
    error: LabError | None = None  # the error that `err` describes


class CaptureStream(io.StringIO):
    """An output capture stream that accepts any Unicode character."""

    encoding = "utf-8"


class Sandbox(ResidentLabs):
    """A separate state folder in which every lab is simulated."""

    def __init__(
        self, seed: int = 1, home: Path | None = None, *, limit_s: float = 3600
    ) -> None:
        """`limit_s` caps each command's virtual time; `home` defaults to a temp dir."""
        super().__init__(Script(seed), limit_s)
        if home is None:
            home = Path(mkdtemp(prefix="labctl-"))
            self.cleanup.callback(shutil.rmtree, home, ignore_errors=True)
        self.home = home.resolve()
        self.folder = self.home / "labs" / "default"
        # These two are passed to each `Caller`.
        self.may_debug = False
        self.muted_roles: frozenset[Role] = frozenset()

    def run(
        self,
        line: str | Sequence[str],
        *,
        stdin: str | TextIO = "",
        out: TextIO | None = None,
        mute: bool = False,
        stored_input: str | None = None,
    ) -> Captured:
        """Run one command; `out` gets its output, `mute` skips the narration.

        `stored_input` takes the place of `stdin` when a stored command is repeated.
        """
        try:
            args = shlex.split(line) if isinstance(line, str) else list(line)
        except ValueError as error:
            if out is not None:
                out.write(f"✗ {error}\n")
            return Captured(USAGE, "", f"✗ {error}\n")
        if args[:1] == ["labctl"]:
            del args[0]
        stdout, stderr = CaptureStream(), CaptureStream()
        caller = Caller(
            sandbox=self,
            mute=mute,
            muted_roles=self.muted_roles,
            may_debug=self.may_debug,
        )
        if stored_input is not None:
            stdin = stored_input
            caller = caller._replace(stored_input=stored_input)
        with self._environment(), redirected(stdin, out or stdout, out or stderr):
            result = run_command_line(args, caller)
        return Captured(result.code, stdout.getvalue(), stderr.getvalue(), result.error)

    @property
    def stored_script(self) -> Script | None:
        """The lab's script; None without a lab."""
        if not simulated(self.folder):
            return None
        state = self.states.get(self.folder)
        return state.stored_script() if state else read_script(self.folder)

    @property
    def commands(self) -> list[ScriptEntry]:
        """The commands in the lab's script, `up` first."""
        script = self.stored_script
        return list(script.commands) if script else []

    @property
    def now_ms(self) -> float:
        """The lab's time; 0 without a lab."""
        machine = self.machine(self.folder)
        return machine.now_ms if machine else read_cached_status(self.folder).now_ms

    def records(self) -> tuple[Record, ...]:
        """Return the lab's recording; it is empty without a lab."""
        if self.is_trial:
            return tuple(causal_order(self.unsorted_records()))
        paths = [*self.folder.glob(FILE), *sorted(self.folder.glob("n*/events.jsonl"))]
        lines = []
        for path in paths:
            lines += signed_lines(path, path.read_text(encoding="utf-8"))
        return self.parser.parse(self.folder.name, lines).records

    def unsorted_records(self) -> Sequence[Record]:
        """Return the same records in any order, which a trial has at no cost."""
        if not self.is_trial:
            return self.records()
        if (machine := self.machine(self.folder)) is None:
            return ()
        lines = read_file(self.folder, FILE).decode().splitlines()
        own_records = filter(None, map(decode_line, lines))
        return list(chain(own_records, *machine.events.values()))

    def rewind(self, script: Script) -> None:
        """Return the lab to the state after a script that it has run."""
        with self._environment(), clock.use_clock(CachedClock(self.folder)):
            self.simulations[self.folder].rewind(script, Console(ENGLISH))

    def keep_commands(self, count: int) -> None:
        """Take back all but the first commands of the lab."""
        script = self.states[self.folder].script
        self.rewind(script._replace(commands=script.commands[:count]))

    def precompute(self) -> None:
        """Use idle time to precompute what `undo`, `why`, `votes` and `log` need."""
        self.checkpoint(self.folder)
        # Whatever is wrong with the lab, the next command will report it.
        with self.entered(), suppress(LabError, OSError, ValueError):
            self.timeline(self.folder.name, Console(ENGLISH))

    @contextmanager
    def entered(self) -> Iterator[None]:
        """Make this sandbox the current one temporarily, for read-only access."""
        self.write_out()
        with self._environment(), clock.use_clock(CachedClock(self.folder)):
            yield

    def _environment(self) -> AbstractContextManager[None]:
        home = str(self.home)
        return environment(LABCTL_HOME=home, LABCTL_RUNTIME="sim", LABCTL_LAB="")
