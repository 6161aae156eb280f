"""Hand-written YAML, checked against a schema; errors name file, line and field."""

import difflib
import json
import re
from collections.abc import Container, Mapping
from functools import cache
from pathlib import Path
from typing import Any

import fastjsonschema
from fastjsonschema import JsonSchemaValueException

from labctl.errors import USAGE, LabError
from labctl.lab.yaml_lines import Lines, Unreadable, read
from labctl.words.phrase import Phrase

Field = tuple[str, ...]
# Look-alikes of a space or a colon, before a key or right after it.
_LOOKALIKE = re.compile(
    r"^[ -]*([\t\xa0\u3000])(?=\s*(?:-|[a-zA-Z]+:))"
    r"|(?:^[ -]*|[{,] *)[a-zA-Z]+:? *([\t\xa0\u3000\uff1a])"
)


class CheckedYaml:
    """One file as plain data, with the place of every value."""

    def __init__(self, path: Path, schema: Path, hint: Phrase) -> None:
        """Read it; LabError names the line and the field that break the schema.

        `hint` says how to check the file again.
        """
        self.path = path
        self.hint = hint
        self.lines: Lines = {}
        text = ""
        try:
            text = path.read_text(encoding="utf-8")
            self.data, self.lines = read(text)
        except Unreadable as error:
            why = Phrase("ex.yaml", {"why": error.why})
            sign = self._lookalike(text, range(error.line - 2, error.line + 1))
            raise sign or self._blamed(error.line, "", why) from None
        except (OSError, UnicodeDecodeError) as error:
            why = Phrase("ex.yaml", {"why": getattr(error, "strerror", "") or error})
            raise self._blamed(1, "", why) from None
        try:
            _compiled(schema)(self.data)
        except JsonSchemaValueException as error:
            field = tuple(error.path[1:])
            lines = {n for at, n in self.lines.items() if field in (at, at[:-1])}
            sign = self._lookalike(text.replace("\t", " "), lines)
            raise sign or self.wrong(*_explained(error)) from None

    def wrong(self, field: Field, why: Phrase) -> LabError:
        """Return the error that names this field and its line."""
        at = field
        while at not in self.lines and at:
            at = at[:-1]
        return self._blamed(self.lines.get(at, 1), ".".join(field), why)

    def _lookalike(self, text: str, suspects: Container[int]) -> LabError | None:
        for number, line in enumerate(text.split("\n"), 1):
            if number in suspects and (sign := _LOOKALIKE.search(line)):
                why = Phrase(f"ex.sign.{ord(sign[0][-1]):04x}", {"column": sign.end()})
                return self._blamed(number, "", why)
        return None

    def _blamed(self, line: int, field: str, why: Phrase) -> LabError:
        facts: dict[str, object] = {"file": self.path, "line": line, "why": why}
        facts["field"] = f" {field}:" if field else ""
        return LabError(Phrase("ex.file", facts), self.hint, USAGE)


@cache
def _compiled(schema: Path) -> Any:
    return fastjsonschema.compile(json.loads(schema.read_bytes()))


def _explained(error: JsonSchemaValueException) -> tuple[Field, Phrase]:
    """Return which field breaks the schema, and how, in plain words."""
    field = tuple(error.path[1:])
    rule = error.rule
    wanted = error.rule_definition
    value = error.value
    if rule == "required":
        missing = [name for name in wanted if name not in value]
        return (*field, missing[0]), Phrase("ex.schema.required")
    if rule == "additionalProperties" and isinstance(value, Mapping):
        known = sorted(error.definition["properties"])
        extra = next(name for name in value if name not in known)
        near = difflib.get_close_matches(str(extra), known, 1, 0.6)
        facts = {"known": tuple(near or known)}
        return (*field, str(extra)), Phrase("ex.schema.unknown", facts)
    shown = wanted if isinstance(wanted, str | int) else ", ".join(map(str, wanted))
    key = rule if rule in ("type", "enum", "pattern") else "other"
    if rule == "type" and wanted == "string" and isinstance(value, int | float):
        key = "unquoted"
    elif rule == "type" and wanted in ("integer", "number", "boolean"):
        quoted = isinstance(value, str) and re.fullmatch(r"-?[\d.]+|true|false", value)
        key = "quoted" if quoted else key
    details: dict[str, object] = {"value": _short(value), "rule": rule, "wanted": shown}
    return field, Phrase(f"ex.schema.{key}", details)


def _short(value: Any) -> str:
    text = str(value)
    return text if len(text) <= 40 else text[:39] + "…"
