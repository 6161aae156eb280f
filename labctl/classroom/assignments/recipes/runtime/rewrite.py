"""Rewrites a student's functions as generators, so that any call can pause a thread.

    def f(zk):                      @__blocking__
        return zk.get("/a")         def f(zk):
                                        return (yield from __invoke__(zk.get, "/a"))

Python allows no `yield` in comprehensions and class bodies. Calls in them stay as they
are, and `Process.run_nested` runs them. `blocking.py` defines the names used here.
"""

import ast
from typing import Any

# These look at their caller's frame.
_FRAME_FUNCTIONS = ("super", "locals", "globals", "vars", "dir", "eval", "exec")
_Comprehension = ast.ListComp | ast.SetComp | ast.DictComp | ast.GeneratorExp

_WITH_TEMPLATE = """
{exit} = __exit_of__({manager} := MANAGER)
TARGET = yield from __invoke__({manager}.__enter__)
try:
    BODY
except BaseException as {error}:
    {manager} = None
    if not (yield from __invoke__({exit}, type({error}), {error}, None)):
        raise
finally:
    if {manager} is not None:
        yield from __invoke__({exit}, None, None, None)
    del {manager}, {exit}
"""


def rewrite(tree: ast.Module) -> ast.Module:
    """Rewrite every function and lambda that may pause, keeping its line numbers."""
    rewritten: ast.Module = _Functions().visit(tree)
    return ast.fix_missing_locations(rewritten)


class _Functions(ast.NodeTransformer):
    def visit_FunctionDef(self, node: ast.FunctionDef) -> ast.FunctionDef:
        self.generic_visit(node)
        body = _Body()
        node.body = body.visit(ast.Module(node.body, [])).body
        if body.pauses:
            name = "__generator__" if body.yields else "__blocking__"
            node.decorator_list.append(ast.copy_location(_name(name), node))
        return node

    def visit_Lambda(self, node: ast.Lambda) -> ast.expr:
        self.generic_visit(node)
        body = _Body()
        node.body = body.visit(node.body)
        if not body.pauses:
            return node
        return _call("__generator__" if body.yields else "__blocking__", node, node)


class _Body(ast.NodeTransformer):
    """Rewrites the body of one function, without the scopes nested in it."""

    def __init__(self) -> None:
        self.pauses = False
        self.yields = False  # the student wrote a generator
        self._with_count = 0

    def visit(self, node: ast.AST) -> Any:
        scopes = (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda, ast.ClassDef)
        if isinstance(node, ast.FunctionDef):
            return self._decorate(node)
        if isinstance(node, scopes):
            return node
        if isinstance(node, _Comprehension):
            # Only the first iterable is evaluated in the enclosing function.
            node.generators[0].iter = self.visit(node.generators[0].iter)
            return node
        return super().visit(node)

    def visit_AnnAssign(self, node: ast.AnnAssign) -> ast.AnnAssign:
        if node.value is not None:
            node.value = self.visit(node.value)
        return node

    def visit_Call(self, node: ast.Call) -> ast.expr:
        self.generic_visit(node)
        if isinstance(node.func, ast.Name) and node.func.id in _FRAME_FUNCTIONS:
            return node
        call = _call("__invoke__", node, node.func, *node.args)
        call.keywords = node.keywords
        return self._yield_from(call)

    def visit_Yield(self, node: ast.Yield) -> ast.expr:
        self.generic_visit(node)
        self.pauses = self.yields = True
        node.value = _call("__item__", node, node.value or ast.Constant(None))
        return node

    def visit_YieldFrom(self, node: ast.YieldFrom) -> ast.expr:
        self.generic_visit(node)
        self.yields = True
        return self._yield_from(_call("__items__", node, node.value))

    def visit_While(self, node: ast.While) -> ast.While:
        self.generic_visit(node)
        spin = ast.Expr(self._yield_from(_call("__spin__", node)))
        node.body.insert(0, ast.copy_location(spin, node))
        return node

    def visit_With(self, node: ast.With) -> list[ast.stmt]:
        self.generic_visit(node)
        self.pauses = True
        body = node.body
        for item in reversed(node.items):
            body = self._expand_with(node, item, body)
        return body

    def _expand_with(
        self, origin: ast.With, item: ast.withitem, body: list[ast.stmt]
    ) -> list[ast.stmt]:
        self._with_count += 1
        parts = ("manager", "exit", "error")
        names = {part: f"__{part}{self._with_count}__" for part in parts}
        template: Any = ast.parse(_WITH_TEMPLATE.format(**names))
        for node in ast.walk(template):
            ast.copy_location(node, item.context_expr)
        find_exit, enter, attempt = template.body
        find_exit.value.args[0].value = item.context_expr
        attempt.body = body
        if item.optional_vars is None:
            return [
                find_exit,
                ast.copy_location(ast.Expr(enter.value), origin),
                attempt,
            ]
        enter.targets = [item.optional_vars]
        return [find_exit, enter, attempt]

    def _decorate(self, node: ast.FunctionDef) -> list[ast.stmt]:
        """Apply decorators by explicit calls: `@zk.DataWatch(path)` sends requests."""
        decorators = [d for d in node.decorator_list if not _is_ours(d)]
        if not decorators or any(_mentions(d, node.name) for d in decorators):
            return [node]
        node.decorator_list = [d for d in node.decorator_list if _is_ours(d)]
        value: ast.expr = _name(node.name)
        for decorator in reversed(decorators):
            value = ast.copy_location(ast.Call(decorator, [value], []), decorator)
        assignment = ast.Assign([ast.Name(node.name, ast.Store())], self.visit(value))
        return [node, ast.copy_location(assignment, decorators[0])]

    def _yield_from(self, call: ast.Call) -> ast.expr:
        self.pauses = True
        return ast.copy_location(ast.YieldFrom(call), call)


def _is_ours(decorator: ast.expr) -> bool:
    return _mentions(decorator, "__blocking__") or _mentions(decorator, "__generator__")


def _mentions(node: ast.expr, name: str) -> bool:
    while isinstance(node, ast.Attribute):
        node = node.value
    return isinstance(node, ast.Name) and node.id == name


def _name(name: str) -> ast.Name:
    return ast.Name(name, ast.Load())


def _call(name: str, origin: ast.stmt | ast.expr, *args: ast.expr) -> ast.Call:
    return ast.copy_location(ast.Call(_name(name), list(args), []), origin)
