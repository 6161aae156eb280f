"""Ports that are not plain fixed ones: any free client port, and metrics over TLS."""

import socket
import ssl
from http.client import HTTPSConnection
from pathlib import Path

import pytest

from tests.certificates import Authority
from tests.e2e.ensemble import LOOPBACK, Ensemble, free_ports, ours

pytestmark = pytest.mark.e2e


def scrape(port: int, context: ssl.SSLContext) -> bytes:
    connection = HTTPSConnection(LOOPBACK, port, timeout=30, context=context)
    try:
        connection.request("GET", "/metrics")
        return connection.getresponse().read()
    finally:
        connection.close()


def test_server_uses_a_free_client_port_and_serves_metrics_over_tls(
    tmp_path: Path,
) -> None:
    authority = Authority()
    keys = authority.sign("node").pem(tmp_path / "node.pem")
    trusted = authority.trust_store(tmp_path / "ca.pem")
    https_port = free_ports().client
    settings = {
        "metricsProvider.className": "PrometheusMetricsProvider",
        "metricsProvider.httpHost": LOOPBACK,
        "metricsProvider.httpsPort": https_port,
        "metricsProvider.ssl.keyStore.location": keys,
        "metricsProvider.ssl.trustStore.location": trusted,
    }
    with Ensemble(tmp_path, [ours], settings=settings) as alone:
        server = alone[1]
        with server.config.open("a") as config:
            config.write("clientPort=0\n")
        server.events.touch()
        server.start()
        alone.wait_for(lambda: server.events_named("ServingClients"), "it serves")
        opened = server.events_named("ListenerOpened")
        ports = {
            name: [event["port"] for event in opened if event["port_of"] == name]
            for name in ("client", "metrics")
        }
        assert ports["metrics"] == [https_port]
        with socket.create_connection((LOOPBACK, ports["client"][0]), 30) as link:
            link.sendall(b"srvr")
            assert b"Mode: standalone" in link.recv(4096)
        context = ssl.create_default_context(cafile=trusted)
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        with pytest.raises(OSError, match=r"(?i)certificate|closed|reset|eof|pipe"):
            scrape(https_port, context)
        context.load_cert_chain(keys)
        assert b"znode_count" in scrape(https_port, context)
