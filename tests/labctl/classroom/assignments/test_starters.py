"""The starter files' annotations, from which an editor completes and finds typos."""

import ast
import re
import subprocess
import sys

import pytest

from labctl.base.i18n.text import LANGUAGES
from labctl.classroom.assignments.check import TRACKS

# Students' files keep these lines, so no release may move what they name.
IMPORTS = {
    "from node.rules import Epochs, Vote",
    "from node.rules import Vote",
    "from node.usercode.actions import Lab",
    "from node.usercode.replication_lab import FollowerLab, LeaderLab",
    "from node.wire.txn import Proposal",
    "from node.zxid import counter_of, epoch_of",
}
TYPOS = [
    ("rules", "b.leader  #", "b.leadr  #"),
    ("server-election", "self.lab.voters:", "self.lab.voter:"),
    ("server-replication", "self.lab.accepted_epoch", "self.lab.acceptedEpoch"),
    ("server-replication", 'self.lab.send("FOLLOWERINFO"', 'self.lab.send("FOLLOWER"'),
    ("counter", '= zk.get("', '= zk.gett("'),
]


def code_of(source):
    """Return a file's imports and signatures."""
    return re.findall(r"(?m)^ *(?:from \S+ import|def) .*", source)


def test_every_starter_is_annotated_alike_in_both_languages():
    imports = set()
    for track in TRACKS.values():
        english, chinese = map(track.starter, LANGUAGES)
        assert code_of(english) == code_of(chinese)
        imports |= {line for line in code_of(english) if line.startswith("from node")}
        for node in ast.walk(ast.parse(english)):
            if isinstance(node, ast.arg):
                assert node.annotation or node.arg in ("self", "event"), node.arg
    assert imports == IMPORTS


@pytest.mark.full
def test_a_type_checker_finds_each_typo_and_nothing_else(tmp_path):
    for number, track in enumerate(TRACKS.values()):
        (tmp_path / f"starter{number}.py").write_text(track.starter("en"), "utf-8")
    for number, (name, right, wrong) in enumerate(TYPOS):
        source = TRACKS[name].starter("en").replace(right, wrong)
        (tmp_path / f"typo{number}.py").write_text(source, "utf-8")
    # As an editor does, it reads kazoo's source, and accepts `...` as a body.
    options = ["--follow-untyped-imports", "--disable-error-code=empty-body"]
    options += ["--config-file=", "--follow-imports=silent"]
    command = [sys.executable, "-m", "mypy", *options, "."]
    result = subprocess.run(
        command, cwd=tmp_path, capture_output=True, text=True, check=False
    )
    files = re.findall(r"(?m)^(\S+):\d+: error", result.stdout)
    expected = [f"typo{number}.py" for number in range(len(TYPOS))]
    assert sorted(files) == expected, result.stdout
