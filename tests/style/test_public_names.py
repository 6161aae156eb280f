"""No page or message fetches a name that we do not hold on PyPI or Docker Hub."""

import re

import pytest

from tests.docs.examples import PAGES
from tools.harness.pages import ROOT

_FOREIGN_NAME = re.compile(
    r"""\b(pip3?|pipx|uv|uvx)( [\w-]+)* ["']?(labctl|quorumlab)(?![\w/-])"""
    r"|(?<![\w/])(docker\.io/)?quorumlab/node\b"
)


@pytest.mark.parametrize(
    "line",
    [
        "pip install labctl",
        'uv tool install --force "quorumlab[tls]"',
        "uvx quorumlab up",
        "docker run quorumlab/node:0.8.0",
        "image: docker.io/quorumlab/node",
    ],
)
def test_planted_name_is_found(line):
    assert _FOREIGN_NAME.search(line)


def test_pages_and_messages_fetch_no_foreign_name():
    paths = [ROOT / name for name in (*PAGES, "docker-compose.yml")]
    paths += ROOT.glob("labctl/**/i18n/*.txt")
    matches = {path: _FOREIGN_NAME.search(path.read_text("utf-8")) for path in paths}
    assert {path: match[0] for path, match in matches.items() if match} == {}
