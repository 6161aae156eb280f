"""Reads text and YAML values with their file and line, within size limits.

Nested YAML aliases can expand a small file beyond the available memory, so the visited
values are counted, and a file with too many is rejected.
"""

import sys
from collections.abc import Iterator
from dataclasses import dataclass

import yaml

from labctl.base.errors import NO_MATCH, LabError
from labctl.base.i18n.decoding import encoding_of
from labctl.base.i18n.text import Text
from labctl.base.system.yaml_lines import YamlError, yaml_errors
from labctl.core.config.own_files import SIZE_MAX, TOO_LARGE
from labctl.diagnosis.archives.in_memory import AnyPath

_YAML_NODES_MAX = 20_000
_DEPTH_MAX = 60


@dataclass(frozen=True)
class Located:
    """A parsed value with its source file and line; falsy if the value is absent."""

    value: "Value" = ""
    path: str = ""
    line: int = 0  # 0: the whole file
    utf16: bool = False  # how the file was saved

    def __bool__(self) -> bool:
        return bool(self.path)

    def get(self, *keys: str) -> "Located":
        """Return the value nested below these keys, or ABSENT."""
        return self.entries.get(keys[0], ABSENT).get(*keys[1:]) if keys else self

    def with_value(self, value: "Value") -> "Located":
        """Return another value with the same file and line."""
        return Located(value, self.path, self.line)

    def number(self, default: int) -> int:
        """Return the value as a number below 1000, or else the default."""
        is_small_number = self.text.isdecimal() and len(self.text) < 4
        return int(self.text) if is_small_number else default

    def at(self, line: int) -> str:
        """Return file:line for a line of a file, or of a block of text in YAML."""
        return f"{self.path}:{self.line + line}"

    @property
    def where(self) -> str:
        """The value's source location, as `file:line`."""
        return self.at(0) if self.line else self.path

    @property
    def text(self) -> str:
        """The scalar value, or a list's items joined by spaces."""
        if isinstance(self.value, str):
            return self.value
        return " ".join(item.text for item in self.items)

    @property
    def entries(self) -> "dict[str, Located]":
        """The entries of a mapping; empty for any other value."""
        return self.value if isinstance(self.value, dict) else {}

    @property
    def items(self) -> "list[Located]":
        """The value's items if it is a list; otherwise empty."""
        return self.value if isinstance(self.value, list) else []


Value = str | list[Located] | dict[str, Located]
ABSENT = Located()


def read_file(path: AnyPath) -> Located:
    """Return a file's text; - is standard input.  LabError if it cannot be read."""
    reason: Text | str = TOO_LARGE
    try:
        if str(path) == "-":
            data = sys.stdin.buffer.read(SIZE_MAX + 1)
        else:
            with path.open("rb") as file:
                data = file.read(SIZE_MAX + 1)
        if len(data) <= SIZE_MAX:
            codec = encoding_of(data).removesuffix("-sig")
            text = data.decode(codec, "replace")
            return Located(text, str(path), utf16=codec.startswith("utf-16"))
    except OSError as error:
        reason = error.strerror or str(error)
    raise LabError.of("doctor.unreadable", NO_MATCH, path=path, why=reason)


def first_file(*paths: AnyPath | None) -> Located:
    """Return the first of the given paths that is a readable file, if any."""
    for path in paths:
        try:
            if path is not None and path.is_file():
                return read_file(path)
        except (OSError, LabError):
            continue
    return ABSENT


def documents(text: str, path: str = "-") -> list[Located]:
    """Return every document of the text; YamlError if it is not YAML."""
    with yaml_errors():
        nodes = list(yaml.compose_all(text, Loader=yaml.SafeLoader))
    visits = iter(range(_YAML_NODES_MAX))
    return [_located(node, path, visits, 0) for node in nodes]


def _located(node: yaml.Node, path: str, visits: Iterator[int], depth: int) -> Located:
    located = Located("", path, node.start_mark.line + 1)
    if next(visits, None) is None or depth > _DEPTH_MAX:
        raise YamlError("its aliases unfold to too much", located.line)
    if isinstance(node, yaml.SequenceNode):
        items = [_located(item, path, visits, depth + 1) for item in node.value]
        return located.with_value(items)
    if not isinstance(node, yaml.MappingNode):
        return located if node.tag.endswith(":null") else located.with_value(node.value)
    entries: dict[str, Located] = {}
    for key, value in node.value:
        inner = _located(value, path, visits, depth + 1)
        if key.tag.endswith(":merge"):
            for base in inner.items or [inner]:
                entries = base.entries | entries
        elif isinstance(key, yaml.ScalarNode):
            entries[key.value] = Located(inner.value, path, key.start_mark.line + 1)
    return located.with_value(entries)
