"""Finds the command in a command line, has Typer parse the rest, and converts values.

Command lines come from a terminal, a simulated lab's script, a link or a submission.
"""

import os
import re
import sys
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from typing import Any

from labctl.base.errors import USAGE, LabError, UnknownCommand
from labctl.base.i18n.text import CATALOG, Text
from labctl.core.execution.declaration import Command, all_commands, subcommands
from labctl.core.execution.params import ANY_COUNT, Param
from labctl.core.execution.shared_options import SHARED_PARAMS, SharedOptions
from labctl.core.execution.typer_adapter import assign

_OPTION = re.compile(r"-\D")  # `-`, `-1` and `-2h` are arguments
# Typer gets each value as this mark and its position: it would take a value that
# begins with a dash for an option, and it does not tell where a value stood.
_PLACEHOLDER_PREFIX = "\0"


class _Missing(LabError):
    """A required argument or option was not given."""


@dataclass
class Invocation:
    """A parsed command line."""

    args: list[str]  # as given
    command: Command | None = None
    words: list[str] = field(default_factory=list)  # the args without the command
    owners: dict[int, Param] = field(default_factory=dict)  # of values, by position
    given: dict[str, Any] = field(default_factory=dict)  # by name: texts, or a bool
    shared: SharedOptions = field(default_factory=SharedOptions)
    values: dict[str, Any] = field(default_factory=dict)  # of the command's own params

    @property
    def name(self) -> str:
        """The command's name; empty if there is none."""
        return self.command.name if self.command else ""

    @property
    def wants_help(self) -> bool:
        """Whether the command line asks for help, or names no runnable command."""
        return self.shared.help or not (self.command and self.command.handler)

    @property
    def params(self) -> list[Param]:
        """All parameters that its command takes."""
        return [*(self.command.params if self.command else ()), *SHARED_PARAMS]

    @property
    def flags(self) -> dict[str, Param]:
        """The options that its command takes, by each of their flags."""
        return {flag: param for param in self.params for flag in param.all_flags}

    @property
    def arguments(self) -> list[str]:
        """Its positional arguments, unconverted and in order."""
        owners = sorted(self.owners.items())
        return [self.words[position] for position, param in owners if param.positional]

    @property
    def program_targets(self) -> list[str]:
        """Those of its arguments that may name programs."""
        owners = sorted(self.owners.items())
        return [self.words[at] for at, param in owners if param.traits.names_programs]

    def next_argument(self) -> Param | None:
        """Return the parameter that one more positional argument would belong to."""
        for param in self.params:
            accepts_value = param.count == ANY_COUNT or param.name not in self.given
            if param.positional and accepts_value:
                return param
        return None

    def rewrite_args(
        self,
        edit: Callable[[Param, str], str] = lambda _param, value: value,
        without: Sequence[str] = (),
    ) -> list[str]:
        """Return the command line with edited values, and without some options."""
        args = self.name.split()
        for position, word in enumerate(self.words):
            param = self.owners.get(position)
            if param and param.name in without:
                args.pop()  # its flag
            else:
                args.append(edit(param, word) if param else word)
        return args


def parse(args: Sequence[str]) -> Invocation:
    """Return the validated invocation; LabError if the command line is invalid."""
    invocation = Invocation(list(args))
    try:
        tokenize(invocation)
        invocation.shared = SharedOptions(**_convert_values(invocation, SHARED_PARAMS))
        if invocation.command and not invocation.wants_help:
            invocation.values = _convert_values(invocation, invocation.command.params)
    except LabError as error:
        name = f"{invocation.name} ".lstrip()
        if isinstance(error, _Missing) and invocation.command:
            params = {"example": invocation.command.example, "verb": name}
            error.hint = Text("usage.example", params)
        usual = Text("usage.hint", {"verb": name})
        own = usual.variant(f"{{}}.{invocation.name}")
        error.hint = error.hint or own or usual
        raise
    return invocation


def tokenize(invocation: Invocation) -> None:
    """Find the command, and assign each of the other args to a parameter."""
    args = list(invocation.args)
    while not (invocation.command and invocation.command.handler):
        pairs = enumerate(pairwise(["", *args]))
        names = (n for n, (before, arg) in pairs if _is_name(before, arg, invocation))
        if (position := next(names, None)) is None:
            break
        if position:  # only shared options may come first
            _assign_args(args[:position], invocation)
        name = f"{invocation.name} {args.pop(position)}"
        invocation.command = find_command(name.lstrip())
    _assign_args(args, invocation)


def try_tokenize(args: Sequence[str]) -> Invocation | None:
    """Tokenize the beginning of a command line; None if that is not possible."""
    invocation = Invocation(list(args))
    try:
        tokenize(invocation)
    except LabError:  # for example, the last option still needs its value
        return None
    return invocation


