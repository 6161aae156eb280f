"""Generates a release's stored test data by running that commit's own code."""

import shlex
import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.released import znodes
from tests.released.classwork import record_classwork
from tests.released.csv_headings import record_headings
from tests.released.documents import COMMANDS_AFTER_DOWN, LIVE_COMMANDS, fields
from tests.released.json_types import record_types
from tests.released.manual import documented
from tests.released.old_labs import DIFFERING, make_lab
from tests.released.programs import record_programs
from tests.released.trees import OldCli
from tools.harness.kazoos import connected

HERE = Path(__file__).parent

# The submission is written by that commit's own tests, in its own simulator.
_SUBMIT_CODE = """
import sys
from pathlib import Path
from {module} import hand_in, solved
name, student = "first-quorum", "安娜 Ana"
hand_in(Path(sys.argv[1]), name, student, solved(name, student))
"""
_LINK_FILE = "labctl/*/link.py"
_LINK_CODE = """
import shlex, sys
from {module} import Command, Link
print(Link(7, tuple(Command(tuple(shlex.split(line))) for line in sys.argv[1:])))
"""
SIMULATED_COMMANDS = (
    'do "create /fig 无花果"',
    "kill leader",
    'do "set /fig ripe"',
    "start down",
    "cut 1-2",
)


def make_entry(commit: str) -> Path:
    """Write this commit's compatibility test data; return its folder."""
    entry = HERE / commit
    entry.mkdir(exist_ok=True)
    home = Path(f"/tmp/quorumlab-home-{commit}")  # written into the files there
    cli = OldCli(commit, home)
    home.mkdir()  # it must be ours alone
    try:
        names = _record_live_labs(cli, entry)
        if module := _find_module(cli, "tests/*/classroom/handing_in.py"):
            code = _SUBMIT_CODE.format(module=module)
            _run_python(cli, "-c", code, str(home / "submissions"))
        if _find_module(cli, _LINK_FILE):
            _record_simulation(cli, entry)
        if commit in DIFFERING:
            record_differing_labs(commit)
        if (cli.tree / "conf/exercises/code").exists():
            _record_classwork(cli, entry)
            script = HERE / "browser_storage.py"
            _run_python(cli, str(script), str(entry / "storage.json.gz"))
        if (cli.tree / "tests/data/programs").exists():
            _record_programs(cli, entry)
        shutil.rmtree(home / "failed", ignore_errors=True)
        _pack(home, entry / "home.tar.gz")
    finally:
        cli.run("kill", "all")
        shutil.rmtree(home)
    names |= set(_run_python(cli, str(HERE / "surface.py")).splitlines())
    content = "".join(f"{name}\n" for name in sorted(documented(names, cli.tree)))
    (entry / "surface.txt").write_text(content, encoding="utf-8")
    record_types(commit, _base_port(commit))
    record_headings(commit)
    return entry


def _base_port(commit: str) -> int:
    return 5200 + int(commit, 16) % 10 * 400  # outside the tests' port ranges


def _record_live_labs(cli: OldCli, entry: Path) -> set[str]:
    """Run two labs and remove one; return the JSON fields that `labctl` printed."""
    first = _base_port(entry.name)
    hosts = ",".join(f"127.0.0.1:{first + n}" for n in range(3))
    ports = ("--runtime", "process", "--base-port", str(first))
    cli.ok("up", "--lab", "ended", *ports)
    cli.ok("do", "--lab", "ended", "create /told 1")
    cli.ok("kill", "--lab", "ended", "leader")
    cli.ok("down", "--lab", "ended", "--yes")
    cli.ok("up", "--nodes", "3", "--observers", "1", *ports)
    for path in cli.home.glob("labs/default/n*/zoo.cfg"):
        path.write_text(path.read_text() + "extendedTypesEnabled=true\nsnapCount=20\n")
    cli.ok("restart", "all")
    with connected(hosts) as client:
        znodes.create_persistent_znodes(client)
    cli.ok("kill", "leader")
    cli.ok("start", "down")
    names = fields(cli.ok, LIVE_COMMANDS, "json")
    cli.ok("go")  # the last of them stepped
    cli.ok("delay", "3->1", "20ms")
    with connected(hosts) as client:
        znodes.create_ephemeral_znodes(client)
        (entry / "znodes.json").write_text(znodes.shown(client), encoding="utf-8")
        cli.ok("kill", "all")  # before the session ends: its ephemerals stay
        client.stop()
    return names | fields(cli.ok, COMMANDS_AFTER_DOWN, "json-down")


