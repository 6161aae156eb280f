"""The ways in which a student does what a step describes, but not as it lists it.

All of them must earn full marks. To keep the search short, one run applies its way to
every command of a step. One way is to read after each command.
"""

import shlex
from collections.abc import Iterator, Sequence

from labctl.base.errors import LabError
from labctl.classroom.lint.careless.mutations import Line, Mutant
from labctl.classroom.lint.careless.runs import Reference
from labctl.core.config.selectors import select, selectable_nodes
from labctl.core.events.cluster_state import ClusterState
from labctl.core.execution.recorded import shell_invocation

_BREAK = ("labctl wait 1m", "labctl status")
_READ = 'labctl do "get /"'  # it opens a session, which is a write
_SYNONYMS = {"kill": "stop", "stop": "kill"}


def reasonable_mutants(reference: Reference, position: int) -> Iterator[Mutant]:
    """Yield the reasonable runs of the step that begins with this command, if any."""
    solution = reference.run.lines
    step = solution[position].step
    if position and solution[position - 1].step == step:
        return
    texts = [line.text for line in solution if line.step == step]
    states = [reference.cluster_before(position + n) for n in range(len(texts))]
    ways = [
        [text for pair in zip(texts, states, strict=True) for text in way(*pair)]
        for way in (_other_commands, _one_at_a_time)
    ]
    ways += _other_orders(texts, states)
    ways.append([line for text in texts for line in (text, _READ)])
    if not reference.exercise.step(step).starts_lab:
        ways.append([*_BREAK, *texts])
    for commands in ways:
        if commands != texts:
            lines = tuple(Line(step, text) for text in commands)
            yield Mutant(position, lines, is_reasonable=True)


def _targets(text: str, cluster: ClusterState) -> tuple[str, list[int]]:
    """Return a command's name and the servers that it names, the leader last."""
    invocation = shell_invocation(shlex.split(text))
    try:
        sids = select(invocation.values.get("targets", ()), selectable_nodes(cluster))
    except LabError:
        sids = ()
    leaders = [peer.sid for peer in cluster.leaders()]
    return invocation.name, sorted(sids, key=lambda sid: (sid in leaders, -sid))


def _other_commands(text: str, cluster: ClusterState) -> list[str]:
    name, sids = _targets(text, cluster)
    if name in _SYNONYMS and sids:
        return [f"labctl {_SYNONYMS[name]} {','.join(map(str, sids))}"]
    if name == "restart" and (len(sids) == 1 or "--rolling" in text):
        return [f"labctl {verb} {sid}" for sid in sids for verb in ("kill", "start")]
    return [text]


def _one_at_a_time(text: str, cluster: ClusterState) -> list[str]:
    name, sids = _targets(text, cluster)
    running = {peer.sid for peer in cluster.alive()}
    # If a quorum needs all of them, their order cannot decide the election.
    needs_all = len(running | set(sids)) <= cluster.need
    if len(sids) > 1 and (name in _SYNONYMS or (name == "start" and needs_all)):
        return [f"labctl {name} {sid}" for sid in sids]
    return [text]


def _other_orders(
    texts: Sequence[str], states: Sequence[ClusterState]
) -> Iterator[list[str]]:
    """Yield the commands with two neighbours swapped that both stop followers."""
    for index, cluster in enumerate(states[:-1]):
        pair = texts[index : index + 2]
        leaders = {peer.sid for peer in cluster.leaders()}
        targets = [_targets(text, cluster) for text in pair]
        if all(
            name in _SYNONYMS and leaders.isdisjoint(sids) for name, sids in targets
        ):
            yield [*texts[:index], *reversed(pair), *texts[index + 2 :]]
