"""axe-core finds no violations in either language or colour scheme."""

import pytest

from tests.browser.axe import axe_violations, load_axe
from tests.browser.test_exported_page import file, page
from tools.harness.browser.chromium import Page

__all__ = ["file", "page"]  # fixtures
pytestmark = [pytest.mark.browser, pytest.mark.slow]


@pytest.mark.full(in_system=["light-en"])
@pytest.mark.long(in_full=["dark-zh"])
@pytest.mark.parametrize("lang", ["en", "zh"])
@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_axe_finds_no_accessibility_violations(
    page: Page, scheme: str, lang: str
) -> None:
    page.emulate_media(prefers_color_scheme=scheme, prefers_reduced_motion="reduce")
    if lang == "zh":
        page.press("l")
    load_axe(page)
    for tab in "1234":
        page.press(tab)
        assert axe_violations(page) == [], tab
