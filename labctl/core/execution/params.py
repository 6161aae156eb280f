"""A command's parameters as help, completion and exercises see them.

A handler declares them as for Typer, and adds `Traits` where Typer has no such setting:

    targets: Annotated[list[str], typer.Argument(), Traits(names_nodes=True)]

The help of each is in i18n/options.txt.
"""

import math
import os
import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal, get_args, get_origin

from labctl.base.errors import USAGE, LabError
from labctl.base.system.durations import parse_seconds

# Returns what TAB offers, given the lab's folder. A mapping adds descriptions.
Completer = Callable[[Path], Iterable[str]]
_TO_ASCII = str.maketrans("０１２３４５６７８９，／", "0123456789,/")
_UNDECODED_BYTE = re.compile(r"[\udc80-\udcff]")  # how Python keeps one in sys.argv
ANY_COUNT = -1  # of values


@dataclass(frozen=True, kw_only=True)
class Traits:
    """What labctl needs to know about a parameter besides its declaration."""

    complete: Completer | tuple[str, ...] = ()
    names_nodes: bool = False  # a rerun with another leader exchanges the ids
    names_programs: bool = False  # it may name programs instead; see `Context.programs`
    is_duration: bool = False  # a rerun with another tickTime scales it
    in_seconds: bool = False  # a number that may also be written as 30s or 2m
    free_text: bool = False  # unknown options belong to the text
    is_private: bool = False  # it may hold a password, so no submission has it
    globs: bool = False  # on Windows, whose shells do not expand `*`
    if_missing: Callable[[], LabError] | None = None


@dataclass(frozen=True, eq=False, kw_only=True)
class Param:
    """A declared option or argument."""

    name: str
    type: Any  # of one value
    count: int  # of values: 0 for a switch, or ANY_COUNT
    default: Any
    required: bool
    flags: list[str]  # none for a positional argument
    negated_flags: list[str]  # they turn a switch off
    metavar: str
    min: float | None
    max: float | None
    hidden: bool
    envvar: str
    traits: Traits

    @property
    def positional(self) -> bool:
        """Whether the parameter is a positional argument."""
        return not self.flags

    @property
    def all_flags(self) -> list[str]:
        """All of the option's flags, including the negated ones."""
        return [*self.flags, *self.negated_flags]

    @property
    def choices(self) -> tuple[str, ...]:
        """The only values that it accepts; empty if it accepts any."""
        return get_args(self.type) if get_origin(self.type) is Literal else ()

    @property
    def known_values(self) -> tuple[str, ...]:
        """Its choices, or those of a metavar like `en|zh`, which its user checks."""
        if "|" in self.metavar and self.metavar.islower():
            return tuple(self.metavar.split("|"))
        return self.choices

    @property
    def label(self) -> str:
        """The parameter's name in error messages."""
        if self.positional:
            return (self.metavar or self.name).strip("[]").upper()
        return self.flags[0]

    def convert(self, text: str) -> Any:
        """Convert a string to the parameter's type; LabError if it is invalid."""
        if self.traits.names_nodes and not text.isascii():  # full-width digits
            text = text.translate(_TO_ASCII)
        if self.traits.in_seconds and text.endswith(("s", "m", "h")):
            return parse_seconds(text)
        if self.type in (int, float):
            return self._parse_number(text)
        if self.choices and text not in self.choices:
            raise self._usage_error("usage.one-of", text, known=self.choices)
        if self.type is not Path:
            self._check_encoding(text)
            return text
        if os.access(text, os.F_OK) and not os.access(text, os.R_OK):
            reason = f"Path {text!r} is not readable."
            raise self._usage_error("usage.bad-value", text, why=reason)
        return Path(text)

    def _check_encoding(self, text: str) -> None:
        """Refuse bytes that are not UTF-8, except in the name of an existing file."""
        undecoded = _UNDECODED_BYTE.search(text)
        if undecoded is None or self.traits.globs:
            return
        name = text[: undecoded.end()] + text[undecoded.end() :].partition(os.sep)[0]
        if not os.path.lexists(name):
            hint = "usage.not-utf8.hint"
            raise LabError.of("usage.not-utf8", USAGE, hint, what=self.label)

    def _parse_number(self, text: str) -> Any:
        try:
            number = self.type(text)
        except ValueError:
            number = math.nan
        if isinstance(number, float) and math.isnan(number):
            raise self._usage_error("usage.bad-number", text)
        low, high = self.min, self.max
        if low is not None and high is not None and not low <= number <= high:
            raise self._usage_error("usage.out-of-range", text, low=low, high=high)
        if low is not None and number < low:
            raise self._usage_error("usage.too-low", text, low=low)
        if high is not None and number > high:
            raise self._usage_error("usage.too-high", text, high=high)
        return number

    def _usage_error(self, key: str, text: str, **params: Any) -> LabError:
        return LabError.of(key, USAGE, what=self.label, value=text, **params)
