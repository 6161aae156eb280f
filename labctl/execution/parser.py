"""Parses a command line with argparse, which is set up from the declarations.

Command lines come from a terminal, a simulated lab's script, a link or a submission.
"""

import math
import os
import re
import sys
from argparse import SUPPRESS, ArgumentError, ArgumentParser, Namespace
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import partial
from itertools import pairwise
from typing import Any

from labctl.errors import USAGE, LabError
from labctl.execution.declaration import Command, all_commands, subcommands
from labctl.execution.params import ANY_COUNT, Param
from labctl.execution.shared_options import SHARED_PARAMS, SharedOptions
from labctl.i18n.text import Text

_OPTION = re.compile(r"-\D")  # `-`, `-1` and `-2h` are arguments
# argparse gets each value as this mark and its position: it would take a value that
# begins with a dash for an option, and it does not tell where a value stood.
_PLACEHOLDER_PREFIX = "\0"


@dataclass
class Invocation:
    """A parsed command line."""

    args: list[str]  # as given
    command: Command | None = None
    words: list[str] = field(default_factory=list)  # the args without the command
    owners: dict[int, Param] = field(default_factory=dict)  # of values, by position
    given: dict[str, Any] = field(default_factory=dict)  # unconverted, by param name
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
        error.hint = error.hint or Text("usage.hint", {"verb": name})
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


def find_command(name: str, other_names: Iterable[str] = ()) -> Command:
    """Return the command of this name; LabError with suggestions if there is none.

    `other_names` are extra candidates for the suggestions.
    """
    if name in all_commands():
        return all_commands()[name]
    from labctl.clients.grammar import NAMES

    if name in NAMES:  # a client request, such as `get`
        raise LabError.of("usage.request", USAGE, verb=name)
    group = name.rpartition(" ")[0]
    siblings = subcommands(group).values()
    similar = tuple(known.name for known in siblings if name in known.suggested_for)
    candidates = [*(known.name for known in siblings), *other_names]
    similar = similar or _similar(name, dict.fromkeys(candidates))
    key = "usage.no-verb.near" if similar else "usage.no-verb"
    raise LabError.of(key, USAGE, verb=name, names=similar)


def _is_name(before: str, arg: str, invocation: Invocation) -> bool:
    option = invocation.flags.get(before)
    return not _OPTION.match(arg) and not (option and option.count)


def _assign_args(args: Sequence[str], invocation: Invocation) -> None:
    """Assign the arguments to parameters with argparse, translating its errors."""
    namespace = Namespace()
    invocation.given = vars(namespace)
    marked = list(_with_placeholders(args, invocation))
    try:
        parser = _parser(invocation, marked)
        _, extra = parser.parse_known_intermixed_args(marked, namespace)
    except ArgumentError as error:
        flag = str(error.argument_name)
        key = "usage.needs-value" if invocation.flags[flag].count else "usage.no-value"
        raise LabError.of(key, USAGE, option=flag) from None
    if unknown := [arg for arg in extra if not arg.startswith(_PLACEHOLDER_PREFIX)]:
        is_long = unknown[0].startswith("--")
        flag = unknown[0].partition("=")[0] if is_long else unknown[0][:2]
        long_flags = [flag for flag in invocation.flags if flag.startswith("--")]
        similar = _similar(flag, long_flags) if is_long else ()
        key = "usage.no-option.near" if similar else "usage.no-option"
        raise LabError.of(key, USAGE, option=flag, names=similar)
    if extra and "help" not in invocation.given:
        words = " ".join(invocation.words[int(arg[1:])] for arg in extra)
        example = invocation.command.example if invocation.command else "labctl up"
        raise LabError.of("usage.extra", USAGE, words=words, example=example)


