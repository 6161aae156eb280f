"""The image's `zkCli.sh` prints what Apache's prints for the same commands."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tools.harness.ensemble import ROOT, Ensemble, ours

pytestmark = pytest.mark.interop

APACHE = ["/usr/share/zookeeper/bin/zkCli.sh", "-waitforconnection"]
STAND_IN = [sys.executable, "-m", "node.image.tools", "zkCli.sh"]
GETTING_STARTED = [
    *("help", "ls /", "create /zk_test my_data", "ls /", "get /zk_test"),
    *("set /zk_test junk", "get /zk_test", "delete /zk_test", "ls /"),
]
OPTIONS = [
    *("create /a 'x y'", "create /a/b", "create /a/c", "create -s /a/c/"),
    *("create /a/b/d", "create /a/b/d/e", "ls -R /a", "ls -R -s /a/c", "ls -s /a"),
    *("get -s /a", "get /a/b -s", "set -s -v 0 /a 1", "stat /a", "sync /a"),
    *("getAcl -s /a", "getAcl /zookeeper/config"),
]
ERRORS = ["set -v 7 /a 2", "delete /a", "create /a", "get a", "getAcl /no", "ls -R /no"]
# Apache prints events on another thread. `sync` waits for that thread.
WATCHES = [
    *("get -w /a", "set /a 2", "set /a 3", "sync /"),
    *("ls -R -w /a/b/d", "delete /a/b/d/e", "sync /"),
    *("stat -w /a/c", "ls -w /", "deleteall /a", "sync /", "ls /", "deleteall /a"),
]


def transcript(program: list[str], folder: Path) -> tuple[set[str], list[str]]:
    """Run the session on a new server; return the usages in `help`, and the rest."""
    folder.mkdir()
    with Ensemble(folder, [ours]) as servers:
        output = subprocess.run(
            [*program, "-server", servers.start_alone().address],
            input="\n".join([*GETTING_STARTED, *OPTIONS, *ERRORS, *WATCHES, ""]),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            cwd=ROOT,
            env=os.environ | {"TZ": "UTC"},
            text=True,
            check=False,
        ).stdout
    output = re.sub(r"\w{3} \w{3} \d\d [\d:]{8} UTC \d{4}", "TIME", output)
    output = re.sub(r" zxid: -?\d+", "", output)  # in the events of 3.9
    lines = output.splitlines()
    usages = {line.strip() for line in lines if line.startswith("\t")}
    return usages, lines[lines.index("[zookeeper]") :]


def test_stand_in_prints_what_apache_zkcli_prints(tmp_path: Path) -> None:
    apache_usages, expected = transcript(APACHE, tmp_path / "apache")
    usages, actual = transcript(STAND_IN, tmp_path / "ours")
    assert actual == expected
    assert actual.count("WATCHER::") == 6
    assert usages - apache_usages == {  # these have fewer options
        "create [-s] [-e] path [data]",
        "deleteall path",
    }
