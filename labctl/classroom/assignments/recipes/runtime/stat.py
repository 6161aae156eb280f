"""kazoo's `ZnodeStat`, limited to the fields that the student's code uses.

States of the server that differ only in other fields count as one, which keeps the
search small.
"""

import ast
from collections.abc import Iterator

from labctl.base.usercode.program import SuspendProgram
from labctl.classroom.assignments.recipes.actions import StatFields
from labctl.classroom.assignments.recipes.runtime.process import current
from labctl.classroom.assignments.recipes.server import STAT_FIELDS

# The other names that kazoo's ZnodeStat has for its fields.
_ALIASES = {
    "creation_transaction_id": "czxid",
    "last_modified_transaction_id": "mzxid",
    "created": "ctime",
    "last_modified": "mtime",
    "acl_version": "aversion",
    "children_version": "cversion",
    "owner_session_id": "ephemeralOwner",
    "data_length": "dataLength",
    "children_count": "numChildren",
}


class NeedsAllFields(SuspendProgram):
    """The code uses a Stat as a whole, so the search must begin again."""


class ZnodeStat:
    """A znode's Stat."""

    def __init__(self, fields: StatFields) -> None:
        self._fields = fields

    def __getattr__(self, name: str) -> float | None:
        """Return a field by name."""
        field = _ALIASES.get(name, name)
        if field not in STAT_FIELDS:
            raise AttributeError(f"'ZnodeStat' object has no attribute {name!r}")
        value = dict(self._fields).get(field)
        if value is None:
            current().interrupt(NeedsAllFields())
        if name in ("created", "last_modified"):
            return value / 1000
        return (value or None) if name == "owner_session_id" else value

    def __iter__(self) -> Iterator[object]:
        return (getattr(self, field) for field in STAT_FIELDS)

    def __getitem__(self, index: int) -> object:
        return tuple(self)[index]

    def __eq__(self, other: object) -> bool:
        return isinstance(other, ZnodeStat | tuple) and tuple(self) == tuple(other)

    def __hash__(self) -> int:
        return hash(tuple(self))

    def __repr__(self) -> str:
        """Show the known fields, in decimal as kazoo does."""
        fields = [f"{name}={value}" for name, value in self._fields]
        return f"ZnodeStat({', '.join(fields)})"


def fields_named_in(names: frozenset[str]) -> frozenset[str]:
    """Return the fields of a Stat that a file with these names may read."""
    fields = {_ALIASES.get(name, name) for name in names}
    if "DataWatch" in names:
        fields.add("mzxid")
    return frozenset(fields.intersection(STAT_FIELDS))


def names_in(tree: ast.Module) -> frozenset[str]:
    """Return the attributes that a file uses, and the names that it imports."""
    nodes = list(ast.walk(tree))
    attributes = {node.attr for node in nodes if isinstance(node, ast.Attribute)}
    imported = {node.name for node in nodes if isinstance(node, ast.alias)}
    texts = {node.value for node in nodes if isinstance(node, ast.Constant)}  # getattr
    return frozenset(attributes | imported | {t for t in texts if isinstance(t, str)})
