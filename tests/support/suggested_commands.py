"""Extracts the suggested labctl commands from a text."""

import re
from collections.abc import Iterator
from contextlib import suppress

from labctl.base.errors import LabError
from labctl.core.execution.parser import Invocation, tokenize

_QUOTED = r'"[^"`\n]*"'  # in any language
_PLAIN_CHAR = r"[\x00-\x7f±…]"
_SEPARATOR = r"  | · |`|\n"
_COMMAND_PATTERN = re.compile(f"(?:{_QUOTED}|(?!{_SEPARATOR}){_PLAIN_CHAR})*")
_WORD_PATTERN = re.compile(r"""(?:"[^"]*"|'[^']*'|[^\s"'])+""")
# Words that follow "labctl" when it is the subject of a sentence.
_NOT_A_COMMAND_PATTERN = re.compile(
    r"(works on|needs|knows|builds|refuses|does|did|is|waits|was killed"
    r"|VERB|COMMAND|import|\(SIGKILL)\b"
)
# Command arguments that look like ordinary words.
_ARGUMENT_WORDS = frozenset(
    "all down leader followers rest quorum history lock latest explain zxid ls start"
    " check hint retry next show submit predict reveal solve look lint new"
    " present clients".split()
)


def suggested_commands(text: str) -> Iterator[str]:
    """Yield the commands in a text, without the prose that follows each."""
    for match in re.finditer(r"(?<![\w/.~-])labctl +(?=\S)", text):
        rest = _COMMAND_PATTERN.match(text, match.end())[0]
        if rest and not _NOT_A_COMMAND_PATTERN.match(rest):
            yield f"labctl {_command_part(rest)}"


def _command_part(rest: str) -> str:
    """Return the command part of a sentence: `logs 2` from `logs 2 shows why`."""
    command_words: list[str] = []
    for match in _WORD_PATTERN.finditer(rest):
        word = match[0].rstrip(",;:.)")
        if (
            command_words
            and re.fullmatch("[a-z]+", word)
            and not _is_argument(word, command_words)
        ):
            break
        command_words.append(word)
        if word != match[0]:
            break
    return " ".join(command_words)


def _is_argument(word: str, before: list[str]) -> bool:
    """Return whether a word is an argument or an option value of the command."""
    invocation = Invocation(before)
    with suppress(LabError):
        tokenize(invocation)
    option = invocation.flags.get(before[-1])
    return word in _ARGUMENT_WORDS or bool(option and option.count)
