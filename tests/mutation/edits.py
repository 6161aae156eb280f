"""Generates the mutations of a source file, one small syntax tree change each.

Only function bodies and module constants are mutated.  Messages, annotations and
assertions are not, because tests are not expected to cover them.
"""

import ast
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any, NamedTuple

CONTEXT_COLUMNS_MAX = 60  # columns of context around a change

_COMPARISON_SWAPS: dict[type[ast.cmpop], type[ast.cmpop]] = {
    ast.Lt: ast.LtE,
    ast.LtE: ast.Lt,
    ast.Gt: ast.GtE,
    ast.GtE: ast.Gt,
    ast.Eq: ast.NotEq,
    ast.NotEq: ast.Eq,
    ast.Is: ast.IsNot,
    ast.IsNot: ast.Is,
    ast.In: ast.NotIn,
    ast.NotIn: ast.In,
}
_OPERATOR_SWAPS: dict[type[ast.operator], type[ast.operator]] = {
    ast.Add: ast.Sub,
    ast.Sub: ast.Add,
    ast.Mult: ast.FloorDiv,
    ast.FloorDiv: ast.Mult,
    ast.Mod: ast.FloorDiv,
    ast.LShift: ast.RShift,
    ast.RShift: ast.LShift,
    ast.BitAnd: ast.BitOr,
    ast.BitOr: ast.BitAnd,
}
_OPPOSITE_CALLS = {"min": "max", "max": "min", "any": "all", "all": "any"}
_EMPTY_VALUES = {"list": "[]", "tuple": "()", "dict": "{}", "set": "set()", "int": "-7"}


Undo = Callable[[], object]
NodePath = tuple[ast.AST, ...]  # from a statement down to a node


class Edit(NamedTuple):
    """One possible mutation; `apply` makes it in the syntax tree."""

    where: str  # the function, as `Class.method`; "" for a constant of the module
    kind: str
    node: ast.AST  # the changed node
    apply: Callable[[], Undo]
    path: NodePath = ()  # its ancestors
    after: str = ""  # if the tree cannot say it

    def describe(self) -> tuple[int, str, str]:
        """Return the line number, and the abbreviated code before and after."""
        shown = self.node
        for ancestor in reversed(self.path):
            if not isinstance(
                ancestor, ast.expr | ast.Assign | ast.AugAssign | ast.Return
            ):
                break
            if len(ast.unparse(ancestor)) > CONTEXT_COLUMNS_MAX:
                break
            shown = ancestor
        before = ast.unparse(shown)
        undo = self.apply()
        after = self.after or ast.unparse(ast.fix_missing_locations(shown))
        undo()
        return getattr(self.node, "lineno", 0), _one_line(before), _one_line(after)


def edits(tree: ast.Module) -> Iterator[Edit]:
    """Yield every possible mutation of a syntax tree, in a fixed order."""
    for statement in tree.body:
        if isinstance(statement, ast.Assign):
            yield from _constant_number_edits(statement, "")
    yield from _scope_edits(tree, "")


def _scope_edits(scope: ast.AST, name: str) -> Iterator[Edit]:
    for found in getattr(scope, "body", ()):
        if isinstance(found, ast.ClassDef):
            yield from _scope_edits(found, f"{name}{found.name}.")
        elif isinstance(found, ast.FunctionDef):
            yield from _function_edits(found, f"{name}{found.name}")


def _function_edits(function: ast.FunctionDef, where: str) -> Iterator[Edit]:
    if not isinstance(function.body[0], ast.Expr) or len(function.body) > 1:
        yield from _block_edits(function, "body", where)
    list_names = _list_variables(function)
    for node, path in _walk(function):
        if isinstance(node, ast.Return):
            yield from _return_edits(node, function, where)
        elif not _is_concatenation(node, list_names):
            yield from _node_edits(node, path, where)


