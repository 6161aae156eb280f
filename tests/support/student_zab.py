"""Implementations of Zab as students might write them, for `up --replication`."""

from pathlib import Path

FOLDER = Path(__file__).parents[1] / "data/replication"
ZAB = (FOLDER / "right/zab.txt").read_text("utf-8")


def source_of(name):
    (path,) = FOLDER.glob(f"*/{name}.txt")
    return path.read_text("utf-8")


def edited(old, new, source=ZAB):
    assert source.count(old) == 1
    return source.replace(old, new)


def line_of(text, source=ZAB):
    return source[: source.index(text)].count("\n") + 1
