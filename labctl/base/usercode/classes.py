"""Checks that a server can call a student's class, without running the file."""

import ast
from collections.abc import Container, Mapping
from difflib import get_close_matches

from labctl.base.i18n.text import Text
from labctl.base.usercode.source import CodeError, Source


def has_method(source: Source, name: str) -> bool:
    """Return whether any class of a file has this method."""
    return any(name in _methods(node) for node in source.classes().values())


def checked_methods(
    source: Source,
    part: str,
    class_name: str,
    signatures: Mapping[str, tuple[str, ...]],
    optional: Container[str] = (),
) -> dict[str, int]:
    """Return the line of each method; CodeError if the lab could not call one."""
    params = {"name": class_name, "track": f"server-{part}"}
    node = source.classes().get(class_name)
    if node is None:
        hint = Text("election.no-class.hint", params)
        raise CodeError(Text("election.no-class", params), hint=hint)
    methods = _methods(node)
    for name, parameters in signatures.items():
        signature = f"{name}({', '.join(parameters)})"
        problem = Text("election.signature", {**params, "signature": signature})
        if method := methods.get(name):
            if not _accepts(method.args, len(parameters)):
                raise CodeError(problem, method.lineno)
        elif not (node.bases or node.decorator_list):  # those may add it
            close = get_close_matches(name, methods.keys() - signatures.keys(), 1, 0.8)
            line = methods[close[0]].lineno if close else node.lineno
            if close or name not in optional:
                raise CodeError(problem, line)
    return {name: methods.get(name, node).lineno for name in signatures}


def _methods(node: ast.ClassDef) -> dict[str, ast.FunctionDef]:
    return {item.name: item for item in node.body if isinstance(item, ast.FunctionDef)}


def _accepts(parameters: ast.arguments, count: int) -> bool:
    named = len(parameters.posonlyargs) + len(parameters.args)
    required = named - len(parameters.defaults)
    return required <= count and (count <= named or parameters.vararg is not None)
