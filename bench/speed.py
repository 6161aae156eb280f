"""Writes the figures of `results.json` into the performance pages.

Each table stands between `<!-- make bench NAME -->` and `<!-- -->`.  The suites
that store results rewrite them, and a test compares them with the results.
"""

import json
import re
import sys
from pathlib import Path
from statistics import median
from typing import Any

ROOT = Path(__file__).parents[1]
RESULTS = Path(__file__).with_name("results.json")
PAGES = {"docs/design/performance.md": 0, "docs/design/performance.zh.md": 1}
SHOWN = (
    "set, 6×32",
    "set, 60×64",
    "multi, 6×32",
    "watch, 6×32",
    "set of 10 kB, 6×32",
    "get, 6×32",
    "one set at a time: p50",
    "one set at a time: p99",
    "one set at a time: CPU",
    "kazoo, one set at a time",
    "kazoo, one get at a time",
    "three started → all serve",
    "warm-up",
    "leader killed → next write",
    "restart, 1,000,000 znodes",
    "memory, idle node",
    "memory, 1,000,000 znodes",
)
_COMPARED = ("reads", "writes", "life", "large")
_TABLE = re.compile(r"(<!-- make bench (\w+) -->\n).*?(?=<!-- -->)", re.DOTALL)

_CHINESE = {
    "one set at a time": "一次一个 set",
    "one get at a time": "一次一个 get",
    "three started → all serve": "三台启动 → 都在服务",
    "leader killed → next write": "杀掉 leader → 下一次写入",
    "set of 10 kB": "10 kB 的 set",
    "mixed": "读写混合",
    "warm-up": "预热",
    "idle node": "空闲的服务器",
    "memory": "内存",
    "restart": "重新启动",
    " znodes": " 个 znode",
    ": ": "：",
    ", ": "，",
}
_RATIO = ("ratio", "比值")
_RATIO_OF = ("ratio, {}", "比值，{}")
_OURS_ON = ("ours on {}", "本项目，{}")
_SUITES = {"scale": "`make bench SUITE=scale`", "pythons": "`make bench SUITE=pythons`"}
_SCALE_HEADER = (
    "| voters | observers | writes per second | time to fail over |",
    "| 投票服务器 | observer | 每秒写入 | 故障切换耗时 |",
)


def write(parts: dict[str, Any]) -> None:
    """Put what was measured into `results.json` and write the pages."""
    results = json.loads(RESULTS.read_text()) | parts
    if len({tuple(results[name]["sides"]) for name in _COMPARED}) > 1:
        sys.exit(
            "bench: nothing was stored, because the other parts measured other servers;"
            " measure all parts, or add --no-write"
        )
    RESULTS.write_text(json.dumps(results, indent=1, ensure_ascii=False) + "\n")
    for path, text in pages(json.loads(RESULTS.read_text())).items():
        path.write_text(text, encoding="utf-8")


def pages(results: dict[str, Any]) -> dict[Path, str]:
    """Return the text of every page that shows these results."""
    return {
        ROOT / name: _filled(ROOT / name, _tables(results, language))
        for name, language in PAGES.items()
    }


def _filled(page: Path, tables: dict[str, list[str]]) -> str:
    def fill(marker: re.Match[str]) -> str:
        return "\n".join([marker[1], *tables[marker[2]], "", ""])

    return _TABLE.sub(fill, page.read_text(encoding="utf-8"))


def _tables(results: dict[str, Any], language: int) -> dict[str, list[str]]:
    """Return each table by the name in its marker."""
    rows = {row["what"]: row for part in _COMPARED for row in results[part]["rows"]}
    compared = [rows[name] for name in SHOWN if name in rows]
    return {
        "java": _table(compared, results["writes"]["sides"], language),
        "scale": _scale_table(results["scale"]["points"], language),
        "hardware": _hardware(results),
    }


def _ratios(row: dict[str, Any]) -> list[float]:
    """Return each other side's median divided by the last side's."""
    *others, last = map(median, row["samples"])
    return [other / last for other in others]


def _hardware(results: dict[str, Any]) -> list[str]:
    """Return each machine once, and below it the targets that were measured there."""
    runs: dict[str, list[str]] = {}
    for name, part in results.items():
        machine, *details = part["machine"]
        target = _SUITES.get(name, "`make bench`")
        runs.setdefault(machine, []).append(f"    - {target}: {'; '.join(details)}")
    lines = []
    for machine, targets in runs.items():
        lines += [f"- {machine}", *dict.fromkeys(targets)]
    return lines


def _table(rows: list[dict[str, Any]], sides: list[str], language: int) -> list[str]:
    return [*header(sides, language), *(line(row, sides, language) for row in rows)]


def header(sides: list[str], language: int = 0) -> list[str]:
    """Return the first two lines of a table; one that ends with Java has ratios."""
    return _columns([*_titles(sides, language), *_ratio_titles(sides, language)])


def line(row: dict[str, Any], sides: list[str], language: int = 0) -> str:
    """Return a row of the table as Markdown, which a terminal shows well enough."""
    samples = row["samples"]
    cells = [_label(row, language), *map(_spread, samples)]
    if _is_java(sides[-1]):
        better = "↑" if row["unit"].endswith("/s") else "↓"
        cells[0] += f" {better}"
        cells += map(_number, _ratios(row))
    return f"| {' | '.join(cells)} |"


def _is_java(side: str) -> bool:
    return side.startswith("Java")


def _titles(sides: list[str], language: int) -> list[str]:
    if not _is_java(sides[-1]):
        return sides
    return [*map(_OURS_ON[language].format, sides[:-1]), sides[-1]]


def _ratio_titles(sides: list[str], language: int) -> list[str]:
    *ours, last = sides
    if not _is_java(last):
        return []
    if len(ours) == 1:
        return [_RATIO[language]]
    return list(map(_RATIO_OF[language].format, ours))


def _columns(titles: list[str]) -> list[str]:
    return [f"| | {' | '.join(titles)} |", "| --- |" + " ---: |" * len(titles)]


def _label(row: dict[str, Any], language: int) -> str:
    label = f"{row['what']} ({row['unit']})"
    if language:
        for english, chinese in _CHINESE.items():
            label = label.replace(english, chinese)
        label = label.replace(" (", "（").replace(")", "）")
    return label


def _spread(values: list[float]) -> str:
    """Return the median, with the lowest and the highest value in brackets."""
    lowest, highest = _number(min(values)), _number(max(values))
    if lowest == highest:
        return lowest
    return f"{_number(median(values))} ({lowest}–{highest})"


def _scale_table(points: list[list[float]], language: int) -> list[str]:
    """Return each ensemble's figures as ratios to the first one's."""
    lines = [_SCALE_HEADER[language], "| ---: | ---: | ---: | ---: |"]
    *_, base_failover_s, base_ops_per_s, _cpu_us = points[0]
    for voters, observers, _start_s, failover_s, ops_per_s, _cpu_us in points:
        lines.append(
            f"| {voters} | {observers} | {ops_per_s / base_ops_per_s:.1f}"
            f" | {failover_s / base_failover_s:.1f} |"
        )
    return lines


def _number(value: float) -> str:
    """Round to two significant digits; the rounds seldom agree on a third."""
    rounded = float(f"{value:.2g}")
    return f"{rounded:,.0f}" if rounded >= 10 else f"{rounded:#.2g}"
