"""The live page follows the student's own clients, and crashes and starts programs."""

import json
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from kazoo.client import KazooClient

from tests.browser.test_live import wait_for_message
from tools.harness.browser.chromium import Page
from tools.harness.browser.live import live_server
from tools.harness.browser.site import CLICK_POINT_JS
from tools.harness.labs import Cli

pytestmark = [pytest.mark.browser, pytest.mark.e2e, pytest.mark.slow]

VIEW_JS = "document.getElementById('view').value"
TITLE_LINES_JS = """(({clientHeight}, {lineHeight}) =>
  Math.round(clientHeight / parseFloat(lineHeight)))(
  document.querySelector('h1'), getComputedStyle(document.querySelector('h1')))"""
PROGRAM = """
import os, sys, time
from kazoo.client import KazooClient

KazooClient(sys.argv[1], timeout=4).start()
print("path:", os.environ.get("PYTHONPATH"))
time.sleep(600)
"""


@pytest.fixture
def page(browser: Page, cli: Cli) -> Iterator[Page]:
    cli.up()
    with live_server(cli) as web:
        browser.open_fresh_tab()
        browser.set_size(1440, 900)
        browser.open(web.link)
        browser.until("document.body.dataset.status === 'on'")
        yield browser


def click(page: Page, selector: str) -> None:
    page.until(f"Boolean(document.querySelector({json.dumps(selector)}))")
    page.click_at(*page.evaluate(f"({CLICK_POINT_JS})({json.dumps(selector)}, 0)"))


def await_card(page: Page, condition_js: str) -> None:
    """Wait until a card meets the condition, and skip the animation."""
    cards_js = "quorumlab.player.timeline.latest.clients.clients"
    page.until(f"{cards_js}.some((card) => {condition_js})")
    page.evaluate("quorumlab.player.end()")


@pytest.mark.full(in_system=["unchosen"])
@pytest.mark.parametrize(
    ("keys", "view"), [("", "clients-0"), ("3", "logs")], ids=["unchosen", "chosen"]
)
def test_outside_client_brings_up_its_picture_unless_a_view_was_chosen(
    page: Page, cli: Cli, keys: str, view: str
) -> None:
    cli.ok("do", "create /a 1")
    await_card(page, "card.lastCall")
    assert page.evaluate(VIEW_JS) == "servers-0"
    for key in keys:
        page.press(key)
    client = KazooClient(f"127.0.0.1:{cli.base_port}")
    client.start(60)
    try:
        client.create("/own", ephemeral=True)
        await_card(page, "card.isOutside && card.lastCall")
        assert page.evaluate(VIEW_JS) == view
    finally:
        client.stop()
        client.close()
    if not keys:
        await_card(page, "card.isOutside && card.link === 'closed'")
        wait_for_message(page, "#caption h2", "caption.clients.closed")
        key = "caption.clients.expired.ephemerals"
        wait_for_message(page, "#caption p", key, paths=("/own",))


def test_buttons_crash_and_start_a_program(page: Page, cli: Cli, tmp_path: Path):
    (tmp_path / "program.py").write_text(PROGRAM)
    cli.ok("run", "A", "--", sys.executable, str(tmp_path / "program.py"), "{connect}")
    await_card(page, "card.program?.lastLine")
    wait_for_message(page, "[data-move=kill-leader]", "page.do.kill-server", sid=2)
    click(page, "#session-A")
    click(page, "[data-move=kill-client]")
    await_card(page, "card.program?.end === 'killed' && card.lease.state === 'ended'")
    click(page, "#session-A")
    click(page, "[data-move=start-client]")
    await_card(page, "card.handle?.kill && card.program.lastLine")
    line = page.evaluate("document.querySelector('[data-card=A] .output').innerText")
    assert line == f"› path: {cli.environment['PYTHONPATH']}"


@pytest.mark.full
def test_empty_or_invalid_request_gets_advice(page: Page) -> None:
    for typed, key in ((" ", "line.empty"), ("-x", "invalid")):
        page.evaluate(f"document.querySelector('#controls input').value = {typed!r}")
        click(page, "#controls form button")
        wait_for_message(page, "#output", f"page.hands.{key}")


@pytest.mark.full
def test_expired_link_gets_advice_below_a_title_of_one_line(browser: Page, cli: Cli):
    cli.up()
    with live_server(cli, "--lang", "zh") as web:
        browser.open_fresh_tab()
        browser.set_size(360, 700, is_phone=True)
        browser.open(web.link)
        browser.until("document.body.dataset.status === 'on'")
        assert browser.evaluate(TITLE_LINES_JS) == 1
    cli.ok("down", "--yes")
    cli.up()
    with live_server(cli):
        wait_for_message(browser, "#status", "page.link.expired", "zh")
        assert browser.evaluate(TITLE_LINES_JS) == 1
