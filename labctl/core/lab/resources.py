"""Finds the labs' resources on this machine, even without their state folders.

Only what passes the rule in `files/ownership.py` is a resource. Each names its state
folder, and is classified as:

    of a lab    the folder has a lab and, for a process, records that process
    left over   the folder has no lab, or records a different process
    elsewhere   another user's, another machine's, or from a folder out of sight
"""

import contextlib
import json
import os
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from labctl.base.errors import PARTLY, LabError
from labctl.base.i18n.text import Text
from labctl.base.system.processes.local import nodes
from labctl.core.config.capabilities import Containers, has
from labctl.core.config.topology import load
from labctl.core.files import layout
from labctl.core.files.home import home, lab_folder
from labctl.core.files.lock import locked
from labctl.core.files.ownership import (
    contents,
    is_ours,
    is_same_folder,
    remove_files,
    trash_of,
)
from labctl.core.runtimes.base import Resource
from labctl.core.runtimes.local import check_unlocked

OWNED_BY_LAB, LEFT_OVER, IN_OTHER_HOME = "lab", "left-over", "elsewhere"


class Inventory(NamedTuple):
    """The resources that were found, and the places that could not be searched."""

    resources: tuple[Resource, ...]
    warnings: tuple[Text, ...] = ()

    def left_over(self) -> tuple[Resource, ...]:
        """Return the resources that no lab needs any more."""
        return tuple(item for item in self.resources if ownership(item) == LEFT_OVER)


def find(lab: str = "", *, engine: bool = True) -> Inventory:
    """Search local processes, Docker and Kubernetes for one lab's resources or all."""
    if sys.platform == "emscripten":  # a browser tab has no processes and no engine
        return Inventory(())
    found = []
    warnings = []
    try:
        found += [*_processes(), *_incomplete_folders()]  # a hidden one may use them
    except LabError as error:
        warnings.append(Text("unasked.processes", {"why": error.message}))
    places = {"engine": _docker_resources, "cluster": _kube_resources} if engine else {}
    for place, search in places.items():
        try:
            found += search(lab)
        except LabError as error:
            warnings.append(Text(f"unasked.{place}", {"why": error.message}))
    resources = tuple(resource for resource in found if lab in ("", resource.lab))
    return Inventory(resources, tuple(warnings))


def ownership(resource: Resource) -> str:
    """Classify a resource as in use by a lab, left over, or foreign."""
    if not resource.ours or (resource.kind != "image" and not resource.folder):
        return IN_OTHER_HOME
    if resource.kind == "image" or _is_trash(Path(resource.name)):
        return LEFT_OVER
    try:
        return OWNED_BY_LAB if _in_use(resource) else LEFT_OVER
    except PermissionError:
        return IN_OTHER_HOME


def is_in_this_home(resource: Resource) -> bool:
    """Return whether a resource names a lab's folder in our LABCTL_HOME."""
    folder = home() / "labs" / resource.lab
    return any(is_same_folder(resource.folder, f) for f in (folder, trash_of(folder)))


def is_listed(resource: Resource) -> bool:
    """Return whether a resource belongs to a lab that `labctl ls` already lists."""
    return is_in_this_home(resource) and ownership(resource) == OWNED_BY_LAB


def remove_all(resources: Iterable[Resource]) -> Iterator[Resource]:
    """Remove the resources, yielding each when it is gone.

    Each is rechecked under its lab's lock, since a lab may have claimed it.
    """
    errors: list[LabError] = []
    for resource in resources:
        try:
            with _lock_of(resource):
                if ownership(resource) != LEFT_OVER:
                    continue
                remove(resource)
        except LabError as error:
            errors.append(error)
        else:
            yield resource
    if errors:
        raise LabError(errors[0].message, errors[0].hint, PARTLY)


def remove(resource: Resource) -> None:
    """Kill a process, delete a folder, or remove a container resource."""
    if resource.kind == "process":
        from labctl.base.system.processes import table

        if resource in _processes():  # its pid may have been reused
            table.kill_and_wait(int(resource.name))
    elif resource.kind == "folder":
        folder = Path(resource.name)
        check_unlocked(folder.glob("n*/data/version-2"))
        remove_files(folder, _layout_of(folder))
    elif resource.kind == "object":
        from labctl.core.runtimes.kubernetes import cluster, objects

        location, _, name = resource.name.rpartition(" ")
        api = cluster.connect(*location.rsplit("/", 1))
        objects.remove(api, [resource._replace(name=name)])
    else:
        from labctl.core.runtimes.docker import engine, labels

        with contextlib.closing(engine.connect()) as client:
            labels.remove(client, resource)


