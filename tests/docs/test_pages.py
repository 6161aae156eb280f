"""Static checks of the documentation pages, which run no commands."""

import re
from pathlib import Path

import pytest

from labctl.base.shipped import SHIPPED
from labctl.core.lab.runs import RECORDINGS_MB_MAX
from tests.docs import examples
from tests.docs.excerpts import GAP_MARKER, masked
from tests.docs.running import TERMINAL_PAGES
from tools.harness import pages

# The prose of each page relies on these lines.  Regenerating a transcript must not
# lose one: change the demonstration, or the prose and this table.
REQUIRED_LINES = {
    "README.md": ["leader n3 · epoch 2"],
    "docs/course/by-hand.md": [
        "n2 ▲ LEADING",
        "n2 already leads, so ids are not compared",
    ],
    "docs/course/exercises.md": ["5 of 5 points (100 %)"],
    "docs/guides/faults.md": [
        "noticed by no server",
        "leader n3 · epoch 2",
        "1 txn (61 bytes) written but not yet synced: gone",
        "syncs n1 by DIFF, sends 3 txns",
        "last record was half written",
    ],
    "docs/start/quick-start.md": [
        "leader n3 · epoch 2",
        "/a = 1",
        "syncs n2 by DIFF",
        "n3: 1 of 3 voters",
    ],
    "docs/guides/simulation.md": ["no client has a session", "/lock = 1"],
    "docs/course/scenarios.md": [
        "syncs n2 by TRUNC",
        "syncs n2 by SNAP",
        "NO_NODE: there is no /ghost",
        "n2 LEADING 0x200000000 /ghost = 1",
        "n2 ▲ still claims to lead",
    ],
    "docs/guides/inspecting.md": [
        "$ labctl kill leader",
        "n3>n1#1 PROPOSAL",
    ],
    "docs/course/debugger.md": [
        "Vote(leader=1, zxid=0x100000003, peer_epoch=1)",
        "n1 stopped in vote_beats",
        "vote_beats()->True",
        "TimerFired(name='finalize')",
        "Elected(state=LEADING",
        "new_epoch()->2",
        "BlockingFsync(),",
        "OwnAck(zxid=0x200000002)",
        "effect = Send(links=(0,), batches=[Batch(ACK, zxids=[0x200000002])])",
        "Deliver(proposals=[Proposal(0x200000002, create /b)])",
        "sync_mode()->'DIFF'",
        "commit_point()->0x200000001",
    ],
    "docs/course/01-why-zookeeper.md": [
        "NODE_EXISTS: /master",
        "/master = A",
        "/master = B",
    ],
    "docs/course/02-three-config-files.md": [
        "n1 ? LOOKING",
        "n1 votes for n2",
        "n2 ▲ LEADING",
        "n3 ● FOLLOWING",
        "quorum: yes (3/3 voters) · leader n2 · epoch 1",
        "n1 ! STANDALONE",
        "/master = A",
        "/master = B",
    ],
    "docs/course/03-election.md": [
        "(zxid) is 0x100000002",
        "leader n2 · epoch 1",
        "quorum: yes (2/3 voters) · leader n3 · epoch 2",
        "n3* n3 n1 heard n3",
        "n3 has the higher id",
        "n3 stays leader",
        "n1 ▲ LEADING",
        "/plan = by-A",
    ],
    "docs/course/04-a-write.md": [
        "n2 sends PROPOSAL",
        "n1 sends ACK",
        "n2 sends COMMIT",
        "set-data /x committed committed -",
        "the outcome is unknown",
        "set-data /x - logged -",
        "n2 LEADING 0x100000002 /x = 0",
        "n2 LEADING 0x100000003 /x = 1",
    ],
    "docs/course/05-recovery.md": [
        "by DIFF, sends 1 txn",
        "leader n3 · epoch 2",
        "by TRUNC",
        "/x = 0",
        "n3 proposes epoch 2",
        "n1 promises n3 epoch 2",
        "n1 NEWLEADER, epoch 2",
        "n1 currentEpoch is 2",
        "n1 FOLLOWING 0x100000004 /x = X (version 1)",
        "n1 FOLLOWING 0x200000001 /x = Y (version 1)",
        "n2 votes for n1 n1 was in a later term: epoch 2 > 1",
        "n1 syncs n2 by TRUNC",
        "n2 FOLLOWING 0x100000003 /x = 0",
    ],
    "docs/course/06-partitions.md": [
        "n3 ▲ LEADING",
        "n2 steps down",
        "n2 LOOKING - not serving",
        "by SNAP",
    ],
    "docs/course/why-correct.md": [
        "created /plan",
        "NO_NODE: there is no /plan",
        "n1 answered in 7 ms.\nIts serial number (zxid) is 0x200000002",
        "n4 answered in 7 ms.\nIts serial number (zxid) is 0x200000002",
        "n3 accepted 2 after 3",
        "n4 FOLLOWING 0x200000003 /: a c zookeeper",
        "n5 LEADING 0x200000003 /: a b c zookeeper",
        "/plan was saved and is now gone",
        "n3 steps down too few reported within initLimit",
        "n1 lost leader n2 it timed out",
        "/x = 1",
    ],
    "docs/course/07-sessions.md": [
        "10000 ms n1 /master",
        "10000 ms n2 /master",
        "the connection broke",
        "SESSION_EXPIRED",
        "has heard nothing from its session",
        "its session has expired",
    ],
    "docs/course/08-watches-and-locks.md": [
        "watch: /plan has new data",
        "/plan = third",
        "n-0000000000 n-0000000001 n-0000000002",
    ],
    "docs/course/09-guarantees.md": [
        "/x = old",
        "the client has seen a newer zxid",
        "/x = new",
        "/x = mine",
    ],
    "docs/course/10-client-faults.md": [
        "job-0000000000 job-0000000001 job-0000000002",
        "0x100000008 error",
        "/plan = by-B",
        "czxid=0x100000006",
    ],
    "docs/course/11-observers.md": [
        "(3/3 voters)",
        "n2 steps down",
        "peerType=observer",
        ":observer",
    ],
    "docs/course/12-membership.md": [
        "With 2 of 4 voters up",
        "server.4 is missing",
        "2 of the old n1, n2, n3, and 3 of the new",
        "/master = A",
        "leadership goes to",
    ],
    "docs/course/13-simulation.md": [
        "✓ no promise was broken\nschedules: 1 · deaths:",
        "check epoch 1 was established by n2, n4",
        "seed 7: a write to /k3 was saved and is now gone",
        "PrimaryIntegrity: n2 leads",
    ],
    "docs/course/15-write-recipes.md": [
        "B waits forever",
        "exists('/lock/holder', watch=…) → None",
    ],
}
TRANSCRIPT_PAGES = [
    page
    for page in pages.ENGLISH_PAGES
    if pages.commands(page) or pages.commands(pages.chinese_page_of(page))
]
_NUMBER_PATTERN = re.compile(r"0x[0-9a-f]+|\d+")
_NARRATION_PATTERN = re.compile(r"(?m)^(?: +t\+\d|[✓✗!] quorum:).*")
_LAB_OUTPUT_PATTERN = re.compile(r"t\+\d|\b0x[0-9a-f]|\be\d+\b")


