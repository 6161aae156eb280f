"""The live page of a real lab: display, rewinding, reconnecting and controls."""

import json
import os
import re
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

from labctl.base.i18n.text import LANGUAGES
from tests.browser.axe import axe_violations, load_axe
from tests.browser.test_exported_page import (
    CURRENT_IS_VISIBLE_JS,
    caption,
    screenshot_path,
    text_content_js,
)
from tests.e2e.test_labctl_node_faults import stepped_client
from tests.support.messages import says, wording
from tests.vectors.client import CREATE, create
from tools.harness.browser.chromium import Page, missing_chinese_font
from tools.harness.browser.live import LiveServer, live_server
from tools.harness.labs import Cli
from tools.harness.waiting import wait_for

pytestmark = [
    pytest.mark.browser,
    pytest.mark.e2e,
    pytest.mark.slow,
]
TIMELINE_JS = "quorumlab.player.timeline"
HELD_MESSAGES_JS = "quorumlab.stage.stepping.messages"
IS_CONNECTED_JS = f"document.body.dataset.status === 'on' && {TIMELINE_JS}.last > 20"
CRASH_BUTTON_JS = """(({x, y}) => [Math.round(x) + 20, Math.round(y) + 20])(
  document.querySelector('[data-move=kill-leader]').getBoundingClientRect())"""
# The ring is drawn again by a ResizeObserver, which runs at the end of a frame.
AFTER_REDRAW_JS = (
    "new Promise(requestAnimationFrame).then(() => new Promise(requestAnimationFrame))"
)


@pytest.fixture
def cli(cli: Cli) -> Cli:
    cli.up()
    return cli


@pytest.fixture
def web(cli: Cli) -> Iterator[LiveServer]:
    with live_server(cli) as found:
        yield found


@pytest.fixture
def page(browser: Page, web: LiveServer) -> Iterator[Page]:
    watch(browser, web)
    yield browser
    assert browser.console_errors == []
    assert [r for r in browser.requests if not r.startswith((web.root, "data:"))] == []


def watch(browser: Page, web: LiveServer) -> None:
    browser.open_fresh_tab()
    browser.set_size(1440, 900)
    browser.open(web.link)
    browser.until(IS_CONNECTED_JS)
    for key in "+d":  # fast, with messages
        browser.press(key)


def point(page: Page, key: str) -> None:
    """Select a server or a link of the picture."""
    page.evaluate(f"document.querySelector('#picture [data-key={key}]').click()")


def click(page: Page, key: str, command: str) -> None:
    """Select a server or a link, then click the button for this command."""
    point(page, key)
    shows_command_js = (
        f"(it) => it.querySelector('code').textContent === {json.dumps(command)}"
    )
    page.evaluate(
        f"[...document.querySelectorAll('.move')].find({shows_command_js}).click()"
    )


def is_narrated_js(words: str) -> str:
    """Return a JavaScript expression that is true once this text is narrated."""
    return f"{TIMELINE_JS}.entries.some((it) => it.line?.what[0].includes('{words}'))"


def wait_for_message(
    page: Page, selector: str, key: str, lang: str = "en", **params: object
) -> None:
    text_js = f"document.querySelector({selector!r})?.innerText ?? ''"
    wait_for(lambda: says(page.evaluate(text_js), key, lang, **params), key)


def wait_for_command_output(page: Page) -> str:
    page.until("!document.getElementById('output').textContent.endsWith('…')")
    output: str = page.evaluate("document.getElementById('output').textContent")
    return output


def test_clicking_kill_on_the_leader_shows_the_new_leader(page: Page, cli: Cli) -> None:
    click(page, "n2", "kill 2")
    page.until(f"{TIMELINE_JS}.latest.leader === 3")
    page.until("document.querySelector('.server[data-key=n2]').dataset.state==='DOWN'")
    verdict = wording("page.verdict.protocol.true", have=2, voters=3, leader=3)
    page.until(f"{text_content_js('#verdict')} === {json.dumps(verdict)}")
    assert wait_for_command_output(page).splitlines()[1:] == ["✓"], "no narration"
    click(page, "n2", "start 2")
    page.until("quorumlab.player.timeline.latest.servers[2].serving")
    assert wait_for_command_output(page).splitlines()[1:] == ["✓"]
    page.evaluate("void quorumlab.run(['kill', '9'])")
    error = wait_for_command_output(page).partition("✗")[2]
    assert says(error, "target.unknown-id", term=9)
    replay = cli.ok("replay", "latest", "--speed", "0")
    assert "$ labctl kill 2" in replay
    assert "$ labctl start 2" in replay


