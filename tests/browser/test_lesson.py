"""The lesson from the teaching guide, run in a browser for a class of thirty.

`--rewrite` prints the course's handouts again.
"""

import base64
import json
import re
from urllib.parse import urlencode
from urllib.request import ProxyHandler, build_opener

import pytest

from tests.browser.axe import axe_violations, load_axe
from tests.labctl.classroom.handing_in import hand_in, solved
from tests.support.goldens import is_rewriting
from tests.support.messages import says, wording
from tools.harness.browser.chromium import Page
from tools.harness.labs import ROOT

pytestmark = pytest.mark.browser

TEACHING_DIR = ROOT / "docs" / "teaching"
VISIBLE_SLIDE_JS = "document.querySelector('section:not([hidden])')"
VOTE_COUNTS_JS = (
    f"[...{VISIBLE_SLIDE_JS}.querySelectorAll('em')].map(e => e.textContent).join()"
)
# Loopback counts as unreachable for phones; spelt like this, it gets its QR code.
HOST = "127.1"


@pytest.fixture
def links(cli):
    port = str(cli.base_port)
    with cli.popen("ex", "present", "lesson", "--host", HOST, "--port", port) as server:
        try:
            yield re.findall(r"http\S+", "".join(next(server.stdout) for _ in range(3)))
        finally:
            server.terminate()


def post_form(link, **form):
    with build_opener(ProxyHandler({})).open(link, urlencode(form).encode()) as reply:
        return json.load(reply)


def test_slides_count_phone_votes_and_raised_hands_before_the_answer(
    browser, links, tmp_path
):
    projector_link, link = links
    browser.open_fresh_tab()
    browser.set_size(1280, 720)
    browser.open(projector_link)
    browser.press("ArrowRight")
    with Page(tmp_path / "phone") as phone:
        phone.set_size(390, 700, is_phone=True)
        phone.open(link)
        phone.until("$('choices').children.length === 3")
        phone.evaluate("$('choices').children[1].click()")
        phone.until("!$('counted').hidden")
        phone.picture(tmp_path / "phone.png")
        assert phone.console_errors == []
    for number in [*range(29), 0]:  # one taps twice
        post_form(link, phone=number, poll="copies", answer=1 + number % 3)
    assert post_form(link, phone=0, poll="copies", answer="<7>")["refusal"].startswith(
        "&lt;7"
    )
    browser.until("$('total').textContent === '30'")
    browser.picture(tmp_path / "ask.png")
    browser.press("ArrowRight")
    browser.evaluate("refresh()")
    late_vote = post_form(link, phone="late", poll="copies", answer=2)
    assert says(late_vote["refusal"], "slides.phone.closed")
    for row, key in enumerate("4x"):
        browser.evaluate(f"{VISIBLE_SLIDE_JS}.querySelectorAll('input')[{row}].focus()")
        browser.press(key)
    assert browser.evaluate(VOTE_COUNTS_JS) == "14,11,9"
    complaint = browser.evaluate("$('wrong').innerText")
    assert complaint.startswith(f"x {wording('slides.no-count')}")
    assert "✓" not in browser.evaluate("document.body.innerText")
    browser.picture(tmp_path / "count.png")
    browser.press("PageDown")
    assert "✓ 2" in browser.evaluate("document.body.innerText")
    load_axe(browser)
    assert axe_violations(browser) == []
    browser.ask("Runtime.evaluate", expression="$('notes').click()", userGesture=True)
    assert says(browser.evaluate("notes.document.body.innerText"), "lesson.copies.note")
    assert browser.console_errors == []


@pytest.mark.slow
def test_thirty_submissions_are_graded_into_an_html_class_report(cli, tmp_path):
    for number in range(30):
        wrong_answer = ("newer", "next", "3") if number % 3 else ("", "", "")
        name = f"student-{number}"
        hand_in(
            tmp_path, "kill-leader", name, solved("kill-leader", name, wrong_answer)
        )
    page = cli.ok("grade", str(tmp_path), "--format", "html")
    assert re.findall(r"</span> (\d+)</td>", page) == ["30", "20", "10"]


@pytest.mark.slow
def test_slides_fit_the_screen_in_a_large_font(browser, cli, tmp_path):
    file = tmp_path / "slides.html"
    cli.ok("ex", "present", "lesson", "-o", str(file))
    browser.open_fresh_tab()
    for size in ((1280, 720), (1024, 768)):
        browser.set_size(*size)
        browser.open(file.as_uri())
        for _ in ("en", "zh"):
            browser.press("l")
            font_sizes_js = (
                "slides.map((s, n) => (go(n), parseInt(s.children[1].style.fontSize)))"
            )
            assert min(browser.evaluate(font_sizes_js)) >= 80
    assert [r for r in browser.requests if not r.startswith(("file:", "data:"))] == []


@pytest.mark.parametrize("name", ["handout", "handout.zh"])
def test_the_handout_is_one_page(browser, name):
    browser.open_fresh_tab()
    browser.open((TEACHING_DIR / f"{name}.html").as_uri())
    pdf = base64.b64decode(
        browser.ask("Page.printToPDF", preferCSSPageSize=True)["data"]
    )
    if is_rewriting():
        (TEACHING_DIR / f"{name}.pdf").write_bytes(pdf)
    for printed in (pdf, (TEACHING_DIR / f"{name}.pdf").read_bytes()):
        assert len(re.findall(rb"/Type /Page\b", printed)) == 1
