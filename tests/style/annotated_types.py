"""Estimates an expression's classes from annotations; mypy would take minutes.

An estimate is a set of class names, and is empty if nothing is known. A container has
the classes of its items, and `MANY`. A variable has the classes of all its values.
"""

import ast
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator

MANY = "[]"
_NESTED = "[[]]"  # an item may be a container too
Function = ast.FunctionDef | ast.AsyncFunctionDef
_BINDINGS = (ast.arg, ast.stmt, ast.NamedExpr, ast.comprehension, ast.Call)
_ITEM_GETTERS = ("next", "min", "max", "get", "pop", "setdefault")
_CONTAINER_METHODS = (*_ITEM_GETTERS, "items", "values", "_replace")


def names_in(annotation: ast.expr | None) -> set[str]:
    """Return the classes that an annotation mentions."""
    source = ast.unparse(annotation) if annotation else ""
    names = set(re.findall(r"\w+", re.sub(r"\w+\[", "", source))) - {"None"}
    if source.count("[") > 1:
        names.add(_NESTED)
    return names | {MANY} if "[" in source else names


class Declarations:
    """The classes, fields and functions of some modules, by their bare names."""

    def __init__(self, modules: Iterable[ast.Module]) -> None:
        self.globals: dict[str, set[str]] = defaultdict(set)
        self.members: dict[str, dict[str, set[str]]] = defaultdict(dict)  # by class
        for module in modules:
            for node in module.body:
                self._declare(node)
        self.globals["Text"] = {"Text"}  # node/wire has an alias of the same name

    def _declare(self, node: ast.stmt) -> None:
        match node:
            case ast.ClassDef(name=name, bases=bases):
                is_text = "Text" in map(ast.unparse, bases)
                self.globals[name].add("Text" if is_text else name)
                for member, classes in _members(node):
                    self.members[member].setdefault(name, set()).update(classes)
            case ast.FunctionDef() | ast.AsyncFunctionDef():
                self.globals[node.name] |= names_in(node.returns)
            case ast.Assign([ast.Name(name)], ast.Subscript() as alias):
                self.globals[name] |= names_in(alias)
            case ast.Assign([ast.Name(name)], ast.Call(ast.Name("Text"))):
                self.globals[name].add("Text")

    def resolve(self, names: set[str]) -> set[str]:
        """Replace aliases by their classes, and the subclasses of Text by Text."""
        return {found for name in names for found in self.globals.get(name) or [name]}

    def member(self, owners: set[str], name: str) -> set[str]:
        """Return a member's classes; those in any class if the owner is unknown."""
        by_owner = self.members[name]
        owners = owners & by_owner.keys() or set(by_owner)
        return self.resolve(set().union(*(by_owner[owner] for owner in owners)))


def _members(owner: ast.ClassDef) -> Iterator[tuple[str, set[str]]]:
    for node in owner.body:
        if isinstance(node, ast.AnnAssign):
            yield ast.unparse(node.target), names_in(node.annotation)
        elif isinstance(node, Function):
            result = names_in(node.returns)
            yield node.name, {owner.name} if "Self" in result else result
            args = {arg.arg: arg.annotation for arg in node.args.args}
            for statement in node.body:
                match statement:
                    case ast.AnnAssign(ast.Attribute(attr=name), annotation):
                        yield name, names_in(annotation)
                    case ast.Assign([ast.Attribute(attr=name)], ast.Name(arg)):
                        yield name, names_in(args.get(arg))


class Scope:
    """The variables of one function, or of one statement outside any function."""

    def __init__(
        self, declared: Declarations, nodes: list[ast.AST], owner: str
    ) -> None:
        self.declared = declared
        self.variables: dict[str, set[str]] = defaultdict(set, self={owner})
        bindings = [node for node in nodes if isinstance(node, _BINDINGS)]
        for node in bindings * 3:  # a variable may depend on a later binding
            self._bind(node)

    def _bind(self, node: ast.AST) -> None:
        match node:
            case ast.arg(name, annotation) | ast.AnnAssign(ast.Name(name), annotation):
                self.variables[name] |= self.declared.resolve(names_in(annotation))
            case ast.Assign([target], value) | ast.NamedExpr(target, value):
                self._assign(target, self.classes(value))
            case ast.For(target, items) | ast.comprehension(target, items):
                self._assign(target, self.classes(items) - {MANY})
            case ast.Call(ast.Name("isinstance"), [target, classes]):
                self._assign(target, self.declared.resolve(names_in(classes)))
            case ast.Call(func, args, [ast.keyword("key", ast.Lambda(params))]):
                items = args[0] if args else getattr(func, "value", func)
                self.variables[params.args[0].arg] |= self.classes(items) - {MANY}

    def _assign(self, target: ast.expr, classes: set[str]) -> None:
        if isinstance(target, ast.Name):
            self.variables[target.id] |= classes
        elif isinstance(target, ast.Tuple):
            for item in target.elts:
                self._assign(item, classes - {MANY})

    def classes(self, *nodes: ast.expr) -> set[str]:
        """Return the classes that any of these expressions may have."""
        return set().union(*map(self._classes, nodes))

    def _classes(self, node: ast.expr) -> set[str]:
        match node:
            case ast.Name(name):
                return self.variables.get(name, self.declared.globals.get(name, set()))
            case ast.Attribute(owner, name):
                return self.declared.member(self.classes(owner), name)
            case ast.Call():
                return self._result(node)
            case ast.Subscript(items, ast.Slice()) | ast.Starred(items):
                return self.classes(items)
            case ast.Subscript(items):
                return self.classes(items) - {MANY}
            case ast.IfExp(_, left, right) | ast.BinOp(left, _, right):
                return self.classes(left, right)
            case ast.BoolOp(operator, values):
                is_or = isinstance(operator, ast.Or)
                return self.classes(*values) if is_or else self.classes(values[-1])
            case ast.Tuple(items) | ast.List(items) | ast.Dict(_, items):
                return self.classes(*items) | {MANY}
            case ast.ListComp(item) | ast.GeneratorExp(item) | ast.DictComp(_, item):
                return self.classes(item) | {MANY}
        return set()

    def _result(self, call: ast.Call) -> set[str]:
        name = getattr(call.func, "attr", None) or getattr(call.func, "id", "")
        if isinstance(call.func, ast.Attribute) and name in _CONTAINER_METHODS:
            classes = self.classes(call.func.value)
        elif result := self.classes(call.func) or self.declared.globals.get(name):
            return self.declared.resolve(result)
        else:  # such as sorted() or zip()
            classes = self.classes(*call.args) | {MANY}
        return classes - {MANY} if name in _ITEM_GETTERS else classes
