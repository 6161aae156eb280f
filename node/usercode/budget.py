"""Stops endless loops by counting steps, so results never depend on CPU speed.

The student's syntax tree gets a call to `TICK_NAME` at the top of every loop body,
function and comprehension.  Unlike tracing, this counts the same on every Python
version, also in a browser, and does not disturb debuggers.  It cannot interrupt a
single long call into C, such as `10**10**10`.
"""

import ast
from typing import TypeVar

TICK_NAME = "__tick__"  # dunder names are not mangled inside a class

_Block = TypeVar("_Block", ast.For, ast.While, ast.FunctionDef)
_Node = TypeVar("_Node", bound=ast.stmt | ast.expr)


class OutOfSteps(BaseException):
    """The step budget is exhausted. A BaseException, so student code won't catch it."""


class Budget:
    """Counts the execution steps of one call into student code, up to a limit."""

    def __init__(self) -> None:
        self.steps_left = 0
        self.interruption: BaseException | None = None

    def reset(self, steps: int) -> None:
        """Reset the step budget for a new call."""
        self.steps_left = steps
        self.interruption = None

    def tick(self) -> bool:
        """Count one step; once the budget is exhausted, raise on every call."""
        self.steps_left -= 1
        if self.steps_left < 0 and self.interruption is None:
            self.interruption = OutOfSteps()
        if self.interruption is not None:
            raise self.interruption
        return True


def instrument(tree: ast.Module) -> ast.Module:
    """Insert step-counting calls into a syntax tree, preserving line numbers."""
    instrumented: ast.Module = _Instrumenter().visit(tree)
    return ast.fix_missing_locations(instrumented)


class _Instrumenter(ast.NodeTransformer):
    def visit_For(self, node: ast.For) -> ast.For:
        return self._add_tick(node)

    def visit_While(self, node: ast.While) -> ast.While:
        return self._add_tick(node)

    def visit_FunctionDef(self, node: ast.FunctionDef) -> ast.FunctionDef:
        return self._add_tick(node, index=0 if ast.get_docstring(node) is None else 1)

    def visit_Lambda(self, node: ast.Lambda) -> ast.Lambda:
        self.generic_visit(node)
        node.body = ast.BoolOp(ast.And(), [_tick_call(node), node.body])
        return node

    def visit_comprehension(self, node: ast.comprehension) -> ast.comprehension:
        self.generic_visit(node)
        node.ifs.insert(0, _tick_call(node.iter))
        return node

    def _add_tick(self, node: _Block, index: int = 0) -> _Block:
        self.generic_visit(node)
        node.body.insert(index, _copy_location(node, ast.Expr(_tick_call(node))))
        return node


def _tick_call(origin: ast.stmt | ast.expr) -> ast.Call:
    name = _copy_location(origin, ast.Name(TICK_NAME, ast.Load()))
    return _copy_location(origin, ast.Call(name, [], []))


def _copy_location(origin: ast.stmt | ast.expr, node: _Node) -> _Node:
    node.lineno = node.end_lineno = origin.lineno
    node.col_offset = node.end_col_offset = origin.col_offset
    return node
