"""Libraries' recipes get no warning, and each typical mistake gets its own."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from labctl.testing.lab import ZooKeeperLab
from tests.support.messages import says
from tools.harness import java
from tools.harness.labs import ROOT
from tools.harness.waiting import WAIT_LIMIT_S, wait_for

pytestmark = pytest.mark.e2e

PROGRAMS = ROOT / "tests/data/programs"
CURATOR = ("curator-client", "curator-framework", "curator-recipes", "guava")
CONNECT = """
import os, time
from kazoo.client import KazooClient
from kazoo.exceptions import NodeExistsError
NAME = os.environ["ZK_CLIENT_NAME"]
zk = KazooClient(os.environ["ZK_CONNECT"], timeout=4)
zk.start(timeout=None)
def after(path):
    while not zk.retry(zk.exists, path):
        time.sleep(0.05)
"""
MISTAKES = {
    "Spent": "zk.get('/spent', watch=print)",
    "Dropped": "zk.get('/dropped', watch=print)",
    "Untold": """zk.create('/line/n-', ephemeral=True, sequence=True)
zk.get_children('/line')""",
    "Twice": """after('/go')
zk.retry(zk.create, '/twice/n-', ephemeral=True, sequence=True)""",
    "Own": """after('/go')
try:
    zk.retry(zk.create, '/own', ephemeral=True)
except NodeExistsError:
    zk.exists('/own', watch=print)""",
    "Lapsed": """zk.create('/leader', ephemeral=True)
zk.set('/state', b'old')
after('/go')
zk.set('/state', b'old')""",
}


@pytest.fixture
def lab():
    with ZooKeeperLab(runtime="process") as lab:
        yield lab


def warnings(lab, target="clients"):
    return lab.json("why", target)["answers"][0]["failures"]


def curator_command(folder):
    jars = [Path(f"/usr/share/java/{name}.jar") for name in CURATOR]
    path = os.pathsep.join([java.classpath(), *map(str, jars), str(folder)])
    compiler = [
        "javac",
        "-nowarn",
        "-cp",
        path,
        "-d",
        folder,
        PROGRAMS / "Recipes.java",
    ]
    subprocess.run(compiler, check=True)
    return ["java", "-cp", path, "Recipes"]


@pytest.mark.full(in_system=["kazoo"])
@pytest.mark.parametrize(
    "library", ["kazoo", pytest.param("curator", marks=pytest.mark.interop)]
)
def test_recipes_get_no_warning_with_or_without_faults(lab, library, tmp_path):
    command = [sys.executable, PROGRAMS / "recipes.py"]
    if library == "curator":
        command = curator_command(tmp_path)
    lab.do("create /round")
    a, b, c = (lab.start_program(name, [*command, "{connect}", name]) for name in "ABC")
    faults = [
        lambda: None,
        lambda: lab.restart("leader"),
        b.disconnect,
        b.expire,
        lambda: c.lose_reply(op="create", path="/lock/*"),
        a.kill,
    ]
    for number, fault in enumerate(faults):
        # The fault strikes while they wait at the barrier, or for the next round.
        lab.do("create /gate", f"set /round {number}")
        fault()
        lab.do("delete /gate")
        for program in (b, c) if fault == a.kill else (a, b, c):
            program.wait_for(f"done {number}", timeout_s=WAIT_LIMIT_S)
        wait_for(lambda: not warnings(lab), "all to be at rest", lambda: warnings(lab))


def test_typical_mistakes_are_each_named(lab):
    paths = ("/spent", "/dropped", "/line", "/twice", "/state")
    lab.do(*(f"create {path}" for path in paths))
    lab.run("do", "create -e -s /line/n-", client="First")
    programs = {
        name: lab.start_program(
            name, [sys.executable, "-c", f"{CONNECT}{code}\ntime.sleep(600)"]
        )
        for name, code in MISTAKES.items()
    }
    wait_for(lambda: lab.do("sync /", "get /state")[1].value == "old", "a first write")
    assert not warnings(lab)
    programs["Dropped"].disconnect()
    programs["Twice"].lose_reply(op="create")
    programs["Own"].lose_reply(op="create")
    programs["Lapsed"].expire()
    lab.run("expire", "client:First")
    lab.run("do", "create -e /leader", "set /state new", client="Next")
    lab.do("set /spent 1", "set /spent 2", "set /dropped 1", "create /go")
    wait_for(lambda: len(warnings(lab)) == len(MISTAKES), "all", lambda: warnings(lab))
    keys = (
        "missed.spent missed.dropped untold-turn repeated-create own-znode lapsed-write"
    )
    for name, key in zip(MISTAKES, keys.split(), strict=True):
        (warning,) = warnings(lab, name)
        assert says(warning, f"harm.{key}", name=name)
