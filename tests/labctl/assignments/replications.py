"""Right, wrong and unfinished files for the replication assignment."""

from pathlib import Path

FOLDER = Path(__file__).parents[2] / "data" / "replication"


def _files(kind):
    paths = sorted((FOLDER / kind).glob("*.txt"))
    return {path.stem: path.read_text("utf-8") for path in paths}


RIGHT = _files("right")
