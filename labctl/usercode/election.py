"""Checks the form of a student's election file, without running it."""

import ast
from difflib import get_close_matches
from functools import lru_cache

from labctl.i18n.text import Text
from labctl.usercode.source import CodeError, Source
from node.usercode.election import CLASS_NAME

METHODS = {
    "__init__": ("self", "lab"),
    "on_start": ("self", "mine"),
    "on_vote": ("self", "sender", "state", "round", "vote"),
    "on_timer": ("self", "name"),
}


def is_election(source: Source) -> bool:
    """Return whether a file has a class that handles votes, however it is named."""
    return any("on_vote" in _methods(node) for node in source.classes().values())


@lru_cache(maxsize=1)  # a check starts hundreds of servers
def method_lines(source: Source) -> dict[str, int]:
    """Return the line of each method; CodeError if the lab could not call one."""
    election = source.classes().get(CLASS_NAME)
    if election is None:
        raise CodeError(Text("election.no-class"), hint=Text("election.no-class.hint"))
    methods = _methods(election)
    for name, parameters in METHODS.items():
        params = {"signature": f"{name}({', '.join(parameters)})"}
        if method := methods.get(name):
            if not _accepts(method.args, len(parameters)):
                raise CodeError(Text("election.signature", params), method.lineno)
        elif not (election.bases or election.decorator_list):  # those may add it
            close = get_close_matches(name, methods.keys() - METHODS.keys(), 1, 0.8)
            line = methods[close[0]].lineno if close else election.lineno
            if close or name != "on_timer":  # the first stages need no timer
                raise CodeError(Text("election.signature", params), line)
    return {name: methods.get(name, election).lineno for name in METHODS}


def _methods(node: ast.ClassDef) -> dict[str, ast.FunctionDef]:
    return {item.name: item for item in node.body if isinstance(item, ast.FunctionDef)}


def _accepts(parameters: ast.arguments, count: int) -> bool:
    named = len(parameters.posonlyargs) + len(parameters.args)
    required = named - len(parameters.defaults)
    return required <= count and (count <= named or parameters.vararg is not None)