LATE_STREAM_JS = """window.EventSource = class extends EventSource {
  constructor(url) {
    super(url);
    const { now } = Date;
    Date.now = () => now() + 1_800_000;
  }
}"""
MISPLACED_TIMERS_JS = """(() => {
  const boxes = (css) =>
    [...document.querySelectorAll(css)].map((e) => e.getBoundingClientRect());
  const overlap = (a, b) =>
    a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
  const [picture] = boxes("#picture");
  const isMisplaced = (timer) =>
    timer.bottom > picture.bottom || boxes(".block").some((b) => overlap(timer, b));
  return boxes("#timers .silence").filter(isMisplaced).length;
})()"""


@pytest.mark.parametrize("size", [(1366, 650), (390, 844)], ids=str)
def test_timer_runs_while_the_followers_wait_for_a_silent_leader(
    browser: Page, cli: Cli, tmp_path: Path, size: tuple[int, int]
) -> None:
    cli.ok("down", "--yes")
    cli.up("--patient", "--nodes", "5")
    cli.ok("do", "create /a 1")
    with live_server(cli) as web:
        browser.open_fresh_tab()
        browser.set_size(*size)
        # The page's own data may be old when it arrives. Here the reader's clock jumps
        # instead, between the page and its stream.
        browser.ask("Page.addScriptToEvaluateOnNewDocument", source=LATE_STREAM_JS)
        browser.open(web.link)
        browser.until(IS_CONNECTED_JS)
        leader = cli.status()["leader"]
        os.kill(cli.status()["nodes"][leader - 1]["pid"], signal.SIGSTOP)
        seconds_js = f"parseInt({text_content_js('#timers')})"
        browser.until(f"{seconds_js} <= 3600")
        assert browser.evaluate(seconds_js) > 1800
        browser.until(f"{seconds_js} < {browser.evaluate(seconds_js)}")
        wait_for_message(browser, "#verdict", "waiting.SilentLeader", leader=leader)
        seen(browser, tmp_path, f"silence-{size[0]}")
        assert browser.evaluate(MISPLACED_TIMERS_JS) == 0
        browser.evaluate(
            "[...document.querySelectorAll('button')]"
            f".find((b) => b.textContent.includes('resume {leader}')).click()"
        )
        browser.until(f"{text_content_js('#timers')} === ''")
        browser.evaluate("document.querySelector('#language').click()")
        wait_for_message(browser, "h1", "page.title.live", "zh")
        assert browser.evaluate("document.querySelector('h1').offsetHeight") < 30
        assert browser.console_errors == []


def test_live_page_plays_new_events_up_to_the_latest(page: Page) -> None:
    for key in "-dd":  # as it opens
        page.press(key)
    click(page, "n2", "kill 2")
    page.until("quorumlab.player.scene.leader === 3 && !quorumlab.player.playing")
    assert caption(page) == wording("caption.ready", node=3, epoch=2)
    wait_for_command_output(page)


@pytest.mark.parametrize("lang", LANGUAGES)
def test_live_page_fits_three_window_sizes_in_screenshots(
    page: Page, cli: Cli, tmp_path: Path, lang: str
) -> None:
    if lang == "zh":
        if reason := missing_chinese_font():
            pytest.skip(reason)
        page.press("l")
    for key in "-dd":  # as it opens
        page.press(key)
    suffix = "" if lang == "en" else f".{lang}"
    cli.ok("do", f"create /{lang} 1")
    page.until(is_narrated_js(f"/{lang}"))
    page.press("End")
    page.emulate_media(prefers_reduced_motion="reduce")  # else a disk is seen half full
    for width, height in ((1440, 900), (1024, 768), (390, 844)):
        page.set_size(width, height, is_phone=width == 390)
        page.until(f"innerWidth === {width}")
        page.evaluate(AFTER_REDRAW_JS)
        assert page.evaluate("document.documentElement.scrollWidth") <= width
        small = page.evaluate(SMALL_CONTROLS_JS)
        assert small == [], "a finger needs 44 pixels"
        # The ring and its legend need no scrolling, once they have the new size.
        ring_view_js = "document.getElementById('view-ring')"
        page.until(f"{ring_view_js}.scrollHeight - {ring_view_js}.clientHeight <= 1")
        if width > 390:
            page.until(CURRENT_IS_VISIBLE_JS)
        seen(page, tmp_path, f"live-{width}{suffix}")
    page.set_size(1440, 900)
    page.until("innerWidth === 1440")
    point(page, "n2")
    seen(page, tmp_path, f"live-choices{suffix}")


