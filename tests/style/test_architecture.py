"""Checks that imports have no cycles, and that the import contracts are enforced.

`lint-imports` checks the contracts in pyproject.toml. Cycles between files are checked
here, including imports under TYPE_CHECKING.
"""

import ast
import re
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

ROOT = Path(__file__).resolve().parents[2]
SHIPPED_PACKAGES = ("node", "labctl", "simulator")


def modules(root: Path) -> dict[str, Path]:
    """Return the files of the packages below `root`, by module name."""
    paths_by_module = {}
    for package in SHIPPED_PACKAGES:
        for path in (root / package).rglob("*.py"):
            parts = path.relative_to(root).with_suffix("").parts
            name = ".".join(parts[:-1] if parts[-1] == "__init__" else parts)
            paths_by_module[name] = path
    return paths_by_module


def imported_modules(path: Path, known: dict[str, Path]) -> Iterator[str]:
    """Yield the modules that a file imports anywhere: in functions, in `if` blocks."""
    for node in ast.walk(ast.parse(path.read_text(), str(path))):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names if alias.name in known)
        elif isinstance(node, ast.ImportFrom) and node.module:
            names = [f"{node.module}.{alias.name}" for alias in node.names]
            inner = [name for name in names if name in known]
            yield from inner
            if len(inner) < len(names) and node.module in known:
                yield node.module


def import_cycles(root: Path) -> list[list[str]]:
    """Return every import cycle, as a strongly connected component (Tarjan)."""
    files = modules(root)
    graph = {
        name: sorted(set(imported_modules(path, files))) for name, path in files.items()
    }
    number: dict[str, int] = {}
    lowlink: dict[str, int] = {}
    stack: list[str] = []
    cycles: list[list[str]] = []

    def visit(name: str) -> None:
        number[name] = lowlink[name] = len(number)
        stack.append(name)
        for other in graph[name]:
            if other not in number:
                visit(other)
            if other in stack:
                lowlink[name] = min(lowlink[name], lowlink[other])
        if lowlink[name] == number[name]:
            cycle = stack[stack.index(name) :]
            del stack[stack.index(name) :]
            if len(cycle) > 1 or name in graph[name]:
                cycles.append(sorted(cycle))

    for name in graph:
        if name not in number:
            visit(name)
    return cycles


def write_packages(root: Path, files: dict[str, str]) -> None:
    """Write these files, and the `__init__.py` files of their packages."""
    for name, text in files.items():
        path = root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        (path.parent / "__init__.py").touch()
        path.write_text(text)


def test_there_are_no_import_cycles():
    assert import_cycles(ROOT) == []


def test_every_node_module_is_either_public_or_forbidden_to_labctl():
    """node/README.md lists the public modules, and the contract the forbidden ones."""
    readme = (ROOT / "node/README.md").read_text()
    (row,) = re.findall(r"^\| lab \|.*", readme, re.MULTILINE)
    public_paths = re.findall(r"`([\w/]+)(?:\.py|/)`", row)
    public_modules = {f"node.{path.replace('/', '.')}" for path in public_paths}
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())
    (forbidden_modules,) = (
        set(contract["forbidden_modules"])
        for contract in project["tool"]["importlinter"]["contracts"]
        if contract["name"] == "The lab reads only what the node publishes"
    )
    parts = {".".join(name.split(".")[:2]) for name in modules(ROOT)}
    parts.remove("node.members")  # only some of its modules are public
    parts |= {name for name in modules(ROOT) if name.startswith("node.members.")}
    assert public_modules | forbidden_modules == {
        name for name in parts if name.startswith("node.") and name != "node.__main__"
    }
    assert not public_modules & forbidden_modules


def test_import_cycle_through_type_checking_is_found(tmp_path: Path):
    write_packages(
        tmp_path,
        {
            "node/server.py": "from node.requests import Requests\n",
            "node/requests.py": (
                "from typing import TYPE_CHECKING\n"
                "if TYPE_CHECKING:\n    from node.server import Server\n"
            ),
            "node/members/quorum.py": "import node.zxid\n",
            "node/zxid.py": "",
        },
    )
    assert import_cycles(tmp_path) == [["node.requests", "node.server"]]


@pytest.mark.parametrize(
    ("file", "line", "contract"),
    [
        ("node/peer.py", "from node.faults import links", "Layers of the node"),
        ("node/faults/tap.py", "from node.shell import timers", "Layers of the node"),
        (
            "labctl/base/errors.py",
            "from node import server",
            "The lab reads only what the node publishes",
        ),
        (
            "simulator/disk.py",
            "from simulator import world",
            "Layers of the simulator",
        ),
    ],
)
def test_forbidden_import_fails_the_import_linter(
    file: str, line: str, contract: str, tmp_path: Path
):
    for package in SHIPPED_PACKAGES:
        ignore_pycache = shutil.ignore_patterns("__pycache__")
        shutil.copytree(ROOT / package, tmp_path / package, ignore=ignore_pycache)
    shutil.copy(ROOT / "pyproject.toml", tmp_path)
    path = tmp_path / file
    path.write_text(f"{path.read_text()}\n{line}\n")
    lint_imports = Path(sys.executable).with_name("lint-imports")
    checked = subprocess.run(
        [lint_imports, "--no-cache"],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )
    assert checked.returncode == 1, checked.stdout
    assert f"{contract} BROKEN" in " ".join(checked.stdout.split()), checked.stdout
