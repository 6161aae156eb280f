"""Builds scenarios that lead the servers to an input on which a rule is wrong.

A scenario has the shape of that input, not its exact numbers, so it may miss. All of
them start the servers together, which makes {A} win a tie against any other server.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from string import ascii_lowercase

from labctl.classroom.assignments.rules.scenarios import (
    ROLES,
    Scenario,
    deferred_write,
    scenario,
)
from labctl.classroom.assignments.rules.sweep import Violation
from node.rules import Epochs, Vote
from node.zxid import counter_of, epoch_of

_SCENARIOS_PER_RULE = 6
_WRITES_MAX = 13  # in one command
_EPOCHS_MAX = 5  # begun by one scenario
_UP = "up --together"
_LAB_TICK_MS = 2000


def build_scenarios(violations: Iterable[Violation]) -> list[Scenario]:
    """Return a few different scenarios for each rule, from its first violations."""
    scenarios: dict[Scenario, None] = {}
    counts: Counter[str] = Counter()
    for violation in violations:
        build = _BUILDERS.get(violation.requirement)
        if build is None or counts[violation.rule] >= _SCENARIOS_PER_RULE:
            continue
        for lines in build(*violation.calls[0].args):
            built = scenario(violation.requirement, violation.rule, lines)
            counts[violation.rule] += built not in scenarios
            scenarios[built] = None
    return list(scenarios)


def _ids(sids: Iterable[int]) -> str:
    return ",".join(map(str, sorted(sids)))


def _roles(start: int, stop: int) -> str:
    return ",".join(f"{{{role}}}" for role in ROLES[start:stop])


def _writes(count: int, names: str = ascii_lowercase) -> str:
    count = max(1, min(count, _WRITES_MAX))
    return "do " + " ".join(f'"create /{name} 1"' for name in names[:count])


def _single_write(name: str) -> str:
    """Return a write that takes one zxid, because its session stays open."""
    return f'do --client W --node {{A}} "create /{name} 1"'


def _is_lab(voters: AbstractSet[int]) -> bool:
    """Return whether `up --nodes` gives these voters, and a scenario can use them."""
    return 1 < len(voters) <= len(ROLES) and max(voters) == len(voters)


def _split(servers: AbstractSet[int], voters: AbstractSet[int]) -> Iterator[str]:
    """Let both sides of a partition create the same znode."""
    if _is_lab(voters):
        rest = voters - servers
        yield (
            f"{_UP} --nodes {len(voters)}; partition {_ids(servers)} / {_ids(rest)};"
            f' do --node {min(servers)} "create /a 1";'
            f' do --node {min(rest)} "create /a 2"; heal --all'
        )


def _majority_alone(
    servers: AbstractSet[int], voters: AbstractSet[int]
) -> Iterator[str]:
    if _is_lab(voters):
        kill = f"; kill {_ids(voters - servers)}" if servers != voters else ""
        yield f"{_UP} --nodes {len(voters)}{kill}"


def _partial_write(
    on_disk: Mapping[int, int], voters: AbstractSet[int]
) -> Iterator[str]:
    """Let a write reach as many servers as have each zxid; then they all die."""
    count = len(voters)
    connected = len(on_disk)
    if not _is_lab(voters) or 2 * connected <= count:
        return
    for zxid in sorted(set(on_disk.values()), reverse=True):
        holders = sum(last >= zxid for last in on_disk.values())
        lines = [f"{_UP} --nodes {count}"]
        if connected < count:
            lines.append(f"kill {_roles(connected, count)}")
        lines.append(deferred_write("{A}", "/a"))
        if holders < connected:
            lines.append(f'hold "{{A}}->{_roles(holders, connected)}" --from PROPOSAL')
        lines += ["send", "wait 4s", f"kill {_roles(0, holders)}", "heal --all"]
        if connected < count:
            lines.append(f"start {_roles(connected, count)}")
        yield "; ".join(lines)


def _stale_candidate(a: Vote, b: Vote) -> Iterator[str]:
    """Let a server that missed a write meet the only other one that is left."""
    old, new = sorted((a, b), key=lambda vote: (vote.peer_epoch, vote.zxid))
    missed = counter_of(new.zxid)
    before = after = ""
    if new.peer_epoch > old.peer_epoch:
        after = "restart {A}; "
    elif epoch_of(new.zxid) > epoch_of(old.zxid):
        before = "restart {A}; restart {C}; "
    else:
        missed -= counter_of(old.zxid)
    # A `do` also writes the start and the end of its session.
    shared_writes = _writes(counter_of(old.zxid) - 2)
    missed_writes = _writes(missed - 2, ascii_lowercase[_WRITES_MAX:])
    for stale in ("{B}", "{C}"):
        yield (
            f"{_UP}; {shared_writes}; {before}kill {stale}; {after}{missed_writes};"
            f" kill {{A}}; start {stale}"
        )


def _failed_epochs(own: Epochs, _reported: Sequence[int]) -> Iterator[str]:
    """Let {C} accept epochs that never begin, and then lead a server that saw none."""
    failures = min(own.accepted - own.current, _EPOCHS_MAX)
    hold = 'hold "{A}->{C}" --from NEWLEADER'
    failure = f"{hold}; start {{A}}; kill {{A}}; heal --all; "
    yield (
        f"{_UP}; kill {{B}}; kill {{A}}; {failure * max(failures, 2)}start {{B}};"
        ' do "create /a 1"; kill {C}; start {A}'
    )


def _returning_follower(offered: int, own: Epochs) -> Iterator[str]:
    """Let a follower return after as many epochs, or in the middle of its sync."""
    restarts = "restart {A}; " * min(offered - own.accepted, _EPOCHS_MAX)
    interrupted = ""
    if own.accepted > own.current:
        interrupted = (
            'restart {A}; hold "{A}->{B}" --from NEWLEADER; start {B}; kill {B};'
            " heal --all; "
        )
    yield f"{_UP}; kill {{B}}; {interrupted}{restarts}start {{B}}"


def _follower_before_window(last_zxid: int, history: Sequence[int]) -> Iterator[str]:
    """Let {E} begin from a snapshot, and then lead a follower that is behind it."""
    lines = [f"{_UP} --nodes 5", "kill {E}"]
    if last_zxid:
        lines.append(_single_write("a"))
    lines.append("kill {B}")
    if epoch_of(history[0]) > max(epoch_of(last_zxid), 1):
        lines.append("restart {A}")
    missed = 1 if history[0] == last_zxid + 1 else 3
    lines += [*map(_single_write, "bcd"[:missed]), "start {E}"]
    lines += map(_single_write, "efg"[: len(history) - 1])
    yield "; ".join([*lines, "kill {A}", "start {B}"])


def _follower_with_extra_write(last_zxid: int, history: Sequence[int]) -> Iterator[str]:
    """Let a leader return with writes of its own, to a leader that may have newer."""
    older = [zxid for zxid in history if zxid < last_zxid]
    extra = last_zxid - older[-1] if epoch_of(older[-1]) == epoch_of(last_zxid) else 1
    lines = [_UP, _writes(len(older) - 1)]
    lines += [deferred_write("{A}", f"/lost{n}") for n in range(min(extra, 3))]
    lines += ['hold "{A}->*" --from PROPOSAL', "send", "kill {A}", "heal --all"]
    if len(older) < len(history):
        lines.append('do "create /z 1"')
    yield "; ".join([*lines, "start {A}"])


def _interrupted_truncation(last_zxid: int, history: Sequence[int]) -> Iterator[str]:
    """Let the leader die after a follower has cut a write that only they had."""
    if last_zxid != history[-1]:  # a third server has the later writes, so this one too
        return
    lines = [_UP, _single_write("a"), "kill {C}", _single_write("b")]
    lines += ["kill {B}", 'hold "{A}->{B}" --from NEWLEADER', "start {B}", "kill {A}"]
    yield "; ".join([*lines, "heal --all", "start {C}"])


def _silent_client(_now_ms: int, timeout_ms: int, tick_ms: int) -> Iterator[str]:
    if tick_ms == _LAB_TICK_MS and timeout_ms <= 20 * tick_ms:
        yield (
            f"{_UP}; do --async --session-timeout {timeout_ms}ms --hold 60m"
            f' "create -e /lock 1"; cut clients; wait {timeout_ms + 5 * tick_ms}ms'
        )


# By requirement; each takes the arguments of the violating call. The fixed scenarios
# already reach the only inputs of the step orders, and the ties of small ensembles.
_BUILDERS: dict[str, Callable[..., Iterator[str]]] = {
    "quorums-overlap": _split,
    "majority-decides": _majority_alone,
    "commit-survives": _partial_write,
    "majority-commits": _partial_write,
    "newer-history-wins": _stale_candidate,
    "epoch-is-new": _failed_epochs,
    "leader-joined": _returning_follower,
    "no-gap": _follower_before_window,
    "uncommitted-goes": _follower_with_extra_write,
    "committed-stays": _interrupted_truncation,
    "expiry-on-time": _silent_client,
}
