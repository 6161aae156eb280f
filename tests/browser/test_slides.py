"""The slides as one offline file: legible, discreet about answers, and printable."""

import base64
import re

import pytest

from labctl.base.shipped import SHIPPED
from labctl.classroom.exercises import library
from labctl.classroom.projector import show
from labctl.classroom.projector.deck import deck
from tests.browser.axe import axe_violations, load_axe
from tests.labctl.classroom.test_present import ONE_SHOT
from tools.harness.browser.firefox import Firefox
from tools.harness.browser.webkit import WebKit

pytestmark = pytest.mark.browser

# Visits every slide and histogram, and lists the text that is small or cut off.
FLAWS_JS = """quorumlab.slides.flatMap((slide, index) => [0, 1].flatMap((click) => {
  quorumlab.go(index, {counts: click > 0 && slide.kind === "ask" && slide.poll > ""});
  const parts = [...document.querySelectorAll("#main > .slide *")]
    .filter((part) => part.checkVisibility());
  const hasText = (part) => [...part.childNodes].some((node) => node.data?.trim());
  const small = parts.filter((part) =>
    hasText(part) && parseFloat(getComputedStyle(part).fontSize) < 28);
  const cut = parts.filter((part) =>
    part.matches("#words, #stage, #clients, #evidence") &&
    (part.scrollHeight > part.clientHeight + 1 ||
      part.scrollWidth > part.clientWidth + 1));
  return [...small, ...cut].map((x) => `${index + 1}: ${x.outerHTML.slice(0, 70)}`);
}))"""
# The slides of one kind on which the picture passes a verdict.
VERDICTS_JS = """quorumlab.slides.flatMap((slide, index) => {{
  quorumlab.go(index);
  const verdict = document.querySelector("#picture:not([hidden]) :is({selector})");
  return slide.kind === "{kind}" && slide.shot && verdict ? [index + 1] : [];
}})"""
VERDICTS = ".side[data-quorum], .missing, .late, [data-state=PAUSED][data-crown^=e]"
TITLE_JS = "document.querySelector('#words h2').textContent"


def open_slides(page, folder, name, invitation=None):
    file = folder / "slides.html"
    slides = show.prepare(name, "", None).slides
    html = deck(slides, "en", invitation)
    if invitation:  # a file has no server to ask
        html = html.replace("<header>", "<script>fetch = () => 0</script><header>", 1)
    file.write_text(html, encoding="utf-8")
    page.open("data:,")
    page.open(file.as_uri())
    page.until("window.quorumlab")
    return slides


def verdicts(page, kind, selector=VERDICTS):
    return page.evaluate(VERDICTS_JS.format(kind=kind, selector=selector))


@pytest.mark.full(in_system=["lesson", "paused-holder", "read-the-log"])
@pytest.mark.parametrize(
    "name",
    [
        "lesson",
        *(path.stem for path in library.files()),
        pytest.param(str(ONE_SHOT), id="one-shot"),
    ],
)
def test_slides_are_legible_and_questions_pass_no_verdict(browser, tmp_path, name):
    browser.set_size(1920, 1080)
    invitation = {"code": "data:,", "link": "192.168.100.100:8180"}
    open_slides(browser, tmp_path, name, invitation)
    for _ in ("en", "zh"):
        assert browser.evaluate(FLAWS_JS) == []
        browser.press("l")
    assert verdicts(browser, "ask") == []
    assert browser.console_errors == []


def test_the_checks_notice_small_text_and_a_verdict(browser, tmp_path):
    open_slides(browser, tmp_path, "split-brain-impossible")
    browser.evaluate("quorumlab.slides[0].shot.hides = []")
    assert verdicts(browser, "ask") == [1]
    browser.evaluate("document.querySelector('#say').style.fontSize = '27px'")
    assert browser.evaluate(FLAWS_JS)


def test_the_opening_shows_no_leader_and_no_crash_before_a_start(browser, tmp_path):
    open_slides(browser, tmp_path, "lesson")
    assert verdicts(browser, "answer", "[data-crown^=e], .follows")[0] == 12
    assert verdicts(browser, "ask", "[data-crown^=e], .follows")[0] == 25
    assert verdicts(browser, "ask", "[data-state=UNSTARTED]") == [11, 13]