def seen(page: Page, tmp_path: Path, name: str) -> None:
    picture = screenshot_path(tmp_path, f"{name}.png")
    page.picture(picture)
    assert picture.stat().st_size > 20_000


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_axe_finds_no_axe_violations_on_the_live_page(page: Page, scheme: str) -> None:
    page.emulate_media(prefers_color_scheme=scheme, prefers_reduced_motion="reduce")
    load_axe(page)
    for _ in ("en", "zh"):
        assert axe_violations(page) == []
        point(page, "n1")
        assert axe_violations(page) == [], "with a server's choices open"
        page.evaluate("quorumlab.stage.select(null)")
        page.press("l")


# What can be pressed and is smaller than a finger.
SMALL_CONTROLS_JS = """[...document.querySelectorAll('button, select')]
  .filter((it) => it.offsetParent || it.ownerSVGElement)
  .filter((it) => { const { width, height } = it.getBoundingClientRect();
    return width && (width < 43.5 || height < 43.5); })
  .map((it) => it.id || it.textContent)"""


def test_exercise_can_be_completed_on_the_live_page(browser: Page, cli: Cli) -> None:
    cli.ok("down", "--yes")
    cli.ok("ex", "start", "kill-leader")
    cli.up()
    cli.ok("do", "create /early 1")  # with an empty log, n3 would get no DIFF
    # The step takes for granted that n3 leads, which needs equal logs.
    wait_for(lambda: len({n["zxid"] for n in cli.status()["nodes"]}) == 1, "equal logs")
    cli.ok("kill", "leader")
    assert cli.status()["leader"] == 3
    cli.ok("ex", "next", "--skip")
    with live_server(cli) as web:
        watch(browser, web)
        browser.evaluate("document.querySelector('#exercise summary').click()")
        wait_for_message(browser, "#output", "ex.head.step", number=2, steps=2)
        (path,) = re.findall(r"create (/\w+-2)", wait_for_command_output(browser))
        browser.evaluate(
            "{ const form = document.querySelector('#exercise form');"
            "form.querySelector('input').value = 'n1'; form.requestSubmit(); }"
        )
        assert says(wait_for_command_output(browser), "ex.locked", said="n1")
        for line in ("start 2", "kill 3"):
            assert run(browser, *line.split()).endswith("✓")
        output = run(browser, "do", "--node", "1", f"create {path} 1")
        assert says(output, "data.done.create", made=path)
        for line in ("kill 2", "kill 1", "start 1", "start 3"):
            assert run(browser, *line.split()).endswith("✓")
        assert "Who leads then?" in run(browser, "ex", "check")
        assert browser.console_errors == []
        marks = wait_for_command_output(browser)
        has_all_points = "2/2" in marks and "1/1" in marks
        assert has_all_points, marks + cli.ok("replay", "--speed", "0")


def test_command_runs_once_when_its_request_or_its_answer_is_lost(page: Page) -> None:
    for path, delivery in (("/request", ""), ("/answer", "await real(...args);")):
        page.evaluate(
            "{ const real = fetch; window.fetch = async (...args) => {"
            "if (args[0] !== 'do') return real(...args);"
            f"window.fetch = real; {delivery} throw new TypeError(); }}; }}"
        )
        output = run(page, "do", "--node", "1", f"create {path} 1")
        assert says(output, "data.done.create", made=path)
    assert "NODE_EXISTS" in run(page, "do", "--node", "1", "create /answer 1")


def run(page: Page, *words: str) -> str:
    """Run a command as the page's buttons do, and return its output."""
    page.evaluate(f"quorumlab.run({json.dumps(words)})")
    return wait_for_command_output(page)


def test_user_can_rewind_while_the_lab_runs_and_return_to_live(
    page: Page, cli: Cli
) -> None:
    page.press("Home")
    assert page.evaluate("document.getElementById('past').checkVisibility()")
    position = page.evaluate(f"{TIMELINE_JS}.last")
    cli.ok("do", "create /back 1")
    page.until(f"{TIMELINE_JS}.last > {position}")
    assert page.evaluate("quorumlab.player.position") == 0
    page.press("End")
    assert page.evaluate("document.getElementById('past').hidden")
    page.press("3")
    page.until("document.querySelectorAll('[data-status=committed]').length > 2")
    page.press("2")
    page.until("document.querySelectorAll('#view-diagram .arrow.broadcast').length")
    page.press("1")


