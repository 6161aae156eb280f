"""The procedures in Apache ZooKeeper's guides, step by step, under client load."""

import shutil
import subprocess
from contextlib import suppress
from threading import Event

import pytest
from kazoo.exceptions import BadVersionError, ConnectionLoss, NewConfigNoQuorumError

from tests.e2e.procedures import configure, under_load, write_member_lines
from tests.e2e.reconfiguring import SETTINGS, server_line, superuser_client
from tests.e2e.test_backup import UNPRIVILEGED_AUTH, fetch
from tests.support.certificates import PASSWORD, CertificateAuthority
from tools.harness.ensemble import Ensemble, free_ports, ours
from tools.harness.java import java_main
from tools.harness.kazoos import connected, written_numbers

pytestmark = [pytest.mark.e2e, pytest.mark.slow]

LOGIN_MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule"
PURGE_TOOL = "org.apache.zookeeper.server.PurgeTxnLog"
NETTY_FACTORY = "org.apache.zookeeper.server.NettyServerCnxnFactory"


# --- the administrator's guide ---------------------------------------------------


def test_clustered_setup_survives_a_leader_crash(tmp_path):
    with Ensemble(tmp_path, [ours] * 3) as servers:
        for server in servers.servers:
            (server.data.parent / "initialize").touch()
        with under_load(servers) as operator:
            operator.kill_leader()


def test_corrupt_database_can_be_replaced_under_load(tmp_path):
    with Ensemble(tmp_path, [ours] * 3) as servers, under_load(servers) as operator:
        damaged_server = servers.leader()
        damaged_server.kill()
        operator.check_health()
        for path in damaged_server.data.iterdir():
            path.unlink()
        operator.start(damaged_server)


def test_data_dir_autocreation_can_be_disabled(tmp_path):
    with Ensemble(tmp_path, [ours] * 3) as servers, under_load(servers) as operator:
        operator.rolling_restart({"datadir.autocreate": "false"})
        server = servers[1]
        assert server.stop() == 0
        mistyped_dir = tmp_path / "mistyped"
        mistyped_dir.mkdir()
        shutil.copy(server.data.parent / "myid", mistyped_dir)
        configure(server, {"dataDir": mistyped_dir})
        server.start()
        assert server.process.wait(60) == 3
        assert "Missing data directory" in server.log()
        assert [path.name for path in mistyped_dir.iterdir()] == ["myid"]
        configure(server, {"dataDir": server.data.parent})
        operator.start(server)


def test_db_existence_validation_keeps_a_wiped_server_from_voting(tmp_path):
    """A wiped server must not help elect a leader that lacks acknowledged writes."""
    with Ensemble(tmp_path, [ours] * 3, settings={"db.autocreate": "false"}) as servers:
        initialize_files = [
            server.data.parent / "initialize" for server in servers.servers
        ]
        for marker in initialize_files:
            marker.touch()
        with under_load(servers) as operator:
            assert not any(marker.exists() for marker in initialize_files)
            complete = servers.leader()
            stale_server, wiped_server = servers.followers()
            stale_server.kill()
            operator.check_health()
            complete.kill()
            wiped_server.kill()
            shutil.rmtree(wiped_server.data)
            stale_server.start()
            for _ in range(2):  # a restart does not make it forget the loss
                wiped_server.events.write_text("")
                wiped_server.start()
                servers.wait_for(
                    lambda: len(wiped_server.events_named("NotificationTimedOut")) >= 3,
                    "the election makes no progress",
                )
                assert wiped_server.events_named("NotificationReceived")
                assert not wiped_server.events_named("QuorumAgreed", "ElectionDecided")
                wiped_server.kill()
            wiped_server.start()
            operator.start(complete)
            operator.kill_leader()  # two of three: it votes again
            operator.restart(wiped_server)
            assert wiped_server.log().count("Unexpected empty data tree") == 3


def snapshots(server):
    """Return the zxids of a server's finished snapshots, oldest first."""
    paths = server.data.glob("snapshot.*[0-9a-f]")
    return sorted(int(path.suffix[1:], 16) for path in paths)


def wait_for_snapshots(servers, count):
    servers.wait_for(
        lambda: all(len(snapshots(server)) >= count for server in servers.servers),
        f"every server has {count} snapshots",
    )


def test_autopurge_removes_old_files_under_load(tmp_path):
    with (
        Ensemble(tmp_path, [ours] * 3, settings={"snapCount": 20}) as servers,
        under_load(servers) as operator,
    ):
        wait_for_snapshots(servers, 6)
        logs = [server.data / "log.100000001" for server in servers.servers]
        before = [snapshots(server) for server in servers.servers]
        operator.rolling_restart(
            {"autopurge.snapRetainCount": 3, "autopurge.purgeInterval": 1}
        )
        for server, old in zip(servers.servers, before, strict=True):
            assert server.events_named("OldFilesRemoved")
            assert not set(old[:-3]) & set(snapshots(server))
        assert not any(log.exists() for log in logs)
        operator.rolling_restart({})  # each one recovers from what is left


