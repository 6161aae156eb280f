"""Tab completion, derived from the command declarations."""

from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress

from labctl.base.errors import LabError
from labctl.core.execution.context import Caller, lab_name
from labctl.core.execution.declaration import subcommands
from labctl.core.execution.params import Param
from labctl.core.execution.parser import Invocation, tokenize
from labctl.core.files.home import lab_folder


def complete(args: Sequence[str], prefix: str) -> dict[str, str]:
    """Return the completions of the word after `args`, each with a description."""
    if prefix.startswith("--") and "=" in prefix:
        flag, _, value = prefix.partition("=")
        values = complete([*args, flag], value)
        return {f"{flag}={word}": about for word, about in values.items()}
    invocation = Invocation(list(args))
    with suppress(LabError):  # the command line is not finished yet
        tokenize(invocation)
    flags = invocation.flags
    option = flags.get(args[-1]) if args else None
    candidates: Iterable[str] = ()
    if option and option.count:
        candidates = _complete_value(option, invocation)
    elif prefix.startswith("-"):
        candidates = [flag for flag, param in flags.items() if not param.hidden]
    elif argument := invocation.next_argument():
        candidates = _complete_value(argument, invocation)
    elif invocation.wants_help:
        candidates = list(subcommands(invocation.name))
    descriptions = candidates if isinstance(candidates, Mapping) else {}
    return {word: descriptions.get(word, "") for word in matching(candidates, prefix)}


def _complete_value(param: Param, invocation: Invocation) -> Iterable[str]:
    completer = param.traits.complete
    if not callable(completer):
        return completer or param.known_values
    lab = invocation.given.get("lab", [""])[0]
    try:
        return completer(lab_folder(lab_name(lab, Caller())))
    except LabError:
        return ()


def matching(words: Iterable[str], prefix: str) -> list[str]:
    """Return the completions of a prefix's last item, after any comma or `!`."""
    head = prefix[: max(prefix.rfind(","), prefix.rfind("!")) + 1]
    listed_items = prefix[:-1].split(",")
    return [
        head + word
        for word in words
        if (head + word).startswith(prefix) and not (head and word in listed_items)
    ]
