"""Leftover processes of a lab are found and removed without its state folder."""

import json
import shutil
from typing import Any

import pytest

from labctl.base.system.processes import local
from tests.docs.examples import documented_command
from tests.support.messages import says, wording
from tools.harness.labs import Cli

pytestmark = pytest.mark.e2e


@pytest.fixture
def cli(cli: Cli) -> Cli:
    """A lab with a unique name, because leftovers are found by name."""
    cli.name()
    return cli


def lab_name(cli: Cli) -> str:
    return cli.environment["LABCTL_LAB"]


def leftovers(cli: Cli, **kwargs: str) -> list[dict[str, Any]]:
    """Return this lab's leftover resources from `ls -a`."""
    process = cli.run("ls", "-a", "-o", "json", **kwargs)
    assert process.returncode == 0, process.stderr
    resources: list[dict[str, Any]] = json.loads(process.stdout)["others"]
    return [resource for resource in resources if resource["lab"] == lab_name(cli)]


def pids(cli: Cli) -> list[int]:
    return [node["pid"] for node in cli.status()["nodes"]]


def alive(pids: list[int]) -> list[int]:
    return [pid for pid in pids if local.is_alive(pid)]


def delete_lab_folder(cli: Cli) -> None:
    shutil.rmtree(cli.home / "labs" / lab_name(cli))


def test_down_stops_processes_whose_lab_folder_is_gone(cli: Cli) -> None:
    cli.up()
    running_pids = pids(cli)
    assert leftovers(cli) == []
    delete_lab_folder(cli)
    remaining = leftovers(cli, LABCTL_HOME=str(cli.home / "elsewhere"))
    assert [int(resource["name"]) for resource in remaining] == sorted(running_pids)
    assert {(resource["kind"], resource["whose"]) for resource in remaining} == {
        ("process", "left-over")
    }
    assert f"{wording('label.left-over')}  {wording('kind.process')}" in cli.ok(
        "ls", "-a"
    )
    result = cli.run("down")
    assert result.returncode == 2
    assert result.stderr.count("\n") == 1
    assert "--yes" in result.stderr
    assert alive(running_pids) == running_pids
    assert says(cli.ok("down", "--yes"), "prune.done", n=3)
    assert alive(running_pids) == []
    assert says(cli.ok("down", "--yes"), "down.nothing")


@pytest.mark.slow
def test_prune_needs_confirmation_and_spares_existing_labs(cli: Cli) -> None:
    cli.up()
    running_pids = pids(cli)
    assert says(cli.ok("prune", "--yes"), "prune.nothing")
    other_env = {"LABCTL_HOME": str(cli.home / "elsewhere")}
    assert {resource["whose"] for resource in leftovers(cli, **other_env)} == {"lab"}
    assert cli.run("prune", "--yes", **other_env).returncode == 0
    assert alive(running_pids) == running_pids
    delete_lab_folder(cli)
    listing = cli.ok("prune", "--dry-run")
    for pid in running_pids:
        process = wording("belonging.process", name=pid)
        assert says(listing, "belonging.of", what=process, lab=lab_name(cli))
    result = cli.run(*documented_command("prune")[1:])
    assert (result.returncode, "--yes" in result.stderr) == (2, True)
    assert alive(running_pids) == running_pids
    assert says(cli.ok("prune", "--yes"), "prune.done", n=3)
    assert alive(running_pids) == []


@pytest.mark.slow
def test_unrecorded_node_process_is_pruned(cli: Cli) -> None:
    cli.up()
    running_pids = pids(cli)
    (cli.home / "labs" / lab_name(cli) / "n3" / "run.json").unlink()
    assert [int(resource["name"]) for resource in leftovers(cli)] == running_pids[2:]
    assert says(cli.ok("prune", "--yes"), "prune.done", n=1)
    assert alive(running_pids) == running_pids[:2]
    assert [node["up"] for node in cli.status()["nodes"]] == [True, True, False]


def test_half_removed_folders_are_cleared(cli: Cli) -> None:
    trash_dir = cli.home / "labs" / f".{lab_name(cli)}.gone"
    incomplete_lab_dir = cli.home / "labs" / lab_name(cli)
    for folder in (trash_dir, incomplete_lab_dir):
        (folder / "n1").mkdir(parents=True)
    (trash_dir / "lab.json").write_text("{}")
    (incomplete_lab_dir / "n1/zoo.cfg").write_text(f"quorumlab.lab={lab_name(cli)}\n")
    listing = cli.ok("prune", "--dry-run")
    assert str(trash_dir) in listing
    assert str(incomplete_lab_dir) in listing
    assert says(cli.ok("prune", "--yes"), "prune.done", n=2)
    assert list(cli.home.iterdir()) == []
