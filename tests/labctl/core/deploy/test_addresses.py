"""The metrics port is on loopback on this machine, but not in containers."""

from labctl.base.errors import DONE
from labctl.core.execution.sandbox import Sandbox

PROVIDER = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"
ZOO_CFG = f"""tickTime=2000
initLimit=10
syncLimit=5
dataDir=data
clientPort=2181
metricsProvider.className={PROVIDER}
server.1=zk1:2888:3888
server.2=zk2:2888:3888
server.3=zk3:2888:3888
"""


def test_metrics_port_is_on_loopback_only_outside_containers(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for sid in (1, 2, 3):
        port_line = f"metricsProvider.httpPort={7000 + sid}\n"
        (tmp_path / f"zoo{sid}.cfg").write_text(ZOO_CFG + port_line)
    with Sandbox() as box:
        result = box.run("up --config zoo?.cfg")
        assert result.code == DONE, result.err
        for name in ("compose", "swarm", "kubernetes"):
            rendered = box.run(f"render {name}").out
            assert PROVIDER in rendered
            assert "httpHost" not in rendered
        for name in ("procfile", "systemd"):
            assert "httpHost=127.0.0.1" in box.run(f"render {name}").out
