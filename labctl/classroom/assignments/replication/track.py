"""Registers the replication assignment with `labctl code`."""

from labctl.base.usercode.replication import method_lines
from labctl.classroom.assignments.replication import scenarios
from labctl.classroom.assignments.replication.lesson import lesson
from labctl.classroom.assignments.replication.random_runs import (
    SEEDS,
    ReplicationRandomRun,
)
from labctl.classroom.assignments.replication.tape import ReplicationPlayer
from labctl.classroom.assignments.replication.trial import RUNS
from labctl.classroom.assignments.staged.search import StagedCheck
from labctl.classroom.assignments.track import starter_beside
from node.usercode.replication_lab import FOLLOWER, LEADER

CHECK = StagedCheck(
    runs=RUNS,
    classes=(LEADER, FOLLOWER),
    stages=scenarios.STAGES,
    fixed_runs=scenarios.SCENARIOS,
    random_run=ReplicationRandomRun.scenario,
    seeds=SEEDS,
    check_form=method_lines,
    explain=lesson,
    player=ReplicationPlayer,
)
TRACK = CHECK.track(starter_beside(__file__))
