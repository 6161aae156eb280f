"""Validates requests against the Kubernetes API's OpenAPI document.

Operations (path, method and parameters) come from the official client, which is
generated from that document. Objects are checked against the schemas of
`kubernetes_validate`.
"""

import re
from collections.abc import Iterable
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

import kubernetes_validate

RELEASE = "1.37"
_FILES = ("core_v1_api.py", "networking_v1_api.py")
_OPERATION = re.compile(
    r"_serialize\(\n.*?method='(?P<method>\w+)',\s+resource_path='(?P<path>[^']+)'",
    re.DOTALL,
)
_QUERY = re.compile(r"_query_params\.append\(\('(\w+)'")
_BODIES = re.compile(r"select_header_content_type\(\s*\[(.*?)\]", re.DOTALL)


class Operation(NamedTuple):
    """One operation of the Kubernetes API."""

    method: str
    path: re.Pattern[str]
    queries: frozenset[str]
    bodies: str  # their types; "": any


@cache
def operations() -> tuple[Operation, ...]:
    """Parse the operations from the client's source; importing it takes seconds."""
    import kubernetes  # only where its tests run

    folder = Path(str(kubernetes.__file__)).parent / "client" / "api"
    texts = [(folder / name).read_text(encoding="utf-8") for name in _FILES]
    found = [one for text in texts for one in _OPERATION.finditer(text)]
    return tuple(
        Operation(
            one["method"],
            re.compile(re.sub(r"\{\w+\}", "[^/]+", one["path"])),
            frozenset(_QUERY.findall(one[0])),
            "".join(_BODIES.findall(one[0])),
        )
        for one in found
    )


def request_error(method: str, path: str, queries: Iterable[str], kind: str) -> str:
    """Return why a request is invalid, or "" if it is valid."""
    known = [one for one in operations() if one.path.fullmatch(path)]
    named = [one for one in known if one.method == method]
    if not named:
        return f"{path} has {[one.method for one in known]}, no {method}"
    if unknown := set(queries) - named[0].queries:
        return f"{method} {path} has no parameter {unknown}"
    if named[0].bodies and f"'{kind}'" not in named[0].bodies:
        return f"{method} {path} takes no {kind}"
    return ""


def check(wanted: dict[str, Any]) -> str:
    """Return an object's schema violation, or "" if it is valid."""
    try:
        kubernetes_validate.validate(wanted, RELEASE, strict=True)
    except kubernetes_validate.ValidationError as error:
        return f"{wanted.get('kind')}: {error.message}"
    return ""
