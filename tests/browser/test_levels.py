"""Every level is played by clicking the picture."""

import pytest

from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import split_command
from labctl.classroom.levels.level_map import level_ids
from labctl.classroom.levels.moves import move_name
from tests.browser.axe import load_axe, serious
from tests.browser.site import Reader

pytestmark = [pytest.mark.browser, pytest.mark.stories, pytest.mark.timeout(600)]
IDLE = "document.body.dataset.busy === '0' && !quorumlab.player.playing"


def settle(reader):
    """Wait for Python, and skip the animation."""
    reader.page.evaluate("quorumlab.session.idle.then(() => quorumlab.player.end())")
    reader.page.until(IDLE)


def click_move(reader, line):
    args = split_command(line, {})[1:]
    name = move_name(args)
    if name in ("cut", "hold", "heal"):
        reader.click(f'[data-key="l{args[1]}"]')
    elif name not in ("write", "read", "send", "add"):
        reader.click(f'[data-key="n{args[1]}"]')
    reader.click(f'#moves [data-move="{name}"]')
    settle(reader)


def solve(reader, name):
    level = library.find(name)
    puzzle = level.puzzle
    settle(reader)
    assert not reader.texts(".success"), name
    for line in level.steps[0].solve:
        click_move(reader, line)
    if puzzle.impossible:
        reader.click("#level-impossible")
        reader.click(f"#level-reason-{puzzle.reasons.index(puzzle.impossible)}")
    assert "★" in "".join(reader.texts(".success h3")), name


def test_undo_hint_claim_progress_and_challenge_link(browser, url, tmp_path):
    reader = Reader(browser, tmp_path)
    reader.visit(f"{url}#level=next-leader&beat=3")
    settle(reader)
    assert reader.texts(".levels .count") == ["Moves: 0 · Par: 1 · Your challenger: 3"]
    for control in ("hint", "impossible", "reason-0"):
        reader.click(f"#level-{control}")
    assert "can be done" in reader.texts(".levels .hint")[1]
    click_move(reader, "labctl kill 1")
    reader.click("#level-undo")
    solve(reader, "next-leader")
    reader.click("#level-share")
    link = browser.evaluate("document.querySelector('#level-link').value")
    assert link.endswith("#level=next-leader&beat=1")
    load_axe(browser)
    assert not serious(browser)
    reader.click("#to-levels")
    reader.reload()
    assert reader.texts(".tile[data-solved]") == ["2The next leader★ at par"]


@pytest.mark.parametrize("name", level_ids())
def test_level_is_solved_at_par(browser, url, tmp_path, name):
    reader = Reader(browser, tmp_path)
    reader.visit(f"{url}#level={name}")
    solve(reader, name)
