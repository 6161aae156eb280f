"""Parses compose variables: .env files, `environment`, and ${NAME} substitution.

A variable that no file sets may come from the shell, so it stays as written.
"""

import re
from collections import ChainMap
from collections.abc import Iterator, Mapping

from labctl.diagnosis.doctor.located import Located

Variables = dict[str, Located]

_EXPANSIONS_MAX = 5_000  # references filled in per file
_VALUE_MAX = 4_000  # characters: a longer value is not filled in
_DEFAULT_VALUE = r"(?P<how>:?[-+?])(?P<other>(?:[^{}]|\{[^{}]*\}){0,4000})"
_REFERENCE_PATTERN = re.compile(
    r"\$(?:(?P<dollar>\$)|(?P<bare>[A-Za-z_]\w*)"
    rf"|\{{(?P<name>[A-Za-z_]\w*)(?:{_DEFAULT_VALUE})?\}})"
)
_ASSIGNMENT_PATTERN = re.compile(
    r"^[ \t]*(?:export[ \t]+|- )?(?P<name>[A-Za-z_][\w.]*)[ \t]*[=:]"
    r"""(?:[ \t]*(?P<quote>["'])(?P<quoted>(?:\\[\s\S]|[^\\])*?)(?P=quote)"""
    r"|(?P<plain>.*))",
    re.MULTILINE,
)
_ESCAPES = {"n": "\n", "r": "\r", "t": "\t", "$": "$$", '"': '"', "\\": "\\"}


def parse_dotenv(file: Located, outer_variables: Variables | None = None) -> Variables:
    """Return the variables of an .env file; values may use earlier and outer ones."""
    variables: Variables = {}
    scope = ChainMap(outer_variables or {}, variables)
    budget = iter(range(_EXPANSIONS_MAX))
    text = file.text.removeprefix("\ufeff")
    line = 1
    scanned_offset = 0
    for match in _ASSIGNMENT_PATTERN.finditer(text):
        line += text.count("\n", scanned_offset, match.start())
        scanned_offset = match.start()
        value = match["quoted"]
        if match["quote"] == "'":
            value = value.replace("\\'", "'").replace("$", "$$")
        elif match["quote"]:
            value = re.sub(r"\\(.)", lambda m: _ESCAPES.get(m[1], m[0]), value)
        else:
            value = re.split(r"\s#", match["plain"])[0].strip()
        value = _expand(value, scope, budget)
        variables[match["name"]] = Located(value, file.path, line)
    return variables


def variables_of(environment: Located) -> Variables:
    """Return the variables of a mapping, NAME=value list, or name/value list."""
    variables = dict(environment.entries)
    for item in environment.items:
        name, equals, value = item.text.partition("=")
        if name:  # without a value it is passed on from outside
            value = value if equals else f"${{{name}}}"
            variables[name.strip()] = item.with_value(value)
        elif name := item.get("name").text:
            value = f"$({name})" if item.get("valueFrom") else item.get("value").text
            variables[name] = item.with_value(value)
    return variables


def interpolate(document: Located, variables: Variables) -> Located:
    """Return a compose file with these variables filled in."""
    budget = iter(range(_EXPANSIONS_MAX))

    def fill(part: Located) -> Located:
        if isinstance(part.value, str):
            return part.with_value(_expand(part.value, variables, budget))
        if isinstance(part.value, list):
            return part.with_value([fill(item) for item in part.value])
        return part.with_value({key: fill(item) for key, item in part.value.items()})

    return fill(document)


def _expand(text: str, variables: Mapping[str, Located], budget: Iterator[int]) -> str:
    def replacement(match: re.Match[str]) -> str:
        if next(budget, None) is None:
            return match[0]
        if match["dollar"]:
            return "$"
        operator = match["how"] or ""
        value = variables.get(match["bare"] or match["name"])
        missing = value is None or (operator.startswith(":") and not value.text)
        if operator.endswith("+"):
            return "" if missing else _expand(match["other"], variables, budget)
        if missing and operator.endswith("-"):
            return _expand(match["other"], variables, budget)
        return match[0] if value is None or len(value.text) > _VALUE_MAX else value.text

    return _REFERENCE_PATTERN.sub(replacement, text)
