"""Logic does not branch on a message's key, so renaming a message changes nothing.

A key that has been read can reach a branch in endless ways, so the test forbids the
reading. Other classes have a `key` too; an annotation must show which class is meant.
"""

import ast
from collections.abc import Iterator
from pathlib import Path
from textwrap import indent

import pytest

from tests.style.annotated_types import MANY, Declarations, Scope

pytestmark = pytest.mark.slow

ROOT = Path(__file__).resolve().parents[2]
SERIALIZED = [  # written to a journal, to JSON, or as an exception's `args`
    "labctl/classroom/attempts/exhibit.py: entry.why.key",
    "labctl/classroom/student.py: blocker.cause.key",
    "labctl/errors.py: message.key",
    "labctl/reports/answer.py: self.answer.what.key",
    "labctl/usercode/source.py: message.key",
]


def key_reads(module: ast.Module, declared: Declarations) -> Iterator[str]:
    """Yield the code that reads, or may read, the key of a Text."""
    for top in module.body:
        is_class = isinstance(top, ast.ClassDef)
        for statement in top.body if is_class else [top]:
            nodes = list(ast.walk(statement))
            scope = Scope(declared, nodes, top.name if is_class else "")
            for node in nodes:
                if _reads_by_name(node, scope) or _reads_as_tuple(node, scope):
                    yield ast.unparse(node).splitlines()[0]


def _reads_by_name(node: ast.AST, scope: Scope) -> bool:
    match node:
        case ast.Attribute(owner, "key") | ast.Call(
            ast.Name("getattr"), [owner, ast.Constant("key"), *_]
        ):
            classes = scope.classes(owner)
            return "Text" in classes or classes.isdisjoint(
                scope.declared.members["key"]
            )
        case ast.Call(ast.Name("attrgetter") | ast.Attribute(attr="attrgetter"), paths):
            return any(ast.unparse(path).endswith(("'key'", ".key'")) for path in paths)
        case ast.MatchClass(owner, positional, names) if positional or "key" in names:
            return "Text" in scope.classes(owner)
    return False


def _reads_as_tuple(node: ast.AST, scope: Scope) -> bool:
    match node:
        case (
            ast.Subscript(value, ctx=ast.Load())
            | ast.Starred(value, ast.Load())
            | ast.Assign([ast.Tuple()], value)
            | ast.Attribute(value, "_asdict")
            | ast.Compare(ast.Constant(), [ast.In() | ast.NotIn()], [value])
        ):
            return scope.classes(value) == {"Text"}
        case ast.For(ast.Tuple(), items) | ast.comprehension(ast.Tuple(), items):
            return not isinstance(items, ast.Call) and scope.classes(items) == {
                "Text",
                MANY,
            }
        case ast.Match(subject, cases):
            unpacks = any(isinstance(case.pattern, ast.MatchSequence) for case in cases)
            return unpacks and scope.classes(subject) == {"Text"}
        case ast.Compare():  # with a text that is built only to be compared
            calls = (call for call in ast.walk(node) if isinstance(call, ast.Call))
            return any(getattr(call.func, "id", "") == "Text" for call in calls)
    return False


def test_only_i18n_and_serialization_read_a_message_key() -> None:
    modules = {
        path.relative_to(ROOT).as_posix(): ast.parse(path.read_text("utf-8"))
        for package in ("labctl", "node")
        for path in sorted((ROOT / package).rglob("*.py"))
    }
    declared = Declarations(modules.values())
    reads = [
        f"{name}: {code}"
        for name, module in modules.items()
        if not name.startswith(("labctl/i18n/", "node/"))  # node cannot import Text
        for code in key_reads(module, declared)
    ]
    assert reads == SERIALIZED, "use the type or field that the text was chosen from"


PLANTED = """
class Text(NamedTuple):
    key: str
Text = Annotated[str, Codec]
class Note(Text): ...
class Setting(NamedTuple):
    key: str
class Line(NamedTuple):
    what: Text
def describe() -> Text | None: ...
def logic(text: Text, texts: list[Text], line: Line, settings: list[Setting], unknown):
"""


def planted_reads(code: str) -> list[str]:
    module = ast.parse(PLANTED + indent(code, "    "))
    return list(key_reads(module, Declarations([module])))


@pytest.mark.parametrize(
    "code",
    [
        "text.key == 'a'",
        "'a' != line.what.key",
        "unknown.message.key == 'a'",
        "text.key in ('a', 'b')",
        "'a' in text",
        "describe().key.startswith('a.')",
        "re.match('a', f'{text.key}')",
        "TABLE[text.key]",
        "TABLE.get(texts[0].key)",
        "name = text.key\nif name == 'a': ...",
        "setting = line.what\nsetting.key == 'a'",
        "(text or settings[0]).key == 'a'",
        "is_special(text.key)",
        "any(item.key == 'a' for item in texts)",
        "filter(lambda item: item.key == 'a', texts)",
        "match text.key:\n    case 'a': ...",
        "match unknown:\n    case Line(what=Text(key='a')): ...",
        "match unknown:\n    case Note('a'): ...",
        "match text:\n    case ('a', _): ...",
        "getattr(unknown, 'key', '') == 'a'",
        "groupby(unknown, attrgetter('what.key'))",
        "name, params = line.what",
        "for name, params in texts: ...",
        "is_special(*text)",
        "text[0] == 'a'",
        "text._asdict()['key'] == 'a'",
        "text == Text('a')",
        "text in (Text('a'), Text('b'))",
        "text.fingerprint() == Text('a').fingerprint()",
    ],
)
def test_planted_read_is_found(code: str) -> None:
    assert len(planted_reads(code)) == 1


@pytest.mark.parametrize(
    "code",
    [
        "any(item.key == 'tickTime' for item in settings)",
        "first, second = texts",
        "groups: list[list[Text]]\ngroups[0][0]",
        "isinstance(text, Note)",
        "text not in texts",
        "Text('a' if unknown else 'b')",
    ],
)
def test_other_code_is_accepted(code: str) -> None:
    assert planted_reads(code) == []
