"""Chinese texts use one term per concept, in the output and in the docs."""

import re
from pathlib import Path

import pytest

from labctl.base.i18n.text import CATALOG

ROOT = Path(__file__).resolve().parents[4]
CHECKED_PATHS = ("labctl", "conf", "docs", "README.zh-CN.md")
SUFFIXES = {".md", ".txt", ".yaml", ".yml", ".js", ".html", ".svg"}

# 多数派 is a majority, and a quorum need not be one; 实验室 is a room;
# 配方 is a formula for food or medicine; 录像 is a video.
PREFERRED_TERMS = {
    "实验室": "实验环境",
    "录像": "记录",
    "仲裁端口": "quorum 端口",
    "仲裁服务器": "服务器",
    "配方": "典型用法",
}
FIXED_TRANSLATIONS = {
    r"\brecordings?\b": "记录",
    r"(?<=[a-z] )quorums?\b(?! (?:port|and election|protocol|connections))": "法定人数",
}


def discouraged_terms(name: str, text: str) -> list[str]:
    """Return each use of a discouraged term, with its replacement."""
    return [
        f"{name}:{number}: {word} → {PREFERRED_TERMS[word]}"
        for number, line in enumerate(text.splitlines(), 1)
        for word in PREFERRED_TERMS
        if word in line
    ]


def test_no_discouraged_chinese_term_is_used() -> None:
    roots = [ROOT / name for name in CHECKED_PATHS]
    files = [path for top in roots for path in (top, *top.rglob("*")) if path.is_file()]
    texts = {path: path.read_text("utf-8") for path in files if path.suffix in SUFFIXES}
    assert len(texts) > 100, "void: hardly a file is read"
    assert not [
        item
        for path, text in texts.items()
        for item in discouraged_terms(str(path), text)
    ]


def test_the_manual_says_server_or_znode() -> None:
    """节点 by itself would mean either; compounds and search terms may have it."""
    allowed = re.compile(
        r"(?:临时|顺序|持久|容器|数据|投票|子|父)节点|<!-- also asked: .*? -->"
    )
    pages = [ROOT / "README.zh-CN.md", *ROOT.glob("docs/**/*.zh.md")]
    texts = {page.name: allowed.sub("", page.read_text("utf-8")) for page in pages}
    assert [name for name, text in texts.items() if "节点" in text] == []


def test_discouraged_term_is_reported_with_file_and_line() -> None:
    assert discouraged_terms("page.yaml", "en: end\nzh: 结束实验室\n") == [
        "page.yaml:2: 实验室 → 实验环境"
    ]


@pytest.mark.parametrize("english", FIXED_TRANSLATIONS)
def test_recording_and_quorum_each_have_one_chinese_translation(english: str) -> None:
    chinese = FIXED_TRANSLATIONS[english]
    mismatches = [
        f"{key}: {messages[0]} | {messages[1]}"
        for key, messages in CATALOG.items()
        if re.search(english, messages[0]) and chinese not in messages[1]
    ]
    assert not mismatches, "\n".join(mismatches)


def test_a_state_glyph_is_the_same_in_chinese() -> None:
    glyph_pattern = re.compile(r"(?:^|→ )[?●▲◇]")
    mismatches = [
        f"{key}: {messages[0]} | {messages[1]}"
        for key, messages in CATALOG.items()
        if glyph_pattern.findall(messages[0]) != glyph_pattern.findall(messages[1])
    ]
    assert not mismatches, "\n".join(mismatches)
