"""Parses a command line against the declarations.

Command lines come from a terminal, a simulated lab's script, a link or a submission.
"""

import os
import re
import sys
from collections import deque
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from labctl.errors import USAGE, LabError
from labctl.execution.declaration import Command, all_commands, subcommands
from labctl.execution.params import ANY_NUMBER, Param
from labctl.execution.shared_options import SHARED_PARAMS, SharedOptions
from labctl.i18n.text import Text

_OPTION = re.compile(r"-\D")  # `-`, `-1` and `-2h` are arguments


class Token(NamedTuple):
    """One option or argument, as it was given."""

    param: Param
    flag: str  # empty for an argument
    values: tuple[str, ...]


@dataclass
class Invocation:
    """A parsed command line."""

    args: list[str]  # as given
    command: Command | None = None
    tokens: list[Token] = field(default_factory=list)
    shared: SharedOptions = field(default_factory=SharedOptions)
    values: dict[str, Any] = field(default_factory=dict)  # of the command's own params

    @property
    def name(self) -> str:
        """The command's name; empty if there is none."""
        return self.command.name if self.command else ""

    @property
    def wants_help(self) -> bool:
        """Whether it asks for help, or names nothing that can be run."""
        return self.shared.help or not (self.command and self.command.handler)

    @property
    def params(self) -> list[Param]:
        """All parameters that its command takes."""
        return [*(self.command.params if self.command else ()), *SHARED_PARAMS]

    def gives(self, name: str) -> bool:
        """Return whether the parameter of this name was given."""
        return any(token.param.name == name for token in self.tokens)

    def next_argument(self) -> Param | None:
        """Return the parameter that one more positional argument would belong to."""
        for param in self.params:
            if param.positional and (
                param.count == ANY_NUMBER or not self.gives(param.name)
            ):
                return param
        return None

    def rewritten(
        self,
        edit: Callable[[Param, str], str] = lambda _param, value: value,
        without: Sequence[str] = (),
    ) -> list[str]:
        """Return the command line with edited values, and without some parameters."""
        args = self.name.split()
        for param, flag, values in self.tokens:
            if param.name in without:
                continue
            if flag:
                args.append(flag)
            elif _OPTION.match(values[0]) and "--" not in args:
                args.append("--")
            args += [edit(param, value) for value in values]
        return args


def parse(args: Sequence[str]) -> Invocation:
    """Return the validated invocation; LabError if the command line is invalid."""
    invocation = Invocation(list(args))
    try:
        tokenize(invocation)
        invocation.shared = SharedOptions(**_values(invocation, SHARED_PARAMS))
        if invocation.command and not invocation.wants_help:
            invocation.values = _values(invocation, invocation.command.params)
    except LabError as error:
        name = f"{invocation.name} ".lstrip()
        error.hint = error.hint or Text("usage.hint", {"verb": name})
        raise
    return invocation


def tokenize(invocation: Invocation) -> None:
    """Find the command, and assign each of the other args to a parameter."""
    pending = deque(invocation.args)
    unexpected = []
    options_ended = False
    while pending:
        arg = pending.popleft()
        if arg == "--" and not options_ended:
            options_ended = True
        elif not options_ended and _is_option(arg, invocation):
            invocation.tokens.append(_option(arg, pending, invocation))
        elif not (invocation.command and invocation.command.handler):
            invocation.command = find_command(f"{invocation.name} {arg}".lstrip())
        elif param := invocation.next_argument():
            invocation.tokens.append(Token(param, "", (arg,)))
        else:
            unexpected.append(arg)
    if unexpected and not invocation.gives("help"):
        raise LabError.of("usage.extra", USAGE, words=" ".join(unexpected))


def find_command(name: str) -> Command:
    """Return the command of this name; LabError with suggestions if there is none."""
    if name in all_commands():
        return all_commands()[name]
    from labctl.clients.grammar import KINDS

    if name in KINDS:  # a client request, such as `get`
        raise LabError.of("usage.request", USAGE, verb=name)
    group = name.rpartition(" ")[0]
    similar = _similar(name, (known.name for known in subcommands(group).values()))
    key = "usage.no-verb.near" if similar else "usage.no-verb"
    raise LabError.of(key, USAGE, verb=name, names=similar)


def flags_of(invocation: Invocation) -> dict[str, Param]:
    """Return the options that the command takes, by each of their flags."""
    return {
        flag: param
        for param in invocation.params
        for flag in (*param.flags, *param.negated_flags)
    }


def _is_option(arg: str, invocation: Invocation) -> bool:
    argument = invocation.next_argument()
    if argument and argument.spec.free_text:
        return arg.partition("=")[0] in flags_of(invocation)
    return bool(_OPTION.match(arg))


def _option(arg: str, pending: deque[str], invocation: Invocation) -> Token:
    """Parse one option, taking its values from the pending args."""
    is_long = arg.startswith("--")
    flag, equals, attached = arg.partition("=") if is_long else (arg[:2], "", arg[2:])
    flags = flags_of(invocation)
    if flag not in flags:
        long_flags = [known for known in flags if known.startswith("--")]
        similar = _similar(flag, long_flags) if is_long else ()
        key = "usage.no-option.near" if similar else "usage.no-option"
        raise LabError.of(key, USAGE, option=flag, names=similar)
    param = flags[flag]
    if param.count == 0 and equals:
        raise LabError.of("usage.no-value", USAGE, option=flag)
    if param.count == 0 and attached:  # -vy
        pending.appendleft(f"-{attached}")
    elif equals or attached:  # --lines=5, -n5
        pending.appendleft(attached)
    count = 1 if param.count == ANY_NUMBER else param.count
    if len(pending) < count:
        raise LabError.of("usage.needs-value", USAGE, option=flag)
    return Token(param, flag, tuple(pending.popleft() for _ in range(count)))


def _values(invocation: Invocation, params: Iterable[Param]) -> dict[str, Any]:
    return {
        param.name: _value(param, [t for t in invocation.tokens if t.param is param])
        for param in params
    }


def _value(param: Param, tokens: Sequence[Token]) -> Any:
    """Return a parameter's typed value: from its tokens, or else its default."""
    if not tokens:
        return _default(param)
    if param.count == 0:
        return tokens[-1].flag in param.flags
    if param.count == ANY_NUMBER:
        texts = [token.values[0] for token in tokens]
        if param.spec.globs and sys.platform == "win32":
            texts = [path for text in texts for path in _expanded(text)]
        return [param.convert(text) for text in texts]
    values = tuple(param.convert(text) for text in tokens[-1].values)
    return values[0] if param.count == 1 else values


def _default(param: Param) -> Any:
    if param.spec.envvar and (text := os.environ.get(param.spec.envvar)):
        return param.convert(text)
    if not param.required:
        return param.default
    if param.spec.if_missing:
        raise param.spec.if_missing()
    raise LabError.of("usage.missing", USAGE, what=param.label)


def _expanded(pattern: str) -> list[str]:
    from glob import glob

    pattern = os.path.expandvars(os.path.expanduser(pattern))  # noqa: PTH111
    return glob(pattern, recursive=True) or [pattern]  # noqa: PTH207


def _similar(name: str, known: Iterable[str]) -> tuple[str, ...]:
    from difflib import get_close_matches

    return tuple(get_close_matches(name, list(known)))