def _with_placeholders(args: Sequence[str], invocation: Invocation) -> Iterator[str]:
    """Set `invocation.words`; yield the words with values replaced by placeholders."""
    flags = invocation.flags
    free_text = any(param.spec.free_text for param in invocation.params)
    words = invocation.words = []
    values_left = 0.0
    for arg in args:
        flag, equals, value = arg.partition("=")
        if arg == "--" and not values_left:
            words.append(arg)
            values_left = math.inf
        elif values_left or not _is_option(arg, flags, free_text=free_text):
            yield f"{_PLACEHOLDER_PREFIX}{len(words)}"
            words.append(arg)
            values_left = max(0, values_left - 1)
        elif equals and flag in flags and flags[flag].count:
            yield from (flag, f"{_PLACEHOLDER_PREFIX}{len(words) + 1}")
            words += [flag, value]
            values_left = abs(flags[flag].count) - 1
        else:
            yield arg
            words.append(arg)
            values_left = abs(flags[arg].count) if arg in flags else 0


def _is_option(arg: str, flags: dict[str, Param], *, free_text: bool) -> bool:
    """Return whether a word is an option; in free text, `-oops` is just a word."""
    if not free_text:
        return bool(_OPTION.match(arg))
    short = flags.get(arg[:2])
    if short and arg[2:] in short.spec.metavar.split("|"):  # -ojson
        return True
    return arg.partition("=")[0] in flags


def _parser(invocation: Invocation, args: Sequence[str]) -> ArgumentParser:
    """Return an argparse parser without defaults, built-in help or error output.

    Adding options is most of the cost, so long ones are left out unless they are used.
    """
    used_flags = {arg.partition("=")[0] for arg in args}

    def original_arg(param: Param, arg: str) -> str:
        if not arg.startswith(_PLACEHOLDER_PREFIX):  # the 5 of `-n5`
            return arg
        invocation.owners[int(arg[1:])] = param
        return invocation.words[int(arg[1:])]

    parser = ArgumentParser(
        "labctl", "", add_help=False, allow_abbrev=False, exit_on_error=False
    )
    add = partial(parser.add_argument, default=SUPPRESS)
    for param in invocation.params:
        is_repeatable = param.count == ANY_COUNT
        text = partial(original_arg, param)
        if param.positional:
            add(param.name, type=text, nargs="*" if is_repeatable else "?")
        for flag in param.all_flags:
            if flag.startswith("--") and flag not in used_flags:
                continue
            add_flag = partial(add, flag, dest=param.name)
            if param.count == 0:
                add_flag(action="store_const", const=flag in param.flags)
            else:
                action = "extend" if is_repeatable else "store"
                add_flag(action=action, type=text, nargs=abs(param.count))
    return parser


def _convert_values(invocation: Invocation, params: Iterable[Param]) -> dict[str, Any]:
    return {
        param.name: _value(param, invocation.given.get(param.name)) for param in params
    }


def _value(param: Param, given: bool | str | list[str] | None) -> Any:  # noqa: FBT001
    if given is None:
        return _default_value(param)
    if isinstance(given, bool):
        return given
    texts = [given] if isinstance(given, str) else given
    if param.spec.globs and sys.platform == "win32":
        texts = [path for text in texts for path in _expand_glob(text)]
    values = [param.convert(text) for text in texts]
    if param.count == ANY_COUNT:
        return values
    return values[0] if param.count == 1 else tuple(values)


def _default_value(param: Param) -> Any:
    if param.spec.envvar and (text := os.environ.get(param.spec.envvar)):
        return param.convert(text)
    if not param.required:
        return param.default
    if param.spec.if_missing:
        raise param.spec.if_missing()
    raise LabError.of("usage.missing", USAGE, what=param.label)


def _expand_glob(pattern: str) -> list[str]:
    from glob import glob

    pattern = os.path.expandvars(os.path.expanduser(pattern))  # noqa: PTH111
    return glob(pattern, recursive=True) or [pattern]  # noqa: PTH207


def _similar(name: str, known: Iterable[str]) -> tuple[str, ...]:
    from difflib import get_close_matches

    return tuple(get_close_matches(name, list(known)))