def _processes() -> Iterator[Resource]:
    """Yield the servers that labctl started on …/labs/NAME/nN/zoo.cfg."""
    for pid, node_folder, boot_id, ours in nodes():
        folder = node_folder.parent
        is_started_by_hand = ours and not boot_id
        if folder.parent.name == "labs" and not is_started_by_hand:
            yield Resource("process", str(pid), folder.name, str(folder), boot_id, ours)


def _unused_folders() -> Iterator[Path]:
    """Yield the folders beside the labs and attempts that hold neither."""
    for path in sorted(home().glob("labs/*/")):
        if _is_trash(path) or not os.path.exists(path / "lab.json"):  # noqa: PTH110  (never raises)
            yield path
    for path in sorted(home().glob("classroom/*/")):
        if not _has_attempt(path):
            yield path


def _incomplete_folders() -> Iterator[Resource]:
    """Yield the folders in which a killed command left files."""
    for path in filter(_has_our_files, _unused_folders()):
        lab = _lab_name(path) if path.parent.name == "labs" else ""
        yield Resource("folder", str(path), lab, str(path))


def foreign_paths(lab: str = "") -> list[Path]:
    """Return the user's files and folders in the places where leftovers are sought."""
    paths = []
    for folder in _unused_folders():
        if lab not in ("", _lab_name(folder)):
            continue
        if _has_our_files(folder):
            names = contents(folder, _layout_of(folder)).foreign
            paths += [folder / name for name in names]
        else:
            paths.append(folder)
    return paths


def _has_our_files(folder: Path) -> bool:
    if folder.is_symlink():
        return False
    if _is_trash(folder):  # only labctl gives a folder such a name
        found = contents(folder)
        return bool(found.files) or not found.foreign
    return is_ours(folder, _layout_of(folder))


def _layout_of(folder: Path) -> layout.Layout:
    if folder.parent.name == "labs":
        return layout.LAB
    return layout.STAGING if folder.match(".*.tmp") else layout.ATTEMPT


def _lab_name(folder: Path) -> str:
    return folder.stem.removeprefix(".") if _is_trash(folder) else folder.name


def count_attempts() -> int:
    """Count the exercise attempts in LABCTL_HOME; `prune` never removes them."""
    return sum(1 for path in home().glob("classroom/*/") if _has_attempt(path))


def _has_attempt(attempt: Path) -> bool:
    """Whether `ex start` got as far as recording the attempt."""
    return os.path.exists(attempt / "attempt.json")  # noqa: PTH110  (never raises)


def _is_trash(path: Path) -> bool:
    """Whether `down` has renamed this folder to delete it."""
    return path.match("labs/.*.gone")


def _in_use(resource: Resource) -> bool:
    """Whether the resource belongs to an existing lab or exercise attempt."""
    if _has_attempt(Path(resource.folder)):
        return True
    try:
        topology = load(Path(resource.folder))
        if topology is None and resource.kind not in ("process", "folder"):
            topology = load(lab_folder(resource.lab))  # its home may have moved here
    except LabError:  # it cannot be read, which is no reason to end anything
        return True
    if topology is None:
        return False
    if resource.kind == "process":
        return resource.boot in _recorded_boot_ids(resource)
    return resource.kind == "folder" or has(topology.runtime, Containers)


def _docker_resources(lab: str) -> list[Resource]:
    from labctl.core.runtimes.docker import engine, labels

    with contextlib.closing(engine.connect()) as client:
        found = labels.resources(client, lab)
        for index, resource in enumerate(found):
            if resource.kind == "network":
                guests = labels.guests(client, "network", resource.name)
                found[index] = resource._replace(guests=tuple(guests))
        return found if lab else [*found, *labels.old_images(client)]


def _kube_resources(lab: str) -> list[Resource]:
    if not (home() / "clusters").is_file():
        return []
    from labctl.core.runtimes.kubernetes import objects

    return [
        resource._replace(name=f"{api.place}/{api.namespace} {resource.name}")
        for api in objects.namespaces_with_labs()
        for resource in objects.resources(api, lab)
    ]


def _recorded_boot_ids(resource: Resource) -> Iterator[str]:
    """Yield the boot nonces (per-start process ids) saved in the lab's folder."""
    for path in Path(resource.folder).glob("n*/run.json"):
        with contextlib.suppress(OSError, ValueError, KeyError, TypeError):
            yield str(json.loads(path.read_text(encoding="ascii"))["boot"])


@contextlib.contextmanager
def _lock_of(resource: Resource) -> Iterator[None]:
    """Hold the lab's lock, if the folder that contains the lock still exists."""
    place = Path(resource.folder)
    if not resource.lab or not place.parent.is_dir():
        yield
        return
    with locked(place.with_name(resource.lab), "prune"):
        yield
