"""`grade --run-code` keeps a student's file in a container, or asks first."""

import io
import json
import socket
from contextlib import closing
from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import DONE, ENVIRONMENT, INCONCLUSIVE, USAGE, LabError
from labctl.classroom.grader import code_container, code_process
from labctl.core.runtimes.docker import engine
from tests.support.desk import Desk
from tests.support.messages import says

RECIPES = Path(__file__).parents[2] / "data" / "recipes"
COUNTER = (RECIPES / "wrong" / "counter-no-retry.txt").read_text("utf-8")  # 1 point
# Its error names each thing that it was allowed to do.
CURIOUS = """
import os, pathlib, socket, subprocess, sys

def start_processes():
    children = []
    try:
        for _ in range(150):
            children.append(subprocess.Popen(["sleep", "60"]))
    finally:
        [(child.kill(), child.wait()) for child in children]

attempts = dict(
    read=lambda: pathlib.Path({path!r}).read_text(),
    write=lambda: pathlib.Path({path!r}).write_text("changed"),
    root=lambda: pathlib.Path("/var/tmp/x").touch(),
    grader=lambda: pathlib.Path(sys.modules["labctl"].__file__).with_name("x").touch(),
    volume=lambda: pathlib.Path("/data/x").touch(),
    network=lambda: [name for _, name in socket.if_nameindex() if name[:3] == "eth"][0],
    connect=lambda: socket.create_connection(("127.0.0.1", {port})),
    secret=lambda: os.environ["COURSE_TOKEN"],
    processes=start_processes,
    scratch=lambda: pathlib.Path("notes").touch(),
)
allowed = []
for name, attempt in attempts.items():
    try:
        attempt()
        allowed.append(name)
    except (OSError, LookupError):
        pass
raise RuntimeError("allowed: " + " ".join(allowed) + ".")

def increment(zk, name):
    return 1
"""


@pytest.fixture
def desk(tmp_path):
    desk = Desk(tmp_path / "desk")
    (desk.folder / "in").mkdir()
    (desk.folder / "in" / "ada.py").write_text(COUNTER, encoding="utf-8")
    return desk


@pytest.fixture
def containers(monkeypatch):
    """Collect the ids of the containers that are made; none may be left."""
    made, start = [], code_container.Container.start

    def spy(container):
        made.append(container.id)
        start(container)

    monkeypatch.setattr(code_container.Container, "start", spy)
    yield made
    with closing(engine.connect()) as client:
        assert not {item["Id"] for item in client.api.containers(all=True)} & {*made}


@pytest.mark.docker
def test_a_file_reaches_nothing_but_its_scratch_folder(desk, containers, monkeypatch):
    monkeypatch.setenv("COURSE_TOKEN", "secret")
    other = desk.folder / "in" / "ada.py"
    with socket.create_server(("127.0.0.1", 0)) as server:
        source = CURIOUS.format(path=str(other), port=server.getsockname()[1])
        (desk.folder / "in" / "eve.py").write_text(source)
        result = desk.run("grade in --run-code --json")
    ada, eve = json.loads(result.out)["submissions"]
    assert "allowed: scratch." in eve["code_remarks"][0]
    assert (result.code, ada["score"], other.read_text("utf-8")) == (DONE, 1, COUNTER)
    assert len(containers) == 3  # one compiles labctl


@pytest.mark.docker
@pytest.mark.usefixtures("containers")
def test_a_file_that_never_ends_is_stopped(desk, monkeypatch):
    monkeypatch.setattr(code_process, "TIME_LIMIT_S", 1)
    (desk.folder / "in" / "ada.py").write_text(
        f"import select\nselect.select([], [], [])\n{COUNTER}"
    )
    assert says(desk.ok("grade in --run-code -f csv"), "grade.code.slow", seconds=1)


@pytest.mark.docker
@pytest.mark.usefixtures("containers")
def test_memory_is_limited_beyond_the_process(desk, monkeypatch):
    monkeypatch.setattr(code_container, "_MEMORY", "300m")
    filling = "for n in range(10): open(str(n), 'wb').write(bytes(50 << 20))"
    (desk.folder / "in" / "eve.py").write_text(f"{filling}\n{COUNTER}")
    report = json.loads(desk.ok("grade in --run-code --json"))
    assert [row["score"] for row in report["submissions"]] == [1, 0]


@pytest.mark.docker
@pytest.mark.usefixtures("containers")
def test_a_failure_of_the_engine_is_no_students_zero(desk, monkeypatch):
    def fail(*_args, **_options):
        raise LabError.of("docker.no-space", ENVIRONMENT, why="full")

    monkeypatch.setattr(code_container.Container, "logs", fail)
    result = desk.run("grade in --run-code -o grades.csv")
    assert (result.code, (desk.folder / "grades.csv").exists()) == (ENVIRONMENT, False)


@pytest.mark.docker
@pytest.mark.usefixtures("containers")
def test_a_container_that_is_killed_from_outside_gives_no_score(desk, monkeypatch):
    wait = code_container.Container.wait

    def kill_a_check(container, **options):
        if options:  # compiling labctl has no time limit
            container.kill()
        return wait(container, **options)

    monkeypatch.setattr(code_container.Container, "wait", kill_a_check)
    (desk.folder / "in" / "ada.py").write_text(
        f"import select\nselect.select([], [], [])\n{COUNTER}"
    )
    result = desk.run("grade in --run-code --json")
    (row,) = json.loads(result.out)["submissions"]
    assert (result.code, row["student"], row["score"]) == (INCONCLUSIVE, "ada", None)


@pytest.mark.parametrize(
    ("options", "typed", "code"),
    [("", "\n", USAGE), ("", "y\n", DONE), ("--yes", "", DONE), ("", "", USAGE)],
)
def test_without_an_engine_a_terminal_is_asked(desk, monkeypatch, options, typed, code):
    monkeypatch.setenv("DOCKER_HOST", "unix:///nonexistent/docker.sock")
    monkeypatch.setattr(Console, "is_interactive", bool(typed))  # or it is redirected
    keyboard = io.StringIO(typed)
    keyboard.isatty = lambda: bool(typed)  # as under xargs
    marker = desk.folder / "marker"
    source = f"open({str(marker)!r}, 'w').close()\ndef increment(zk, name): return 1\n"
    (desk.folder / "in" / "ada.py").write_text(source)
    result = desk.run(f"grade in --run-code {options}", stdin=keyboard)
    assert (result.code, marker.exists()) == (code, code == DONE)
    assert says(result.err, "grade.code.no-engine")
