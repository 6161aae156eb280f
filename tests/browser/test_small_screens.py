"""The site fits what common laptops and phones leave to a page."""

import pytest

from tests.browser.course import choose_view, experiment
from tests.browser.levels import click_move, wait_until_settled
from tests.browser.test_exported_page import VIEWPORT_SIZES
from tests.browser.test_playthrough import FIND_UNREADABLE_TEXT_JS
from tests.support.messages import wording

pytestmark = [pytest.mark.browser, pytest.mark.site, pytest.mark.slow]

LAPTOP_SIZES = ((1366, 650), (1536, 730), (1280, 860), (1440, 900))
FIND_WIRES_UNDER_CARDS_JS = """[...document.querySelectorAll(".wire")].flatMap((wire) =>
  [0.2, 0.35, 0.5, 0.65, 0.8].flatMap((fraction) => {
    const point = wire.getPointAtLength(fraction * wire.getTotalLength());
    const { x, y } = point.matrixTransform(wire.getScreenCTM());
    const cards = document.elementsFromPoint(x, y).filter((e) => e.matches(".server"));
    return cards.map((card) => card.dataset.key);
  }))"""
SERVERS_BY_SIDE_JS = """[...document.querySelectorAll(".side")].map((side) => {
  const { left, right, top, bottom } = side.getBoundingClientRect();
  return [...document.querySelectorAll(".server")].filter((card) => {
    const box = card.getBoundingClientRect();
    return left < box.left && box.right < right && top < box.top && box.bottom < bottom;
  }).map((card) => card.dataset.key).join(" ");
})"""


def box_of(page, selector):
    return page.evaluate(
        f"document.querySelector('{selector}').getBoundingClientRect().toJSON()"
    )


def side_label(count_key, have, verdict):
    """Return the label of one side of a partition of seven servers."""
    count = wording(f"page.side.{count_key}", have=have, voters=7)
    return wording("page.side", count=count, verdict=wording(f"page.side.{verdict}"))


def resize(page, size):
    """Resize the window, and wait until the picture has followed."""
    page.set_size(*size)
    page.evaluate(
        "new Promise((ok) => requestAnimationFrame(() => requestAnimationFrame(ok)))"
    )


@pytest.mark.full
def test_open_terminal_leaves_room_for_the_picture_and_the_course(animated_reader, url):
    reader, browser = animated_reader, animated_reader.page
    reader.visit(f"{url}#course=election")
    experiment(reader)
    reader.type('do --client A "create -e /master A"')
    reader.type("labctl kill 1")
    reader.page.evaluate("quorumlab.player.end()")
    reader.type("labctl status")
    browser.set_size(*LAPTOP_SIZES[0])
    assert (
        box_of(browser, ".move:last-child")["right"]
        <= box_of(browser, "#stage")["right"]
    )
    for width, height in LAPTOP_SIZES:
        browser.set_size(width, height)
        assert box_of(browser, "#picture")["height"] >= 260, height
        assert box_of(browser, "#chapter")["height"] >= 180, height
        assert box_of(browser, "#line")["bottom"] <= height

    for command in ("create /lock A", "create -s /job- a", "create -s /job- b"):
        reader.type(f'do "{command}"')
    for size in (*LAPTOP_SIZES, VIEWPORT_SIZES["phone"]):
        resize(browser, size)
        assert browser.evaluate(FIND_UNREADABLE_TEXT_JS) == [], size
        assert reader.texts("[data-key=n2] .block b")[-2:] == ["job…2", "job…3"], size
    reader.type("down --yes")
    reader.type("up --nodes 5")
    for size in LAPTOP_SIZES:
        resize(browser, size)
        assert box_of(browser, ".server")["height"] >= 80, size


