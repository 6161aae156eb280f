"""CSV files keep the headings of every release, except for announced changes."""

import pytest

from labctl.execution.sandbox import Sandbox
from tests.released.csv_headings import COMMANDS, headings_of, released_headings
from tests.released.entries import unpack_lab
from tests.released.trees import RELEASED_COMMITS, ROOT

# The release that changed a heading, in the commands with this text; old; new.
ANNOUNCED_CHANGES = (
    ("0238ed93", "--roster", "备注", "评分备注"),
    ("b47ec624", "canvas.csv", "first-quorum", "first-quorum (77)"),
)


@pytest.fixture(scope="module")
def current_headings(tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    newest = RELEASED_COMMITS[-1]
    home = unpack_lab(newest, tmp_path_factory.mktemp("headings"))
    with Sandbox(home=home) as box:

        def run(*args: str) -> str:
            result = box.run(args)
            assert result.code == 0, result
            return result.out

        return headings_of(run, home, newest)


def promised_headings(entry: str) -> dict[str, str]:
    """Return the release's headings, with the changes that later releases announced."""
    later_releases = RELEASED_COMMITS[RELEASED_COMMITS.index(entry) + 1 :]
    headings = released_headings(entry)
    for release, text, old, new in ANNOUNCED_CHANGES:
        for command, row in headings.items():
            if release in later_releases and text in command:
                cells = [new if cell == old else cell for cell in row.split(",")]
                headings[command] = ",".join(cells)
    return headings


@pytest.mark.full
def test_csv_files_keep_the_headings_of_every_release(
    current_headings: dict[str, str],
) -> None:
    assert len(current_headings) == 2 * len(COMMANDS)  # in both languages
    for entry in RELEASED_COMMITS:
        promised = promised_headings(entry)
        assert promised, entry
        assert {name: current_headings[name] for name in promised} == promised, entry


def test_changed_headings_are_in_the_changelog() -> None:
    changelog = (ROOT / "CHANGELOG.md").read_text(encoding="utf-8")
    assert [new for *_, new in ANNOUNCED_CHANGES if new not in changelog] == []
