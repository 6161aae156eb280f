"""Leftover Docker resources are found by label when the lab's folder is gone."""

import io
import re
from contextlib import closing
from typing import Any

import pytest

from tests.docker.engine import base_image, build, resource_ids
from tests.e2e.test_leftovers import delete_lab_folder, lab_name, leftovers
from tests.e2e.test_up_kill_start_docker import lab_resources
from tests.support.messages import says
from tools.harness.labs import Cli

pytestmark = [pytest.mark.docker, pytest.mark.slow]
NO_RESOURCES: dict[str, set[str]] = {
    "containers": set(),
    "networks": set(),
    "volumes": set(),
}


def test_down_removes_containers_whose_lab_folder_is_gone(cli: Cli) -> None:
    import docker  # only where an engine is

    cli.ok("up", "--runtime", "docker", "--base-port", str(cli.base_port))
    other_env = {"LABCTL_HOME": str(cli.home / "elsewhere")}
    assert {resource["whose"] for resource in leftovers(cli, **other_env)} == {"lab"}
    assert cli.run("prune", "--yes", **other_env).returncode == 0
    assert cli.status()["quorum"], "a lab that stands is not touched"
    delete_lab_folder(cli)
    with closing(docker.from_env()) as client:  # as a restart of the engine leaves it
        client.containers.get(f"quorumlab-{lab_name(cli)}-1").kill()
    remaining = {
        (resource["kind"], resource["name"]) for resource in leftovers(cli, **other_env)
    }
    prefix = f"quorumlab-{lab_name(cli)}"
    nodes = [f"{prefix}-{sid}" for sid in (1, 2, 3)]
    assert remaining == {
        ("network", prefix),
        *(("container", node) for node in nodes),
        *(("volume", f"{node}-data") for node in nodes),
    }
    assert says(cli.ok("prune", "--dry-run"), "prune.dry", n=7)
    assert (cli.run("prune").returncode, cli.run("down").returncode) == (2, 2)
    assert len(lab_resources(cli)["containers"]) == 3
    assert says(cli.ok("down", "--yes"), "prune.done", n=7)
    assert lab_resources(cli) == NO_RESOURCES


def test_one_shot_container_leaves_no_volume() -> None:
    """Wipes and real faults use a one-shot container; its image declares volumes."""
    from labctl.core.runtimes.docker.engine import (  # only where an engine is
        connect,
        run_once,
    )

    image = build()
    with closing(connect()) as client:
        mounts = run_once(client, image, entrypoint=["cat", "/proc/self/mountinfo"])
    volumes = set(re.findall(r"/volumes/(\w{64})/_data", mounts.decode()))
    assert len(volumes) == 2
    assert not volumes & resource_ids()


def test_prune_clears_networks_volumes_and_old_images(cli: Cli) -> None:
    import docker  # only where an engine is

    from labctl.core.runtimes.docker import labels
    from labctl.core.runtimes.docker.image import SOURCE_LABEL
    from labctl.core.runtimes.owner import lab_labels

    network_labels: Any = lab_labels(lab_name(cli), cli.home / "labs" / lab_name(cli))
    with closing(docker.from_env()) as client:
        client.networks.create(f"quorumlab-{lab_name(cli)}", labels=network_labels)
        client.volumes.create(
            f"quorumlab-{lab_name(cli)}-1-data", labels=network_labels
        )
        file = io.BytesIO(f"FROM {base_image()}\n".encode())
        tag = f"quorumlab/node:0.0.{cli.base_port}"
        client.images.build(
            fileobj=file, tag=tag, labels={SOURCE_LABEL: "old"}, rm=True
        )
        assert says(cli.ok("prune", "--yes"), "prune.done", n=2)
        assert lab_resources(cli) == NO_RESOURCES
        # Not `prune`: it would remove others' old images from this machine, too.
        old = [image for image in labels.old_images(client) if image.name == tag]
        assert len(old) == 1
        labels.remove(client, old[0])
        assert not client.images.list(name=tag)
