"""The folder layout listed in each README matches the repository."""

import re
import subprocess
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow  # it needs git, which `make test` does not

ROOT = Path(__file__).resolve().parents[2]


def folders_in_git(folder: str) -> set[str]:
    """Return the direct subfolders that contain files tracked by git."""
    tracked_files = subprocess.run(
        ["git", "ls-files", folder or "."],
        cwd=ROOT, check=True, capture_output=True, text=True,
    ).stdout.split()  # fmt: skip
    path_parts = [Path(name).relative_to(folder).parts for name in tracked_files]
    return {parts[0] for parts in path_parts if len(parts) > 1 and parts[0][0] != "."}


def folders_in_readme(readme: str) -> set[str]:
    """Return the folders that a README lists, each on a line of its own."""
    text = (ROOT / readme).read_text(encoding="utf-8")
    block = re.compile(r"^```text\n(\w+/ {3}.*?)^```$", re.MULTILINE | re.DOTALL)
    (tree,) = block.findall(text)
    return {line.split()[0].rstrip("/") for line in tree.splitlines()}


@pytest.mark.parametrize(
    ("readme", "folder"),
    [
        ("docs/design/architecture.md", ""),
        ("docs/design/architecture.zh.md", ""),
        ("node/README.md", "node"),
        ("labctl/README.md", "labctl"),
        ("tests/README.md", "tests"),
    ],
)
def test_the_layout_in_a_readme_is_the_layout_on_disk(readme: str, folder: str) -> None:
    assert folders_in_readme(readme) == folders_in_git(folder)