def _record_simulation(cli: OldCli, entry: Path) -> None:
    """Leave a simulated lab in a home of its own, and a browser link to such a run."""
    home = cli.home.with_name(f"{cli.home.name}-simulated")
    simulation_cli = OldCli(entry.name, home)
    home.mkdir()
    try:
        simulation_cli.ok("up", "--runtime", "sim", "--seed", "7")
        for command in SIMULATED_COMMANDS:
            simulation_cli.ok(*shlex.split(command))
        status = simulation_cli.ok("status", "-o", "json")
        (entry / "simulated.json").write_text(status, encoding="utf-8")
        _pack(home, entry / "simulated.tar.gz")
    finally:
        shutil.rmtree(home)
    link = _run_python(
        cli,
        "-c",
        _LINK_CODE.format(module=_find_module(cli, _LINK_FILE)),
        "up",
        *SIMULATED_COMMANDS,
    )
    (entry / "link.txt").write_text(link, encoding="utf-8")


def record_differing_labs(commit: str) -> None:
    """Leave each lab that no longer replays in a home of its own."""
    with TemporaryDirectory(prefix="quorumlab-") as folder:
        for name, steps in DIFFERING[commit].items():
            make_lab(commit, Path(folder, name), steps)
        for checkpoint in Path(folder).rglob("*.snapshot"):  # large, and only a cache
            checkpoint.unlink()
        _pack(Path(folder), HERE / commit / "differing.tar.gz")


def _record_classwork(cli: OldCli, entry: Path) -> None:
    """Leave a student's attempts and submissions in a home of their own."""
    home = cli.home.with_name(f"{cli.home.name}-classwork")
    home.mkdir()
    try:
        record_classwork(OldCli(entry.name, home), entry / "grades.json")
        _pack(home, entry / "classwork.tar.gz")
    finally:
        shutil.rmtree(home)


def _record_programs(cli: OldCli, entry: Path) -> None:
    """Leave a lab with programs, and a recording of one, in a home of their own."""
    home = cli.home.with_name(f"{cli.home.name}-programs")
    home.mkdir()
    try:
        port = _base_port(entry.name)
        record_programs(OldCli(entry.name, home), port, entry / "programs.json")
        _pack(home, entry / "programs.tar.gz")
    finally:
        shutil.rmtree(home)


def _find_module(cli: OldCli, pattern: str) -> str:
    """Return the name that a module has in that commit, or "" if it has none."""
    for path in cli.tree.glob(pattern):
        return ".".join(path.relative_to(cli.tree).with_suffix("").parts)
    return ""


def _run_python(cli: OldCli, *args: str) -> str:
    """Run a script with that commit's modules."""
    return subprocess.run(
        [sys.executable, *args],
        cwd=cli.tree, env=dict(cli.environment), check=True,
        stdout=subprocess.PIPE, text=True,
    ).stdout  # fmt: skip


def _pack(home: Path, archive: Path) -> None:
    """Pack the home directory; the preallocated logs are stored as sparse files."""
    subprocess.run(
        ["tar", "--sparse", "--sort=name", "--owner=0", "--group=0", "-czf",
         str(archive), "-C", str(home), "."],
        check=True,
    )  # fmt: skip
