"""The exported page in a real browser: playback, accessibility and layout."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from labctl.core.execution.sandbox import Sandbox
from labctl.core.lab.runs import load
from labctl.web.pictures.html import Heading, html
from labctl.web.pictures.spacetime import full_scope
from tests.support.goldens import is_rewriting
from tests.support.messages import wording
from tools.harness.browser.chromium import Page

pytestmark = pytest.mark.browser

ROOT = Path(__file__).parents[2]
RECORDING = ROOT / "tests" / "vectors" / "runs" / "ghost.jsonl.gz"  # a TRUNC in it
STYLES_DIR = ROOT / "labctl" / "web" / "frontend"
SHIFT = 8
IS_READY_JS = "Boolean(window.quorumlab)"
PLAYER_JS = "quorumlab.player"
POSITION_JS = "quorumlab.player.position"
VIEWPORT_SIZES = {"wide": (1440, 900), "middle": (1024, 768), "phone": (390, 844)}


@pytest.fixture(scope="module")
def file(tmp_path_factory: pytest.TempPathFactory) -> Path:
    run = load(RECORDING)
    file = tmp_path_factory.mktemp("page") / "page.html"
    file.write_text(html(run, full_scope(run), "en"), encoding="utf-8")
    return file


@pytest.fixture
def page(browser: Page, file: Path) -> Iterator[Page]:
    browser.open_fresh_tab()
    browser.set_size(*VIEWPORT_SIZES["wide"])
    browser.open(file.as_uri())
    browser.until(IS_READY_JS)
    yield browser
    assert browser.console_errors == []
    external_requests = [
        r for r in browser.requests if not r.startswith(("file:", "data:"))
    ]
    assert external_requests == []


def test_page_of_a_failed_test_shows_its_rule_as_text(browser: Page, tmp_path: Path):
    run, file = load(RECORDING), tmp_path / "run.html"
    heading = Heading(("test_a", "test_a"), "<i>B</i> must wait\nassert False")
    page = html(run, full_scope(run), "en", heading=heading)
    file.write_text(page, encoding="utf-8")
    browser.open_fresh_tab()
    browser.open(file.as_uri())
    browser.until(IS_READY_JS)
    assert browser.evaluate("document.title") == "test_a"
    shown = browser.evaluate("document.getElementById('failure').innerText")
    assert shown == heading.failure


def is_visible_script(part: str, box: str) -> str:
    """Return a JavaScript expression: is the element visible within its container?"""
    return f"""(() => {{
      const box = document.querySelector("{box}").getBoundingClientRect();
      const part = document.querySelector("{part}")?.getBoundingClientRect();
      return Boolean(part) && box.top <= part.top && part.bottom <= box.bottom;
    }})()"""


CURRENT_IS_VISIBLE_JS = is_visible_script(".events [aria-current]", ".events")


def count(selector: str) -> str:
    return f"document.querySelectorAll({selector!r}).length"


def text_content_js(selector: str) -> str:
    return f"document.querySelector({selector!r}).textContent"


def caption(page: Page) -> str:
    return page.evaluate(text_content_js("#caption h2"))


def test_page_can_be_played_and_rewound_with_the_keyboard(page: Page) -> None:
    assert page.evaluate(POSITION_JS) > 250, "it opens at the end"
    page.press("Home")
    assert page.evaluate(POSITION_JS) == 0
    page.press("ArrowRight")
    assert caption(page) == wording("caption.started", node=1)
    page.press("ArrowRight")
    assert caption(page) == wording("caption.minority", nodes="n1")
    position = page.evaluate(POSITION_JS)
    page.press("ArrowLeft")
    assert page.evaluate(POSITION_JS) < position
    page.press("ArrowRight")
    assert page.evaluate(POSITION_JS) == position
    page.press("ArrowRight", modifiers=SHIFT)
    assert position < page.evaluate(POSITION_JS) < position + 4
    page.press("+")
    page.press(" ")
    page.until(f"{PLAYER_JS}.atEnd && !{PLAYER_JS}.playing")
    page.press("2")
    page.until("document.getElementById('view-diagram').scrollTop > 300")


def test_seeking_backwards_and_forwards_shows_the_same_scenes(page: Page) -> None:
    mismatches = page.evaluate(
        """(() => {
          const { player, stage } = quorumlab;
          const shown = (stop) => (player.seek(stop), stage.element.innerText);
          const stops = player.timeline.stops(1);
          const forwards = stops.map(shown);
          const back = stops.toReversed().map(shown).reverse();
          return forwards.filter((scene, i) => scene !== back[i]).length;
        })()"""
    )
    assert mismatches == 0


@pytest.mark.full
def test_log_view_shows_an_uncommitted_write_being_truncated(
    page: Page,
) -> None:
    page.press("3")
    page.until(count("#view-logs td"))
    page.press("Home")
    saw_entry_to_truncate = saw_truncated = False
    while not page.evaluate(f"{PLAYER_JS}.atEnd"):
        page.press("ArrowRight", modifiers=SHIFT)
        to_truncate_count = page.evaluate(count("td:nth-child(3)[data-status=doomed]"))
        saw_entry_to_truncate |= bool(to_truncate_count)
        saw_truncated |= (
            not to_truncate_count
            and page.evaluate(count("td:nth-child(3)[data-status=cut]")) > 0
        )
    assert saw_entry_to_truncate
    assert saw_truncated
    page.press("4")
    assert page.evaluate(count("#view-votes tbody tr")) == 3


def test_the_language_can_be_changed(page: Page) -> None:
    page.press("End")
    page.press("l")
    assert page.evaluate("document.documentElement.lang") == "zh-CN"
    verdict = page.evaluate(text_content_js("#verdict"))
    assert verdict == wording("page.verdict.story.false", "zh")


def test_captions_are_announced_and_controls_have_accessible_names(page: Page) -> None:
    controls = page.controls()
    assert len(controls) > 25
    assert [role for role, name in controls if not name.strip()] == []
    assert page.evaluate("document.getElementById('caption').ariaLive") == "polite"


def test_each_detail_level_shows_more_information(page: Page) -> None:
    page.evaluate(f"{PLAYER_JS}.seek(200)")
    for shown in ([], ["0x1"], ["0x1", ".py:"]):
        words = page.evaluate("document.body.innerText")
        assert [
            detail_marker for detail_marker in ("0x1", ".py:") if detail_marker in words
        ] == shown
        page.press("d")


def test_no_vote_is_drawn_to_a_server_that_is_down(page: Page) -> None:
    page.press("d")
    states = page.evaluate(
        """quorumlab.player.timeline.stops(2).flatMap((stop) => {
          quorumlab.player.seek(stop);
          return [...document.querySelectorAll(".vote, .message.election")].map(
            (vote) => quorumlab.player.scene.servers[vote.dataset.target].state);
        })"""
    )
    assert "LOOKING" in states
    assert "DOWN" not in states


@pytest.mark.parametrize("size", ["wide", "phone"])
def test_every_view_shows_five_servers(page: Page, tmp_path: Path, size: str) -> None:
    with Sandbox() as box:
        for line in ("up --nodes 5", 'do "create /x 1"', "kill leader"):
            box.run(line, mute=True)
        box.run(["export", "--format", "html", "-o", str(tmp_path / "five.html")])
    page.set_size(*VIEWPORT_SIZES[size], is_phone=size == "phone")
    page.open((tmp_path / "five.html").as_uri())
    page.until(f"{count('.server')} === 5 && {IS_READY_JS}")
    views = (
        ("diagram", "#lanes b", 6),  # the client has a lane too
        ("logs", "thead th", 6),
        ("votes", "thead th", 6),
    )
    for key, (name, columns, expected) in enumerate(views, start=2):
        page.press(str(key))
        page.until(f"{count(f'#view-{name} {columns}')} === {expected}")
        view = f"document.getElementById('view-{name}')"
        assert page.evaluate(f"{view}.scrollWidth <= {view}.clientWidth"), name


def test_url_fragment_opens_the_page_at_an_event(page: Page) -> None:
    page.evaluate("location.hash = '#seq=118'")
    page.until(f"{POSITION_JS} === 118")
    page.press("d")
    page.until(CURRENT_IS_VISIBLE_JS)
    page.press("2")
    page.until(is_visible_script("#cursor-line", "#view-diagram"))


def test_clicking_a_message_arrow_highlights_it(page: Page) -> None:
    page.press("2")
    page.until(count("#view-diagram .arrow.sync"))
    page.evaluate(
        "document.querySelector('#view-diagram .arrow.sync').dispatchEvent("
        "new MouseEvent('click', {bubbles: true}))"
    )
    assert page.evaluate(count(".arrow.here")) >= 1


@pytest.mark.parametrize("scheme", ["light", "dark"])
@pytest.mark.parametrize("name", VIEWPORT_SIZES)
def test_page_fits_the_window_in_screenshots(
    page: Page, name: str, scheme: str, tmp_path: Path
) -> None:
    width, _ = VIEWPORT_SIZES[name]
    page.set_size(*VIEWPORT_SIZES[name], is_phone=name == "phone")
    page.emulate_media(prefers_color_scheme=scheme, prefers_reduced_motion="reduce")
    page.until(f"innerWidth === {width}")
    page.evaluate("location.hash = '#seq=262'")
    page.until(f"{POSITION_JS} === 262")
    assert page.evaluate("document.documentElement.scrollWidth") <= width
    background = page.evaluate("getComputedStyle(document.body).backgroundColor")
    is_light = sum(map(int, re.findall(r"\d+", background)[:3])) > 3 * 128
    assert is_light == (scheme == "light")
    picture = screenshot_path(tmp_path, f"page-{name}-{scheme}.png")
    page.picture(picture)
    assert picture.stat().st_size > 20_000


@pytest.mark.chinese
def test_chinese_text_renders_and_fits_in_the_screenshot(
    page: Page, tmp_path: Path
) -> None:
    page.press("l")
    page.evaluate("location.hash = '#seq=262'")
    page.until(f"{POSITION_JS} === 262")
    glyph_count, character_count = page.evaluate(_COUNT_CHINESE_GLYPHS_JS)
    assert character_count > 60
    assert glyph_count == character_count, (
        "a letter no font has looks like every other such letter"
    )
    assert (
        page.evaluate(
            "[...document.querySelectorAll('button, #caption *')].filter("
            "(it) => it.scrollWidth > it.clientWidth + 1 && it.clientWidth).length"
        )
        == 0
    )
    picture = screenshot_path(tmp_path, "page-wide-light.zh.png")
    page.picture(picture)
    assert picture.stat().st_size > 20_000


# How many different letters the page has in Chinese, and how many shapes they have.
_COUNT_CHINESE_GLYPHS_JS = """(() => {
  const letters = [...new Set(document.body.innerText.match(/[\\u4e00-\\u9fff]/g))];
  const options = {willReadFrequently: true};
  const canvas = new OffscreenCanvas(40, 40).getContext("2d", options);
  canvas.font = `28px ${getComputedStyle(document.body).fontFamily}`;
  const shapes = new Set(letters.map((letter) => {
    canvas.clearRect(0, 0, 40, 40);
    canvas.fillText(letter, 4, 32);
    return canvas.getImageData(0, 0, 40, 40).data.join();
  }));
  return [shapes.size, letters.length];
})()"""


def screenshot_path(tmp_path: Path, name: str) -> Path:
    """Return where to save a screenshot; `--rewrite` replaces those in the manual."""
    in_manual = ROOT / "docs" / "pictures" / name
    return in_manual if is_rewriting() and in_manual.exists() else tmp_path / name


@pytest.mark.parametrize("sheet", ["pages/base.css", "stage/diagram.css"])
def test_text_has_enough_contrast_in_light_and_dark_themes(sheet: str) -> None:
    css = (STYLES_DIR / sheet).read_text(encoding="utf-8")
    root = r"(?::root|\.spacetime) \{([^}]*--paper[^}]*)\}"
    themes = [dict(_parse_colours(found)) for found in re.findall(root, css)]
    assert len(themes) == 2 + (sheet == "stage/diagram.css")
    text_colours = {
        "pages/base.css": ("ink", "soft"),
        "stage/diagram.css": ("ink", "soft", "sync"),
    }
    for theme in themes[:2]:
        for text_colour in text_colours[sheet]:
            for background in {"paper", "card", "mark"} & theme.keys():
                assert _contrast_ratio(theme[text_colour], theme[background]) >= 4.5, (
                    sheet,
                    text_colour,
                    background,
                )


def _parse_colours(block: str) -> list[tuple[str, str]]:
    return re.findall(r"--([a-z]+): (#[0-9a-f]{6})", block)


def _contrast_ratio(first: str, other: str) -> float:
    low, high = sorted((_luminance(first), _luminance(other)))
    return (high + 0.05) / (low + 0.05)


def _luminance(colour: str) -> float:
    parts = [int(colour[at : at + 2], 16) / 255 for at in (1, 3, 5)]
    linear_rgb = [
        p / 12.92 if p <= 0.04045 else ((p + 0.055) / 1.055) ** 2.4 for p in parts
    ]
    return 0.2126 * linear_rgb[0] + 0.7152 * linear_rgb[1] + 0.0722 * linear_rgb[2]


def test_server_elements_are_reused_when_seeking(page: Page) -> None:
    page.evaluate("void (window.cards = [...document.querySelectorAll('.server')])")
    page.press("Home")
    page.press("End")
    assert page.evaluate("cards.map((card) => card.isConnected)") == [True] * 3


def test_long_list_keeps_the_faults_and_counts_the_other_steps(page, tmp_path):
    file = tmp_path / "long.html"
    writes = " ".join(f"'create /n{number}'" for number in range(80))
    with Sandbox() as box:
        for line in ("up", "kill leader", f"do {writes}", f"export -o {file}"):
            assert box.run(line).code == 0
    page.open(file.as_uri())
    page.until(CURRENT_IS_VISIBLE_JS)
    assert page.evaluate(count(".events .skipped")) == 2  # before the kill, and after
    rows = "[...document.querySelectorAll('.events li')]"
    skipped = page.evaluate(f"{rows}.map((x) => x.matches('.skipped') && x.innerText)")
    steps = sum(int(text.split()[-1]) if text else 1 for text in skipped)
    assert steps == int(page.evaluate("document.querySelector('#seek').max"))
    page.evaluate("document.querySelector('[data-purpose=fault] button').click()")
    assert page.evaluate("quorumlab.player.scene.servers[2].state") == "DOWN"
