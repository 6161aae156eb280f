"""Converts named tuples to the JSON that the page reads."""

from functools import cache
from typing import Any

from labctl.base.i18n.text import LANGUAGES, Text, text


def to_json(value: Any) -> Any:
    """Return tuples as lists, and named tuples as objects with JavaScript's names."""
    if isinstance(value, Text):
        return [text(value, lang) for lang in LANGUAGES]
    if not isinstance(value, tuple):
        return value
    items = [to_json(item) for item in value]
    if fields := getattr(value, "_fields", None):
        return dict(zip(map(_camel_case, fields), items, strict=True))
    return items


@cache
def _camel_case(name: str) -> str:
    first, *others = name.split("_")
    return first + "".join(map(str.title, others))
