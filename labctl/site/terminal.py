"""The browser terminal's shell features: splitting, input, output and completion."""

import glob
import io
import re
import shlex
from collections.abc import Sequence

from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled
from labctl.base.console.roles import Role
from labctl.base.console.spans import Span, SpanStream
from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.markup import COMMAND
from labctl.base.i18n.text import Text
from labctl.core.execution import completion
from labctl.core.execution.pasted import repair
from labctl.core.execution.sandbox import Sandbox

OUTPUT_CHARS_MAX = 200_000  # characters of one command's output
TAB_MUTED_ROLES = frozenset({Role.CONNECTION, Role.LEGEND})  # its screen is small
CARD_MUTED_ROLES = frozenset(Role)  # a card has buttons, and stands beside the picture
_QUOTED = re.compile(r""""(?:\\.|[^"\\])*"|'[^']*'|\\.""")
_HELP = {
    "labctl --help": "site.help.commands",
    "undo": "site.help.undo",
    "ls, cat, edit": "site.help.files",
    "clear": "site.help.clear",
}


class Keyboard(io.StringIO):
    """Non-blocking standard input for a web worker; records when input runs out.

    The caller then gets another line and reruns the command from the same state.
    """

    def __init__(self, lines: Sequence[str | None], display: SpanStream) -> None:
        """Feed these input lines; a line that is None means EOF, like Ctrl-D."""
        super().__init__("".join(f"{line}\n" for line in lines if line is not None))
        self.display = display
        self.ended = None in lines
        self.prompt_offset: int | None = None  # in the output

    def isatty(self) -> bool:
        """Claim to be a terminal, so that commands may prompt the user."""
        return True

    def readline(self, size: int = -1, /) -> str:  # type: ignore[override]
        """Return the next line, and echo it."""
        line = super().readline(size)
        self.display.write(line)
        if not line and not self.ended and self.prompt_offset is None:
            self.prompt_offset = self.display.tell()
        return line

    def read(self, size: int | None = -1, /) -> str:
        """Return all remaining input lines as one string."""
        return "".join(iter(self.readline, ""))


def split(line: str) -> list[str]:
    """Return the words of a line as a shell would, with file patterns expanded."""
    unquoted = _QUOTED.sub(lambda quote: "_" * len(quote[0]), line).partition(" #")[0]
    if re.search(r"[|;&]|\s[<>]", unquoted):
        raise LabError.of("site.shell", USAGE)
    try:
        words = shlex.split(line[: len(unquoted)])
    except ValueError:
        raise LabError.of("site.quote", USAGE) from None
    if "$" in words[:1] or not line.isascii():
        words = repair(words) if "labctl" not in line else ["labctl", *repair(words)]
    patterns = {word: paths(word) for word in unquoted.split() if "*" in word}
    return [path for word in words for path in patterns.get(word) or [word]]


def visible_spans(display: SpanStream, end: int | None = None) -> list[Span]:
    """Return the output up to a position, dropping the start if it is very long."""
    end = display.tell() if end is None else end
    if end <= OUTPUT_CHARS_MAX:
        return display.spans(0, end)
    return [Span("…"), *display.spans(end - OUTPUT_CHARS_MAX, end)]


def print_help(console: Console) -> None:
    """Print what can be typed in this terminal."""
    rows: list[dict[str, Content]] = [
        {"command": Styled(command, COMMAND), "purpose": Text(key)}
        for command, key in _HELP.items()
    ]
    console.table(rows, headings=False)
    console.gap()
    console.note(Text("site.help"))


def complete(box: Sandbox, line: str) -> tuple[str, list[str]]:
    """Return the line after Tab, and the remaining choices, as in bash."""
    head, space, prefix = line.rpartition(" ")
    words = head.removeprefix("labctl").split()
    with box.entered():
        choices = list(completion.complete(words, prefix))
    if not head and "labctl".startswith(prefix):
        choices.append("labctl")
    choices = choices or paths(f"{glob.escape(prefix)}*")
    if len(choices) == 1:
        return f"{head}{space}{choices[0]} ", []
    shared = min(choices, default=prefix)
    while not all(choice.startswith(shared) for choice in choices):
        shared = shared[:-1]
    return head + space + (shared or prefix), choices


def paths(pattern: str) -> list[str]:
    """Return the files that match a glob pattern."""
    return sorted(glob.glob(pattern))  # noqa: PTH207  (it may be absolute)
