"""Runs the commands that the declarations allow the live page to run.

A click is the command that it shows: `labctl` itself runs it, so it is checked,
carried out and recorded like one that was typed.
"""

import asyncio
import json
import re
from collections.abc import Sequence
from typing import Any, NamedTuple

from labctl.execution.declaration import all_commands
from labctl.i18n.text import LANGUAGES
from labctl.shipped import our_environment, python

LIMIT_S = 90.0
_AT_ONCE = 4
_SHOWN = 20_000  # characters


class Asked(NamedTuple):
    """A command, and the language of the answer."""

    words: tuple[str, ...]
    lang: str


def asked(body: bytes) -> Asked | None:
    """Return the command in a request's body; None if a page may not run it.

    The body is `{"words": ["kill", "2"], "lang": "en"}`.
    """
    try:
        request: Any = json.loads(body)
        words = tuple(request["words"])
        lang = request["lang"]
    except (ValueError, TypeError, KeyError, RecursionError):
        return None
    if lang not in LANGUAGES or not all(isinstance(word, str) for word in words):
        return None
    return Asked(words, lang) if is_allowed(words) else None


def is_allowed(words: Sequence[str]) -> bool:
    """Return whether a page may give this command."""
    for command in all_commands().values():
        if command.page_args is not None:
            patterns = (*command.name.split(), *command.page_args)
            if len(patterns) == len(words) and all(map(re.fullmatch, patterns, words)):
                return True
    return False


class Commands:
    """Runs `labctl` for the page."""

    def __init__(self, lab: str) -> None:
        self.lab = lab
        self.free = asyncio.Semaphore(_AT_ONCE)

    async def run(self, asked: Asked) -> dict[str, object]:
        """Return a command's exit code and output; it is killed after LIMIT_S."""
        more = ("--lab", self.lab, "--lang", asked.lang, "--yes")
        words = python("-m", "labctl", *asked.words, *more)
        async with self.free:
            process = await asyncio.create_subprocess_exec(
                *words,
                stdin=asyncio.subprocess.DEVNULL,
                stdout=asyncio.subprocess.PIPE,
                stderr=asyncio.subprocess.STDOUT,
                env={**our_environment(), "NO_COLOR": "1"},
            )
            try:
                async with asyncio.timeout(LIMIT_S):
                    output, _ = await process.communicate()
            except BaseException:
                if process.returncode is None:
                    process.kill()
                    await process.wait()
                raise
        printed = output.decode("utf-8", "replace").rstrip()[:_SHOWN]
        return {"code": process.returncode, "said": printed}
