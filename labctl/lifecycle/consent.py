"""Asks for confirmation before deleting anything."""

from labctl.errors import USAGE, LabError
from labctl.screen.screen import Screen
from labctl.words.phrase import Phrase


def consents(screen: Screen, verb: str, question: Phrase, *, sure: bool) -> bool:
    """Return whether to proceed: `--yes` was passed, or the user confirms.

    Without a terminal to ask on, consent is never assumed.
    """
    if not sure and not screen.person:
        raise LabError.of("consent.needed", USAGE, verb=verb)
    return sure or screen.asks(question)