def walk_through_lesson(page, folder):
    slides = open_slides(page, folder, "lesson")
    page.evaluate("quorumlab.go(10)")
    page.press("ArrowRight")  # the votes
    page.press(" ")
    question, answer = (slide.title[0] for slide in slides[10:12])
    playing_js = f"[quorumlab.player.playing, {TITLE_JS}]"
    assert page.evaluate(playing_js) == [True, question]
    page.until("!quorumlab.player.playing")
    assert page.evaluate(TITLE_JS) == answer
    page.press("r")
    page.press("PageDown")  # skips to the end of the playback, and no further
    assert page.evaluate(playing_js) == [False, answer]
    crowned_js = "document.querySelector('[data-crown=established]').dataset.key"
    assert page.evaluate(crowned_js) == "n2"
    assert page.evaluate(FLAWS_JS) == []
    assert page.console_errors == []


@pytest.mark.full(in_system=["no-preference"])
@pytest.mark.parametrize("motion", ["reduce", "no-preference"])
def test_a_click_plays_the_answer_without_a_network(browser, tmp_path, motion):
    browser.open_fresh_tab()
    browser.emulate_media(**{"prefers-reduced-motion": motion})
    walk_through_lesson(browser, tmp_path)
    assert [r for r in browser.requests if not r.startswith(("file:", "data:"))] == []


@pytest.mark.full
@pytest.mark.parametrize("engine", [Firefox, WebKit])
def test_the_lesson_works_in_other_browsers(engine, tmp_path):
    (tmp_path / "profile").mkdir()
    with engine(tmp_path / "profile") as page:
        page.set_size(1280, 720)
        walk_through_lesson(page, tmp_path)


@pytest.mark.full(in_system=["kill-leader-light"])
@pytest.mark.parametrize("scheme", ["light", "dark"])
@pytest.mark.parametrize(
    "name", ["kill-leader", "lesson", "herd-effect", "read-the-log"]
)
def test_axe_finds_nothing(browser, tmp_path, name, scheme):
    browser.open_fresh_tab()
    media = {"prefers-reduced-motion": "reduce", "prefers-color-scheme": scheme}
    browser.emulate_media(**media)
    slides = open_slides(browser, tmp_path, name)
    load_axe(browser)
    for index in range(len(slides)):
        browser.evaluate(f"quorumlab.go({index})")
        assert axe_violations(browser) == [], index + 1


def test_an_exercise_s_text_stays_text(browser, tmp_path):
    markup = "</script><img src=x onerror=alert(1)><!--DATA-->"
    source = (SHIPPED / "conf/exercises/even-numbers.yaml").read_text("utf-8")
    source = source.replace('en: "', f'en: "{markup}').replace("even-numbers", "ours")
    (tmp_path / "ours.yaml").write_text(source, "utf-8")
    browser.open_fresh_tab()
    slides = open_slides(browser, tmp_path, str(tmp_path / "ours.yaml"))
    for index in range(len(slides)):
        browser.evaluate(f"quorumlab.go({index})")
        assert markup in browser.evaluate("document.querySelector('#words').innerText")
        assert browser.evaluate("document.images.length") == 0
    assert browser.console_errors == []


@pytest.mark.full
def test_notes_follow_the_slides_in_their_own_window(browser, tmp_path):
    browser.open_fresh_tab()
    slides = open_slides(browser, tmp_path, "lesson")
    browser.press("n")
    browser.press("l")
    browser.press("End")
    notes = browser.evaluate("open('', 'notes').document.body.innerText")
    assert slides[-1].notes[0][1] in notes
    assert slides[-1].notes[0][1] not in browser.evaluate("document.body.innerText")
    browser.evaluate("open('', 'notes').document.body.id = 'old'")
    open_slides(browser, tmp_path, "lesson")
    assert browser.evaluate("open('', 'notes').document.body.id") == ""
    browser.press("n")
    notes = browser.evaluate("open('', 'notes').document.body.innerText")
    assert notes.startswith("1 / 41")
    browser.evaluate("open('', 'notes').close()")


