"""A seeded search over a student's commands for points that are shown and then lost.

The checker knows nothing of attempts or marking. It reads what the student reads, and
grades the files that the student could hand in.
"""

import json
import re
from collections import Counter
from random import Random

from labctl.core.files.home import environment
from labctl.site.card import card
from tests.labctl.core.forecasts.sentences import find, pattern_of

_LISTED = """
apiVersion: labctl/v3
id: listed
title: Listed commands
steps:
  - id: one
    say: A follower is killed.
    predict: [{id: who, type: node, ask: "Who leads?", answer: "{who}", points: 3}]
    do: [labctl up, labctl kill 1]
    capture: {who: {match: {event: LeaderEstablished}, take: node}}
    expect:
      - {id: led, say: A leader is elected, eventually: {event: LeaderEstablished}}
      - {id: two, say: Two servers serve, state: {servers: 2}}
    hints: [{cost: 0.5, en: Count.}]
"""
_GOAL = """
apiVersion: labctl/v3
id: goal
title: A goal
steps:
  - id: one
    say: Three servers start.
    do: [labctl up]
    expect: [{id: led, say: A leader is elected, state: {serving: true}}]
  - id: two
    say: Stop the service.
    solve: [labctl kill 1, labctl kill 3]
    expect:
      - {id: down, say: n1 is down, state: {node: 1, word: DOWN}}
      - {id: stalled, say: Nobody serves, points: 2, state: {serving: false}}
"""
_FILES = {
    "listed": _LISTED,
    "older": _LISTED.replace("v3", "v2").replace("id: listed", "id: older"),
    "goal": _GOAL,
}
_SOLUTIONS = {
    "listed": ["ex predict 2", "up", "kill 1"],
    "older": ["ex predict 2", "up", "kill 1"],
    "goal": ["up", "ex next", "kill 1", "kill 3"],
    "first-quorum": ["ex predict 2", "up", "ex next"],
}
_CARD = "(looks at the browser's card)"
_SUBMIT = "ex submit -o {name}.sub.gz"
_LOOKS = [_SUBMIT, _SUBMIT, "ex check", "ex ls", _CARD]
_DETOURS = [
    "down --yes",
    "down --yes; up",
    "down --yes; up --nodes 5",
    "up --lab other --nodes 2; down --lab other --yes",
    "start 1",
    "start 1 --json",
    "kill leader",
    "undo",
    "ex leave",
    "ex leave; down --yes; up --nodes 2; ex start {name}",
    "ex start {name}",
    "ex retry --yes",
    "ex hint",
    "ex solve --yes",
    "ex next --skip",
]
_FINISHED = re.compile(
    rf"^ +✓ (\S+) .* {pattern_of('ex.points').pattern}", re.MULTILINE
)


class PointsLost(AssertionError):
    """The message has the commands that lose the points."""


class Student:
    """Runs commands, and remembers the scores that they showed."""

    def __init__(self, desk):
        self.desk = desk
        self.name = ""  # of the exercise that was started last
        self.lines = []
        self.expected = Counter()  # the last score shown, less the announced losses
        self.final = Counter()  # the score with which an exercise was called finished
        self.submitted = Counter()  # the best score that was written to a file

    def start(self, name, options=""):
        self.name = name
        self.run(f"ex start {name} {options}".strip())
        if options == "--again":
            self.expected[name] = self.final[name] = 0

    def run(self, lines):
        for line in lines.format(name=self.name).split("; "):
            self.lines.append(line)
            if line == _CARD:
                self._read_card()
            else:
                result = self.desk.run(line)
                self._read(result.out + result.err)

    def _read_card(self):
        with environment(LABCTL_HOME=str(self.desk.home), LABCTL_RUNTIME="sim"):
            if shown := card("en"):
                self._see(self.name, shown["score"])

    def _read(self, output):
        for key, points in (("ex.lost", "points"), ("ex.hint", "cost")):
            for said in pattern_of(key).finditer(output):
                self.expected[self.name] -= float(said[points])
        for name, score, _most in _FINISHED.findall(output):
            self._see(name, float(score))
            self.final[name] = float(score)
        for said in pattern_of("ex.sum").finditer(output):
            score = float(said["score"])
            self._see(self.name, score)
            if find("ex.submitted", output):
                self.submitted[self.name] = max(score, self.submitted[self.name])
                if not find("ex.unfinished", output):
                    self.final[self.name] = score

    def _see(self, name, score):
        due = max(self.expected[name], self.final[name])
        if score < due:
            self._fail(f"{name} fell from {due:g} to {score:g}")
        self.expected[name] = score

    def check_files(self):
        files = " ".join(path.name for path in self.desk.folder.glob("*.sub.gz"))
        rows = json.loads(self.desk.ok(f"grade {files} --json"))["submissions"]
        for name, due in self.submitted.items():
            best = max(row["score"] for row in rows if row["exercise"] == name)
            if best != due:
                self._fail(f"{name} was submitted with {due:g}; its file has {best:g}")

    def _fail(self, problem):
        raise PointsLost(f"{problem} after: {'; '.join(self.lines)}")


def write_exercises(folder):
    folder.mkdir()
    for name, content in _FILES.items():
        (folder / f"{name}.yaml").write_text(content, encoding="utf-8")
    return folder


def search(desk, seed):
    """Work on two exercises by turns, with detours; raise PointsLost on a loss."""
    rng = Random(seed)
    student = Student(desk)
    names = rng.sample(sorted(_SOLUTIONS), 2)
    for name in (*names, names[0]):
        student.start(name, "--again" if rng.random() < 0.2 else "")
        lines = ["down --yes", *_SOLUTIONS[name]]
        if rng.random() < 0.4:
            lines.pop()
        if rng.random() < 0.3:
            lines.insert(rng.randrange(len(lines)), rng.choice(_DETOURS))
        for _ in range(rng.randint(1, 3)):
            lines += [rng.choice(_LOOKS), rng.choice(_DETOURS)]
        student.run("; ".join(lines))
    for name in names:
        student.start(name)
        student.run(_SUBMIT)
    student.check_files()
