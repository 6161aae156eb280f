"""Every transcript is exactly what labctl prints on a simulated lab with seed 1.

`pytest tests/docs/test_transcripts.py --rewrite` regenerates the transcripts.
"""

from difflib import unified_diff
from pathlib import Path

import pytest

from tests.docs.excerpts import matches, updated_excerpt, with_wrong_numbers
from tests.docs.running import run_in_process
from tests.support.goldens import is_rewriting
from tools.harness import pages

# Its long simulations take minutes, and the English page runs the same ones.
SLOW_TRANSLATION = "docs/course/13-simulation.zh.md"


@pytest.mark.slow
@pytest.mark.full(in_system=sorted(set(pages.SIMULATED_PAGES) - {SLOW_TRANSLATION}))
@pytest.mark.parametrize("page", pages.SIMULATED_PAGES)
def test_docs_transcripts_match_the_exact_command_output(
    page: str, tmp_path: Path
) -> None:
    outputs = list(run_in_process(page, tmp_path))
    if is_rewriting():
        pages.write(
            page,
            [
                updated_excerpt(documented_command.shown, printed_lines)
                for documented_command, printed_lines in outputs
            ],
        )

    for command, (_, printed_lines) in zip(pages.commands(page), outputs, strict=True):
        assert matches(command.shown, printed_lines), difference(command, printed_lines)
        # The comparison must be able to fail: change each number of the page in turn.
        for lines in with_wrong_numbers(command.shown):
            assert not matches(lines, printed_lines), (
                f"$ {command.line}: {set(lines) - set(command.shown)} passes too,"
                " because the page leaves out a similar line; show that line"
            )


def difference(command: pages.Command, printed_lines: list[str]) -> str:
    actual = updated_excerpt(command.shown, printed_lines)
    lines = unified_diff(command.shown, actual, "page", "labctl", lineterm="")
    return "\n".join([f"$ {command.line}", *lines, "regenerate with --rewrite"])
