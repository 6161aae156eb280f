"""Every transcript is exactly what labctl prints on a simulated lab with seed 1.

`pytest tests/docs/test_transcripts.py --rewrite` regenerates the transcripts and the
course's diagrams.  CI runs every test in this file, not just a sample.
"""

import re
from difflib import unified_diff
from pathlib import Path

import pytest

from tests.docs import pages
from tests.docs.excerpts import matches, updated_excerpt, with_wrong_numbers
from tests.docs.running import in_process
from tests.goldens import approve, rewriting

_DIAGRAM = re.compile(r"\]\((pictures/.+?\.svg)\)")


@pytest.mark.stories
@pytest.mark.parametrize("page", pages.SIMULATED_PAGES)
def test_docs_transcripts_match_the_exact_command_output(
    page: str, tmp_path: Path
) -> None:
    outputs = list(in_process(page, tmp_path))
    if rewriting():
        pages.write(
            page, [updated_excerpt(old.shown, printed) for old, printed in outputs]
        )

    for command, (_, printed) in zip(pages.commands(page), outputs, strict=True):
        assert matches(command.shown, printed), difference(command, printed)
        # The comparison must be able to fail: change each number of the page in turn.
        for lines in with_wrong_numbers(command.shown):
            assert not matches(lines, printed), (
                f"$ {command.line}: {set(lines) - set(command.shown)} passes too,"
                " because the page leaves out a similar line; show that line"
            )

    for name in _DIAGRAM.findall(pages.read(page)):
        picture = tmp_path / Path(name).name.replace(".zh.", ".")
        approve((pages.ROOT / page).parent / name, picture.read_text(encoding="utf-8"))


def difference(command: pages.Command, printed: list[str]) -> str:
    actual = updated_excerpt(command.shown, printed)
    lines = unified_diff(command.shown, actual, "page", "labctl", lineterm="")
    return "\n".join([f"$ {command.line}", *lines, "regenerate with --rewrite"])
