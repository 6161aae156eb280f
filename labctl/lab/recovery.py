"""Rebuilds a lab's lost state folder from its Docker or Kubernetes resources.

The topology comes from a label, the token from the nodes' environment.  Data stored
only in the folder is lost: the lab's own events, and faults of nodes that are down.
"""

from contextlib import closing
from functools import partial
from pathlib import Path

from labctl.config.fault_ledger import TOKEN_FILE
from labctl.config.topology import Topology, from_json, save
from labctl.errors import LabError
from labctl.runtimes.owner import LabelTest, names_folder
from labctl.runtimes.registry import make_runtime
from labctl.runtimes.remote import RemoteFiles
from labctl.system.atomic import write_secret
from labctl.system.home import home


def recovered(name: str, folder: Path) -> Topology | None:
    """Recreate a lab's state folder; None if none of its resources remain."""
    for read_topology in (_read_from_engine, _read_from_kubernetes):
        try:
            topology, token = read_topology(name, partial(names_folder, folder=folder))
        except (LabError, ValueError, KeyError, TypeError):
            continue  # no engine, or nothing of this lab
        if token:
            write_secret(folder / TOKEN_FILE, token)
        runtime = make_runtime(topology, folder)
        assert isinstance(runtime, RemoteFiles)
        for sid in topology.sids:
            if not runtime.has_config(sid):
                runtime.write_config(sid)
        save(topology, folder)  # last: this file is what makes it a lab
        return topology
    return compose_lab(name, folder, None)


def compose_lab(name: str, folder: Path, known: Topology | None) -> Topology | None:
    """Return the lab that `docker compose up` has made, with its current members."""
    from labctl.runtimes.docker.compose import adopt

    try:
        return adopt(name, folder, known)
    except (LabError, ValueError, KeyError, TypeError):
        return known  # no engine, or a file that is no longer like ours


def _read_from_engine(name: str, is_ours: LabelTest) -> tuple[Topology, str]:
    from labctl.runtimes.docker import engine, labels

    with closing(engine.connect()) as client:
        text, token = labels.description(client, name, is_ours)
        return from_json(text)._replace(engine=engine.endpoint()), token


def _read_from_kubernetes(name: str, is_ours: LabelTest) -> tuple[Topology, str]:
    if not (home() / "clusters").is_file():
        raise KeyError(name)
    from labctl.runtimes.kubernetes import cluster, objects

    descriptions = [
        objects.description(cluster.connect(context), name, is_ours)
        for context in sorted(objects.contexts_with_labs())
    ]
    text, token = next((found for found in descriptions if found[0]), ("", ""))
    return from_json(text), token
