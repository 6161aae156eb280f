"""A lab on a full disk: every server exits, labctl explains it, and it recovers."""

import json
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from labctl.base.system.processes import table
from tests.support.messages import says
from tests.torture import figures
from tools.harness.labs import Cli, labs

pytestmark = pytest.mark.torture

SIZE_MB = 200  # three empty servers leave more room than a log file takes


@pytest.fixture
def cli(tmp_path: Path) -> Iterator[Cli]:
    if os.getuid():
        pytest.skip("only root may mount a small file system")
    disk = tmp_path / "disk"
    disk.mkdir()
    mount = ["mount", "-t", "tmpfs", "-o", f"size={SIZE_MB}m", "tmpfs", str(disk)]
    subprocess.run(mount, check=True)
    try:
        yield from labs(disk / "home")
    finally:
        subprocess.run(["umount", "-l", str(disk)], check=True)


def test_lab_on_a_full_disk_reports_it_and_recovers(cli: Cli) -> None:
    cli.up()
    assert not says(cli.ok("status"), "disk.full")
    filler_path = cli.home.parent / "fill"
    fill_result = subprocess.run(
        ["dd", "if=/dev/zero", f"of={filler_path}", "bs=64k"],
        capture_output=True,
        check=False,
    )
    assert b"No space left" in fill_result.stderr
    result = cli.run("do", "create /a 1")
    assert result.returncode != 0, "nobody promises what no disk holds"
    status = cli.run("status").stdout
    assert says(status, "verdict.no")
    assert says(status, "disk.full", free="0 KiB")
    assert "labctl start down" in status
    assert says(cli.ok("why"), "disk.full", free="0 KiB")
    filler_path.unlink()
    assert says(cli.ok("start", "down"), "verdict.yes", have=3, voters=3)
    assert says(cli.ok("do", "create /a 1"), "data.done.create", made="/a")
    serving_count = sum(node["serving"] for node in cli.status()["nodes"])
    figures.record_figure(
        "full disk, a whole lab", "servers back after room was made", serving_count, 3
    )


def test_down_on_a_full_disk_removes_the_lab_and_saves_its_recording(cli: Cli) -> None:
    cli.ok("ex", "start", "first-quorum")
    cli.ok("ex", "predict", "2")
    cli.up()
    pids = [
        json.loads(path.read_text())["pid"]
        for path in cli.home.glob("labs/*/*/run.json")
    ]
    assert len(pids) == 3
    fill = ["dd", "if=/dev/zero", f"of={cli.home.parent / 'fill'}", "bs=4k"]
    assert (
        b"No space left"
        in subprocess.run(fill, capture_output=True, check=False).stderr
    )
    cli.ok("down", "--yes")
    assert not any(table.find(pid) for pid in pids)
    assert not (cli.home / "labs" / "default").exists()
    assert says(cli.ok("replay", "latest"), "LeaderEstablished", epoch=1)
