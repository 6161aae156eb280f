"""Runs commands for the live page; only those declared with `page_args`.

Each runs as a `labctl` subprocess, so it is validated and recorded like a typed one.
"""

import asyncio
import json
import os
import re
from collections.abc import Sequence
from typing import Any, NamedTuple

from labctl.base.i18n.text import LANGUAGES, Text, text
from labctl.base.shipped import SHIPPED, python
from labctl.core.execution.declaration import all_commands
from labctl.web.live.answers import is_narration
from labctl.web.live.refusals import refusal_receipt

COMMAND_TIMEOUT_S = 90.0
_CONCURRENT_COMMANDS_MAX = 4
_REMEMBERED_COMMANDS_MAX = 100
_OUTPUT_MAX = 20_000  # characters
# Not through PYTHONPATH: a program that `start` runs would import our packages.
_LABCTL_CODE = """
import runpy, sys
sys.path.insert(0, sys.argv.pop(1))
runpy.run_module("labctl", run_name="__main__", alter_sys=True)
"""


class CommandRequest(NamedTuple):
    """A command, and the language of its output."""

    args: tuple[str, ...]
    lang: str
    id: str = ""  # a page that repeats a request repeats its id


def parse_request(body: bytes) -> CommandRequest | None:
    """Return the command in a request's body; None if a page may not run it.

    The body is `{"words": ["kill", "2"], "lang": "en"}`, with an optional `id`.
    """
    try:
        request: Any = json.loads(body)
        args = tuple(request["words"])
        lang = request["lang"]
        request_id = request.get("id", "")
    except (ValueError, TypeError, KeyError, RecursionError):
        return None
    are_strings = all(isinstance(value, str) for value in (*args, lang, request_id))
    if not are_strings or lang not in LANGUAGES:
        return None
    return CommandRequest(args, lang, request_id) if is_allowed(args) else None


def is_allowed(args: Sequence[str]) -> bool:
    """Return whether a page may run this command."""
    for command in all_commands().values():
        if command.page_args is not None:
            patterns = (*command.name.split(), *command.page_args)
            if len(patterns) == len(args) and all(map(re.fullmatch, patterns, args)):
                return True
    return False


class CommandRunner:
    """Runs `labctl` for the page."""

    def __init__(self, lab: str) -> None:
        self.lab = lab
        self.slots = asyncio.Semaphore(_CONCURRENT_COMMANDS_MAX)
        self.recent: dict[CommandRequest, asyncio.Task[dict[str, object]]] = {}

    async def run(self, request: CommandRequest) -> dict[str, object]:
        """Run a command once, however often a request with its id arrives."""
        if not request.id:
            return await self._execute(request)
        if request not in self.recent:
            if len(self.recent) == _REMEMBERED_COMMANDS_MAX:
                del self.recent[next(iter(self.recent))]
            self.recent[request] = asyncio.create_task(self._execute(request))
        return await self.recent[request]

    async def _execute(self, request: CommandRequest) -> dict[str, object]:
        """Return a command's exit code and output; it is killed on timeout."""
        options = ("--lab", self.lab, "--lang", request.lang, "--yes")
        argv = python("-c", _LABCTL_CODE, str(SHIPPED), *request.args, *options)
        async with self.slots:
            process = await asyncio.create_subprocess_exec(
                *argv,
                stdin=asyncio.subprocess.DEVNULL,
                stdout=asyncio.subprocess.PIPE,
                stderr=asyncio.subprocess.PIPE,
                env={**os.environ, "PYTHONIOENCODING": "utf-8", "NO_COLOR": "1"},
            )
            try:
                async with asyncio.timeout(COMMAND_TIMEOUT_S):
                    output, errors = await process.communicate()
            except BaseException:
                if process.returncode is None:
                    process.kill()
                    await process.wait()
                raise
        errors = _without_wait_notice(errors, request.lang)
        return {
            "code": process.returncode,
            "said": _decoded(output + errors, request.lang),
            "answer": _decoded(
                errors if is_narration(request.args) else output + errors, request.lang
            ),
            "refusal": refusal_receipt(request.args, process.returncode),
        }


def _without_wait_notice(errors: bytes, lang: str) -> bytes:
    """Drop the line that announced a wait; the page gets it only after the wait."""
    notice = text(Text("long-wait", {"what": "ANY", "left": "ANY"}), lang)
    pattern = re.escape(notice).replace("ANY", ".*")
    return re.sub(rf"{pattern}\r?\n".encode(), b"", errors)


def _decoded(output: bytes, lang: str) -> str:
    """Return the output as text; of a long one, both ends, as the result comes last."""
    decoded = output.decode("utf-8", "replace").rstrip()
    if len(decoded) <= _OUTPUT_MAX:
        return decoded
    half = _OUTPUT_MAX // 2
    gap = text(Text("output.gap", {"count": len(decoded) - 2 * half}), lang)
    return f"{decoded[:half]}\n{gap}\n{decoded[-half:]}"
