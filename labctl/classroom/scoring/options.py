"""The parameters by which two changes of the same kind, to the same targets, differ.

Every parameter of a command is compared unless it is listed here, so a new option
cannot turn a wrong prediction into a right one.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from typing import Any

from labctl.base.errors import LabError
from labctl.base.system.durations import parse_duration_ms
from labctl.core.clients.grammar import Command as Request
from labctl.core.events.lab_events import LabOpened
from labctl.core.execution.params import Param
from labctl.core.execution.parser import Invocation
from labctl.core.faults.client_targets import is_client_target
from labctl.core.faults.grammar import parse_delay, parse_message_type

Options = Mapping[str, object]  # by parameter name, without those at their defaults
UNKNOWN = object()  # the value of an option that a recording does not show
_SETTINGS = "settings"  # no command has this option, so no exercise plans it

HARMLESS = frozenset(
    (
        *("json", "format", "out_of_model"),  # they do nothing to the lab
        *("program", "words"),  # of `send`, which then records no command
        *("runtime", "base_port", "impl", "seed", "real"),  # any lab will do
    )
)
# These are compared by their effect: the targets of a change, who is elected, or the
# members and settings of the lab that came up.
COMPARED_BY_EFFECT = frozenset(
    (
        *("targets", "ids", "groups", "link", "node", "everything"),
        *("nodes", "observers", "config", "file", "lines", "request", "is_async"),
        *("together", "rolling"),
    )
)
# These matter only if the exercise's command has them.
HARMLESS_TO_ADD = frozenset(("dynamic", "client", "version", "healed"))

# The parameters for which several spellings mean the same, besides durations.
_PARSERS: dict[str, Callable[[str], object]] = {
    "latency": parse_delay,
    "after": parse_duration_ms,
    "first_type": parse_message_type,
    "lose": parse_message_type,
}


def options_of(invocation: Invocation) -> dict[str, object]:
    """Return the options of a command that are compared."""
    values = invocation.values
    compared = values.keys() - HARMLESS - COMPARED_BY_EFFECT
    params = [param for param in invocation.params if param.name in compared]
    parsed = {param.name: _parsed(param, values[param.name]) for param in params}
    options = {
        param.name: parsed[param.name]
        for param in params
        if parsed[param.name] != _parsed(param, param.default)
    }
    if is_client_target(values.get("link", "")):
        options["link"] = invocation.name, values["link"]
    # A recording spells out the defaults that depend on another option, or omits them.
    if "lose" in options and options.get("op") == "write":
        del options["op"]
    if "hold" in options and options["hold"] == parsed["session_timeout"]:
        del options["hold"]
    if not (values.get("is_async") or values.get("client")):
        options.pop("session_timeout", None)  # the session ends with the command
    return options


def typed_options(names: Iterable[str], command: str, typed: Invocation) -> Options:
    """Return options that the lab does not record, from the command as it was typed."""
    if typed.name != command:  # only an attempt's journal has it
        return dict.fromkeys(names, UNKNOWN)
    options = options_of(typed)
    return {name: options[name] for name in names if name in options}


def lab_options(opened: LabOpened) -> Options:
    """Return a lab's own settings, however they were given, as an option of `up`."""
    keys = ", ".join(opened.custom_settings)
    return {_SETTINGS: keys} if keys else {}


def request_options(request: Request) -> dict[str, object]:
    """Return what a client's request has besides its operation, path and data."""
    options: dict[str, object] = {}
    if request.create_flags:
        options["flags"] = request.create_flags
    if request.version >= 0:
        options["version"] = request.version
    return options


def has_options(made: Options, planned: Options) -> bool:
    """Return whether a change was made with the planned options."""
    names = planned.keys() | (made.keys() - HARMLESS_TO_ADD)
    return all(made.get(name) in (planned.get(name), UNKNOWN) for name in names)


def spelled(options: Options) -> Iterator[str]:
    """Yield the known options for a message, if their flags are their names."""
    for name, value in options.items():
        if name == _SETTINGS:
            yield f"(zoo.cfg: {value})"
        elif value is not UNKNOWN:
            yield f"--{name}" if value is True else f"--{name} {value}"


def _parsed(param: Param, value: Any) -> object:
    parse = parse_duration_ms if param.traits.is_duration else _PARSERS.get(param.name)
    if parse and isinstance(value, str):
        with suppress(LabError):  # a submission is untrusted
            return parse(value)
    return value
