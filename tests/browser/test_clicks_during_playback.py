"""A click on a server reaches the server, whatever is being animated."""

import pytest

from tests.browser.levels import click_move, wait_until_settled

pytestmark = [pytest.mark.browser, pytest.mark.site, pytest.mark.slow]

FREEZE_ANIMATIONS_NEAR_THEIR_END = """{
  const { animate } = Element.prototype;
  Element.prototype.animate = function (...args) {
    const animation = animate.apply(this, args);
    animation.pause();
    animation.currentTime = 0.99 * animation.effect.getTiming().duration;
    return animation;
  };
}"""


def box_in_view(page, selector):
    return page.evaluate(f"""{{
      const part = document.querySelector("{selector}");
      part.scrollIntoView({{block: "center"}});
      part.getBoundingClientRect().toJSON();
    }}""")


@pytest.fixture
def reader(animated_reader, url):
    animated_reader.visit(f"{url}#level=amnesia")
    wait_until_settled(animated_reader)
    return animated_reader


def test_blocks_that_fall_out_of_the_picture_do_not_make_it_scroll(reader):
    click_move(reader, "labctl kill 1")
    before = box_in_view(reader.page, "[data-key=n1]")
    reader.page.evaluate(FREEZE_ANIMATIONS_NEAR_THEIR_END)
    click_move(reader, "labctl wipe 1 --out-of-model")
    assert reader.texts(".falling b") == ["x=A", "x=B"]
    assert box_in_view(reader.page, "[data-key=n1]") == before


def test_click_counts_although_the_card_changes_while_it_is_pressed(reader):
    page, cross = reader.page, "[data-key=n3] .role svg"
    box = box_in_view(page, cross)
    mouse = {"x": box["x"] + 2, "y": box["y"] + 2, "button": "left", "clickCount": 1}
    page.ask("Input.dispatchMouseEvent", type="mousePressed", **mouse)
    page.evaluate("quorumlab.player.seek(quorumlab.player.timeline.last >> 1)")
    assert reader.texts(cross) == []
    page.ask("Input.dispatchMouseEvent", type="mouseReleased", **mouse)
    assert reader.texts("#moves .subject") == ["n3"]
