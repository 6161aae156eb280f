"""Generates the reference of exercise file keys from the JSON Schema."""

import json
from collections.abc import Iterator
from typing import Any

from labctl.classroom.exercises.validation import SCHEMA_PATH
from tools.references.markdown import code, table, translated

_HEADER = {"en": ("key", "meaning"), "zh": ("键", "含义")}
_TITLES = {
    "file": "The file",
    "pattern": "A pattern",
    "step": "A step",
    "question": "An entry of `predict`",
    "option": "An entry of `options`",
    "expected": "An entry of `expect`",
    "count": "`count`",
    "before": "`before`",
    "state": "`state`",
    "tree": "`tree`",
    "code": "`code`",
    "puzzle": "`puzzle`",
    "bug": "`bug`",
    "misconception": "An entry of `misconceptions`",
    "variant": "An entry of `variants`",
}
_LANGUAGE_KEYS = ("en", "zh")  # the page explains them once, above the tables
_STRUCTURAL_KEYS = ("properties", "additionalProperties", "items", "definitions")


def parts(lang: str) -> dict[str, str]:
    schema = json.loads(SCHEMA_PATH.read_bytes())
    del schema["definitions"]["form"]  # repeats the conditions of `expected`
    del schema["definitions"]["text"]  # has only the keys of the languages
    sections = []
    for name, definition in _object_schemas("file", schema):
        english = _TITLES.get(name, f"An entry of `{name}`")
        title = translated(f"exercise.{name}", english, lang)
        sections += [
            f"### {title}",
            table(_HEADER[lang], _rows(name, definition, lang)),
        ]
    return {"keys": "\n\n".join(sections)}


def _object_schemas(name: str, schema: Any) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield every schema object that has properties, with its key path."""
    if not isinstance(schema, dict):
        return
    if "properties" in schema:
        yield name, schema
    for key, child in schema.items():
        yield from _object_schemas(name if key in _STRUCTURAL_KEYS else key, child)


def _rows(name: str, definition: dict[str, Any], lang: str) -> Iterator[list[str]]:
    for key, value in definition["properties"].items():
        if key in _LANGUAGE_KEYS:
            continue
        label = f"**`{key}`**" if key in definition.get("required", ()) else f"`{key}`"
        meaning = translated(f"exercise.{name}.{key}", value["description"], lang)
        if choices := value.get("items", {}).get("enum"):
            meaning += f"<br>{code(choices)}"
        yield [label, meaning]
