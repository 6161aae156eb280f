"""A recording of 25 servers and 10,000 events opens, plays and draws lazily."""

from pathlib import Path

import pytest

from labctl.web.pictures.html import html
from labctl.web.pictures.spacetime import full_scope
from tools.harness.browser.chromium import Page
from tools.harness.generated_runs import big_run

pytestmark = [pytest.mark.browser, pytest.mark.slow]


@pytest.mark.full
def test_large_recording_opens_and_plays_without_errors(tmp_path: Path) -> None:
    run = big_run(25, 10_000)
    file = tmp_path / "big.html"
    file.write_text(html(run, full_scope(run), "en"), encoding="utf-8")
    with Page(tmp_path / "profile") as page:
        page.set_size(1440, 900)
        page.open(file.as_uri())
        page.until("Boolean(window.quorumlab)")
        assert page.evaluate("quorumlab.player.timeline.last") == 10_000
        for key in ("+", "d", "Home"):  # fast, with messages
            page.press(key)
        page.press(" ")
        page.until("quorumlab.player.position > 30")
        page.press(" ")
        page.press("2")
        page.press("End")
        page.until("document.querySelectorAll('#view-diagram .arrow').length > 0")
        parts = page.evaluate("document.querySelectorAll('*').length")
        assert parts < 8_000, "the document holds what is in sight"
        assert page.console_errors == []
