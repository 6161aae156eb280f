"""A YAML file as plain data, with the line of every value for error messages."""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

import yaml

Path = tuple[str, ...]
Lines = dict[Path, int]
BYTES_MAX = 256 * 1024
_DEPTH_MAX = 100
_LOADER: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)  # the fast one


class YamlError(Exception):
    """A YAML error, with its line number."""

    def __init__(self, why: str, line: int) -> None:
        super().__init__(why)
        self.why = why
        self.line = line


@contextmanager
def yaml_errors() -> Iterator[None]:
    """Turn PyYAML's errors into YamlError."""
    try:
        yield
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        raise YamlError(error.problem or "?", mark.line + 1 if mark else 1) from None
    except (yaml.YAMLError, ValueError, RecursionError) as error:
        raise YamlError(str(error).splitlines()[0], 1) from None


def read(text: str) -> tuple[Any, Lines]:
    """Return the data and its lines; YamlError if it is not YAML that we accept.

    Aliases are refused: a few of them can expand to fill all memory.
    """
    if len(text) > BYTES_MAX:
        raise YamlError(f"more than {BYTES_MAX >> 10} KiB", 1)
    with yaml_errors():
        loader = _LOADER(text)
        node = loader.get_single_node()
        lines: Lines = {}
        if node is not None:
            _walk(node, (), lines, set())
        return (None if node is None else loader.construct_document(node)), lines


def check_without_libyaml(text: str) -> None:
    """Raise YamlError if PyYAML's own parser refuses the text; a browser has no other.

    It is stricter: for one, a `?` ends an unquoted text inside braces.
    """
    with yaml_errors():
        yaml.compose(text, yaml.SafeLoader)


def check_depth(text: str) -> None:
    """Refuse untrusted YAML that nests deeply enough to crash the fast loader."""
    depth = 0
    with suppress(yaml.YAMLError, ValueError):  # `read` reports these
        for event in yaml.parse(text, _LOADER):
            depth += isinstance(event, yaml.CollectionStartEvent)
            depth -= isinstance(event, yaml.CollectionEndEvent)
            if depth > _DEPTH_MAX:
                raise YamlError("nested too deeply", 1)


def _walk(node: yaml.Node, path: Path, lines: Lines, visited: set[int]) -> None:
    if id(node) in visited:
        raise YamlError("an alias", node.start_mark.line + 1)
    visited.add(id(node))
    lines.setdefault(path, node.start_mark.line + 1)
    if isinstance(node, yaml.MappingNode):
        seen = set()
        for key, value in node.value:
            if not isinstance(key, yaml.ScalarNode):  # as in an unfilled {{ template }}
                raise YamlError("a key that is not text", key.start_mark.line + 1)
            if key.value in seen:
                raise YamlError(f"{key.value} is given twice", key.start_mark.line + 1)
            seen.add(key.value)
            lines[*path, str(key.value)] = key.start_mark.line + 1
            _walk(value, (*path, str(key.value)), lines, visited)
    elif isinstance(node, yaml.SequenceNode):
        for index, value in enumerate(node.value):
            _walk(value, (*path, str(index)), lines, visited)
