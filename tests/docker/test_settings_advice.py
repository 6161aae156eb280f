"""Advice on containers' settings works word for word, and keeps the data."""

import pytest

from labctl.core.runtimes.docker.build_context import build_context
from tests.docker import engine
from tests.docker.advice import STOP, TOKEN, client, create, follow, hint_of, start
from tests.docker.compose_project import NAMES, with_fixed_addresses
from tests.docker.docker_run import configuration, docker, subnet_of
from tests.support.messages import says
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.compose, pytest.mark.docker, pytest.mark.full]

COMPOSE_UP = r"(docker.compose .*?up -d( --[\w-]+)?)"
BUILD = r"(docker build .*? \.) "
MOVE_MYID = r"(docker exec .*?\.old)"


@pytest.fixture
def document(project, cli, image):
    """The file of a running project that has /kept, and needs both `-f` and `-p`."""
    project.file_name = "stack.yml"
    subnet = subnet_of(project.name).replace("10.213", "10.214")  # beside `ensemble`
    document = with_fixed_addresses(image, subnet, "anonymous")
    project.join(document)
    cli.ok("do", "create /kept 1")
    return document


@pytest.fixture
def old_image(cli, tmp_path):
    """An image without this release's label; the current source is in `source`."""
    context = build_context()
    for name, content in context.items():
        path = tmp_path / "source" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
    cli.environment["BASE_IMAGE"] = engine.base_image()
    tag = f"quorumlab-test:old-{cli.base_port}"
    context["Dockerfile"] = context["Dockerfile"].replace(b"quorumlab.reads", b"old")
    assert engine.build_image(context, tag).returncode == 0
    yield tag
    docker("rmi", "--no-prune", tag)


def follow_up(project, document, hint):
    """Save the edited file and run the advised `up`; all must serve the old data."""
    project.write(document)
    follow(project.cli, hint, COMPOSE_UP, folder=project.folder)
    project.wait_serving()
    assert "kept" in project.cli.ok("do", "ls /")


def member_ids(cli):
    return [node["id"] for node in cli.status()["nodes"]]


def remark_of(cli):
    """Return what `status` says beside its table, which it must still show."""
    result = cli.run("status")
    assert says(result.stdout, "status.lab"), result.stderr
    return result.stderr


def wait_started(container):
    started = docker("inspect", "-f", "{{.State.StartedAt}}", container).strip()
    logs = "logs", "--since", started, container
    wait_for(lambda: "LOOKING" in docker(*logs), "its server has read myid")


def test_of_two_ensembles_the_one_that_survives_a_stop_is_stopped(
    project, document, ensemble, cli
):
    create(ensemble, "mixed")  # the newer one, but a stop would delete data
    hint = hint_of(cli, "status")
    follow(cli, hint, STOP)
    ensemble.wait_serving()

    other_lab = f"{project.name}x"
    for service in document["services"].values():
        service["environment"]["QUORUMLAB_LAB"] = other_lab
    with pytest.MonkeyPatch.context() as patch:
        patch.setitem(cli.environment, "LABCTL_LAB", other_lab)
        follow_up(project, document, hint)
    ensemble.wait_serving()


@pytest.mark.usefixtures("document")
def test_of_two_ensembles_the_newer_is_stopped(ensemble, cli):
    create(ensemble, "restart")
    follow(cli, hint_of(cli, "status"), STOP)
    assert member_ids(cli) == list(NAMES)
    assert "kept" in cli.ok("do", "ls /")


def test_service_with_the_same_id_is_stopped_or_gets_another(project, document, cli):
    services = document["services"]
    correct = services["gamma"]["environment"]
    services["gamma"]["environment"] = services["beta"]["environment"]
    docker("rm", "-fv", project.container("gamma"))
    project.up(document)
    gamma = project.container("gamma")
    wait_started(gamma)
    hint = remark_of(cli).replace("CONTAINER", gamma)
    follow(cli, hint, f"(docker stop {gamma})")
    cli.ok("wait", "quorum")

    docker("start", gamma)
    wait_started(gamma)
    follow(cli, hint, MOVE_MYID)
    services["gamma"]["environment"] = correct
    follow_up(project, document, hint)


def test_container_with_the_same_id_gets_another(ensemble, cli):
    create(ensemble, "mixed", storage="named", order=(2, 3))
    mistake = "-eZOO_MY_ID=2", "-eZOO_CFG_EXTRA=quorumListenOnAllIPs=true"
    create(ensemble, "mixed", *mistake, storage="named", order=(1,))
    first = ensemble.names[0]
    wait_started(first)
    follow(cli, remark_of(cli).replace("CONTAINER", first), MOVE_MYID)
    docker("rm", "-f", first)
    start(ensemble, "mixed", storage="named", order=(1,))


