"""Fixtures for the checks of students' code."""

import pytest

from labctl.classroom.assignments.election import random_runs as election
from labctl.classroom.assignments.replication import random_runs as replication


@pytest.fixture
def no_random_runs(monkeypatch):
    """Leave only the fixed runs, for a test that is not about the search."""
    for seeds in (election.SEEDS, replication.SEEDS):
        for stage in seeds:
            monkeypatch.setitem(seeds, stage, ())
