"""Finds and removes the Kubernetes objects that belong to labs.

A cluster is queried only if one of our labs has objects there: LABCTL_HOME/clusters
names each context and, after a tab, the namespace.
"""

from collections.abc import Sequence
from pathlib import Path

from labctl.base.errors import PARTLY, LabError
from labctl.base.system.atomic import write_atomically
from labctl.core.files.home import home
from labctl.core.runtimes.base import Resource, wait_until
from labctl.core.runtimes.kubernetes.cluster import (
    CONFIGS,
    KINDS,
    PODS,
    Cluster,
    connect,
)
from labctl.core.runtimes.kubernetes.manifests import Object, labels
from labctl.core.runtimes.owner import TOPOLOGY, LabelTest, resource_from_labels

_REMOVAL_TIMEOUT_S = 60.0
_TOKEN_ENV = "QUORUMLAB_TOKEN"  # noqa: S105  (a variable's name)


def resources(
    cluster: Cluster, lab: str = "", accepts: LabelTest = lambda _: True
) -> list[Resource]:
    """Return the objects of this lab, or of any lab, in order of removal."""
    return [
        resource_from_labels(
            "object", f"{kind}/{item['metadata']['name']}", annotations_of(item)
        )
        for kind in KINDS.values()
        for item in cluster.list_by_labels(kind, labels(lab))
        if accepts(annotations_of(item))
    ]


def remove(cluster: Cluster, items: Sequence[Resource]) -> None:
    """Delete objects, and wait until they are gone; LabError if some stay.

    A namespace is forgotten when the last of our objects leaves it.
    """
    for item in items:
        cluster.delete(*item.name.split("/"))

    def remaining() -> tuple[str, ...]:
        names = {other.name for other in resources(cluster)}
        return tuple(item.name for item in items if item.name in names)

    if not wait_until(lambda: not remaining(), _REMOVAL_TIMEOUT_S):
        params = {"names": remaining(), "limit": int(_REMOVAL_TIMEOUT_S)}
        raise LabError.of("cluster.not-removed", PARTLY, **cluster.location | params)
    if items and not any(other.ours for other in resources(cluster)):
        _write_entries(_entries() - {cluster.place, _entry_of(cluster)})


def description(cluster: Cluster, lab: str, is_ours: LabelTest) -> tuple[str, str]:
    """Read a lab's topology and token from Kubernetes; "" for any that is missing."""

    def lab_objects(kind: str) -> list[Object]:
        items = cluster.list_by_labels(kind, labels(lab))
        return [item for item in items if is_ours(annotations_of(item))]

    descriptions = [annotations_of(item)[TOPOLOGY] for item in lab_objects(CONFIGS)]
    pods = lab_objects(PODS)
    variables = [entry for pod in pods for entry in pod["spec"]["containers"][0]["env"]]
    tokens = [str(entry["value"]) for entry in variables if entry["name"] == _TOKEN_ENV]
    return next(iter(descriptions), ""), next(iter(tokens), "")


def annotations_of(item: Object) -> dict[str, str]:
    """Return a Kubernetes object's annotations, which record its ownership."""
    return item["metadata"].get("annotations") or {}


def remember_namespace(cluster: Cluster) -> None:
    """Record in LABCTL_HOME that this namespace holds lab objects."""
    _write_entries(_entries() | {_entry_of(cluster)})


def namespaces_with_labs() -> list[Cluster]:
    """Connect to each namespace in which our labs have objects."""
    clusters = [connect(*entry.split("\t")) for entry in sorted(_entries())]
    return list({_entry_of(cluster): cluster for cluster in clusters}.values())


def _entry_of(cluster: Cluster) -> str:
    return f"{cluster.place}\t{cluster.namespace}"


def _entries() -> set[str]:
    """Return the file's lines; those of earlier releases have only a context."""
    return set(_file().read_text("utf-8").splitlines()) if _file().exists() else set()


def _write_entries(known: set[str]) -> None:
    if known:
        lines = "".join(f"{entry}\n" for entry in sorted(known))
        write_atomically(_file(), lines.encode())
    else:
        _file().unlink(missing_ok=True)


def _file() -> Path:
    return home() / "clusters"