def test_old_image_of_a_project_is_rebuilt(old_image, project, document, cli, tmp_path):
    for service in document["services"].values():
        service["image"] = old_image
    project.up(document)
    hint = hint_of(cli, "status")
    follow(cli, hint, BUILD, folder=tmp_path / "source")
    follow_up(project, document, hint)


def test_old_image_of_containers_is_rebuilt(old_image, ensemble, cli, tmp_path):
    ensemble.image = old_image
    create(ensemble, "mixed", storage="named")
    first = ensemble.names[0]
    wait_for(lambda: "FOLLOWING" in docker("logs", first), "n1 follows")
    docker("exec", first, "zkCli.sh", "create", "/kept")
    follow(cli, hint_of(cli, "status"), BUILD, folder=tmp_path / "source")
    ensemble.remove_containers()
    start(ensemble, "mixed", storage="named")
    assert "kept" in client(cli, "ls /")


def test_member_of_a_project_is_removed_and_added(project, document, cli):
    services = document["services"]
    hint = hint_of(cli, "reconfig", "remove", "20")
    gamma = services.pop("gamma")
    entry = " server.20=gamma:2888:3888"
    environments = [service["environment"] for service in services.values()]
    for variables in environments:
        variables["ZOO_SERVERS"] = variables["ZOO_SERVERS"].removesuffix(entry)
    volumes = configuration(project.container("gamma"))["mounts"].values()
    follow_up(project, document, hint)
    assert member_ids(cli) == [4, 7]
    docker("volume", "rm", *(volume["Name"] for volume in volumes))  # they were kept

    services["gamma"] = gamma
    for variables in environments:
        variables["ZOO_SERVERS"] += entry
    follow_up(project, document, hint)
    assert member_ids(cli) == [4, 7, 20]


def test_invalid_settings_of_a_project_are_corrected(project, document, cli):
    environments = [service["environment"] for service in document["services"].values()]
    for variables in environments:
        variables["ZOO_SERVERS"] += " server.9=x"
    project.up(document)
    hint = hint_of(cli, "status")
    assert says(hint, "compose.invalid.hint")
    for variables in environments:
        variables["ZOO_SERVERS"] = variables["ZOO_SERVERS"].removesuffix(" server.9=x")
    follow_up(project, document, hint)


def test_containers_get_other_members_after_an_invalid_attempt(ensemble, cli):
    start(ensemble, "mixed", storage="named")
    client(cli, "create /kept")
    hint = hint_of(cli, "reconfig", "remove", "3")
    assert says(hint, "docker-run.members.hint")
    ensemble.remove_containers()
    create(ensemble, "mixed", "-eZOO_SERVERS=server.2=x", storage="named", order=(2,))
    assert says(hint_of(cli, "status"), "docker-run.invalid.hint")
    ensemble.remove_containers()
    servers = "-eZOO_SERVERS=server.1=zk1:2888:3888;2181 server.2=zk2:2888:3888;2181"
    create(ensemble, "mixed", servers, storage="named", order=(1, 2))
    ensemble.wait_serving((1, 2))
    assert member_ids(cli) == [1, 2]
    assert "kept" in client(cli, "ls /")


def test_own_limits_are_changed_and_nothing_else(ensemble, cli):
    cases = {
        1: ("--memory=100m", {"NanoCpus": 500_000_000}),
        2: ("--cpus=1", {"NanoCpus": 500_000_000}),
        3: ("--cpu-quota=90000", {"CpuQuota": 50_000}),
    }
    for sid, (option, _) in cases.items():
        create(ensemble, "mixed", TOKEN, option, order=(sid,))
    ensemble.wait_serving()
    assert ", ".join(ensemble.names) in cli.run("limit", "all", "--cpus=0.5").stderr
    memory = {"Memory": 256 << 20, "MemorySwap": 256 << 20}
    for sid, (_, cpu) in cases.items():
        name = ensemble.names[sid - 1]
        before = configuration(name)
        hint = hint_of(cli, "limit", str(sid), "--cpus=0.5")
        follow(cli, hint, f"(docker update --cpu.*? {name})")
        follow(cli, hint, f"(docker update --memory .*? {name})")
        assert configuration(name) == before | cpu | memory
    ensemble.wait_serving()
