"""Works out how long a command should wait for an ensemble to change."""

from labctl.core.events.lab_events import FaultSet
from labctl.core.events.states import LEADING, LOOKING
from labctl.core.events.verdict.absences import suspects_files
from labctl.core.events.verdict.ensemble import Ensemble
from labctl.core.events.verdict.findings import (
    Backoff,
    Looping,
    SilentLeader,
    Stall,
    Undecided,
    Unexplained,
    Wait,
)

PATIENCE_S = 60.0  # no command waits for a longer timeout
_LOOP_MAX = 20  # after this many failed roles in a row, stop waiting
_CODE_LOOP_MAX = 4  # the same under a student's election
_CODE_ELECTION_S = 10.0
_REDIAL_S = 5.0  # a follower tries its leader's port for about this long
_BACKOFF_MAX_S = 65.0  # until an unanswered server votes again, and then joins
_USUAL_INIT_LIMIT_S = 20.0


def sync_limit_s(ensemble: Ensemble, wait: Wait | None) -> float:
    """Return the timeout of the last to give up on a leader, or else the leader's."""
    waiting = wait.followers if isinstance(wait, SilentLeader) else ()
    longest_s = max((ensemble.servers[sid].sync_limit_s for sid in waiting), default=0)
    return longest_s or ensemble.sync_limit_s


def timeout_s(ensemble: Ensemble, wait: Wait | None) -> float:
    """Return how long a silence can go unnoticed; 0 if nothing is silent."""
    is_silent = (
        isinstance(wait, Stall)
        or any(server.paused for server in ensemble.servers.values())
        or any(_silences(fault) for fault in ensemble.hindrances)
    )
    return _longest_limit_s(ensemble) if is_silent else 0.0


def wait_s(ensemble: Ensemble, wait: Wait | None) -> float | None:
    """Return after how long without progress the wait is in vain, if known."""
    if ensemble.hindrances:
        notice_s = _longest_limit_s(ensemble)
    else:
        notice_s = timeout_s(ensemble, wait)
    absent = [server for server in ensemble.alive if not server.serving]
    if suspects_files(ensemble, wait):
        # A server that was elected in vain joins the real leader after initLimit.
        if ensemble.leaders and any(server.state == LEADING for server in absent):
            notice_s = max(notice_s, _USUAL_INIT_LIMIT_S)
        return _REDIAL_S + notice_s
    have_all_voted = all(server.progress.voted_ms for server in absent)
    match wait:
        case Undecided():
            if any(server.progress.failures >= _CODE_LOOP_MAX for server in absent):
                return 0.0
            # Java may say LOOKING long before it votes, and a role has its own timeout.
            if have_all_voted and all(server.state == LOOKING for server in absent):
                return _CODE_ELECTION_S + notice_s
        case Looping() if wait.progress.failures >= _LOOP_MAX:
            others = [server for server in absent if server.sid not in wait.servers]
            if all(server.state == LOOKING for server in others):
                return _REDIAL_S + notice_s
        case Backoff():
            return _BACKOFF_MAX_S
        case Unexplained() if not have_all_voted:  # or they do not say when they did
            return _BACKOFF_MAX_S
        case _:
            pass
    return None


def _longest_limit_s(ensemble: Ensemble) -> float:
    return max((server.sync_limit_s for server in ensemble.alive), default=0.0)


def _silences(fault: FaultSet) -> bool:
    effect = fault.what.effect
    is_slow = max(effect.latency_ms, effect.fsync_ms) > PATIENCE_S * 1000
    return is_slow or bool(effect.holds_from or effect.loses)
