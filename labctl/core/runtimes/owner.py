"""The ownership labels that a lab puts on its containers and other resources.

`quorumlab.folder` names the owner and the state folder of the lab, so whoever finds
a container or a pod can tell whether its lab still exists.  The owner is the name that
the machine had when the lab was made.  The lab's folder stores it, because a laptop's
name changes with its network.
"""

import os
import platform
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path

from labctl.base.system.atomic import write_atomically
from labctl.core.config.fault_ledger import token
from labctl.core.files.ownership import is_same_folder
from labctl.core.runtimes.base import Resource

LAB = "quorumlab.lab"
NODE = "quorumlab.node"
BOOT = "quorumlab.boot"
TOPOLOGY = "quorumlab.topology"  # the whole lab, as lab.json had it then
FOLDER = "quorumlab.folder"
OWNER_FILE = "owner"

LabelTest = Callable[[Mapping[str, str]], bool]
# Reads the topology and the token from the resources that pass a test.
Describe = Callable[[LabelTest], tuple[str, str]]
extra_labels: dict[str, str] = {}  # for every lab of this process


def lab_labels(lab: str, folder: Path) -> dict[str, str]:
    """Return the ownership labels that all of this lab's resources carry."""
    return {LAB: lab, FOLDER: f"{stored_owner(folder) or _short_hostname()}:{folder}"}


def ownership_labels(
    lab: str,
    folder: Path,
    existing_labels: Callable[[], Mapping[str, str]],
    describe: Describe,
) -> dict[str, str]:
    """Return the labels that the lab's resources have, or else those for new ones.

    The two differ if the host was renamed or the home was moved, and in labs of
    earlier releases. The callables query the resources that have the lab's name.
    """
    labels = lab_labels(lab, folder)
    if (folder / "lab.json").exists():
        found = existing_labels()
        existing = {name: found[name] for name in labels if name in found}
        if LAB in existing and _has_made(folder, existing, describe):
            labels = existing
            if FOLDER in existing and not stored_owner(folder):
                store_owner(folder, existing)
    return {**extra_labels, **labels}


def _has_made(folder: Path, labels: Mapping[str, str], describe: Describe) -> bool:
    """Return whether the lab in this folder made the resources with these labels."""
    if names_folder(labels, folder):
        return True
    _, named = parse_owner(labels)
    is_here = is_same_folder(named, folder)
    if named and not is_here and os.path.exists(Path(named, "lab.json")):  # noqa: PTH110  (never raises)
        return False  # our folder may be a copy of that one, token and all
    _, secret = describe(partial(has_labels, labels))
    if secret:
        return secret == token(folder)
    return is_here and not stored_owner(folder)


def resource_from_labels(kind: str, name: str, labels: Mapping[str, str]) -> Resource:
    """Build a `Resource` from its labels; another host's is not removable."""
    owner, folder = parse_owner(labels)
    is_ours = bool(owner) and owner in (_short_hostname(), stored_owner(Path(folder)))
    return Resource(kind, name, labels.get(LAB, ""), folder, ours=is_ours)


def has_labels(required: Mapping[str, str], labels: Mapping[str, str]) -> bool:
    """Return whether a resource's labels include the required ones.

    The first release set no folder label; its labs own nothing that has one.
    """
    return all(labels.get(name) == required.get(name) for name in (*required, FOLDER))


def names_folder(labels: Mapping[str, str], folder: Path) -> bool:
    """Return whether labels name this machine and, in any spelling, this folder."""
    resource = resource_from_labels("", "", labels)
    return resource.ours and is_same_folder(resource.folder, folder)


def parse_owner(labels: Mapping[str, str]) -> tuple[str, str]:
    """Return the owning host and the state folder from ownership labels."""
    owner, _, folder = labels.get(FOLDER, "").partition(":")
    return owner, folder


def stored_owner(folder: Path) -> str:
    """Return the owning host name stored in a lab's folder, or ""."""
    try:
        return (folder / OWNER_FILE).read_text(encoding="utf-8").strip()
    except (OSError, ValueError):
        return ""


def store_owner(folder: Path, labels: Mapping[str, str]) -> None:
    """Store the owning host name from these labels in the lab's folder."""
    owner, _ = parse_owner(labels)
    write_atomically(folder / OWNER_FILE, owner.encode())


def _short_hostname() -> str:
    """Return the host name without its domain, which varies by network."""
    return platform.node().partition(".")[0]