@pytest.mark.full
def test_partition_is_two_labelled_places_and_links_appear_when_wanted(
    animated_reader, url
):
    reader, browser = animated_reader, animated_reader.page
    reader.visit(f"{url}#do=up+--nodes+7", LAPTOP_SIZES[0])
    reader.skip_playback()
    assert len(reader.texts(".wire")) == len(reader.texts(".wire.follows")) == 6
    assert reader.texts(".link:not([data-quiet])") == []
    reader.click(".server[data-key=n1]")
    assert len(reader.texts(".link:not([data-quiet])")) == 6
    reader.click("[data-key=l1-2]")
    assert reader.texts("#moves .subject") == [wording("page.link", a=1, b=2)]
    reader.click("#moves .plain")

    reader.type("partition leader,1,7 / rest")
    reader.type('do "create /below 1"')
    reader.click("#terminal summary")
    for size in (LAPTOP_SIZES[0], VIEWPORT_SIZES["phone"]):
        resize(browser, size)
        assert browser.evaluate(FIND_UNREADABLE_TEXT_JS) == [], size
        assert reader.texts(".side") == [
            side_label("count", 3, "majority.false"),
            side_label("count", 4, "majority.true"),
        ]
        assert len(reader.texts(".wire.fault")) == 1
        assert browser.evaluate(SERVERS_BY_SIDE_JS) == ["n1 n4 n7", "n2 n3 n5 n6"]
    reader.type("kill 2")
    reader.skip_playback()
    assert reader.texts(".side")[1] == side_label("running", 3, "majority.false")


@pytest.mark.full
def test_protocol_depth_and_the_answer_of_why_fit_a_laptop(animated_reader, url):
    reader, browser = animated_reader, animated_reader.page
    reader.visit(f"{url}#do=up&do=kill+2", LAPTOP_SIZES[0])
    reader.type("do 'create /x 1'")
    switch = box_of(browser, "#view")
    choose_view(reader, "servers-1")
    assert box_of(browser, "#view") == switch
    reader.type("why")
    resize(browser, LAPTOP_SIZES[0])
    answer = box_of(browser, "#screen pre:last-child")
    assert answer["top"] >= box_of(browser, "#screen")["top"] - 1
    assert browser.evaluate(FIND_UNREADABLE_TEXT_JS) == []


@pytest.mark.full
def test_short_window_shows_a_whole_story_and_a_level_s_move_count(
    animated_reader, url
):
    reader, browser = animated_reader, animated_reader.page
    reader.visit(f"{url}#story=rivals", LAPTOP_SIZES[0])
    banner = browser.evaluate("document.querySelector('#verdict').innerText")
    assert banner.strip() == wording("caption.deposed", old=2)
    browser.evaluate("quorumlab.app.navigate('story=silence')")
    reader.click(".choice")
    reader.click("#last")
    assert box_of(browser, "#answers")["bottom"] <= box_of(browser, "#panel")["bottom"]
    browser.evaluate("quorumlab.app.navigate('level=figure-eight')")
    wait_until_settled(reader)
    assert box_of(browser, ".count")["bottom"] <= box_of(browser, ".actions")["top"]


def test_phone_shows_the_premise_the_changed_rule_and_undo_without_scrolling(
    animated_reader, url
):
    reader, browser = animated_reader, animated_reader.page
    reader.visit(f"{url}#level=rounding-down", VIEWPORT_SIZES["phone"])
    wait_until_settled(reader)
    for part in (".setting", ".bug ins", ".goal", "#level-brief-undo", "#moves"):
        box = box_of(browser, part)
        assert 0 <= box["top"] < box["bottom"] <= VIEWPORT_SIZES["phone"][1], part
    assert box_of(browser, "#caption")["bottom"] <= box_of(browser, "#moves")["top"]
    assert browser.evaluate(FIND_WIRES_UNDER_CARDS_JS) == []
    click_move(reader, "labctl start 1")
    assert reader.texts(".played li") == ["labctl start 1"]
    reader.click("#level-brief-undo")
    assert reader.texts(".played li") == []
    browser.evaluate("quorumlab.app.navigate('level=any-one-crash')")
    assert reader.texts("#level-brief .limits") == [
        f"{wording('tab.level.move.kill')} ×1"
    ]