def _list_variables(function: ast.FunctionDef) -> set[str]:
    """Return the variables of a function that hold lists."""
    found = set()
    for node in ast.walk(function):
        match node:
            case ast.Assign(targets=[ast.Name(id=name)], value=ast.List()):
                found.add(name)
            case ast.AnnAssign(target=ast.Name(id=name), value=ast.List()):
                found.add(name)
            case _:
                pass
    return found


def _is_concatenation(node: ast.AST, list_names: set[str]) -> bool:
    """Return whether this `+` concatenates; changing it to `-` would only raise."""
    match node:
        case ast.BinOp(left=one, op=ast.Add(), right=other):
            operands = (one, other)
        case ast.AugAssign(target=one, op=ast.Add(), value=other):
            operands = (one, other)
        case _:
            return False
    return any(
        isinstance(side, ast.List | ast.ListComp | ast.JoinedStr)
        or (isinstance(side, ast.Constant) and isinstance(side.value, str | bytes))
        or (isinstance(side, ast.Name) and side.id in list_names)
        for side in operands
    )


def _walk(function: ast.FunctionDef) -> Iterator[tuple[ast.AST, NodePath]]:
    """Yield each executed node of a function, with its path in the syntax tree."""
    pending_nodes: list[tuple[ast.AST, NodePath]] = [
        (statement, ()) for statement in reversed(function.body)
    ]
    while pending_nodes:
        node, path = pending_nodes.pop()
        yield node, path
        if isinstance(node, ast.Raise | ast.Assert | ast.JoinedStr):
            continue
        children = [
            child
            for field, child in _children(node)
            if field not in ("annotation", "returns", "decorator_list")
        ]
        pending_nodes += [(child, (*path, node)) for child in reversed(children)]


def _children(node: ast.AST) -> Iterator[tuple[str, ast.AST]]:
    for field, value in ast.iter_fields(node):
        for child in value if isinstance(value, list) else [value]:
            if isinstance(child, ast.AST):
                yield field, child


def _node_edits(node: ast.AST, path: NodePath, where: str) -> Iterator[Edit]:
    match node:
        case ast.Compare(ops=[op]):
            other = _COMPARISON_SWAPS[type(op)]()
            yield Edit(
                where,
                "comparison",
                node,
                partial(_set_field, node, "ops", [other]),
                path,
            )
        case ast.BoolOp(op=op):
            swapped_op = ast.Or() if isinstance(op, ast.And) else ast.And()
            yield Edit(
                where, "and/or", node, partial(_set_field, node, "op", swapped_op), path
            )
        case ast.BinOp(op=op) | ast.AugAssign(op=op) if type(op) in _OPERATOR_SWAPS:
            replacement = _OPERATOR_SWAPS[type(op)]()
            yield Edit(
                where,
                "operator",
                node,
                partial(_set_field, node, "op", replacement),
                path,
            )
        case ast.Constant(value=bool()):
            negated_value = not node.value
            yield Edit(
                where,
                "boolean",
                node,
                partial(_set_field, node, "value", negated_value),
                path,
            )
        case ast.Constant(value=int()):
            yield from _off_by_one_edits(node, path, where)
        case ast.Call(func=ast.Name(id=name) as called) if name in _OPPOSITE_CALLS:
            other_name = _OPPOSITE_CALLS[name]
            yield Edit(
                where,
                "extreme",
                node,
                partial(_set_field, called, "id", other_name),
                path,
            )
        case ast.List(elts=elements) if isinstance(node.ctx, ast.Load):
            yield from _drop_element_edits(elements, where)
        case ast.If() | ast.While() | ast.IfExp() if not _is_a_comparison(node.test):
            yield _negation_edit(node, "test", where)
        case ast.match_case(guard=ast.expr()):
            yield _negation_edit(node, "guard", where)
        case _:
            pass
    for field in ("body", "orelse"):
        if isinstance(getattr(node, field, None), list):
            yield from _block_edits(node, field, where)


