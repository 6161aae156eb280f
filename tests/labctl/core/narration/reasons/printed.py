"""Captures what commands say while they run, for the checker to compare later."""

from contextlib import contextmanager
from typing import NamedTuple
from unittest.mock import patch

from labctl.base.console.console import Console
from labctl.base.i18n.text import Text, text
from labctl.base.system import clock
from labctl.core.lab import commentary
from labctl.core.narration.narrator.narrate import narrate
from tests.labctl.core.narration.reasons.closing_claims import CLOSING_KEYS


class ClosingLine(NamedTuple):
    """A closing line; it must be true at some time between its two bounds."""

    sentence: str
    narrated_id: str  # the last record that the lab had read
    printed_ms: float


class Printed:
    """The narration and the closing lines of all commands of one lab."""

    def __init__(self):
        self.lines = {}  # by the record's id
        self.closing_lines = []
        self.narrated_id = ""
        self.sentences = []  # all that were printed outside the narration

    @contextmanager
    def capturing(self):
        """Capture what is said, and discard the output."""

        def narrate_and_keep(cluster, record, name_of):
            self.narrated_id = record.id
            self.lines[record.id] = narrate(cluster, record, name_of)
            return self.lines[record.id]

        def keep(_console, *args, **_options):
            message = next((arg for arg in args if isinstance(arg, Text)), None)
            if message:
                self.sentences.append(text(message, "en"))
            if message and message.key.startswith(CLOSING_KEYS):
                line = ClosingLine(
                    text(message, "en"), self.narrated_id, clock.now_ms()
                )
                self.closing_lines.append(line)

        with (
            patch.object(commentary, "narrate", narrate_and_keep),
            patch.multiple(Console, print=keep, field=keep, result=keep, warning=keep),
            patch.object(Console, "narrate", lambda *_args, **_options: None),
            patch.object(Console, "narrate_row", lambda *_args: None),
        ):
            yield self
