"""Advice on a user's containers does what it promises, and a repair changes nothing."""

import re
import tarfile

import pytest

from tests.docker.advice import (
    KINDS,
    STOP,
    TOKEN,
    client,
    follow,
    follow_removal,
    hint_of,
    start,
)
from tests.docker.docker_run import SIDS, configuration, docker
from tests.support.messages import says
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.docker, pytest.mark.slow]


def disconnect(ensemble, *sids):
    for sid in sids:
        docker("network", "disconnect", ensemble.name, f"{ensemble.name}-{sid}")


@pytest.mark.full
@pytest.mark.parametrize("kind", ["mixed", *KINDS])
def test_advised_removal_keeps_the_data_on_named_volumes(kind, ensemble, cli):
    start(ensemble, kind, storage="named")
    client(cli, "create /kept")
    follow_removal(cli, hint_of(cli, "down"), "docker-run.down.hint")
    ensemble.wait_removed()
    assert says(hint_of(cli, "start", "all"), "docker-run.missing.hint")
    cli.ok("down")
    start(ensemble, kind, storage="named")
    assert "kept" in client(cli, "ls /")


@pytest.mark.full
@pytest.mark.parametrize("kind", ["restart", "fixed"])
def test_advised_stop_keeps_the_data_on_anonymous_volumes(kind, ensemble, cli):
    start(ensemble, kind)
    client(cli, "create /kept")
    hint = hint_of(cli, "down")
    assert says(hint, "docker-run.down.loses")
    follow(cli, hint, STOP)
    ensemble.wait_serving(())
    cli.ok("start", "all")
    assert "kept" in client(cli, "ls /")


@pytest.mark.full
@pytest.mark.parametrize(("kind", "storage"), [("rm", "anonymous"), ("fixed", "tmpfs")])
def test_advised_pause_keeps_data_that_a_stop_deletes(kind, storage, ensemble, cli):
    start(ensemble, kind, storage=storage)
    client(cli, "create /kept")
    hint = hint_of(cli, "down")
    follow(cli, hint, r"(labctl pause all)")
    cli.ok("resume", "all")
    ensemble.wait_serving()
    assert "kept" in client(cli, "ls /")
    follow_removal(cli, hint, "docker-run.down.volatile")
    ensemble.wait_removed()
    cli.ok("down")


@pytest.mark.full
@pytest.mark.parametrize("storage", ["named", "anonymous"])
def test_advice_to_create_containers_again_says_if_that_loses_data(
    storage, ensemble, cli
):
    start(ensemble, "mixed", storage=storage)
    client(cli, "create /kept")
    hints = hint_of(cli, "cut", "1-2"), hint_of(cli, "do", "ls /")
    options = [re.search(r" (-[ep] \S+)", hint)[1] for hint in hints]
    ensemble.remove_containers()
    start(ensemble, "mixed", *" ".join(options).split(), storage=storage)
    is_lost = "kept" not in cli.ok("do", "ls /")
    assert [says(hint, "compose.replacing") for hint in hints] == [is_lost] * 2
    cli.ok("cut", "1-2")


def test_reconnected_containers_are_as_before(ensemble, cli):
    start(ensemble, "mixed", "--link=database:db", order=(3, 2, 1))
    before = list(map(configuration, ensemble.names))
    endpoints = list(map(ensemble.endpoint, SIDS))
    disconnect(ensemble, *SIDS)
    cli.ok("heal", "--all")
    assert list(map(configuration, ensemble.names)) == before
    assert list(map(ensemble.endpoint, SIDS)) == endpoints


@pytest.mark.full
def test_repaired_faults_leave_the_configuration_as_before(ensemble, cli):
    start(ensemble, "mixed", TOKEN)
    before = list(map(configuration, ensemble.names))
    for fault, repair in [
        ("pause all", "resume all"),
        ("kill 2,3", "start down"),
        ("stop 2,3", "start down"),
        ("partition 1 / rest", "heal --all"),
        ("partition 1 / 2 / 3 --real", "heal --all"),
    ]:
        cli.ok(*fault.split())
        cli.ok(*repair.split())
        ensemble.wait_serving()
        assert list(map(configuration, ensemble.names)) == before, fault


def hint_for_new_addresses(ensemble, cli):
    disconnect(ensemble, 2, 3)
    docker("stop", ensemble.names[0])  # n2 gets its address, and n3 that of n2
    return hint_of(cli, "heal", "--all")