def _block_edits(owner: ast.AST, field: str, where: str) -> Iterator[Edit]:
    """Yield the mutations that drop a statement or change a jump in a block."""
    block: list[ast.stmt] = getattr(owner, field)
    for index, statement in enumerate(block):
        new_code: ast.stmt
        if isinstance(statement, ast.Continue):
            kind, new_code = "jump", ast.Break()
        elif isinstance(statement, ast.Break):
            kind, new_code = "jump", ast.Continue()
        elif _can_be_left_out(statement):
            kind, new_code = "dropped statement", ast.Pass()
        else:
            continue
        apply_edit = partial(_replace_item, block, index, [new_code])
        yield Edit(where, kind, statement, apply_edit, after=ast.unparse(new_code))


def _can_be_left_out(statement: ast.stmt) -> bool:
    """Return whether removing this statement leaves all variables defined."""
    match statement:
        case ast.Expr(value=ast.Call()) | ast.AugAssign() | ast.Raise():
            return True
        case ast.Assign(targets=targets):
            inner = (part for target in targets for part in ast.walk(target))
            return not any(
                isinstance(part, ast.Name) and isinstance(part.ctx, ast.Store)
                for part in inner
            )
        case _:
            return False


def _return_edits(
    node: ast.Return, function: ast.FunctionDef, where: str
) -> Iterator[Edit]:
    """Yield mutations that return a different value of the annotated type."""
    if node.value is None:
        return
    return_type = ast.unparse(function.returns) if function.returns else ""
    kind = return_type.partition("[")[0]
    before = ast.unparse(node.value)
    if kind == "bool" and not isinstance(node.value, ast.Compare):
        other: ast.expr = ast.UnaryOp(ast.Not(), node.value)
    elif kind in _EMPTY_VALUES and before != _EMPTY_VALUES[kind]:
        other = ast.parse(_EMPTY_VALUES[kind], mode="eval").body
    elif "None" in return_type and before != "None":
        other = ast.Constant(None)
    else:
        return
    yield Edit(where, "returned value", node, partial(_set_field, node, "value", other))


def _off_by_one_edits(node: ast.Constant, path: NodePath, where: str) -> Iterator[Edit]:
    for step in (1, -1):
        moved = int(str(node.value)) + step
        yield Edit(
            where, "number", node, partial(_set_field, node, "value", moved), path
        )


def _constant_number_edits(statement: ast.Assign, where: str) -> Iterator[Edit]:
    """Yield mutations that change each integer in a module constant by one."""
    for node in ast.walk(statement.value):
        if isinstance(node, ast.Constant) and type(node.value) is int:
            yield from _off_by_one_edits(node, (statement,), where)


def _drop_element_edits(elements: list[ast.expr], where: str) -> Iterator[Edit]:
    for index, element in enumerate(elements):
        apply_edit = partial(_replace_item, elements, index, [])
        yield Edit(
            where, "dropped element", element, apply_edit, after="not in the list"
        )


def _is_a_comparison(test: ast.expr) -> bool:
    """Return whether the `comparison` mutation already negates this test."""
    equality_ops = (ast.Eq, ast.NotEq, ast.Is, ast.IsNot, ast.In, ast.NotIn)
    return isinstance(test, ast.Compare) and isinstance(test.ops[0], equality_ops)


def _negation_edit(node: ast.AST, field: str, where: str) -> Edit:
    test: ast.expr = getattr(node, field)
    is_negated = isinstance(test, ast.UnaryOp) and isinstance(test.op, ast.Not)
    replacement = test.operand if is_negated else ast.UnaryOp(ast.Not(), test)  # type: ignore[attr-defined]
    after = ast.unparse(replacement)
    apply_edit = partial(_set_field, node, field, replacement)
    return Edit(where, "negated condition", test, apply_edit, after=after)


def _set_field(node: ast.AST, field: str, value: object) -> Undo:
    old = getattr(node, field)
    setattr(node, field, value)
    return partial(setattr, node, field, old)


def _replace_item(block: list[Any], index: int, new_code: list[Any]) -> Undo:
    """Replace one statement of a block with the given statements."""
    old = block[index]
    block[index : index + 1] = new_code
    return partial(block.__setitem__, slice(index, index + len(new_code)), [old])


def _one_line(text: str) -> str:
    return " ".join(text.split())
