"""Tab completions for each kind of argument, given the lab's folder.

Each reads a file or a table in a few milliseconds; none waits for a server.
"""
# ruff: noqa: ARG001  (not every completer needs the folder)

from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from labctl.core.files.home import home, lab_names

ROLES = ("leader", "follower", "followers", "observers", "voters", "up", "down", "all")


def node_ids(folder: Path) -> list[str]:
    """Return the lab's node ids; 1 to 3 if there is no lab yet."""
    import json

    with suppress(OSError, ValueError, KeyError, TypeError):
        topology = json.loads((folder / "lab.json").read_bytes())
        return [str(node["sid"]) for node in topology["nodes"]]
    return ["1", "2", "3"]


def nodes(folder: Path) -> Iterable[str]:
    """Return the node ids and the role selectors, such as `leader`."""
    return (*node_ids(folder), *ROLES)


def programs(folder: Path) -> Iterable[str]:
    """Return the names of the lab's programs."""
    from labctl.core.files.program_files import program_names

    return program_names(folder)


def nodes_and_programs(folder: Path) -> Iterable[str]:
    """Return the targets of `kill` and its like."""
    return (*nodes(folder), *programs(folder))


def new_roles(folder: Path) -> Iterable[str]:
    """Return the changes that `reconfig` takes."""
    sids = node_ids(folder)
    return [f"{sid}={role}" for sid in sids for role in ("voter", "observer")]


def links(folder: Path) -> Iterable[str]:
    """Return the two-way links; one-way links (`3->1`) would need shell quoting."""
    sids = node_ids(folder)
    return [f"{a}-{b}" for a in sids for b in sids if a < b]


def conditions(folder: Path) -> Iterable[str]:
    """Return the conditions that `labctl wait` accepts."""
    states = ("LOOKING", "FOLLOWING", "LEADING", "OBSERVING", "DOWN")
    node_states = (f"n{sid}={state}" for sid in node_ids(folder) for state in states)
    lab_conditions = ("quorum", "leader", "synced", "no-leader", "no-quorum", "down")
    return (*lab_conditions, "no-sessions", "sent", *node_states)


def faults(folder: Path) -> Iterable[str]:
    """Return the ids of the active faults."""
    from labctl.core.config.fault_ledger import Ledger

    return (*(entry.id for entry in Ledger(folder).active()), "all")


def chaos_faults(folder: Path) -> Iterable[str]:
    """Return the fault kinds that `labctl chaos` can inject."""
    from labctl.core.faults.chaos import KINDS

    return KINDS


def simulated_faults(folder: Path) -> Iterable[str]:
    """Return the fault kinds that the simulator can inject."""
    from simulator.faults import KINDS

    return (*KINDS, "none")


def planted_bugs(folder: Path) -> dict[str, str]:
    """Return the bugs that can be planted, with their descriptions."""
    from labctl.base.i18n.text import ENGLISH, Text, text
    from simulator.bugs.plant import BUGS

    return {name: text(Text(f"bug.{name}"), ENGLISH) for name in BUGS}


def terms(folder: Path) -> Iterable[str]:
    """Return the terms of the glossary."""
    from labctl.core.glossary.terms import TERMS

    return list(TERMS)


def exercises(folder: Path) -> Iterable[str]:
    """Return the ids of the exercises."""
    from labctl.classroom.exercises.folders import ids
    from labctl.classroom.exercises.names import public_name

    return sorted(map(public_name, ids()))


def recordings(folder: Path) -> Iterable[str]:
    """Return the names of the recordings, newest first."""
    run_paths = sorted(home().glob("runs/*.jsonl*"), reverse=True)
    return ("latest", *lab_names(), *(path.name.split(".")[0] for path in run_paths))
