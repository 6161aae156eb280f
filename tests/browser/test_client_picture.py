"""The picture of clients in a browser: what it says, its layout, and who chooses it."""

import pytest

from labctl.core.execution.sandbox import Sandbox
from tests.browser.axe import axe_violations, load_axe
from tests.browser.course import choose_view, experiment
from tests.browser.tabs import press_next_button
from tests.labctl.web.pictures.client_runs import CROWD, QUEUE, STALE_READ, TWO_MASTERS
from tests.support.messages import wording
from tools.harness.browser.site import Reader, open_reader

pytestmark = pytest.mark.browser

# A run, and a text in each of some parts of its last picture.
CASES = {
    "masters": (
        TWO_MASTERS,
        {
            "[data-card=A]": wording(
                "page.clients.claim.owns.outdated", value="/master"
            ),
            "[data-card=B]": wording("page.clients.claim.owns", value="/master"),
            "[data-path='/master']": wording("page.clients.znode.owner", owner="B"),
        },
    ),
    "queue": (
        QUEUE,
        {
            "[data-card=A]": wording("page.clients.claim.holds"),
            "[data-card=C]": wording("page.clients.waits-for", waitsFor="B"),
        },
    ),
    "stale": (
        STALE_READ,
        {
            "[data-card=A]": wording("page.clients.stale", staleOn=1),
            ".copy": wording("page.clients.copy.readers", readers="A") + "/x= old",
        },
    ),
    "crowd": (
        CROWD,
        {
            "[data-card=J]": wording("page.clients.waits-for", waitsFor="I"),
            "[data-path='/jobs/j7']": "7",
        },
    ),
}
FITS_JS = """(({scrollWidth, clientWidth, scrollHeight, clientHeight}) =>
  scrollWidth <= clientWidth && scrollHeight <= clientHeight
)(document.getElementById("clients"))"""


def open_export(browser, folder, lines):
    file = folder / "run.html"
    with Sandbox(1) as box:
        for line in (*lines, ["export", "-o", str(file)]):
            box.run(line, mute=True)
    browser.open_fresh_tab()
    browser.set_size(1366, 650)
    browser.open(file.as_uri())
    browser.until("Boolean(window.quorumlab)")
    return Reader(browser, folder)


@pytest.mark.full(in_system=["masters"])
@pytest.mark.parametrize("case", CASES)
def test_picture_states_the_outcome_and_fits_every_screen(browser, tmp_path, case):
    lines, expected = CASES[case]
    reader = open_export(browser, tmp_path, lines)
    choose_view(reader, "clients-0")
    for selector, text in expected.items():
        assert text in reader.texts(selector)[0]
    load_axe(browser)
    for size, scheme in (((1366, 650), "light"), ((390, 844), "dark")):
        browser.set_size(*size)
        browser.emulate_media(
            prefers_color_scheme=scheme, prefers_reduced_motion="reduce"
        )
        assert browser.evaluate(FITS_JS)
        assert axe_violations(browser) == []
    assert browser.console_errors == []


def test_notification_reaches_one_client_and_the_servers_name_a_cut_one(
    browser, tmp_path
):
    reader = open_export(browser, tmp_path, (*QUEUE, "expire client:B", "cut client:A"))
    assert len(reader.texts("#clients [data-wire=event]")) == 1
    assert reader.texts("#clients .parcel[data-client=C]")
    browser.press("c")
    fault = wording("page.fault.isolate")
    client = wording("page.client.named", client="A")
    assert reader.texts("#legend .fault") == [f"{fault} · {client}"]


@pytest.mark.full
def test_chapter_and_exercise_choose_the_picture_and_the_reader_may_switch(
    url, tmp_path
):
    with open_reader("chromium", tmp_path) as reader:

        def subject():
            return reader.page.evaluate("quorumlab.player.timeline.subject")

        reader.visit(f"{url}#course=why-zookeeper&section=a-server-crashes")
        assert subject() == "clients"
        experiment(reader)
        assert subject() == "clients"
        choose_view(reader, "servers-0")
        assert subject() == "servers"
        reader.type("labctl ex start herd-effect --student Ada")
        reader.page.until("Boolean(document.querySelector('#card .question'))")
        assert subject() == "servers"  # they are yet to start
        for _ in ("first question", "second question", "up"):
            press_next_button(reader)
        reader.page.until("quorumlab.player.timeline.subject === 'clients'")
        reader.page.evaluate("location.hash = 'levels'")
        reader.page.until("Boolean(document.querySelector('.levels'))")
        reader.page.evaluate("location.hash = 'level=next-leader'")
        reader.page.until("quorumlab.player.timeline.subject === 'servers'")
