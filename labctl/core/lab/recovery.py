"""Rebuilds a lab's lost state folder from its Docker or Kubernetes resources.

The topology comes from a label, the token from the nodes' environment.  Data stored
only in the folder is lost: the lab's own events, and faults of nodes that are down.
"""

from contextlib import closing, suppress
from functools import partial
from pathlib import Path

from labctl.base.console.console import Console
from labctl.base.errors import LabError
from labctl.base.i18n.text import Text
from labctl.base.system.atomic import write_secret
from labctl.core.config.capabilities import EngineProvisioning
from labctl.core.config.fault_ledger import TOKEN_FILE
from labctl.core.config.topology import Topology, from_json, save
from labctl.core.files.home import home
from labctl.core.runtimes import servers
from labctl.core.runtimes.owner import LabelTest, names_folder
from labctl.core.runtimes.registry import make_runtime


def recovered(name: str, folder: Path, console: Console) -> Topology | None:
    """Recreate a lab's state folder; None if none of its resources remain."""
    for read_topology in (_read_from_engine, _read_from_kubernetes):
        try:
            topology, token = read_topology(name, partial(names_folder, folder=folder))
        except (LabError, ValueError, KeyError, TypeError):
            continue  # no engine, or nothing of this lab
        if token:
            write_secret(folder / TOKEN_FILE, token)
        runtime = make_runtime(topology, folder)
        for sid in topology.sids:
            if runtime.has_config(sid):
                continue
            if isinstance(runtime, EngineProvisioning):
                runtime.restore_config(sid)
            else:
                servers.configure(runtime, sid)
        save(topology, folder)  # last: this file is what makes it a lab
        return topology
    return compose_lab(name, folder, None, console)


def compose_lab(
    name: str, folder: Path, known: Topology | None, console: Console
) -> Topology | None:
    """Return the lab that `docker compose up` has made, with its current members.

    A LabError says what its containers lack.
    """
    from labctl.core.runtimes.docker import engine
    from labctl.core.runtimes.docker.compose_lab import adopt, find_servers

    try:
        url = known.engine if known else engine.endpoint()
        client = engine.connect(url)
    except LabError:
        return known  # no engine
    with closing(client):
        project = known.source if known else ""
        found = find_servers(client, name, folder, project, console.remark_once)
        return adopt(client, url, folder, found, known) if found else known


def not_joined_hint(name: str, usual: Text) -> Text:
    """Extend the hint for a missing lab, if Compose runs servers that could be it."""
    from labctl.core.runtimes.docker import compose_lab, engine

    with suppress(LabError), closing(engine.connect()) as client:
        if hint := compose_lab.not_joined_hint(client, name):
            return Text("compose.or", {"compose": hint, "usual": usual})
    return usual


def _read_from_engine(name: str, is_ours: LabelTest) -> tuple[Topology, str]:
    from labctl.core.runtimes.docker import engine, labels

    with closing(engine.connect()) as client:
        text, token = labels.description(client, name, is_ours)
        return from_json(text)._replace(engine=engine.endpoint()), token


def _read_from_kubernetes(name: str, is_ours: LabelTest) -> tuple[Topology, str]:
    if not (home() / "clusters").is_file():
        raise KeyError(name)
    from labctl.core.runtimes.kubernetes import objects

    descriptions = [
        objects.description(cluster, name, is_ours)
        for cluster in objects.namespaces_with_labs()
    ]
    text, token = next((found for found in descriptions if found[0]), ("", ""))
    return from_json(text), token
