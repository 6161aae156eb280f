"""What `up` prints about the files and ports that it generates."""

import re

import pytest
from rich.cells import cell_len

from labctl.core.execution.sandbox import Sandbox
from node.config.config import load_config
from tools.harness import pages


def rows_of(output):
    """Return the cells of the table of nodes, without its heading."""
    return [
        line.split() for line in re.findall(r"^  (?:n\d|…) .*", output, re.MULTILINE)
    ]


def test_rows_have_the_ids_and_ports_that_the_servers_read():
    with Sandbox() as box:
        output = box.run("up --observers 1 --base-port 5000 -v").out
        folder = box.home / "labs" / "default"
        configs = [load_config(str(path)) for path in sorted(folder.glob("n*/zoo.cfg"))]
    assert f" {folder}\n" in output
    assert [list(map(int, row[1:])) for row in rows_of(output)] == [
        [
            config.my_id,
            config.client_port,
            config.servers[config.my_id].quorum_port,
            config.servers[config.my_id].election_port,
            int(config.extra["admin.serverPort"]),
        ]
        for config in configs
    ]
    assert len(configs) == 4


def test_large_lab_shows_only_its_first_and_last_nodes():
    with Sandbox() as box:
        rows = rows_of(box.run("up --nodes 9").out)
    assert [row[0] for row in rows] == ["n1", "n2", "…", "n9"]


@pytest.mark.parametrize("readme", ["README.md", "README.zh-CN.md"])
def test_three_containers_and_their_election_fit_80_by_24(readme):
    shown = pages.commands(readme)[0].shown[1:]  # test_readme.py keeps it true
    assert len(["$ labctl up", *shown, "$ "]) <= 24
    assert max(map(cell_len, shown)) <= 80
