"""Plays every lesson and level by real clicks, in each browser, size and language.

`open_reader` fails the test on a console error or a request to another host.
"""

import pytest

from labctl.classroom.levels.level_map import level_ids
from labctl.site.tour import STORIES
from tests.browser.axe import axe_violations, load_axe
from tests.browser.levels import solve_level
from tests.browser.test_exported_page import VIEWPORT_SIZES
from tools.harness.browser.site import ALL_BROWSERS, Reader, open_reader

pytestmark = [
    pytest.mark.browser,
    pytest.mark.site,
    pytest.mark.slow,
]

CORRECT_CHOICE_JS = "quorumlab.app.screen.story.choices.findIndex(({right}) => right)"
# Steps through the frames on the stage, and lists what cannot be read in any of them.
FIND_UNREADABLE_TEXT_JS = """(() => {
  const { player } = quorumlab;
  const problems = new Set();
  const hasText = (part) => [...part.childNodes].some((node) => node.data?.trim());
  for (const stop of [...player.timeline.stops(0), player.timeline.last]) {
    player.seek(stop);
    for (const part of document.querySelectorAll("#picture *")) {
      if (!hasText(part) || !part.offsetParent) continue;
      const pixels = parseFloat(getComputedStyle(part).fontSize);
      if (pixels < 11.95) problems.add(`${pixels} px: ${part.textContent}`);
    }
    for (const part of document.querySelectorAll("#caption, #picture .card")) {
      const bottom = Math.max(...[...part.children].map(
        (child) => child.getBoundingClientRect().bottom));
      if (bottom > part.getBoundingClientRect().bottom + 1) {
        problems.add(`too tall: ${part.textContent}`);
      }
    }
    const lines = "html, .server .heading, .card .role, .card .block b, .receipt > *";
    for (const part of document.querySelectorAll(lines)) {
      if (part.scrollWidth > part.clientWidth + 1) {
        problems.add(`too wide: ${part.textContent.slice(0, 40)}`);
      }
    }
  }
  return [...problems];
})()"""


@pytest.mark.full
@pytest.mark.long(in_full=["chromium-wide-en", "webkit-phone-zh"])
@pytest.mark.parametrize("lang", ["en", "zh"])
@pytest.mark.parametrize("size", ["wide", "phone"])
@pytest.mark.parametrize("browser", ALL_BROWSERS)
def test_every_lesson_and_level_is_playable_readable_and_accessible(
    browser, size, lang, url, tmp_path
):
    with open_reader(browser, tmp_path) as reader:
        page = reader.page
        page.pointer_type = "touch" if size == "phone" else "mouse"
        reader.visit(url, VIEWPORT_SIZES[size])
        if lang == "zh":
            reader.click("#language")
        assert page.evaluate("innerWidth") == VIEWPORT_SIZES[size][0]
        assert page.evaluate("document.documentElement.lang").startswith(lang)
        load_axe(page)
        problems = {"first screen": axe_violations(page)}
        for index in range(len(STORIES)):
            play_story(reader, index)
            problems[STORIES[index].name] = page.evaluate(
                FIND_UNREADABLE_TEXT_JS
            ) + axe_violations(page)
            reader.click("#answers .primary")
        reader.click("#to-levels")
        problems["map"] = axe_violations(page)
        for level_id in level_ids():
            reader.click(f'.tile[href="#level={level_id}"]')
            solve_level(reader, level_id)
            problems[level_id] = page.evaluate(
                FIND_UNREADABLE_TEXT_JS
            ) + axe_violations(page)
            reader.click("#to-levels")
        lines = [f"{place}: {found}" for place, found in problems.items() if found]
        assert not lines, "\n".join(lines)


def play_story(reader: Reader, index: int) -> None:
    """Play a lesson to its end; answer correctly only if its `index` is odd."""
    if reader.page.evaluate("quorumlab.app.screen.index") != index:
        reader.click("#progress button", index)
    correct_choice = reader.page.evaluate(CORRECT_CHOICE_JS)
    is_dare = len(STORIES[index].question.choices) == 1
    choice = correct_choice if index % 2 or is_dare else int(correct_choice == 0)
    # A choice may lie where "Next story" was; two quick taps there are a double tap.
    reader.click("#telling h2")
    reader.click(".choice", choice)
    reader.click("#last")
    (verdict,) = reader.texts("#telling .verdict")
    assert verdict[0] == ("✓" if choice == correct_choice and not is_dare else "✕")
