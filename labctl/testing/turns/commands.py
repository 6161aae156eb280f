"""Runs a searched test's commands, so that they keep their meaning between turns."""

from collections.abc import Callable

from labctl.base.console.values import Change, Output
from labctl.testing.turns.run import Run

Result = tuple[Output, str]  # with the id of a fault

_INSTANT = ("kill", "expire", "disconnect", "send", "start")  # turns do the waiting


class Commands:
    """The commands of one run's lab."""

    def __init__(
        self, run: Run, execute: Callable[..., Result], keeper_of: Callable[[str], int]
    ) -> None:
        self._run = run
        self._execute = execute
        self._keeper_of = keeper_of

    def execute(self, args: list[str], **options: bool) -> Result:
        """Run a command line; one on a program that the search has killed is void."""
        __tracebackhide__ = True
        run, (verb, *rest) = self._run, args
        targets = rest[rest.index("--") + 1 :] if "--" in rest else ()
        name = targets[0].removeprefix("client:") if targets else ""
        player = run.stage.players.get(name)
        if player and verb == "restart":
            self.execute(["stop", *rest], **options)
            verb = "start"
        with run.attended():
            if player and player.is_crashed and verb not in ("start", "run", "why"):
                return Change(""), ""
            if player and verb in _INSTANT:
                run.stage.await_rest()
                if verb == "kill" and not player.program.is_running:
                    return Change(""), ""  # a fault may have made it exit
                result = self._execute([verb, *rest], **{**options, "wait": False})
                self._note(verb, name)
                if options.get("wait"):
                    run.settle()
                return result
            if verb == "run" or not (verb == "wait" or "wait" in options):
                return self._execute(args, **options)
        return self._execute(args, **options)  # requests must pass while it waits

    def _note(self, verb: str, name: str) -> None:
        player = self._run.stage.players[name]
        if verb == "start":
            self._run.add(player.program, self._keeper_of(name))
        elif verb != "send":
            player.is_killed |= verb == "kill"
            player.expect_reconnection()
