"""Registers the election assignment with `labctl code`."""

from labctl.base.usercode.election import method_lines
from labctl.classroom.assignments.election.lesson import lesson
from labctl.classroom.assignments.election.random_runs import SEEDS, ElectionRandomRun
from labctl.classroom.assignments.election.scenarios import SCENARIOS, STAGES
from labctl.classroom.assignments.election.tape import ElectionPlayer
from labctl.classroom.assignments.election.trial import RUNS
from labctl.classroom.assignments.staged.search import StagedCheck
from labctl.classroom.assignments.track import starter_beside
from node.usercode.election import CLASS_NAME

CHECK = StagedCheck(
    runs=RUNS,
    classes=(CLASS_NAME,),
    stages=STAGES,
    fixed_runs=SCENARIOS,
    random_run=ElectionRandomRun.scenario,
    seeds=SEEDS,
    check_form=method_lines,
    explain=lesson,
    player=ElectionPlayer,
)
TRACK = CHECK.track(starter_beside(__file__))
