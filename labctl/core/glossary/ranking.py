"""Ranks texts for a question by BM25, with SQLite's full-text search."""

from collections.abc import Iterable, Sequence

from labctl.base.errors import ENVIRONMENT, LabError
from labctl.core.glossary.index import Words


class Ranking:
    """An index of documents; each is a list of words from `index.py`."""

    def __init__(self, documents: Iterable[Sequence[str]]) -> None:
        try:
            import sqlite3  # a Python may be built without it, and a term needs none
        except ImportError:
            raise LabError.of("explain.no-sqlite", ENVIRONMENT) from None
        self._db = sqlite3.connect(":memory:", check_same_thread=False)
        self._db.execute(
            "CREATE VIRTUAL TABLE texts"
            " USING fts5(words, tokenize=\"unicode61 tokenchars '-'\")"
        )
        rows = enumerate(" ".join(words) for words in documents)
        self._db.executemany("INSERT INTO texts(rowid, words) VALUES (?, ?)", rows)

    def scores(self, words: Words) -> dict[int, float]:
        """Return the score of each document that has any of the words, by position."""
        query = " OR ".join(f'"{word}"' for word in sorted(words)) or '""'
        sql = "SELECT rowid, -rank FROM texts WHERE texts MATCH ?"
        return dict(self._db.execute(sql, (query,)))
