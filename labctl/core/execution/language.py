"""Chooses the language of the output."""

import locale
import os
import sys

from labctl.base.console.streams import can_encode
from labctl.base.i18n.text import CHINESE, ENGLISH, LANGUAGES


def requested_language(option: str) -> str:
    """Return the language from `--lang` or the environment, without validating it."""
    if language := option or os.environ.get("LABCTL_LANG"):
        return language.split("_")[0].split(".")[0].lower()
    system = os.environ.get("LC_ALL") or os.environ.get("LANG") or ""
    system = system or (locale.getlocale()[0] or "")
    return CHINESE if system.lower().startswith(("zh", "chinese")) else ENGLISH


def usable_language(option: str) -> str:
    """Return the requested language if it is supported and stdout can encode it."""
    lang = requested_language(option)
    is_printable = lang != CHINESE or can_encode("中", sys.stdout.encoding or "ascii")
    return lang if lang in LANGUAGES and is_printable else ENGLISH