def test_switching_views_during_loading_does_not_break_either_view(
    page: Page, cli: Cli
) -> None:
    cli.ok("do", "create /logged 1")
    page.until(is_narrated_js("/logged"))
    page.evaluate("['logs', 'diagram'].forEach((it) => quorumlab.stage.openView(it))")
    page.until("document.querySelectorAll('#view-diagram .arrow').length")
    page.until("quorumlab.stage.logRows.length")


def test_old_events_are_dropped_and_reloaded_on_demand(page: Page, cli: Cli) -> None:
    page.evaluate("void (quorumlab.limits.entries = 40)")
    cli.ok("do", "create /much 1")
    page.until(f"{TIMELINE_JS}.first > 0 && {TIMELINE_JS}.entries.length <= 40")
    page.until("!document.getElementById('earlier').hidden")
    page.evaluate("void (quorumlab.limits.entries = Infinity)")  # events may still come
    kept = page.evaluate(f"{TIMELINE_JS}.entries.length")
    page.press("Home")
    page.evaluate("document.getElementById('earlier').click()")
    page.until(f"{TIMELINE_JS}.first === 0")
    assert page.evaluate(f"{TIMELINE_JS}.entries.length") > kept
    assert page.evaluate("quorumlab.player.timeline.latest.quorum")


def test_page_reconnects_after_the_web_server_restarts(browser: Page, cli: Cli) -> None:
    with live_server(cli) as web:
        watch(browser, web)
    browser.until("document.body.dataset.status === 'lost'")
    cli.ok("do", "create /away 1")
    with live_server(cli):
        browser.until(IS_CONNECTED_JS)
        browser.until(is_narrated_js("/away"))
        cli.ok("do", "create /again 1")
        browser.until(is_narrated_js("/again"))
    unexpected_errors = [c for c in browser.console_errors if "ERR_CONNECTION" not in c]
    unexpected_errors = [
        c for c in unexpected_errors if "ERR_INCOMPLETE_CHUNKED" not in c
    ]
    assert unexpected_errors == []


def test_link_can_be_cut_and_healed_by_clicking(page: Page) -> None:
    click(page, "l1-3", "cut 1-3")
    page.until("quorumlab.player.timeline.latest.faults.length === 1")
    page.until("document.querySelectorAll('.link.fault.cut').length === 1")
    wait_for_command_output(page)
    fault_id = page.evaluate("quorumlab.player.timeline.latest.faults[0].id")
    click(page, "l1-3", f"heal {fault_id}")
    page.until("quorumlab.player.timeline.latest.faults.length === 0")
    wait_for_command_output(page)


def test_held_messages_can_be_delivered_by_clicking(page: Page, cli: Cli) -> None:
    page.evaluate("void quorumlab.run(['step', '0'])")
    wait_for_command_output(page)
    with stepped_client(cli, 2) as client:
        client.ask("create", CREATE, create("/stepped", b""), wait=False)
        page.until(
            f"{HELD_MESSAGES_JS}.filter((m) => m.type === 'PROPOSAL').length === 2"
        )
        page.until("document.querySelectorAll('[data-move=deliver]').length")
        page.press("n")
        assert "PROPOSAL" in wait_for_command_output(page)
        page.until(f"{HELD_MESSAGES_JS}.some((m) => m.type === 'ACK')")
        page.evaluate("document.querySelector('[data-move=deliver]').click()")
        wait_for_command_output(page)
        page.evaluate("void quorumlab.run(['go'])")
        wait_for_command_output(page)
        page.until("!document.querySelector('[data-move=go]')")
        assert b"/stepped" in client.read_reply("create")


def test_client_command_is_sent_to_the_selected_server(page: Page) -> None:
    page.evaluate("document.querySelector('#controls select').value = '3'")
    page.evaluate("document.querySelector('#controls input').value = 'create /typed 7'")
    page.evaluate("document.querySelector('#controls form').requestSubmit()")
    assert "/typed" in wait_for_command_output(page)
    page.until(is_narrated_js("/typed"))


def test_refused_request_gets_a_receipt(page: Page, cli: Cli) -> None:
    cli.ok("kill", "1")
    page.until(f"{TIMELINE_JS}.latest.servers[1].state === 'DOWN'")
    run(page, "do", "--node", "1", "create /x 1")
    page.press("End")
    client, status = wording("page.client.unnamed"), wording("page.receipt.refused")
    assert page.evaluate(text_content_js(".receipt")) == f"{client} · n1 x=1 ✕ {status}"