@pytest.mark.full
def test_typed_hands_outlive_the_page_and_an_arrow_leaves_their_box(browser, tmp_path):
    browser.open_fresh_tab()
    open_slides(browser, tmp_path, "lesson")
    browser.evaluate("quorumlab.go(5, {counts: true})")
    browser.evaluate("document.querySelector('input').focus()")
    browser.press("7")
    browser.press("ArrowRight")
    assert browser.evaluate("document.querySelector('#place').innerText") == "7 / 41"
    open_slides(browser, tmp_path, "lesson")  # by its address, so without history
    browser.evaluate("quorumlab.go(5, {counts: true})")
    assert browser.evaluate("document.querySelector('.bars b').innerText") == "7"


def test_chinese_lines_break_between_words(browser, tmp_path):
    open_slides(browser, tmp_path, "lesson")
    browser.press("l")
    broken_js = """quorumlab.slides.flatMap((slide, index) => {
      quorumlab.go(index);
      const lines = [""];
      const walker = document.createTreeWalker(document.querySelector("#words"), 4);
      let bottom = 0;
      for (let node; (node = walker.nextNode()); ) {
        for (let at = 0; at < node.length; at++) {
          const range = new Range();
          range.setStart(node, at);
          range.setEnd(node, at + 1);
          const box = range.getBoundingClientRect();
          if (box.top + box.height / 2 > bottom) lines.push("");
          bottom = box.bottom;
          lines[lines.length - 1] += node.data[at];
        }
      }
      return lines.slice(1).map((line, at) => lines[at].slice(-1) + line[0]);
    })"""
    words = {"当选", "重叠", "成为", "编号", "一半", "投票", "排序", "写入", "宕机"}
    assert words & set(browser.evaluate(broken_js)) == set()


def test_an_answer_does_not_show_the_next_one(browser, tmp_path):
    open_slides(browser, tmp_path, "zombie-leader")
    assert verdicts(browser, "answer", "[data-state=PAUSED]") == [3, 4]
    assert verdicts(browser, "answer", "[data-state=PAUSED][data-crown^=e]") == []


def test_a_question_shows_the_expiry_that_it_is_about(browser, tmp_path):
    open_slides(browser, tmp_path, "paused-holder")
    for index in range(3):
        browser.evaluate(f"quorumlab.go({index})")
        assert browser.evaluate("!!document.querySelector('[data-lease=expired]')")
    browser.evaluate("quorumlab.go(1)")
    cards_js = "[...document.querySelectorAll('[data-card]')].map(x => x.dataset.card)"
    assert browser.evaluate(cards_js) == ["A", "B", "3"]  # the read that decides


@pytest.mark.full
def test_printing_shows_every_slide_with_its_picture_and_notes(browser, tmp_path):
    browser.open_fresh_tab()
    slides = open_slides(browser, tmp_path, "lesson")
    browser.evaluate("quorumlab.go(5)")
    browser.evaluate("""addEventListener("beforeprint", () => window.printed =
      [...document.querySelectorAll("#printout > div")].map((copy) => [
        copy.querySelector("h2").textContent,
        copy.querySelectorAll("#stage:not([hidden]) .server").length > 0,
        copy.querySelector("aside p").textContent,
      ]))""")
    pdf = base64.b64decode(browser.ask("Page.printToPDF")["data"])
    (tmp_path / "slides.pdf").write_bytes(pdf)
    assert browser.evaluate("printed") == [
        [slide.title[0], bool(slide.shot), slide.notes[0][0].replace("`", "")]
        for slide in slides
    ]
    assert len(slides) / 3 <= len(re.findall(rb"/Type /Page\b", pdf)) < len(slides)
    assert browser.evaluate(TITLE_JS) == slides[5].title[0]
    browser.ask("Emulation.setEmulatedMedia", media="print")
    # A printer would catch an animation at its invisible start.
    animations_js = """dispatchEvent(new Event("beforeprint")),
      document.querySelector("#printout").getAnimations({subtree: true}).length"""
    assert browser.evaluate(animations_js) == 0
