"""The first parameter of every handler: the command's lab, console and caller."""

import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple, TextIO

from labctl.base.errors import DONE, USAGE, LabError
from labctl.base.i18n.text import LANGUAGES, Text
from labctl.core.execution.language import requested_language
from labctl.core.execution.parser import Invocation
from labctl.core.files.home import lab_folder

if TYPE_CHECKING:  # help and completion need none of these
    from labctl.base.console.console import Console
    from labctl.base.console.results import Result
    from labctl.base.console.roles import Role
    from labctl.core.debugger.locations import Location
    from labctl.core.lab.commentary import ShowLine
    from labctl.core.lab.open_lab import OpenLab
    from labctl.core.narration.timeline import Timeline
    from labctl.core.simlab.resident import ResidentLabs
    from node.wording.line import Release


class Caller(NamedTuple):
    """The environment that invokes a command; the defaults describe a terminal."""

    lab: str = ""  # if the command line names none
    sandbox: "ResidentLabs | None" = None  # every lab is simulated, and kept here
    mute: bool = False  # skip the narration, and answer every question with yes
    replaying: bool = False  # a simulated lab is rebuilt from its script
    restoring: bool = False  # an exercise rebuilds its lab: not the student's work
    stored_input: str | None = None  # of a stored command that is repeated
    out: TextIO | None = None  # gets the output, instead of standard output
    muted_roles: "frozenset[Role]" = frozenset()  # kinds of line that are not printed
    settles: bool = True  # False: a change returns without waiting for its outcome
    settings: Mapping[str, str] = {}  # lines of every zoo.cfg of a new lab
    on_event: "ShowLine | None" = None  # gets each event that a change narrates
    may_debug: bool = False  # pdb runs any code, so the input must be the user's own
    # For programs. None: the command is not the user's own, so it starts none.
    environment: Mapping[str, str] | None = None


class Outcome(NamedTuple):
    """The outcome of running a command line."""

    code: int
    error: LabError | None = None
    result: "Result | None" = None


