"""One-line mutants of a student's file: the node's mutations, and omissions."""

import ast
from collections.abc import Iterator
from typing import NamedTuple

from tests.mutation.edits import edits

_DURATION_MS_MIN = 50  # a millisecond more or less is no mistake


class Mutant(NamedTuple):
    """A right file with one change."""

    change: str  # line 12: a < b → a <= b
    text: str


def mutants_of(text: str) -> list[Mutant]:
    """Return every distinct mutant of a file, in a fixed order."""
    by_text = {mutant.text: mutant for mutant in (*_omissions(text), *_edits(text))}
    by_text.pop(ast.unparse(ast.parse(text)), None)
    return list(by_text.values())


def _edits(text: str) -> Iterator[Mutant]:
    tree = ast.parse(text)
    for edit in list(edits(tree)):
        if edit.kind == "number" and edit.node.value >= _DURATION_MS_MIN:
            continue
        line, before, after = edit.describe()
        undo = edit.apply()
        yield Mutant(f"line {line}: {before} → {after}", ast.unparse(tree))
        undo()


def _omissions(text: str) -> Iterator[Mutant]:
    for node in ast.walk(ast.parse(text)):
        for old, new in _simplifications(node):
            mutated = _Replacer(old, new).visit(ast.parse(text))
            change = f"line {old.lineno}: {ast.unparse(old)} → {ast.unparse(new)}"
            yield Mutant(change, ast.unparse(ast.fix_missing_locations(mutated)))


def _simplifications(node: ast.AST) -> Iterator[tuple[ast.AST, ast.AST]]:
    """Yield a piece of code, and what remains if a student forgets a part of it."""
    match node:
        case ast.If(test=test) | ast.comprehension(ifs=[test]):
            yield test, ast.Constant(value=True)
            yield test, ast.Constant(value=False)
        case ast.BoolOp(values=operands):
            for operand in operands:
                yield node, operand
        case ast.Call(func=ast.Name(id="max" | "min"), args=[first, second]):
            yield node, first
            yield node, second
        case ast.Compare(left=left, ops=[op, next_op], comparators=[middle, right]):
            yield node, ast.Compare(left, [op], [middle])
            yield node, ast.Compare(middle, [next_op], [right])
        case ast.Compare(left=ast.Tuple(), ops=ops, comparators=[ast.Tuple() as right]):
            for lefts, rights in zip(
                _shorter(node.left), _shorter(right), strict=False
            ):
                yield node, ast.Compare(lefts, ops, [rights])
        case ast.Assign(targets=[ast.Tuple() as targets], value=ast.Tuple() as values):
            for names, rest in zip(_shorter(targets), _shorter(values), strict=False):
                yield node, ast.Assign([names], rest, lineno=node.lineno)
        case ast.Return(value=ast.Tuple() as key) | ast.Lambda(body=ast.Tuple() as key):
            for shorter in _shorter(key):
                yield key, shorter
        case ast.Return(value=ast.Call() as call):
            yield node, ast.Expr(call)
            yield node, ast.Return()


def _shorter(node: ast.Tuple) -> Iterator[ast.Tuple]:
    for index in range(len(node.elts)):
        yield ast.Tuple(node.elts[:index] + node.elts[index + 1 :], node.ctx)


class _Replacer(ast.NodeTransformer):
    """Replaces a node in another parse of the same text."""

    def __init__(self, old: ast.AST, new: ast.AST) -> None:
        self._old = old
        self._new = new

    def visit(self, node: ast.AST) -> ast.AST:
        if type(node) is type(self._old) and _span(node) == _span(self._old):
            return self._new
        return self.generic_visit(node)


def _span(node: ast.AST) -> tuple[int, ...]:
    return node.lineno, node.col_offset, node.end_lineno, node.end_col_offset