@pytest.mark.full
@pytest.mark.parametrize("kind", ["rm", "restart"])
def test_advised_backup_has_the_data_that_a_restart_can_delete(
    kind, ensemble, cli, tmp_path
):
    start(ensemble, kind, storage="anonymous" if kind == "rm" else "tmpfs")
    client(cli, "create /kept")
    name = ensemble.names[1]
    hint = hint_for_new_addresses(ensemble, cli)
    assert says(hint, "compose.restarting")
    backup_command = r"(docker exec .*\.tgz).*(docker|labctl) restart"
    follow(cli, hint.replace("CONTAINER", name), backup_command, folder=tmp_path)
    with tarfile.open(tmp_path / f"{name}.tgz") as backup:
        assert "data/version-2/currentEpoch" in backup.getnames()
        logs = [member for member in backup if "/log." in member.name]
        assert any(b"/kept" in backup.extractfile(log).read() for log in logs)


@pytest.mark.full
def test_advised_restart_revives_servers_with_new_addresses(ensemble, cli):
    start(ensemble, "restart")
    client(cli, "create /kept")
    before = list(map(configuration, ensemble.names[1:]))
    follow(cli, hint_for_new_addresses(ensemble, cli), r"^(labctl restart .*)")
    ensemble.wait_serving((2, 3))
    assert "kept" in docker("exec", ensemble.names[1], "zkCli.sh", "ls", "/")
    assert list(map(configuration, ensemble.names[1:])) == before


@pytest.mark.full
def test_limit_is_lifted_from_a_stopped_container_and_spares_the_users(ensemble, cli):
    start(ensemble, "restart", TOKEN)
    first, second, third = ensemble.names
    docker("update", "--memory=300m", "--memory-swap=300m", second)
    before = configuration(first), configuration(second)
    cli.ok("limit", "1", "--cpus", "0.5")
    assert "docker update" in hint_of(cli, "limit", "2", "--cpus", "0.5")
    cli.ok("restart", "3")  # this applies every container's faults again
    cli.ok("kill", "1")
    cli.ok("heal", "--all")
    assert configuration(first) == before[0] | {"CpuQuota": -1}  # 0 cannot be set
    assert configuration(second) == before[1]
    cli.ok("limit", "3", "--memory", "128m")
    cli.ok("heal", "--all")  # on a running container
    assert configuration(third)["Memory"] == int(docker("info", "-f", "{{.MemTotal}}"))
    docker("update", "--cpus=1", first, second)


@pytest.mark.full
def test_no_fault_ends_a_container_that_the_engine_would_remove(ensemble, cli):
    start(ensemble, "rm", TOKEN)
    for fault in [
        "crash 1",
        "disk 1 --full",
        "limit 1 --memory 8m",
        "chaos --faults kill --for 10s",
    ]:
        assert says(hint_of(cli, *fault.split()), "docker-run.rm.hint"), fault
    ensemble.wait_serving()


@pytest.mark.full(in_system=["no"])
@pytest.mark.parametrize("restart", ["no", "always"])
def test_container_that_shares_a_myid_is_named_with_its_error(
    restart, ensemble, cli, tmp_path
):
    lines = ["clientPort=2181", "dataDir=/data", "initLimit=5", "syncLimit=2"]
    lines += [f"server.{sid}=zk{sid}:2888:3888" for sid in SIDS]
    (tmp_path / "zoo.cfg").write_text("\n".join(lines))
    options = f"--restart={restart}", f"-v{tmp_path}/zoo.cfg:/conf/zoo.cfg"
    shared = f"-v{ensemble.name}-data:/data"
    ensemble.run(1, *options, shared)
    ensemble.run(2, *options)
    ensemble.wait_serving((1, 2))
    ensemble.run(4, *options, shared, "-eZOO_MY_ID=3")  # leaves n3's address free
    name = f"{ensemble.name}-4"
    query = ("inspect", "-f", "{{.State.ExitCode}} {{.RestartCount}}", name)
    wait_for(lambda: docker(*query).strip() != "0 0", "its server has exited")

    status = cli.ok("status")
    assert re.search(rf"{name} .*a server runs there already", status), status
    for key in ("status.removed", "docker-run.missing", "docker-run.duplicates"):
        assert not says(status, key)
    assert name in hint_of(cli, "down")
    assert says(hint_of(cli, "start", "3"), "docker-run.duplicates.hint", names=name)
    ensemble.run(3, *options)
    ensemble.wait_serving()
    assert says(cli.ok("status"), "compose.duplicate", name=name)
