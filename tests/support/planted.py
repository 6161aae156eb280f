"""Plants a user's files wherever labctl looks, under names close to its own."""

import gzip
from pathlib import Path

IN_A_LAB = (
    "notes.md",
    "lab.json.orig",
    ".git/HEAD",
    "notes/monday.md",
    "sim/results.csv",
    "sim/backup/mine",
    "clients/alice.json",
    "histories/mine.txt",
    "n1/zoo.cfg.orig",
    "n1/zoo.cfg~",
    "n1/data.bak/myid",
    "n1/data/version-2/log.txt",
    "n1/data/version-2/snapshot.0.saved",
    "n9/notes.md",
)
IN_A_HOME = (
    "README.md",
    "clusters/plan.md",
    "labs/README.md",
    "labs/.git/HEAD",
    "labs/.old.gone/notes.md",
    "labs/Lab 0/lab.json",
    "labs/lab1/report.md",
    "labs/lab2/n1/zoo.cfg",
    "labs/lab2/n1/data/myid",
    "labs/lab2/n1/data/version-2/log.1",
    "labs/lab3/token",
    "labs/lab4/sim/script.json",
    "classroom/week1/lab.jsonl",
    "classroom/week2/files/zoo.cfg",
    "classroom/.week3.tmp/new/plan.md",
    "classroom/kill-leader/notes.md",
    "simulations/notes.md",
    "failed/notes.md",
    "runs/0-results.jsonl",
    "runs/20200101-000000-default.jsonl.gz",
)


def plant(folder: Path, names: tuple[str, ...]) -> dict[Path, bytes]:
    """Write these files; return their contents."""
    planted = {}
    for name in names:
        path = folder / name
        content = f"my own {name}\n".encode()
        planted[path] = gzip.compress(content) if path.suffix == ".gz" else content
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(planted[path])
    return planted


def files_in(folder: Path) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def damaged(planted: dict[Path, bytes]) -> list[Path]:
    """Return the planted files that are missing or changed."""
    return [
        path
        for path, content in planted.items()
        if not path.is_file() or path.read_bytes() != content
    ]
