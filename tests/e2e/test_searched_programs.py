"""The search finds typical mistakes and libraries' bugs, and passes right programs."""

import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.e2e.test_warnings import CURATOR
from tests.labctl.testing.test_search import replay_command, run_pytest
from tools.harness import java
from tools.harness.labs import ROOT

pytestmark = [pytest.mark.e2e, pytest.mark.interop, pytest.mark.long]

SOURCES = ROOT / "tests/data/search"
TWO, STUCK = "Never two at once", "Everybody must get the lock"
LEADERS, COUNT = "Exactly one must lead", "Each increment must count once"
# The workload, the program, its last argument, and the rule that it breaks.
CASES = [
    ("lock", "lock.py", "right", ""),
    ("lock", "lock.py", "blind-retry", STUCK),
    ("lock", "lock.py", "ignores-exists", STUCK),
    ("lock", "lock.py", "no-second-look", TWO),
    ("lock", "lock.py", "assumes-own-znode", TWO),
    ("election", "election.go", "right", ""),
    ("election", "election.go", "blind-retry", LEADERS),
    ("election", "election.go", "ignores-exists", LEADERS),
    ("election", "election.go", "no-second-look", TWO),
    ("election", "election.go", "leads-forever", LEADERS),
    ("counter", "Counter.java", "right", ""),
    ("counter", "Counter.java", "blind-retry", COUNT),
    ("counter", "Counter.java", "no-version", COUNT),
    ("counter", "Counter.java", "assumes-success", COUNT),
    ("counter", "Counter.java", "ephemeral-receipt", COUNT),
    ("lock", "kazoo_recipes.py", "lock", ""),
    ("counter", "kazoo_recipes.py", "counter", COUNT),
    ("lock", "library_lock.go", "lock", STUCK),
    ("lock", "CuratorRecipes.java", "mutex", ""),
    ("election", "CuratorRecipes.java", "latch", ""),
    ("counter", "CuratorRecipes.java", "counter", COUNT),
]


def build(source, folder):
    """Return the words that run a program; Go's library is Debian's."""
    if source.suffix == ".py":
        return [sys.executable, str(source)]
    if source.suffix == ".go":
        if not shutil.which("go"):
            pytest.skip("needs golang-go and golang-github-samuel-go-zookeeper-dev")
        variables = {**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode"}
        compiler = ["go", "build", "-o", folder / "program", source]
        subprocess.run(compiler, env=variables, check=True)
        return [str(folder / "program")]
    jars = [str(Path(f"/usr/share/java/{name}.jar")) for name in CURATOR]
    path = os.pathsep.join([java.classpath(), *jars, str(folder)])
    subprocess.run(["javac", "-nowarn", "-cp", path, "-d", folder, source], check=True)
    return [
        "java",
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-cp",
        path,
        source.stem,
    ]


@pytest.mark.parametrize(
    ("workload", "file", "variant", "rule"),
    [pytest.param(*case, id=f"{case[1]}-{case[2]}") for case in CASES],
)
def test_search(tmp_path, workload, file, variant, rule):
    shutil.copy(SOURCES / "workloads.py", tmp_path)
    words = [*build(SOURCES / file, tmp_path), "{connect}", "{name}", variant]
    names = "AB" if file.startswith("Curator") else "ABC"
    test = f"workloads.py::test_{workload}"
    output = run_pytest(tmp_path, test, "--zk-program", shlex.join(words), NAMES=names)
    (tmp_path / "output.txt").write_text(output)
    if not rule:
        assert "1 passed" in output, output
        return
    assert "1 failed" in output, output
    assert rule in output.partition(f"_ test_{workload} _")[2].splitlines()[1]
    assert rule in run_pytest(tmp_path, *replay_command(output), NAMES=names)