def test_read_only_page_has_no_controls_and_rejects_commands(
    browser: Page, cli: Cli
) -> None:
    with live_server(cli, "--read-only") as web:
        watch(browser, web)
        assert browser.evaluate("!document.querySelector('#controls, .move')")
        assert browser.evaluate("!document.querySelector('#picture :enabled')")
        post_js = "fetch('do', {method: 'POST', body: '{}'}).then((it) => it.status)"
        assert browser.evaluate(post_js) == 403


def test_page_keeps_its_timeline_after_the_lab_is_removed(page: Page, cli: Cli) -> None:
    cli.ok("down", "--yes")
    page.until("document.body.dataset.status === 'over'")
    assert page.evaluate("document.getElementById('moves').hidden")
    assert page.evaluate("document.getElementById('verdict').innerText") == ""
    assert not page.evaluate("document.getElementById('controls').checkVisibility()")
    assert page.evaluate("!document.querySelector('#picture :enabled')")
    assert page.evaluate(f"{TIMELINE_JS}.last") > 20


@pytest.mark.full
def test_open_page_follows_the_next_labs_on_any_runtime(
    page: Page, cli: Cli, web: LiveServer
) -> None:
    page.evaluate("window.wasNotReloaded = true")
    for cli.runtime, count in (("sim", 5), ("process", 3)):
        cli.ok("down", "--yes")
        page.until("document.body.dataset.status === 'over'")
        page.evaluate("""window.captions = [], quorumlab.player.addEventListener(
          "change", () => captions.push(quorumlab.player.caption?.what[0] ?? ""))""")
        cli.up("--nodes", str(count))
        page.until(f"{IS_CONNECTED_JS} && {TIMELINE_JS}.sids.length === {count}")
        page.until("quorumlab.player.atEnd")
        captions = page.evaluate("captions.filter(Boolean)")
        assert "n1" in captions[0], "the picture begins with the first server"
        assert any(says(text, "caption.elected") for text in captions)
        assert (
            page.evaluate("document.querySelector('#controls select').length") == count
        )
        click(page, "n1", "kill 1")
        page.until(f"{TIMELINE_JS}.latest.servers[1].state === 'DOWN'")
        wait_for_command_output(page)
    assert page.evaluate("window.wasNotReloaded")
    (token_file,) = cli.home.glob("labs/*/web-token")
    assert token_file.read_text() == web.token
    cli.ok("down", "--yes")
    page.open("data:,")
    assert web.process.wait(120) == 0, "nobody is watching any more"


@pytest.mark.full
def test_page_names_no_winner_early_and_space_only_pauses(page: Page) -> None:
    for key in "dd--":  # as it opens, but slow
        page.press(key)
    page.evaluate("""void (window.commands = [],
        quorumlab.stage.options.onMove = ({args}) => commands.push(args.join(' ')))""")
    page.click_at(*page.evaluate(CRASH_BUTTON_JS))
    page.evaluate("quorumlab.player.play = () => {}, null")  # the picture stays behind
    run(page, "kill", "2")
    page.until(f"{TIMELINE_JS}.latest.leader === 3")
    shown = page.evaluate("document.body.innerText")
    assert not says(shown, "caption.elected", node=3)
    assert "kill 3" not in shown
    page.evaluate("delete quorumlab.player.play, quorumlab.player.play()")
    page.click_at(*page.evaluate(CRASH_BUTTON_JS))
    page.evaluate("quorumlab.player.play()")
    page.press(" ")
    assert page.evaluate("quorumlab.player.playing") is False
    assert page.evaluate("commands") == ["kill 2", "kill 3"]
    page.press("End")
    assert says(page.evaluate("document.body.innerText"), "caption.elected", node=3)


@pytest.mark.full
def test_finished_command_does_not_say_that_it_waits(page: Page) -> None:
    assert run(page, "cut", "1-2").splitlines()[1:] == ["✓"]


def test_picture_of_clients_shows_real_watches_and_an_expiry(page: Page, cli: Cli):
    def shows(client, name, **params):
        card = f"[data-card={client}]"
        wait_for_message(page, card, f"page.clients.{name}", **params)

    page.press("c")
    cli.ok("do", "--client", "A", "--session-timeout", "40s", "create -e /master A")
    cli.ok("do", "--client", "B", "get -w /master")
    shows("B", "waits-for", waitsFor="A")
    cli.ok("cut", "client:A")
    shows("A", "link.cut-off")
    cli.ok("expire", "client:A")
    shows("B", "notice.NODE_DELETED", path="/master")
    shows("A", "claim.owns.outdated", value="/master")
