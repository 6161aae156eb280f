"""A reader acts on clients by clicking them."""

from urllib.parse import urlencode

import pytest

from tests.browser.axe import axe_violations, load_axe
from tests.browser.course import choose_view
from tests.labctl.web.pictures.client_runs import QUEUE
from tests.support.messages import says, wording
from tools.harness.browser.site import open_reader

pytestmark = pytest.mark.browser


@pytest.mark.full
def test_lock_passes_on_by_release_and_by_silence(url, tmp_path):
    with open_reader("chromium", tmp_path) as reader:

        def card(name):
            return reader.texts(f"[data-card={name}]")[0]

        def act(name, move):
            reader.click(f"#session-{name}")
            assert reader.page.evaluate("moves.scrollWidth <= moves.clientWidth")
            reader.run(f"[data-move={move}]")

        link = urlencode({"seed": 1, "do": QUEUE}, doseq=True)
        reader.visit(f"{url}#{link}", (1366, 650))
        choose_view(reader, "clients-0")
        reader.skip_playback()
        act("A", "release")
        assert says(card("B"), "page.clients.claim.queued.first")
        act("B", "look")
        assert says(card("B"), "page.clients.claim.holds")
        act("B", "cut-client")
        for seconds in (10, 5, 1):  # a command itself takes a moment
            assert says(card("B"), "page.clients.lease.silent", seconds=seconds)
            reader.run("[data-move=wait]")
        assert says(card("B"), "page.clients.claim.owns.outdated")
        load_axe(reader.page)
        assert axe_violations(reader.page) == []
        assert says(card("C"), "page.clients.claim.queued.first")
        act("C", "look")
        assert says(card("C"), "page.clients.claim.holds")
        act("B", "heal-client")
        reader.run("[data-move=wait]")
        assert not says(card("B"), "page.clients.claim.owns.outdated")
        act("C", "expire")
        assert not reader.texts("[data-claim=holds]")


def test_crashed_holder_stays_crashed_and_loses_the_lock_in_time(still_reader, url):
    reader = still_reader
    link = urlencode({"seed": 1, "do": QUEUE}, doseq=True)
    reader.visit(f"{url}#{link}", (1366, 650))
    choose_view(reader, "clients-0")
    reader.skip_playback()
    reader.click("#session-A")
    reader.run("[data-move=kill-client]")
    reader.run("[data-move=wait]")
    reader.reload()
    choose_view(reader, "clients-0")
    reader.skip_playback()
    lease = "[data-status=crashed] .lease"
    assert reader.texts(lease) == [wording("page.clients.lease.silent", seconds=5)]
    assert not reader.texts("#session-A, [data-claim=holds]")
    reader.type("wait 10s")
    reader.skip_playback()
    assert reader.texts(lease) == [wording("page.clients.lease.ended")]
    assert not reader.texts("[data-claim=holds]")
    reader.click("#session-B")
    reader.run("[data-move=look]")
    assert reader.texts("[data-claim=holds] .badge") == ["B"]
