"""Hand-written YAML, checked against a schema; errors name file, line and field."""

import difflib
import json
import re
from collections.abc import Container, Iterator, Mapping
from functools import cache
from pathlib import Path
from typing import Any

import fastjsonschema
from fastjsonschema import JsonSchemaValueException, JsonSchemaValuesException

from labctl.base.errors import USAGE, InvalidFile, LabError
from labctl.base.i18n.decoding import decode_unicode
from labctl.base.i18n.text import CATALOG, Text
from labctl.base.system.yaml_lines import BYTES_MAX, Lines, YamlError, read

Field = tuple[str, ...]
# Enough to exceed the limit in any encoding: it counts characters, of up to four bytes.
_READ_BYTES = 5 * BYTES_MAX
# Look-alikes of a space or a colon, before a key or right after it.
_LOOKALIKE_PATTERN = re.compile(
    r"^[ -]*([\t\xa0\u3000])(?=\s*(?:-|[a-zA-Z]+:))"
    r"|(?:^[ -]*|[{,] *)[a-zA-Z]+:? *([\t\xa0\u3000\uff1a])"
)
_PATTERN_NAMES = {  # those that have an explanation in words
    "^[a-z][a-z0-9-]{0,39}$": "id",
    r"^labctl +\S": "command",
    "^(labctl|sed) ": "command",
    r"^(==|<=|>=|<|>) *([0-9]+|\{[a-z][a-z0-9_]*\})$": "comparison",
}


class CheckedYaml:
    """A validated YAML file, with the line number of every value."""

    def __init__(
        self,
        path: Path,
        schema: Path,
        hint: Text,
        *,
        collect_errors: bool = False,
        text: str = "",
    ) -> None:
        """Load and validate a YAML file; LabError names the invalid line and field.

        `hint` says how to check the file again. With `collect_errors`, violations of
        the schema are all kept in `errors` instead. A `text` replaces the file's.
        """
        self.path = path
        self.hint = hint
        self.lines: Lines = {}
        self.errors: list[LabError] = []
        try:
            self.text = text = text or _read_start(path)
            self.data, self.lines = read(text)
        except YamlError as error:
            reason = Text("ex.yaml", {"why": error.why})
            lookalike = self._lookalike(text, range(error.line - 2, error.line + 1))
            raise lookalike or self._error_at(error.line, "", reason) from None
        except UnicodeDecodeError as error:
            line = error.object.count(b"\n", 0, error.start) + 1
            raise self._error_at(line, "", Text("ex.not-unicode")) from None
        except OSError as error:
            reason = Text("ex.yaml", {"why": error.strerror or error})
            raise self._error_at(1, "", reason) from None
        try:
            _compile_schema(schema)(self.data)
        except JsonSchemaValuesException as found:
            for violation in found.errors:
                self._add_violation(violation, text)
        if self.errors and not collect_errors:
            raise self.errors[0]

    def _add_violation(self, violation: JsonSchemaValueException, text: str) -> None:
        field = tuple(violation.path[1:])
        lines = {n for path, n in self.lines.items() if field in (path, path[:-1])}
        if lookalike := self._lookalike(text.replace("\t", " "), lines):
            self.errors.append(lookalike)
        else:
            self.errors += [
                self.wrong(*problem) for problem in _describe_violation(violation)
            ]

    def wrong(self, field: Field, why: Text) -> LabError:
        """Return the error that names this field and its line."""
        path = field
        while path not in self.lines and path:
            path = path[:-1]
        return self._error_at(self.lines.get(path, 1), ".".join(field), why)

    def _lookalike(self, text: str, line_numbers: Container[int]) -> LabError | None:
        for number, line in enumerate(text.split("\n"), 1):
            if number in line_numbers and (match := _LOOKALIKE_PATTERN.search(line)):
                why = Text(f"ex.sign.{ord(match[0][-1]):04x}", {"column": match.end()})
                return self._error_at(number, "", why)
        return None

    def _error_at(self, line: int, field: str, why: Text) -> LabError:
        params: dict[str, object] = {"file": self.path, "line": line, "why": why}
        params["field"] = f" {field}:" if field else ""
        return InvalidFile(Text("ex.file", params), self.hint, USAGE)


def _read_start(path: Path) -> str:
    with path.open("rb") as file:
        data = file.read(_READ_BYTES)
    return decode_unicode(data, is_whole=len(data) < _READ_BYTES)


@cache
def _compile_schema(schema: Path) -> Any:
    return fastjsonschema.compile(json.loads(schema.read_bytes()), fast_fail=False)


def _describe_violation(
    error: JsonSchemaValueException,
) -> Iterator[tuple[Field, Text]]:
    field = tuple(error.path[1:])
    value = error.value
    if error.rule == "required":
        for name in error.rule_definition:
            if name not in value:
                yield (*field, name), Text("ex.schema.required")
    elif error.rule == "additionalProperties" and isinstance(value, Mapping):
        known_fields = sorted(error.definition["properties"])
        for name in value:
            if name not in known_fields:
                similar = difflib.get_close_matches(str(name), known_fields, 1, 0.6)
                params = {"known": tuple(similar or known_fields)}
                yield (*field, str(name)), Text("ex.schema.unknown", params)
    else:
        yield field, _broken_rule(str(error.rule), error.rule_definition, value)


def _broken_rule(rule: str, expected: Any, value: Any) -> Text:
    listing = ", ".join(map(str, expected)) if isinstance(expected, list) else expected
    text = str(value)
    shown = text if len(text) <= 40 else text[:39] + "…"
    params: dict[str, object] = {"value": shown, "rule": rule, "wanted": listing}
    if rule == "type":
        types = [expected] if isinstance(expected, str) else expected
        return _wrong_type(types, value, params)
    if rule == "pattern" and expected in _PATTERN_NAMES:
        return Text(f"ex.schema.{_PATTERN_NAMES[expected]}", params)
    key = f"ex.schema.{rule}"
    return Text(key if key in CATALOG else "ex.schema.other", params)


def _wrong_type(expected: list[str], value: Any, params: dict[str, object]) -> Text:
    if value is None:
        return Text("ex.schema.minLength")
    if "string" in expected and isinstance(value, int | float | Mapping):
        return Text("ex.schema.unquoted", params)
    quoted = isinstance(value, str) and re.fullmatch(r"-?[\d.]+|true|false", value)
    if quoted and expected[0] in ("integer", "number", "boolean"):
        return Text("ex.schema.quoted", params)
    return Text("ex.schema.type", params | {"wanted": Text(f"ex.type.{expected[0]}")})
