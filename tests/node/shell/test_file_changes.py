"""Only the durable file modules create, rename or delete the node's files."""

import ast
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
MUTATING_METHODS = {
    "mkdir",
    "unlink",
    "rmdir",
    "touch",
    "write_text",
    "write_bytes",
    "rename",
}
# Other code that changes files, and why it need not survive a power cut.
EXEMPT_CALLS = {
    "node/faults/faulty_files.py open": "it is the power cut",
    "node/image/__main__.py mkdir": "made again at each start of a container",
    "node/image/__main__.py touch": "written anew at each start",
    "node/image/__main__.py unlink": "written anew at each start",
    "node/image/__main__.py write_text": "written anew at each start, also if empty",
    "node/image/restarts.py write_text": "it only keeps a lab's event ids apart",
    "node/shell/secure.py unlink": "a temporary copy of a key",
    "node/shell/eventlog.py open": "a lab's story ends with its power",
}


def changes(path: Path) -> Iterator[str]:
    """Yield a source file's calls that create, rename or delete files."""
    for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
        match node:
            case ast.Call(func=ast.Attribute(value=owner, attr=name), args=args):
                is_own_disk = ast.unparse(owner) in ("self.folder", "disk", "self.disk")
                if name in MUTATING_METHODS and not is_own_disk:
                    yield name
                elif name == "replace" and len(args) == 1 and not is_own_disk:
                    yield name  # of a path; a text's takes two
                elif name == "open" and _opens_for_writing(args):
                    yield name
            case _:
                pass


def _opens_for_writing(args: list[ast.expr]) -> bool:
    match args:
        case [ast.Constant(value=str(mode)), *_]:
            return not set("wax+").isdisjoint(mode)
        case _:
            return False


def test_durable_file_changes_happen_only_in_the_storage_modules() -> None:
    allowed_files = ("node/system/durable.py", "node/shell/files.py")
    found = {
        f"{path.relative_to(ROOT).as_posix()} {change}"
        for path in (ROOT / "node").rglob("*.py")
        if "from pathlib import Path" in path.read_text(encoding="utf-8")
        for change in changes(path)
    }
    assert {location for location in found if location.startswith(allowed_files)}, (
        "void: none is seen"
    )
    unexpected_calls = {
        location for location in found if not location.startswith(allowed_files)
    }
    assert unexpected_calls <= EXEMPT_CALLS.keys(), (
        "use node.shell.files, or durable.make_folder: a power cut would take this back"
    )