class Context:
    """One execution of a command."""

    def __init__(
        self,
        invocation: Invocation,
        caller: Caller,
        run_nested: Callable[[Sequence[str], Caller], Outcome],
    ) -> None:
        """Create a context; `run_nested` runs another command line inside it."""
        assert invocation.command is not None
        self.invocation = invocation
        self.command = invocation.command
        self.options = invocation.shared
        self.caller = caller
        self.run_nested = run_nested
        self.lab = lab_name(self.options.lab, caller)
        self.result: Result | None = None  # once the handler has returned one
        self.opened_lab: OpenLab | None = None  # the last time that it was opened
        self.on_line: Callable[[str], None] | None = None  # gets each line of `sh`
        self.breakpoints: list[Location] = []  # of `--break`

    @cached_property
    def folder(self) -> Path:
        """The lab's folder."""
        return lab_folder(self.lab)

    @property
    def has_lab(self) -> bool:
        """Whether the lab exists."""
        return (self.folder / "lab.json").exists()

    @property
    def wants_json(self) -> bool:
        """Whether `--json` or `-o json` was given."""
        output = self.invocation.values.get("format")
        return output == "json" or "json" in self.invocation.given

    @cached_property
    def console(self) -> "Console":
        """The console, set up by the shared options and the output format."""
        from labctl.base.console.console import Console
        from labctl.base.console.json_console import JsonConsole
        from labctl.base.i18n.quoting import lab_option

        options = self.options
        level = self._narration_level()
        lang = requested_language(options.lang)
        if lang not in LANGUAGES:
            raise LabError.of("lang.unknown", USAGE, hint="lang.hint", lang=lang)
        output = self.invocation.values.get("format", "text")
        if output not in ("text", "json"):
            raise LabError.of("output.unknown", USAGE, "output.hint", output=output)
        console_class = JsonConsole if self.wants_json else Console
        console = console_class(
            lang, level, plain=options.plain, bare=options.ascii, out=self.caller.out
        )
        names_level = bool(options.detail or options.level)
        console.prefers_summary = not names_level
        console.is_mute = self.caller.mute
        console.muted_roles = self.caller.muted_roles
        console.on_event = self.caller.on_event
        console.release = self._zookeeper_release()
        console.lab = lab_option(self.lab)
        if console.lacks_chinese and not self.wants_json:
            console.remark(Text("lang.unshown", {"encoding": console.pipe.encoding}))
        return console

    def open_lab(self) -> "OpenLab":
        """Open the lab without locking it."""
        from labctl.core.lab.open_lab import open_lab

        self.opened_lab = open_lab(self.lab, self.console)
        return self.opened_lab

    @contextmanager
    def changing(self) -> Iterator["OpenLab"]:
        """Open the lab and lock it, for a command that changes it."""
        from labctl.core.lab.open_lab import open_for_change

        with open_for_change(self.lab, self.command.name, self.console) as lab:
            lab.settles = self.caller.settles
            self.opened_lab = lab
            if self.has_programs and self.console.shows_text:
                from labctl.core.programs.story import add_to_screen

                add_to_screen(lab)
            yield lab

    @property
    def has_programs(self) -> bool:
        """Whether the lab has any; most have none, and need not load their code."""
        return (self.folder / "programs").exists()

    @cached_property
    def programs(self) -> list[str]:
        """The names of the programs that the command's targets select, if any."""
        targets = self.invocation.program_targets
        if not (targets and self.has_programs):
            return []
        from labctl.core.programs.targets import owning_program, programs_in

        if len(targets) == 1 and targets[0].startswith("owner:"):
            return owning_program(self.opened_lab or self.open_lab(), targets[0])
        return programs_in(self.folder, targets)

    def timeline(
        self, run: str = "", *, condensed: bool = False, for_story: bool = False
    ) -> "Timeline":
        """Return the timeline of a recording, or of the lab.

        For the options, see `parse_condensed` and `parse_for_story`.
        """
        from labctl.core.events.recording import parse, parse_condensed, parse_for_story
        from labctl.core.lab.runs import find
        from labctl.core.narration.timeline import Timeline

        if self.caller.sandbox and not run:
            return self.caller.sandbox.timeline(self.lab, self.console)
        parser = parse_for_story if for_story else parse
        if condensed:
            parser = parse_condensed
        return Timeline(find(run, self.lab, self.console, parser))

    def render(self, result: "Result | int | None") -> int:
        """Print a handler's result, and return its exit code."""
        if result is None or isinstance(result, int):
            return result or DONE
        self.result = result
        return self.console.render(result)

    def given_flags(self, *names: str) -> str:
        """List which of these options were given, as in "--port, --host"."""
        flags = []
        for param in self.command.params:
            if param.name in names and param.name in self.invocation.given:
                is_negated = self.invocation.values[param.name] is False  # --no-drills
                flags.append(param.negated_flags[0] if is_negated else param.label)
        return ", ".join(flags)

    def warn_unused(self, mode: str, *names: str) -> None:
        """Warn about any of these options: they have no effect in this mode."""
        if flags := self.given_flags(*names):
            self.console.remark(Text("option.unused", {"flags": flags, "mode": mode}))

    def refuse_options(self, key: str, *names: str) -> None:
        """Raise the usage error with this key if any of these options was given."""
        if flags := self.given_flags(*names):
            raise LabError.of(key, USAGE, flags=flags)

    def _narration_level(self) -> str:
        from labctl.base.console.line import BRIEF, LEVELS, PROTOCOL, STORY

        level = self.options.detail or self.options.level
        if level and level not in LEVELS:
            hint = Text("usage.hint", {"verb": f"{self.command.name} "})
            flag = "--detail" if self.options.detail else "--level"
            params = {"what": flag, "value": level, "known": LEVELS}
            raise LabError(Text("usage.one-of", params), hint, USAGE)
        if level:
            return level
        if self.options.verbose:
            return PROTOCOL
        return BRIEF if self.options.brief else STORY

    def _zookeeper_release(self) -> "Release | None":
        """Return the ZooKeeper release whose log lines `--as` asks for."""
        wording = self.options.wording
        if not wording:
            return None
        from labctl.core.narration.narrator.java import (
            WORDINGS,  # it imports every event
        )

        if wording not in WORDINGS:
            raise LabError.of("as.unknown", USAGE, style=wording, known=tuple(WORDINGS))
        return WORDINGS[wording]


def lab_name(option: str, caller: Caller, default: str = "default") -> str:
    """Return the lab that `--lab`, the caller or the environment names."""
    return option or caller.lab or os.environ.get("LABCTL_LAB") or default
