"""`up --config` keeps every socket on loopback, whatever the files ask for."""

from ipaddress import ip_address

import psutil
import pytest

from node.config.config_keys import KEYS
from tests.support.certificates import CertificateAuthority
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e

PORT_OFFSETS = {
    "clientPort": 0,
    "secureClientPort": 10,
    "observerMasterPort": 20,
    "metricsProvider.httpPort": 30,
    "metricsProvider.httpsPort": 40,
    "admin.serverPort": 300,
}
QUORUM_OFFSET, ELECTION_OFFSET = 100, 200
EVERYWHERE = {
    "clientPortAddress": "0.0.0.0",
    "secureClientPortAddress": "0.0.0.0",
    "admin.serverAddress": "0.0.0.0",
    "metricsProvider.httpHost": "0.0.0.0",
    "quorumListenOnAllIPs": "true",
}
ADDRESSES = {
    "unset": {},
    "everywhere": EVERYWHERE,
    "as-properties": {f"zookeeper.{key}": value for key, value in EVERYWHERE.items()},
}


def test_every_port_setting_is_covered():
    assert {key for key in KEYS if key.endswith("Port")} == PORT_OFFSETS.keys()


def common_settings(folder, impl):
    authority = CertificateAuthority()
    stores = {
        "ssl.keyStore.location": authority.sign("server").pem(folder / "key.pem"),
        "ssl.trustStore.location": authority.trust_store(folder / "trust.pem"),
    }
    settings = {"tickTime": 2000, "initLimit": 10, "syncLimit": 5, **stores}
    settings["serverCnxnFactory"] = "org.apache.zookeeper.server.NettyServerCnxnFactory"
    if impl == "ours":  # Debian's ZooKeeper has no Prometheus provider
        settings |= {f"metricsProvider.{key}": path for key, path in stores.items()}
        settings["metricsProvider.className"] = (
            "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"
        )
    return settings


def listening(pids):
    return [
        connection.laddr
        for pid in pids
        for connection in psutil.Process(pid).net_connections("inet")
        if connection.status == psutil.CONN_LISTEN
    ]


@pytest.mark.full(in_system=["ours-*", "java-unset"])
@pytest.mark.parametrize("addresses", ADDRESSES)
@pytest.mark.parametrize(
    "impl", ["ours", pytest.param("java", marks=pytest.mark.interop)]
)
def test_servers_listen_on_loopback_only(cli, tmp_path, impl, addresses):
    base = cli.base_port
    common = common_settings(tmp_path, impl) | ADDRESSES[addresses]
    offsets = {
        key: offset
        for key, offset in PORT_OFFSETS.items()
        if impl == "ours" or not key.startswith("metricsProvider.")
    }
    for sid in (1, 2):
        settings = common | {"dataDir": f"data{sid}"}
        settings |= {key: base + offset + sid for key, offset in offsets.items()}
        for peer in (1, 2):
            host = "0.0.0.0" if peer == sid else "127.0.0.1"
            ports = f"{base + QUORUM_OFFSET + peer}:{base + ELECTION_OFFSET + peer}"
            settings[f"server.{peer}"] = f"{host}:{ports}"
        lines = [f"{key}={value}\n" for key, value in settings.items()]
        (tmp_path / f"zoo{sid}.cfg").write_text("".join(lines))
    cli.files = str(tmp_path / "zoo?.cfg")
    cli.up(*(["--impl", "java"] if impl == "java" else []))
    pids = [node["pid"] for node in cli.status()["nodes"]]

    def open_offsets():
        return {(port - base) // 10 * 10 for _, port in listening(pids)}

    expected = {*offsets.values(), QUORUM_OFFSET, ELECTION_OFFSET}
    wait_for(lambda: open_offsets() >= expected, "every port is open", open_offsets)
    assert [
        (host, port)
        for host, port in listening(pids)
        if not ip_address(host.removeprefix("::ffff:")).is_loopback
    ] == []
    # On a container's own loopback address, no client could reach the port.
    on_loopback = "secureClientPortAddress=127.0.0.1"
    assert on_loopback not in cli.ok("render", "kubernetes")