def find_command(name: str, other_names: Iterable[str] = ()) -> Command:
    """Return the command of this name; LabError with suggestions if there is none.

    `other_names` are extra candidates for the suggestions.
    """
    if name in all_commands():
        return all_commands()[name]
    from labctl.core.clients.grammar import NAMES

    if name in NAMES:  # a client request, such as `get`
        raise LabError.of("usage.request", USAGE, verb=name)
    group = name.rpartition(" ")[0]
    siblings = subcommands(group).values()
    similar = tuple(known.name for known in siblings if name in known.suggested_for)
    candidates = [*(known.name for known in siblings), *other_names]
    similar = similar or _similar(name, dict.fromkeys(candidates))
    key = "usage.no-verb.near" if similar else "usage.no-verb"
    raise UnknownCommand.of(key, USAGE, verb=name, names=similar)


def _is_name(before: str, arg: str, invocation: Invocation) -> bool:
    option = invocation.flags.get(before)
    return not _OPTION.match(arg) and not (option and option.count)


def _assign_args(args: Sequence[str], invocation: Invocation) -> None:
    """Have Typer assign the arguments to parameters, and note their positions."""
    invocation.given, invocation.owners = {}, {}
    marked = list(_with_placeholders(args, invocation))
    given, extra = assign(invocation.params, marked)
    for param in invocation.params:
        value = given.get(param.name)
        if isinstance(value, bool):
            invocation.given[param.name] = value
        elif value is not None:
            values = [value] if isinstance(value, str) else value
            texts = [_restore(item, param, invocation) for item in values]
            invocation.given[param.name] = texts
    if extra and "help" not in given:
        words = " ".join(invocation.words[int(arg[1:])] for arg in extra)
        example = invocation.command.example if invocation.command else "labctl up"
        own_hint = f"usage.extra.{invocation.name}"
        hint = own_hint if own_hint in CATALOG else ""
        raise LabError.of("usage.extra", USAGE, hint, words=words, example=example)


def _with_placeholders(args: Sequence[str], invocation: Invocation) -> Iterator[str]:
    """Set `invocation.words`; yield the words with values replaced by placeholders."""
    flags = invocation.flags
    free_text = any(param.traits.free_text for param in invocation.params)
    words = invocation.words = []
    pending = deque(args)
    options_ended = False

    def placeholder(value: str) -> str:
        words.append(value)
        return f"{_PLACEHOLDER_PREFIX}{len(words) - 1}"

    while pending:
        arg = pending.popleft()
        flag, equals, value = arg.partition("=")
        if arg == "--" and not options_ended:
            words.append(arg)
            options_ended = True
        elif options_ended or not _is_option(arg, flags, free_text=free_text):
            yield placeholder(arg)
        elif (option := flags.get(flag)) and option.count:
            words.append(flag)
            yield flag
            if equals:
                pending.appendleft(value)
            for _ in range(min(abs(option.count), len(pending))):
                if option.count > 1 and pending[0].partition("=")[0] in flags:
                    return  # Typer then reports the missing values
                invocation.owners[len(words)] = option  # also if a later one wins
                yield placeholder(pending.popleft())
        else:
            words.append(arg)
            yield arg


def _restore(value: str, param: Param, invocation: Invocation) -> str:
    """Return the word that a placeholder stands for, and note its owner."""
    if not value.startswith(_PLACEHOLDER_PREFIX):  # the 5 of `-n5`
        return value
    invocation.owners[int(value[1:])] = param
    return invocation.words[int(value[1:])]


def _is_option(arg: str, flags: dict[str, Param], *, free_text: bool) -> bool:
    """Return whether a word is an option; in free text, `-oops` is just a word."""
    if arg.partition("=")[0] in flags:
        return True
    short = flags.get(arg[:2])
    if free_text:
        return short is not None and arg[2:] in short.known_values  # -ojson
    is_sentence = " " in arg and short is None  # "--force is not enough"
    return bool(_OPTION.match(arg)) and not is_sentence


def _convert_values(invocation: Invocation, params: Iterable[Param]) -> dict[str, Any]:
    return {
        param.name: _value(param, invocation.given.get(param.name)) for param in params
    }


def _value(param: Param, given: bool | list[str] | None) -> Any:  # noqa: FBT001
    if given is None:
        return _default_value(param)
    if isinstance(given, bool):
        return given
    texts = given
    if param.traits.globs and sys.platform == "win32":
        texts = [path for text in texts for path in _expand_glob(text)]
    values = [param.convert(text) for text in texts]
    if param.count == ANY_COUNT:
        return values
    return values[0] if param.count == 1 else tuple(values)


def _default_value(param: Param) -> Any:
    if param.envvar and (text := os.environ.get(param.envvar)):
        return param.convert(text)
    if not param.required:
        return param.default
    if param.traits.if_missing:
        raise param.traits.if_missing()
    raise _Missing.of("usage.missing", USAGE, what=param.label)


def _expand_glob(pattern: str) -> list[str]:
    from glob import glob

    pattern = os.path.expandvars(os.path.expanduser(pattern))  # noqa: PTH111
    return glob(pattern, recursive=True) or [pattern]  # noqa: PTH207


def _similar(name: str, known: Iterable[str]) -> tuple[str, ...]:
    from difflib import get_close_matches

    return tuple(get_close_matches(name, list(known)))
