"""The site fits what common laptops and phones leave to a page."""

import pytest

from tests.browser.levels import click_move, wait_until_settled
from tests.browser.test_exported_page import VIEWPORT_SIZES
from tools.harness.browser.site import Reader

pytestmark = [pytest.mark.browser, pytest.mark.site, pytest.mark.slow]

LAPTOP_SIZES = ((1366, 650), (1536, 730), (1280, 860), (1440, 900))


def box_of(page, selector):
    return page.evaluate(
        f"document.querySelector('{selector}').getBoundingClientRect().toJSON()"
    )


def test_open_terminal_leaves_room_for_the_picture_and_the_course(
    browser, url, tmp_path
):
    reader = Reader(browser, tmp_path)
    reader.visit(f"{url}#lab")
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


def test_phone_shows_the_premise_the_changed_rule_and_undo_without_scrolling(
    browser, url, tmp_path
):
    reader = Reader(browser, tmp_path)
    reader.visit(f"{url}#level=rounding-down", VIEWPORT_SIZES["phone"])
    wait_until_settled(reader)
    for part in (".setting", ".bug ins", ".goal", "#level-brief-undo", "#moves"):
        box = box_of(browser, part)
        assert 0 <= box["top"] < box["bottom"] <= VIEWPORT_SIZES["phone"][1], part
    click_move(reader, "labctl start 1")
    assert reader.texts(".played li") == ["labctl start 1"]
    reader.click("#level-brief-undo")
    assert reader.texts(".played li") == []