@pytest.mark.interop
def test_java_purge_tool_works_on_a_live_server(tmp_path):
    """Runs Java's PurgeTxnLog beside a live server, as a cron job would."""
    with (
        Ensemble(tmp_path, [ours] * 3, settings={"snapCount": 20}) as servers,
        under_load(servers) as operator,
    ):
        wait_for_snapshots(servers, 6)
        server = servers.leader()
        old = snapshots(server)
        first_log = min(server.data.glob("log.*"))
        folder = str(server.data.parent)
        purge_command = java_main(PURGE_TOOL, folder, folder, "-n", "3")
        subprocess.run(purge_command, check=True, capture_output=True)
        assert not set(old[:-3]) & set(snapshots(server))
        assert not first_log.exists()
        operator.check_health()
        operator.kill_leader()  # it recovers from what is left


def test_snapshot_restores_the_data_after_all_disks_are_lost(tmp_path):
    """The backup is taken under load; clients are stopped during the restore."""
    settings = {"admin.enableServer": "true"}
    with Ensemble(tmp_path, [ours] * 3, settings=settings) as servers:
        with under_load(servers) as operator:
            acknowledged = set(operator.writer.acknowledged)
            backup = fetch(
                servers.leader(), UNPRIVILEGED_AUTH, "snapshot?streaming=true"
            )
            assert backup.status == 200
            operator.check_health()
        lost_write = operator.writer.acknowledged[-1]
        for server in servers.servers:
            server.kill()
            server.data.rename(server.folder / "moved-away")
        restore_response = fetch(
            servers.start(), UNPRIVILEGED_AUTH, "restore", backup.body
        )
        assert restore_response.status == 200, restore_response.body
        servers.wait_serving()
        for server in servers.servers:
            with connected(server.address) as client:
                assert acknowledged <= written_numbers(client)
                assert lost_write not in written_numbers(client)
        for server in servers.servers:
            server.kill()
        with under_load(servers) as operator:
            # The writer finds the restored nodes first; wait for new ones.
            operator.writer.wait_for_more(servers, lost_write)
            operator.kill_leader()


def test_copied_live_data_files_start_a_standalone_server(tmp_path):
    with (
        Ensemble(tmp_path / "live", [ours] * 3) as servers,
        Ensemble(tmp_path / "copy", [ours]) as copy,
        under_load(servers) as operator,
    ):
        acknowledged = set(operator.writer.acknowledged)
        operator.check_health()
        source = servers.leader().data
        for path in [*source.glob("snapshot.*[0-9a-f]"), *source.glob("log.*")]:
            shutil.copy(path, copy[1].data)
        with connected(copy.start_alone().address) as client:
            assert acknowledged <= written_numbers(client)


def keytool(store, *args):
    command = ["keytool", *args, "-keystore", store, "-storepass", PASSWORD]
    subprocess.run(command, check=True, capture_output=True)


@pytest.mark.full
@pytest.mark.interop
def test_quorum_tls_works_with_self_signed_keytool_certificates(tmp_path):
    """The certificates name their host only in the CN, so reverse DNS is needed."""
    trust_store = tmp_path / "truststore.jks"
    settings = {
        "sslQuorum": "true",
        "serverCnxnFactory": NETTY_FACTORY,
        "ssl.quorum.keyStore.password": PASSWORD,
        "ssl.quorum.trustStore.location": trust_store,
        "ssl.quorum.trustStore.password": PASSWORD,
    }
    with Ensemble(tmp_path, [ours] * 3, settings=settings) as servers:
        for server in servers.servers:
            keys, certificate = (
                server.folder / "keystore.jks",
                server.folder / "host.cer",
            )
            alias_args = ("-alias", f"host{server.sid}")
            keytool(
                keys,
                "-genkeypair",
                *alias_args,
                "-keyalg",
                "RSA",
                "-dname",
                "cn=localhost",
            )
            keytool(keys, "-exportcert", *alias_args, "-file", certificate, "-rfc")
            keytool(
                trust_store,
                "-importcert",
                *alias_args,
                "-file",
                certificate,
                "-noprompt",
            )
            configure(server, {"ssl.quorum.keyStore.location": keys})
        with under_load(servers) as operator:
            operator.restart(servers[1])
            operator.kill_leader()
        assert "Using TLS encrypted quorum communication" in servers[1].log()
        assert "Creating TLS-only quorum server socket" in servers[1].log()


