"""Finds the catalog's messages by key, so that a slow test survives a rewording."""

import re
from itertools import product

from labctl.base.i18n.text import CATALOG, Text, text

_ANY = "ANYVALUE"
_PARAMETER = r"\{(?:typed )?(\w+)(?:!r)?\}"
_COUNT = r"\{(\w+)\}[a-z ]+\(s\)"  # as in "{count} more line(s)"


def wording(key, lang="en", /, **params):
    """Return a message's exact text, such as the label of a button."""
    return text(Text(key, params), lang)


def pattern_of(key, lang="en", /, **params):
    """Return a regular expression for a message, however the console wraps it.

    A parameter that is not given matches anything.
    """
    names = set(re.findall(_PARAMETER, " ".join(CATALOG[key])))
    assert names >= set(params), f"{key} has only the parameters {sorted(names)}"
    values = dict.fromkeys(names, _ANY) | params
    counts = sorted(set(re.findall(_COUNT, CATALOG[key][0])) - set(params))
    forms = [
        wording(key, lang, **values | dict(zip(counts, numbers, strict=True)))
        for numbers in product((_ANY, 1), repeat=len(counts))
    ]
    return f"(?:{'|'.join(map(_pattern, forms))})"


def says(output, key, lang="en", /, **params):
    """Return whether the output contains a message."""
    return re.search(pattern_of(key, lang, **params), output) is not None


def _pattern(message):
    pieces = [_literal(piece) for piece in message.split(_ANY)]
    assert any(pieces), "this message has no words of its own: give its parameters"
    start = r"(?<!\d)" if message[0].isdigit() else ""
    end = r"(?!\d)" if message[-1].isdigit() else ""
    return start + r"[\s\S]*?".join(filter(None, pieces)) + end


def _literal(piece):
    """Allow any spacing, and no colon: a suggestion is printed without its own."""
    characters = re.sub(r"[\s:：]", "", piece)
    return r"[\s:：]*".join(map(re.escape, characters))
