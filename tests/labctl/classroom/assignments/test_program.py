"""Loading a student's file: errors cite its line, and endless loops are stopped."""

import sys
from types import SimpleNamespace

import pytest

from labctl.base.errors import LabError
from labctl.base.i18n.text import text
from labctl.base.usercode.program import Program, SuspendProgram
from labctl.base.usercode.source import (
    SIZE_MAX,
    CodeError,
    Source,
    is_stub,
    read_source,
)


def run(code, *args, modules=None):
    program = Program(Source(code, "mine.py"), modules)
    return program.call("f()", program.names["f"], *args)


@pytest.mark.parametrize(
    ("code", "line", "message"),
    [
        ("def f()\n  return 1", 1, "syntax error: expected ':'"),
        ("x = 1\nreturn x", 2, "syntax error: 'return' outside function"),
        ("x = 1\ny = x / 0", 2, "mine.py raised ZeroDivisionError"),
        ("def f():\n  return [][2]", 2, "f() raised IndexError: list index out of"),
        ("def f():\n  raise SystemExit", 2, "f() raised SystemExit"),
        ("def f():\n  raise ValueError('a\\n\\x1b[2J')", 2, "ValueError: a  [2J"),
        ("def f():\n  while True: pass", 2, "still running after 100,000 steps"),
        ("def f():\n  return [0 for _ in iter(int, 1)]", 2, "still running"),
        ("def f():\n  any(map(lambda x: x, iter(int, 1)))", 2, "still running"),
        ("def f():\n  try:\n    while 1: pass\n  except: pass", 3, "still running"),
        ("def f(): return not f()", 1, "f() calls itself without end"),
        ("def f():\n  return input()", 2, "input() cannot be used"),
        ("\nimport time", 2, "time cannot be imported"),
    ],
)
def test_a_broken_program_is_reported_with_its_line(code, line, message):
    with pytest.raises(CodeError) as raised:
        run(code, modules={"time": None})
    assert message in text(raised.value.message, "en")
    assert raised.value.line == line


def test_an_interrupt_passes_through_a_retry_loop_that_catches_everything():
    code = "def f(ask):\n  while True:\n    try: ask()\n    except: pass"
    program = Program(Source(code, "mine.py"))
    lines = []

    def ask():
        lines.append(program.current_line())
        program.interrupt(SuspendProgram())

    with pytest.raises(SuspendProgram):
        program.call("f()", program.names["f"], ask)
    assert lines == [3]


def test_imports_resolve_to_the_substitute_modules():
    errors = SimpleNamespace(Lost=7)
    modules = {"kit": SimpleNamespace(errors=errors), "kit.errors": errors}
    code = "import math, kit.errors\nfrom kit.errors import Lost\n"
    code += "def f(): return Lost, kit.errors.Lost, math.floor(1.5)"
    assert run(code, modules=modules) == (7, 7, 1)


def test_random_numbers_are_the_same_in_every_run():
    code = "import random\ndef f(): return random.random()"
    assert run(code) == run(code)


def test_printed_lines_are_captured(capsys):
    program = Program(Source("def f(): print('a', 1)", "mine.py"))
    program.call("f()", program.names["f"])
    assert list(program.printed) == ["a 1"]
    assert capsys.readouterr().out == ""


def test_a_function_with_only_a_docstring_and_dots_is_a_stub():
    functions = Source('def f():\n  "Doc."\n  ...\ndef g(): return', "x.py").functions()
    assert [is_stub(function) for function in functions.values()] == [True, False]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "gb18030"])
def test_a_file_is_read_in_the_encodings_that_editors_use(tmp_path, encoding):
    path = tmp_path / "mine.py"
    path.write_bytes("# 规则\r\nx = 1\r\n".encode(encoding))
    assert read_source(path) == Source("# 规则\nx = 1\n", "mine.py")


def test_a_missing_or_oversized_file_is_refused(tmp_path):
    with pytest.raises(LabError, match="cannot read"):
        read_source(tmp_path / "missing.py")
    (tmp_path / "big.py").write_bytes(b"#" * (SIZE_MAX + 1))
    with pytest.raises(LabError, match="larger than 64 KB"):
        read_source(tmp_path / "big.py")


def test_file_is_loaded_as_a_module():
    code = (
        "from __future__ import annotations\n"
        "import dataclasses, typing as t\n"
        "Zxid = int\n"
        "@dataclasses.dataclass\n"
        "class Vote:\n"
        "    limit: t.ClassVar[int] = 3\n"
        "    zxid: Zxid\n"
        "def f():\n"
        "    return Vote(7).zxid, t.get_type_hints(Vote)['zxid'], __file__\n"
    )
    assert run(code) == (7, int, "mine.py")
    assert "student" not in sys.modules