def shown(page: str) -> list[str]:
    return [line for command in pages.commands(page) for line in command.shown]


@pytest.mark.parametrize("page", REQUIRED_LINES)
def test_transcripts_contain_the_output_that_the_docs_text_refers_to(page: str) -> None:
    text = "\n".join(" ".join(line.split()) for line in shown(page))
    assert [phrase for phrase in REQUIRED_LINES[page] if phrase not in text] == []


def test_chapter_on_partitions_shows_two_leaders_at_once() -> None:
    text = " ".join(" ".join(shown("docs/course/06-partitions.md")).split())
    assert text.index("n3 ▲ LEADING") < text.index("n2 steps down")


def shows_output_of_a_plain_up(page: str) -> bool:
    commands = [command.words for command in pages.commands(page)]
    has_plain_up = any(words[:1] == ["up"] and "sim" not in words for words in commands)
    return has_plain_up and any(map(_LAB_OUTPUT_PATTERN.search, shown(page)))


@pytest.mark.parametrize(
    "page", [page for page in pages.SIMULATED_PAGES if shows_output_of_a_plain_up(page)]
)
def test_simulator_output_in_the_docs_is_labelled_as_simulated(page: str) -> None:
    assert "`LABCTL_RUNTIME=sim`" in pages.read(page)


