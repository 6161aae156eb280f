"""Fixtures: shared browsers, and one built site for the whole run."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from labctl.base.shipped import SHIPPED
from labctl.core.execution.sandbox import Sandbox
from tests.browser.warm_page import WarmPage, write_holder
from tests.docker.own_engine import machine_lock
from tests.docs.examples import blocks
from tools.harness.browser.chromium import Page
from tools.harness.browser.site import check_page, serve_site


@pytest.fixture(scope="module")
def browser(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Page]:
    with Page(tmp_path_factory.mktemp("browser")) as opened:
        yield opened


@pytest.fixture(scope="session")
def site(tmp_path_factory, worker_id) -> Path:
    """Build the site once for all workers, since that takes half a minute."""
    base = tmp_path_factory.getbasetemp()
    folder = (base if worker_id == "master" else base.parent) / "host" / "lab"
    with machine_lock("quorumlab-site"):
        if not folder.exists():
            folder.parent.mkdir(exist_ok=True)
            built = build_site(tmp_path_factory)
            write_holder(built, folder.parent)
            built.rename(folder)
    return folder


def build_site(tmp_path_factory) -> Path:
    own = tmp_path_factory.mktemp("exercises")
    exercise = (SHIPPED / "conf/exercises/first-quorum.yaml").read_text("utf-8")
    (own / "ours.yaml").write_text(exercise.replace("first-quorum", "ours"), "utf-8")
    level = (SHIPPED / "conf/exercises/levels/next-leader.yaml").read_text("utf-8")
    level = level.replace("next-leader", "our-level")
    (own / "our-level.yaml").write_text(level, "utf-8")
    question = "  predict: [{id: who, type: node, ask: Who leads next, answer: 1}]\n"
    level = level.replace("  puzzle:", f"{question}  puzzle:")
    (own / "asking.yaml").write_text(level.replace("our-level", "asking"), "utf-8")
    (goal,) = blocks("docs/teaching/term.md", "yaml")
    (own / "keep-writing.yaml").write_text(goal, "utf-8")
    folder = tmp_path_factory.mktemp("host") / "lab"
    with Sandbox() as box:
        result = box.run(["site", str(folder), "--exercises", str(own)])
    assert (result.code, result.err) == (0, ""), result.err
    return folder


@pytest.fixture(scope="session")
def url(site):
    with serve_site(site) as address:
        yield address


@pytest.fixture(scope="session")
def warm_page(tmp_path_factory, url):
    with WarmPage(tmp_path_factory.mktemp("warm"), url) as page:
        page.hold_python()
        yield page


@pytest.fixture
def still_reader(warm_page):
    """A returning reader who prefers reduced motion."""
    yield from returning_reader(warm_page, "reduce")


@pytest.fixture
def animated_reader(warm_page):
    """A returning reader who sees the animations."""
    yield from returning_reader(warm_page, "no-preference")


def returning_reader(page, motion):
    yield page.new_reader(motion)
    page.forget_reader()
    check_page(page)