def test_quorum_tls_can_be_enabled_by_rolling_restarts_under_load(tmp_path):
    authority = CertificateAuthority()
    store_settings = {
        "serverCnxnFactory": NETTY_FACTORY,
        "ssl.quorum.keyStore.location": authority.sign("zk").pkcs12(tmp_path / "key"),
        "ssl.quorum.keyStore.password": PASSWORD,
        "ssl.quorum.trustStore.location": authority.trust_store(tmp_path / "trust"),
    }
    with Ensemble(tmp_path, [ours] * 3) as servers, under_load(servers) as operator:
        unification_settings = {"sslQuorum": "false", "portUnification": "true"}
        operator.rolling_restart({**store_settings, **unification_settings})
        for server in servers.servers:
            assert "Using insecure (non-TLS) quorum communication" in server.log()
            assert "Port unification enabled" in server.log()
            assert "Creating TLS-enabled quorum server socket" in server.log()
        operator.rolling_restart({"sslQuorum": "true"})
        operator.rolling_restart({"portUnification": "false"})
        assert all("Port unification disabled" in s.log() for s in servers.servers)


def test_quorum_sasl_can_be_enabled_by_rolling_restarts_under_load(tmp_path):
    jaas = tmp_path / "jaas.conf"
    jaas.write_text(
        f'QuorumServer {{ {LOGIN_MODULE} required user_zk="pw"; }};\n'
        f'QuorumLearner {{ {LOGIN_MODULE} required username="zk" password="pw"; }};\n'
    )
    sasl_settings = {
        "quorum.auth.enableSasl": "true",
        "java.security.auth.login.config": jaas,
    }
    with Ensemble(tmp_path, [ours] * 3) as servers, under_load(servers) as operator:
        operator.rolling_restart(sasl_settings)
        operator.rolling_restart({"quorum.auth.learnerRequireSasl": "true"})
        operator.rolling_restart({"quorum.auth.serverRequireSasl": "true"})
        assert servers.leader().events_named("PeerLoggedIn")


@pytest.mark.full
@pytest.mark.parametrize("new_sid", [1, 4])
def test_ensemble_grows_and_shrinks_by_rolling_restarts(tmp_path, new_sid):
    """Runs without reconfigEnabled; the new server starts first (ZOOKEEPER-3829).

    No server follows a leader that its file lacks. So the new server must not lead
    while the files differ, and the leader restarts last.
    """
    with Ensemble(tmp_path, [ours] * 4) as servers:
        new = servers[new_sid]
        old = [server for server in servers.servers if server is not new]
        for server in old:
            write_member_lines(server, *map(server_line, old))
        with under_load(servers, old[0].sid, old[1].sid) as operator:
            operator.start(old[2])  # late, so that the leader is not the last by id
            operator.start(new)
            for server in operator.leader_last(old):
                write_member_lines(server, *map(server_line, servers.servers))
                operator.restart(server)
            operator.kill_leader()  # three of four: the new server's vote is needed
            if servers.leader() is new:
                operator.kill_leader()
            for server in operator.leader_last(old):
                write_member_lines(server, *map(server_line, old))
                operator.restart(server)
            assert new.stop() == 0
            operator.kill_leader()  # two of three


# --- the reconfiguration guide ---------------------------------------------------


def reconfig(operator, joining=None, leaving=None, members=None):
    """Reconfigure and return the new config; a leader change may drop the reply."""
    with superuser_client(operator.servers.leader().address) as client:
        before = client.get("/zookeeper/config")[0]
        with suppress(ConnectionLoss):
            client.reconfig(joining, leaving, members)
        operator.check_health()
    with connected(operator.servers.leader().address) as client:
        after = client.get("/zookeeper/config")[0]
    assert after != before
    return after.decode().splitlines()[:-1]


@pytest.mark.parametrize("listing", ["observers", "participant", "leader only"])
def test_servers_can_be_added_by_reconfig_under_load(tmp_path, listing):
    """Covers the three initial configurations that a joining server may have."""
    with Ensemble(tmp_path, [ours] * 5, settings=SETTINGS) as servers:
        old, new = servers.servers[:3], servers.servers[3:]
        for server in old:
            write_member_lines(server, *map(server_line, old))
        with under_load(servers, 1, 2, 3) as operator:
            for server in new:
                known_servers = [servers.leader()] if listing == "leader only" else old
                joiners = [server_line(server)]
                if listing == "observers":
                    joiners = [server_line(joiner, "observer") for joiner in new]
                write_member_lines(server, *map(server_line, known_servers), *joiners)
                operator.start(server)
                operator.wait_for_mode(server, "follower")
            # The guide also writes `5=…` for `server.5=…`.
            joining = (
                f"{server_line(new[0])},{server_line(new[1]).removeprefix('server.')}"
            )
            reconfig(operator, joining)
            old[0].kill()
            old[1].kill()  # three of five are left, and two of them are new


