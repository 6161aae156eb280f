"""The numbers and paths in the protocol documentation match the code."""

import re
from pathlib import Path

import pytest

from node.broadcast.learner_handler import EPOCHS_AHEAD_MAX
from node.election.machine import ROUNDS_AHEAD_MAX
from node.wire.client import Op
from node.wire.limits import BUFFER_MAX, EXTRA_BYTES
from node.wire.notification import GREETING_MAX, NOTIFICATION_MAX
from node.wire.quorum import AUTHINFO_MAX, PacketType
from node.zxid import EPOCH_MAX

ROOT = Path(__file__).parents[2]
PAGES = sorted((ROOT / "docs/design/protocol").glob("*.md"))
CODES = {**{p.name: int(p) for p in PacketType}, **vars(Op)}
SHARED_NAMES = {"SYNC", "PING"}  # a request of a client, and a packet between servers


def test_opcodes_on_the_wire_page_match_the_code() -> None:
    page = (ROOT / "docs/design/protocol" / "wire.md").read_text(encoding="utf-8")
    rows = re.findall(r"\| ([A-Z][A-Z0-9_]+) \| (-?\d+) ?(?=\|)", page)
    assert {name for name, _ in rows} == {name for name in CODES if name.isupper()}
    for name, code in rows:
        known_codes = {
            CODES[name],
            *([int(PacketType[name])] if name in SHARED_NAMES else []),
        }
        assert int(code) in known_codes, name


@pytest.mark.parametrize(
    ("page", "number"),
    [
        ("wire.md", BUFFER_MAX),
        ("wire.md", BUFFER_MAX + EXTRA_BYTES),
        ("wire.md", AUTHINFO_MAX),
        ("election.md", GREETING_MAX),
        ("election.md", NOTIFICATION_MAX),
    ],
)
def test_documented_limits_match_the_code(page: str, number: int) -> None:
    text = (ROOT / "docs/design/protocol" / page).read_text(encoding="utf-8")
    assert f"{number:,}" in text


def test_paths_cited_in_protocol_docs_and_code_exist() -> None:
    cited_tests = {
        found
        for page in PAGES
        for found in re.findall(r"`(node/[\w/.]*)`", page.read_text(encoding="utf-8"))
    }
    for package in ("node", "labctl", "simulator", "tools", "tests"):
        for path in (ROOT / package).rglob("*.py"):
            text = path.read_text(encoding="utf-8")
            cited_tests |= set(re.findall(r"docs/design/protocol/[\w-]+\.md", text))
    assert len(cited_tests) > 10
    assert [name for name in sorted(cited_tests) if not (ROOT / name).exists()] == []


def test_untrusted_input_index_cites_existing_tests() -> None:
    page = Path(__file__).with_name("untrusted-input.md").read_text(encoding="utf-8")
    rows = [line for line in page.splitlines() if line.startswith("| ")]
    test_cells = [row.split("|")[-2].strip().strip("`") for row in rows]
    cited_tests = [cell for cell in test_cells if cell not in {"test", "---"}]
    scenario_names = {
        path.stem for path in (ROOT / "tests" / "node" / "scenarios").glob("*.txt")
    }
    test_names = {
        test_name
        for path in (ROOT / "tests").rglob("test_*.py")
        for test_name in re.findall(
            r"^def (test_\w+)", path.read_text("utf-8"), re.MULTILINE
        )
    }
    assert len(cited_tests) > 45
    assert [
        name for name in cited_tests if name not in scenario_names | test_names
    ] == []


def test_untrusted_input_page_limits_match_the_code() -> None:
    page = (ROOT / "docs/design/protocol" / "untrusted-input.md").read_text(
        encoding="utf-8"
    )
    assert f"{EPOCHS_AHEAD_MAX:,} ahead" in page
    assert f"{EPOCH_MAX:#x}" in page
    assert f"2^{ROUNDS_AHEAD_MAX.bit_length() - 1} ahead" in page


@pytest.mark.parametrize("page", [page for page in PAGES if ".zh" not in page.name])
def test_chinese_page_has_the_same_rows_names_and_limits(page: Path) -> None:
    def untranslated_parts(path: Path) -> tuple[int, set[str]]:
        text = path.read_text(encoding="utf-8")
        matches = re.findall(r"`[^`]+`|\d+(?:,\d{3})+|(?<=\| )\d+(?= \|)", text)
        return text.count("\n|"), set(matches)

    assert untranslated_parts(page.with_suffix(".zh.md")) == untranslated_parts(page)
