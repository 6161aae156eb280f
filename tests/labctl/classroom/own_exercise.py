"""A teacher's own exercise, and students who do it with the real commands."""

import json
from pathlib import Path
from typing import Any

import yaml

from labctl.core.execution.sandbox import Sandbox

EXERCISE = """
apiVersion: labctl/v3
id: mine
title: One to spare
concepts: [quorum]
vars: {path: {pick: [/a, /b, /c]}}
cases: [{victim: 1}, {victim: 3}]
steps:
  - id: one
    say: A follower is killed.
    predict:
      - {id: who, type: node, ask: "Who leads?", answer: "{who}", points: 3}
      - id: saved
        type: choice
        ask: Is the write saved?
        options: [{id: kept, en: It is}, {id: lost, en: It is not}]
        answer: It is
        basis: written
    do: [labctl up, "labctl kill {victim}", 'labctl do "create {path} 1"']
    capture: {who: {match: {event: LeaderEstablished}, take: node}}
    expect:
      - id: written
        say: "{path} is written"
        rule: Two of three are a majority.
        eventually: {event: ClientDid, op: create, path: "{path}"}
    hints: [{cost: 0.5, en: Count.}]
"""


def exercise_data() -> Any:
    return yaml.safe_load(EXERCISE)


def save(folder: Path, data: Any) -> Path:
    folder.mkdir(parents=True, exist_ok=True)
    path = folder / "mine.yaml"
    text = data if isinstance(data, str) else yaml.safe_dump(data, allow_unicode=True)
    path.write_text(text, encoding="utf-8")
    return path


def ok(box: Sandbox, *args: object) -> str:
    result = box.run([str(arg) for arg in args])
    assert result.code == 0, result
    return result.out


def submission(folder: Path, student: str, *options: str, leader: int = 2) -> bytes:
    """Do the exercise with a hint; the right leader earns 4.5 of 5 points."""
    with Sandbox() as box:
        ok(box, "ex", "start", save(folder, EXERCISE), "--student", student)
        ok(box, "ex", "hint")
        ok(box, "ex", "predict", leader)
        for line in ok(box, "ex", "predict", "kept").splitlines():
            command = line.strip()
            if command.startswith("labctl "):
                assert box.run(command, mute=True).code == 0
        ok(box, "ex", "submit", "-o", folder / "work.sub.gz", *options)
    return (folder / "work.sub.gz").read_bytes()


def graded(box: Sandbox, *args: object) -> Any:
    """Return the report's entry for a single submission."""
    result = box.run(["grade", "--json", *map(str, args)])
    (entry,) = json.loads(result.out)["submissions"]
    is_in_doubt = entry["refused"] or "with_regrade" in entry
    assert result.code == (9 if is_in_doubt else 0), result
    return entry