def test_follower_and_leader_can_be_removed_by_reconfig(tmp_path):
    with (
        Ensemble(tmp_path, [ours] * 4, settings=SETTINGS) as servers,
        under_load(servers) as operator,
    ):
        for removed_server in (servers.followers()[0], servers.leader()):
            members = reconfig(operator, leaving=str(removed_server.sid))
            assert not any(
                m.startswith(f"server.{removed_server.sid}=") for m in members
            )
            operator.wait_for_mode(removed_server, "follower")  # without a vote
            assert removed_server.stop() == 0


def test_voters_can_become_observers_and_back_under_load(tmp_path):
    with (
        Ensemble(tmp_path, [ours] * 3, settings=SETTINGS) as servers,
        under_load(servers) as operator,
    ):
        for server in (servers.followers()[0], servers.leader()):
            reconfig(operator, server_line(server, "observer"))
            operator.wait_for_mode(server, "observer")
            reconfig(operator, server_line(server, "participant"))
            operator.wait_for_mode(server, "follower")


def test_observer_can_be_promoted_by_removing_and_adding_it(tmp_path):
    with (
        Ensemble(tmp_path, [ours] * 4, observers=[4], settings=SETTINGS) as servers,
        under_load(servers) as operator,
    ):
        observer = servers[4]
        servers.followers()[0].kill()
        with (
            superuser_client(servers.leader().address) as client,
            pytest.raises(NewConfigNoQuorumError),
        ):
            client.reconfig(server_line(observer), None, None)
        reconfig(operator, leaving="4")
        operator.wait_for_mode(observer, "follower")
        assert server_line(observer) in reconfig(operator, server_line(observer))


@pytest.mark.parametrize("ports", ["quorum", "election", "quorum election"])
def test_ports_of_all_voters_can_be_changed_by_reconfig(tmp_path, ports):
    with (
        Ensemble(tmp_path, [ours] * 3, settings=SETTINGS) as servers,
        under_load(servers) as operator,
    ):
        for server in servers.servers:
            free_port_by_name = free_ports()._asdict()
            new_ports = {name: free_port_by_name[name] for name in ports.split()}
            server.ports = server.ports._replace(**new_ports)
        lines = [server_line(server) for server in servers.servers]
        assert reconfig(operator, ",".join(lines)) == lines
        operator.kill_leader()


def test_bulk_reconfig_can_switch_to_a_hierarchical_quorum(tmp_path):
    with (
        Ensemble(tmp_path, [ours] * 3, settings=SETTINGS) as servers,
        under_load(servers) as operator,
    ):
        heaviest_server = servers.leader()
        lines = [server_line(server) for server in servers.servers]
        lines += ["group.1=1:2:3", f"weight.{heaviest_server.sid}=3"]
        # As `reconfig -file` sends it: one line each, and a version.
        reconfig(operator, members="\n".join([*lines, "version=0"]))
        for server in servers.followers():
            server.kill()


def test_reconfig_checks_the_version_and_fires_the_config_watch(tmp_path):
    """Clients rebalance by watching /zookeeper/config."""
    with (
        Ensemble(tmp_path, [ours] * 3, settings=SETTINGS) as servers,
        under_load(servers),
        superuser_client(servers.leader().address) as admin,
        connected(servers.followers()[0].address) as client,
    ):
        change_event = Event()
        data, _ = client.get("/zookeeper/config", watch=lambda _: change_event.set())
        version = int(data.decode().rpartition("version=")[2], 16)
        leaving = str(servers.followers()[1].sid)
        with pytest.raises(BadVersionError):
            admin.reconfig(None, leaving, None, from_config=version + 1)
        new, _ = admin.reconfig(None, leaving, None, from_config=version)
        servers.wait_for(change_event.is_set, "the watch fires")
        client.sync("/zookeeper/config")
        assert client.get("/zookeeper/config")[0] == new != data


def test_ensemble_grows_from_one_server_and_shrinks_back(tmp_path):
    settings = {**SETTINGS, "standaloneEnabled": "false"}
    with Ensemble(tmp_path, [ours] * 2, settings=settings) as servers:
        first, second = servers.servers
        write_member_lines(first, server_line(first))
        with under_load(servers, 1) as operator:
            operator.start(second)
            assert len(reconfig(operator, server_line(second))) == 2
            assert reconfig(operator, leaving="1") == [server_line(second)]
            operator.wait_for_mode(second, "leader")
            assert first.stop() == 0
