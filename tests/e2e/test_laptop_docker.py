"""Docker labs on a laptop: clock drift, a changed host name and broken setups."""

import json
import platform
import re
import subprocess
import sys

import pytest

from tests.docker.checkout import copy_tag
from tests.docker.engine import base_image, resource_ids
from tests.e2e.test_leftovers import delete_lab_folder, lab_name
from tests.e2e.test_up_kill_start_docker import lab_resources
from tests.released.trees import OldCli
from tests.support.messages import pattern_of, says, wording
from tools.harness.labs import ROOT, without_wait_notices

pytestmark = [pytest.mark.docker, pytest.mark.slow]
NO_RESOURCES = {"containers": set(), "networks": set(), "volumes": set()}
VARYING_TEXT_PATTERN = (
    rf"{pattern_of('replay.head')}|t\+[\d.]+ *|\be\d+ +|\d{{8}}-\d{{6}}"
)
RENAME_HOST_CODE = "import platform; platform.node = lambda: 'renamed.local'"


def clock_shift_code(seconds):
    return f"import time; real = time.time; time.time = lambda: real() + {seconds}"


def run_patched(cli, patch_code, *args):
    """Run labctl after this line of Python."""
    code = f"{patch_code}\nfrom labctl.__main__ import main; main()"
    return subprocess.run(
        [sys.executable, "-c", code, *args],
        env=cli.environment,
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=False,
    )


def output_of(cli, patch_code, *args):
    process = run_patched(cli, patch_code, *args)
    assert process.returncode == 0, process.stdout + process.stderr
    return process.stdout


def narration(cli, shift_s):
    """Return what `up`, `kill 2`, `replay` and `down` print, and the times shown."""
    up = ("up", "--runtime", "docker", "--base-port", str(cli.base_port), "--brief")
    replay = ("replay", "--speed", "0", "--brief")
    commands = (up, ("kill", "2", "--brief"), replay, ("down", "--yes"))
    outputs = [output_of(cli, clock_shift_code(shift_s), *args) for args in commands]
    times = [float(t) for t in re.findall(r"t\+([\d.]+)", "".join(outputs))]
    return [sorted(without_redials(masked(output))) for output in outputs], times


def masked(output):
    """A killed server's connection is reset if it has unread data, or else closed."""
    output = output.replace(wording("lost.reset"), wording("lost.closed"))
    return re.sub(VARYING_TEXT_PATTERN, "", output)


def without_redials(output):
    """Return the lines, without a follower's tries to reach a leader that was late.

    Which of the two ends the election first is a race between real processes.
    """
    lines = output.splitlines()
    refusals = [
        line for line in lines if says(line, "LeaderLost.refused.at", port=2888)
    ]
    for refusal in refusals:
        node = refusal.split()[0]
        before = lines[: lines.index(refusal)]
        following = f"  {node}  ? → ● FOLLOWING"
        lines.remove(refusal)
        lines.remove(next(line for line in before[::-1] if line.startswith(following)))
    return lines


@pytest.mark.full
def test_narration_is_unaffected_by_docker_engine_clock_skew(cli):
    cli.runtime = "docker"
    cli.up()  # builds the image, which is narrated only once
    cli.ok("down", "--yes")
    expected, _ = narration(cli, 0)
    assert says(
        "\n".join(expected[1]), "outcome.new", old=2, new=3, old_epoch=1, epoch=2
    )
    for shift_s in (300, -300):
        lines, times = narration(cli, shift_s)
        assert lines == expected
        assert 0 < max(times) < 300, "a time includes the offset of the clocks"


def test_lab_survives_a_change_of_host_name(cli):
    cli.runtime = "docker"
    cli.up()
    assert says(output_of(cli, RENAME_HOST_CODE, "kill", "2"), "verdict.yes", leader=3)
    assert says(
        output_of(cli, RENAME_HOST_CODE, "start", "2"), "verdict.yes", have=3, voters=3
    )
    output_of(cli, RENAME_HOST_CODE, "down", "--yes")
    assert lab_resources(cli) == NO_RESOURCES


@pytest.mark.full
def test_lab_from_an_older_release_is_recognized_after_a_host_rename(cli):
    options = ("--lab", lab_name(cli), "--base-port", str(cli.base_port))
    OldCli("7d925a5f", cli.home).ok("up", "--runtime", "docker", *options)
    assert says(
        output_of(cli, RENAME_HOST_CODE, "status"), "verdict.yes", have=3, voters=3
    )
    output_of(cli, RENAME_HOST_CODE, "down", "--yes")
    assert lab_resources(cli) == NO_RESOURCES


def test_down_fails_if_it_cannot_tell_who_owns_the_containers(cli):
    cli.runtime = "docker"
    cli.up()
    delete_lab_folder(cli)
    process = run_patched(cli, RENAME_HOST_CODE, "down", "--yes")
    assert process.returncode == 5
    assert f"quorumlab-{lab_name(cli)}-1" in process.stderr
    assert len(lab_resources(cli)["containers"]) == 3
    owner = cli.home / "labs" / lab_name(cli) / "owner"
    assert str(owner) in process.stderr
    owner.parent.mkdir(parents=True, exist_ok=True)
    owner.write_text(platform.node().partition(".")[0] + "\n")
    output_of(cli, RENAME_HOST_CODE, "down", "--yes")
    assert lab_resources(cli) == NO_RESOURCES


def test_no_volume_remains_after_a_container_was_removed_by_hand(cli):
    cli.runtime = "docker"
    cli.up()
    container = f"quorumlab-{lab_name(cli)}-1"
    (container_info,) = json.loads(
        subprocess.check_output(["docker", "inspect", container])
    )
    volumes = {mount["Name"] for mount in container_info["Mounts"] if "Name" in mount}
    assert volumes
    subprocess.run(["docker", "rm", "-f", container], check=True)
    cli.ok("down", "--yes")
    assert not volumes & resource_ids()


def test_image_is_built_although_the_credential_helper_is_missing(cli, tmp_path):
    (tmp_path / "config.json").write_text('{"credsStore": "uninstalled"}')
    cli.environment["DOCKER_CONFIG"] = str(tmp_path)
    cli.environment["BASE_IMAGE"] = base_image()
    force_build_code = (
        "from labctl.core.runtimes.docker import build, image\n"
        f"build.IMAGE = image.IMAGE = {copy_tag(cli)!r}\n"
        f"image.source_digest = lambda: {lab_name(cli)!r}"
    )
    options = ("--runtime", "docker", "--base-port", str(cli.base_port))
    process = run_patched(cli, force_build_code, "up", *options)
    assert (process.returncode, without_wait_notices(process.stderr)) == (0, "")
    assert says(process.stdout, "docker.building")
    assert "Step 1/" not in process.stdout
    cli.ok("down", "--yes")
    subprocess.run(["docker", "rmi", copy_tag(cli)], capture_output=True, check=True)


def test_up_uses_processes_when_containers_do_not_start(cli):
    broken = (
        "from labctl.core.runtimes.docker import containers\n"
        "containers.DockerRuntime._unused_volumes = lambda *_: ['/opt/quorumlab']"
    )  # an empty folder hides the server
    port = ("--base-port", str(cli.base_port))
    assert run_patched(cli, broken, "up", "--runtime", "docker", *port).returncode
    output = output_of(cli, broken, "up", *port)
    (reason,) = [line for line in output.splitlines() if says(line, "up.processes")]
    assert "No module named" in reason
    assert (cli.status()["runtime"], cli.status()["leader"]) == ("process", 2)
    assert lab_resources(cli) == NO_RESOURCES
