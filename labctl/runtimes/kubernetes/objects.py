"""Finds and removes the Kubernetes objects that belong to labs.

A cluster is queried only if one of our labs has objects there: LABCTL_HOME/clusters
names the contexts.
"""

from pathlib import Path

from labctl.runtimes.base import Resource
from labctl.runtimes.kubernetes.cluster import CONFIGS, KINDS, PODS, Cluster
from labctl.runtimes.kubernetes.manifests import Object, labels
from labctl.runtimes.owner import TOPOLOGY, LabelTest, resource_from_labels
from labctl.system.atomic import write_atomically
from labctl.system.home import home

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


def remove(cluster: Cluster, item: Resource) -> None:
    """Delete a Kubernetes object; forget the cluster if none of ours are left in it."""
    cluster.delete(*item.name.split("/"))
    if not any(other.ours for other in resources(cluster)):
        _write_contexts(contexts_with_labs() - {cluster.place})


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


def remember_context(cluster: Cluster) -> None:
    """Record in LABCTL_HOME that this Kubernetes cluster holds lab objects."""
    _write_contexts(contexts_with_labs() | {cluster.place})


def contexts_with_labs() -> set[str]:
    """Return the kubeconfig contexts in which our labs have objects."""
    return set(_file().read_text("utf-8").splitlines()) if _file().exists() else set()


def _write_contexts(known: set[str]) -> None:
    if known:
        lines = "".join(f"{entry}\n" for entry in sorted(known))
        write_atomically(_file(), lines.encode())
    else:
        _file().unlink(missing_ok=True)


def _file() -> Path:
    return home() / "clusters"
