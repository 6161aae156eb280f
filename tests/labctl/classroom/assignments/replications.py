"""Right, wrong and unfinished files for the replication assignment."""

import re
from pathlib import Path
from typing import NamedTuple

FOLDER = Path(__file__).parents[3] / "data" / "replication"


def _read(name):
    (path,) = FOLDER.glob(f"*/{name}.txt")
    return path.read_text("utf-8")


RIGHT = {path.stem: _read(path.stem) for path in sorted(FOLDER.glob("right/*.txt"))}
# A follower always has the txn to which this file truncates.
RIGHT["trunc-across-epochs"] = _read("trunc-across-epochs")
ZAB = RIGHT["zab"]


def edited(*pairs, source=ZAB):
    """Replace the first occurrence of each old text by the new one after it."""
    for old, new in zip(pairs[::2], pairs[1::2], strict=True):
        assert old in source, old
        source = source.replace(old, new, 1)
    return source


def _with_bodies(source, **bodies):
    for name, body in bodies.items():
        method = rf"(    def {name}\(.*\n)(        .*\n)+"
        source, count = re.subn(method, rf"\1        {body}\n", source)
        assert count, name
    return source


_THREE_STAGES = edited(
    "if (current_epoch, last_zxid) > (lab.current_epoch, lab.last_zxid)",
    "if False",
    "if current_epoch != -1",
    "if True",
    "if epoch < lab.accepted_epoch",
    "if False",
    'lab.send(sid, "TRUNC", shared)',
    "raise NotImplementedError",
    source=_with_bodies(ZAB, on_trunc="pass"),
)
_TWO_STAGES = _with_bodies(
    _THREE_STAGES,
    synchronize='self.lab.send(sid, "DIFF"); self.followers.add(sid);'
    ' self.lab.send(sid, "NEWLEADER", self.epoch)',
    on_newleader='self.lab.save_current_epoch(self.epoch); self.lab.send("ACKLEADER")',
    acknowledge='self.lab.send("ACK", self.durable)',
    on_snap="pass",
)
_BROADCAST = ("on_request", "on_logged", "on_ack", "on_proposal", "on_commit")
# By the number of stages that are written.
UNFINISHED = {
    1: _with_bodies(_TWO_STAGES, **dict.fromkeys(_BROADCAST, "pass")),
    2: _TWO_STAGES,
    3: _THREE_STAGES,
}


class Wrong(NamedTuple):
    """A file with one mistake, and what its check must report."""

    source: str
    stage: int  # from 1
    kind: str
    harm: str = ""  # the guarantee that it breaks for /a


WRONG = {
    name: Wrong(_read(name), *expected)
    for name, *expected in (
        ("serve-early", 1, "leader-serves-early", "lost-readable"),
        ("ack-before-fsync", 2, "ack-early", "lost"),
        ("commit-on-too-few", 2, "commit-early", "lost"),
        ("never-proposes", 2, "never-proposed"),
        ("majority-of-connected", 2, "commit-early"),
        ("outstanding-left-out", 3, "commit-unproposed", "diverged"),
        ("no-trunc", 4, "wrong-diff", "diverged"),
        ("follows-older-epoch", 4, "older-leader"),
        ("leads-newer-follower", 4, "newer-follower"),
        ("promise-counts-twice", 4, "promise-counted-twice"),
        ("old-ack", 4, "ack-undone"),
        ("one-ack-per-fsync", 5, "java-ack"),
        ("one-commit-per-batch", 5, "java-commit"),
        ("newleader-last", 5, "java-newleader"),
    )
}
