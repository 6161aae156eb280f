"""The lesson from the teaching guide, run in a browser for a class of thirty.

`--rewrite` prints the course's handouts again.
"""

import base64
import json
import re
import socket
from contextlib import contextmanager
from urllib.parse import urlencode
from urllib.request import ProxyHandler, build_opener

import pytest

from labctl.base.errors import ENVIRONMENT
from tests.browser.axe import axe_violations, load_axe
from tests.labctl.classroom.handing_in import hand_in, solved
from tests.support.goldens import is_rewriting
from tests.support.messages import says
from tools.harness.browser.chromium import Page
from tools.harness.labs import ROOT
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.browser

TEACHING_DIR = ROOT / "docs" / "teaching"
VOTE_COUNTS_JS = """[...document.querySelectorAll('.bars :not([hidden]) b')]
  .map(e => e.innerText).join()"""
TALLY_JS = "document.querySelector('#tally').innerText"
# Loopback counts as unreachable for phones; spelt like this, it gets its QR code.
HOST = "127.1"


@contextmanager
def presenting(cli, *options):
    """Serve the lesson, and yield the links for the projector and for phones."""
    port = str(cli.base_port)
    args = ("ex", "present", "lesson", "--host", HOST, "--port", port, *options)
    with cli.popen(*args) as server:
        try:
            yield re.findall(r"http\S+", "".join(next(server.stdout) for _ in range(3)))
        finally:
            server.terminate()


@pytest.fixture
def links(cli):
    with presenting(cli) as printed:
        yield printed


def post_form(link, **form):
    with build_opener(ProxyHandler({})).open(link, urlencode(form).encode()) as reply:
        return json.load(reply)


def vote_by_phone(link, folder):
    with Page(folder / "phone") as phone:
        phone.set_size(390, 700, is_phone=True)
        phone.open(link)
        phone.until("$('choices').children.length === 3")
        phone.evaluate("$('choices').children[1].click()")
        phone.until("!$('counted').hidden")
        phone.picture(folder / "phone.png")
        assert phone.console_errors == []


@pytest.mark.full
def test_slides_count_phone_votes_and_raised_hands_before_the_answer(
    browser, links, tmp_path
):
    projector_link, link = links
    browser.open_fresh_tab()
    browser.set_size(1280, 720)
    browser.emulate_media(**{"prefers-reduced-motion": "reduce"})  # axe sees no fading
    browser.open(f"{projector_link}#6")
    browser.until("document.querySelector('#join img')?.naturalWidth")
    vote_by_phone(link, tmp_path)
    for number in [*range(29), 0]:  # one taps twice
        post_form(link, phone=number, poll="copies", answer=1 + number % 3)
    assert post_form(link, phone=0, poll="copies", answer="<7>")["refusal"].startswith(
        "&lt;7"
    )
    browser.until(f"{TALLY_JS}.includes('30')")
    browser.picture(tmp_path / "ask.png")
    load_axe(browser)
    assert axe_violations(browser) == []
    browser.press("ArrowRight")
    wait_for(lambda: not post_form(link, phone="late")["poll"], "the poll to close")
    late_vote = post_form(link, phone="late", poll="copies", answer=2)
    assert says(late_vote["refusal"], "slides.phone.closed")
    for row, key in enumerate("4x"):
        browser.evaluate(f"document.querySelectorAll('input')[{row}].focus()")
        browser.press(key)
    browser.until("history.state.isCounting")
    browser.reload()
    browser.until(f"{VOTE_COUNTS_JS} === '14,11,9'")
    assert says(browser.evaluate(TALLY_JS), "page.slides.no-count", typed="x")
    assert browser.evaluate("document.querySelector('#words .tick')") is None
    browser.picture(tmp_path / "count.png")
    load_axe(browser)
    assert axe_violations(browser) == []
    browser.press("PageDown")
    browser.until("document.querySelector('#words .tick') !== null")
    assert says(browser.evaluate(TALLY_JS), "page.slides.right", right=11, total=34)
    browser.press("ArrowLeft")  # the answer is known, so the poll stays closed
    assert browser.evaluate(VOTE_COUNTS_JS) == "14,11,9"
    browser.press("ArrowLeft")
    wait_for(lambda: post_form(link, phone="late")["poll"], "the poll to open")
    assert browser.console_errors == []


@pytest.mark.full
def test_votes_and_hands_survive_a_second_window_a_failed_start_and_a_restart(
    browser, cli, tmp_path
):
    with presenting(cli) as (projector_link, link), Page(tmp_path / "second") as second:
        browser.open_fresh_tab()
        browser.open(f"{projector_link}#6")
        wait_for(lambda: post_form(link, phone="a")["poll"], "the poll to open")
        second.open(f"{projector_link}#3")
        requests_js = "performance.getEntriesByType('resource').length"
        for count in range(1, 6):
            second.until(f"{requests_js} >= {count}")
            assert not post_form(link, phone="a", poll="copies", answer=2)["refusal"]
        second.evaluate("quorumlab.go(5, {counts: true})")
        second.evaluate("document.querySelector('input').focus()")
        second.press("7")
        browser.press("ArrowRight")
        browser.until(f"{VOTE_COUNTS_JS} === '7,1,0'")
        again = ("ex", "present", "lesson", "--web", "--again", "--port")
        refusal = cli.run(*again, str(cli.base_port + 1))
        assert says(refusal.stderr, "slides.running")
    with socket.create_server(("127.0.0.1", cli.base_port)):
        assert cli.run(*again, str(cli.base_port)).returncode == ENVIRONMENT
    with presenting(cli) as (projector_link, _):
        browser.open_fresh_tab()
        browser.open(f"{projector_link}#6")
        browser.press("ArrowRight")
        browser.until(f"{VOTE_COUNTS_JS} === '7,1,0'")
        assert browser.evaluate("document.querySelector('input').value") == "7"
        browser.open_fresh_tab()
    browser.console_errors.clear()  # the requests while labctl was not running


@pytest.mark.full
def test_hands_that_are_typed_while_labctl_is_stopped_are_kept(browser, cli):
    with presenting(cli) as (projector_link, _):
        browser.open_fresh_tab()
        browser.open(f"{projector_link}#6")
    browser.until(f"!/\\d/.test({TALLY_JS})")
    assert says(browser.evaluate(TALLY_JS), "page.slides.offline")
    browser.press("ArrowRight")
    browser.evaluate("document.querySelector('input').focus()")
    browser.press("7")
    browser.reopen()  # the tab is closed, too
    with presenting(cli) as (projector_link, _):
        browser.open(f"{projector_link}#6")
        browser.press("ArrowRight")
        browser.until(f"{VOTE_COUNTS_JS} === '7,0,0'")
        wait_for(
            lambda: post_form(projector_link, poll="copies")["hands"] == {"1": "7"},
            "labctl to get the hands",
        )
    before = browser.evaluate(TALLY_JS)
    with presenting(cli, "--again"):
        browser.until(f"{TALLY_JS} !== {json.dumps(before)}")
        assert says(browser.evaluate(TALLY_JS), "page.slides.expired")
        browser.open_fresh_tab()
    browser.console_errors.clear()  # the requests while labctl was not running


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