@pytest.mark.parametrize("page", TRANSCRIPT_PAGES)
def test_english_and_chinese_pages_run_the_same_commands(page: str) -> None:
    english, chinese = (
        [(line.line, line.code, bool(line.shown)) for line in pages.commands(name)]
        for name in (page, pages.chinese_page_of(page))
    )
    assert english == chinese


@pytest.mark.parametrize("page", sorted(set(TRANSCRIPT_PAGES) - set(TERMINAL_PAGES)))
def test_english_and_chinese_pages_show_the_same_output_lines(page: str) -> None:
    """The Chinese excerpts must include the same lines as the English ones."""
    # Each README shows a real run of its own, so only their rows must correspond.
    time = r"t\+" if page in pages.READMES else r"t\+[\d.]+"
    english, chinese = (
        [line if line == GAP_MARKER else re.findall(time, line) for line in shown(name)]
        for name in (page, pages.chinese_page_of(page))
    )
    assert english == chinese


def test_english_and_chinese_java_pages_show_the_same_numbers() -> None:
    english, chinese = (
        [sorted(_NUMBER_PATTERN.findall(masked(line))) for line in shown(page)]
        for page in pages.JAVA_PAGES
    )
    assert english == chinese


@pytest.mark.parametrize("page", pages.PAGES)
def test_narration_in_the_docs_appears_only_in_tested_code_blocks(page: str) -> None:
    prose = re.sub(r"(?ms)^```console\n.*?^```$", "", pages.read(page))
    assert _NARRATION_PATTERN.findall(prose) == []


def test_narration_pattern_finds_rows_and_verdicts() -> None:
    found = _NARRATION_PATTERN.findall(pages.read("docs/start/quick-start.md"))
    assert any("LEADING" in line for line in found)
    assert any("quorum: yes" in line for line in found)


def test_linked_files_exist() -> None:
    links = [
        (pages.ROOT / page).parent / name
        for page in (*examples.PAGES, "tests/README.md")
        for name in re.findall(r"\]\((?!https?:|#)([^)#]+)[^)]*\)", pages.read(page))
    ]
    assert links
    assert [link for link in links if not link.exists()] == []


@pytest.mark.parametrize("index", ["docs/README.md", "docs/README.zh.md"])
def test_index_lists_every_page(index: str) -> None:
    linked_pages = re.findall(r"(?m)^- \[.*\]\((.*)\)$", pages.read(index))
    english = {f"docs/{name.replace('.zh.md', '.md')}" for name in linked_pages}
    assert english == {
        page for page in pages.PAGES if ".zh" not in page and "README" not in page
    }


@pytest.mark.parametrize("page", pages.ENGLISH_PAGES)
def test_page_and_its_translation_link_to_each_other(page: str) -> None:
    chinese = pages.chinese_page_of(page)
    assert f"[简体中文]({Path(chinese).name})" in pages.read(page)
    assert f"[English]({Path(page).name})" in pages.read(chinese)


def test_manual_gives_the_limit_on_recordings() -> None:
    for page in ("inspecting.md", "inspecting.zh.md"):
        text = (SHIPPED / "docs" / "guides" / page).read_text("utf-8")
        assert f" {RECORDINGS_MB_MAX} MB" in text
