"""Finds the catalog's sentences in a command's output, with their parameters."""

import re
from functools import cache

from labctl.base.i18n.markup import without_markup
from labctl.base.i18n.text import CATALOG
from tests.support.messages import says, wording

_GAP = "\0"
_NUMBERS = {"sid", "leader", "spare", "short", "number", "candidate", "witness"}
_POINTS = {"score", "most", "points", "cost"}
_LISTS = {"servers", "followers"}


@cache
def pattern_of(key):
    # A suggestion's purpose follows its command after a gap, instead of the colon.
    template = re.sub(r"(`|\{commands\}): ", rf"\1{_GAP}", CATALOG.marked_up(key)[0])
    template = without_markup(template).replace("{lab}", "").strip()
    pattern = "^! " if template.startswith("{where}") else ""
    if key.startswith("files.repair"):  # one of them ends with another
        pattern = f"^ +{re.escape(wording('label.repair'))} +"
    for index, part in enumerate(re.split(r"\{(?:typed )?(\w+)\}", template)):
        if index % 2 == 0:
            pattern += re.escape(part).replace(r"\(s\)", "s?")
        elif f"<{part}>" in pattern:
            pattern += f"(?P={part})"
        elif part in _NUMBERS:
            pattern += rf"(?P<{part}>\d+)"
        elif part in _POINTS:
            pattern += rf"(?P<{part}>[\d.]+)"
        elif part in _LISTS:
            pattern += rf"(?P<{part}>n\d+(?:, n\d+)*)"
        elif part == "where":
            pattern += r"(?P<where>n\d\S*)"
        elif part == "fault":
            pattern += rf"(?P<{part}>\S+)"
        elif part == "commands":
            pattern += "(?P<commands>labctl [^·\\n]+?)"
        else:
            pattern += f"(?P<{part}>.+?)"
    pattern = pattern.replace(_GAP, "(?:: | {2,})")
    return re.compile(pattern + " *$" * template.endswith("}"), re.MULTILINE)


def find(key, output):
    """Return the first match of a sentence, or None."""
    return pattern_of(key).search(output)


def keys_said_with(output, **params):
    """Return the keys of all sentences that the output has with these parameters."""
    return [
        key
        for key in CATALOG
        if all(f"{{{name}}}" in CATALOG[key][0] for name in params)
        and any(says(line, key, **params) for line in output.splitlines())
    ]


def after_last(key, output):
    """Return what follows the last occurrence of a sentence; without one, all."""
    return pattern_of(key).split(output)[-1]


def nodes_in(text):
    return {int(number) for number in re.findall(r"\bn(\d+)\b", text)}
