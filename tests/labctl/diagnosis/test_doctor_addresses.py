"""`doctor`'s checks of host names and addresses: containers, pods, remote hosts."""

from pathlib import Path
from threading import Barrier, Event

import pytest

from labctl.base.i18n.text import text
from labctl.diagnosis.doctor import lookups, report
from labctl.diagnosis.doctor.finding import FIX, escape_controls
from labctl.diagnosis.doctor.forms.environment import interpolate
from labctl.diagnosis.doctor.located import Located, documents

LOCAL_IP, REMOTE_IP = "127.0.0.1", "192.0.2.1"
GENERIC_FINDINGS = {
    "no-purge",
    "log-dir",
    "words-few",
    "unread",
}  # on any image's defaults
GIVEN_VARIABLES = {"HOST": Located("10.1.4.20"), "EMPTY": Located("")}


def finding_keys(path: Path, address: str = REMOTE_IP) -> set[str]:
    return {
        finding.key for finding in report.check_files([path], lambda _: [address])
    } - GENERIC_FINDINGS


@pytest.mark.parametrize(
    ("written", "read"),
    [
        ("$HOST:2888", "10.1.4.20:2888"),
        ("${HOST}:${PORT:-2888}", "10.1.4.20:2888"),
        ("${EMPTY-a}${EMPTY:-b}${NONE-c}", "bc"),
        ("${HOST:+given}${NONE:+given}", "given"),
        ("${NONE:-${HOST}}", "10.1.4.20"),
        ("${HOST:?must be set}", "10.1.4.20"),
        ("${NONE} ${NONE:?must be set}", "${NONE} ${NONE:?must be set}"),
        ("echo $$HOST", "echo $HOST"),
    ],
)
def test_variables_are_interpolated_as_in_compose(written: str, read: str) -> None:
    (document,) = documents(f"a: ['{written}']")
    (item,) = interpolate(document, GIVEN_VARIABLES).entries["a"].items
    assert item.text == read


def test_variable_expansion_is_limited_in_size() -> None:
    (document,) = documents("a: " + "$A" * 20_000)
    expanded_document = interpolate(document, {"A": Located("x" * 4_000)})
    assert len(expanded_document.entries["a"].text) < 5_000 * 4_000 + 40_000


OWN_ENTRY_COMPOSE = """
services:
  one:
    image: bitnami/zookeeper:3.8
    volumes: ['one:/bitnami/zookeeper']
    environment:
      - ALLOW_ANONYMOUS_LOGIN=yes
      - ZOO_SERVER_ID=1
      - ZOO_SERVERS=HOST:2888:3888,10.1.4.21:2888:3888,10.1.4.22:2888:3888
"""
LISTEN_ALL_LINE = "      - ZOO_LISTEN_ALLIPS_ENABLED=yes\n"


@pytest.mark.parametrize(
    ("host", "extra", "found"),
    [
        ("10.1.4.20", "", {"c-own-outside"}),
        ("zk1.example.net", "", {"c-own-outside"}),
        ("10.1.4.20", LISTEN_ALL_LINE, set()),
        ("10.1.4.20", LISTEN_ALL_LINE + "    ports: ['2888:3000']\n", {"c-own-port"}),
        ("10.1.4.20", "    network_mode: host\n", set()),
        ("10.1.4.20", "    networks: {a: {ipv4_address: 10.1.4.20}}\n", set()),
        ("zk1.example.net", "    hostname: zk1\n", set()),
        ("${NOBODY_SAYS}", "", set()),
        ("${NOBODY_SAYS}", "    ports: ['2888:3000']\n", {"c-own-outside"}),
        ("0.0.0.0", "", {"any-address"}),
    ],
)
def test_own_server_entry_is_checked_as_the_listen_address(
    tmp_path: Path, host: str, extra: str, found: set[str]
) -> None:
    path = tmp_path / "compose.yaml"
    path.write_text(OWN_ENTRY_COMPOSE.replace("HOST", host) + extra)
    assert finding_keys(path) == found


PODS_YAML = """
kind: StatefulSet
metadata: {name: zk}
spec:
  serviceName: SAID
  replicas: 3
  podManagementPolicy: Parallel
  template:
    metadata: {labels: {app: zk}}
    spec:
      containers:
        - image: zookeeper:3.9
          command: [sh, -c, 'ZOO_MY_ID=$((${HOSTNAME##*-}+1)) exec /start']
          env:
            - name: ZOO_SERVERS
              value: 'server.1=zk-0.CALLED:2888:3888;2181'
          volumeMounts: [{mountPath: /data}, {mountPath: /datalog}]
"""
SERVICE_YAML = """
---
kind: Service
metadata: {name: peers}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: zk}}
"""


@pytest.mark.parametrize(
    ("expected_text", "pod_domain", "service", "correct_name"),
    [
        ("peers", "peers.data.svc", SERVICE_YAML, ""),
        ("peers", "peers", "", ""),  # the Service may be in another file
        ("zk", "peers", "", "peers"),
        ("zk", "peers", SERVICE_YAML, "peers"),
        ("zk", "zk", SERVICE_YAML, "peers"),
        ("peers", "zk", SERVICE_YAML, "peers"),
        ("zk", "zk", SERVICE_YAML.replace("app: zk", "app: kafka"), ""),
    ],
)
def test_pod_host_names_must_match_the_headless_service(
    tmp_path: Path, expected_text: str, pod_domain: str, service: str, correct_name: str
) -> None:
    path = tmp_path / "zk.yaml"
    path.write_text(
        PODS_YAML.replace("SAID", expected_text).replace("CALLED", pod_domain) + service
    )
    findings = report.check_files([path], lambda _: [REMOTE_IP])
    suggestions = [
        finding.params["right"] for finding in findings if finding.key == "c-pod-names"
    ]
    assert suggestions == ([correct_name] if correct_name else [])


def test_local_files_are_ignored_when_checking_a_remote_config(tmp_path: Path) -> None:
    (tmp_path / "data").mkdir()
    (tmp_path / "data/myid").write_text("put the number here\n")
    servers = "".join(f"server.{n}=zk{n}:2888:3888\n" for n in (1, 2, 3))
    path = tmp_path / "zoo.cfg"
    path.write_text(f"dataDir={tmp_path}/data\nclientPort=2181\n{servers}")
    assert "my-id-text" in finding_keys(path, LOCAL_IP)
    assert "my-id-text" not in finding_keys(path, REMOTE_IP)
    assert report.check_files([path], lambda _: []) == report.check_files(
        [path], lambda _: [REMOTE_IP]
    )
    unresolved_findings = report.check_files(
        [path], lambda host: [LOCAL_IP] if host == "zk1" else []
    )
    (lost,) = [
        finding for finding in unresolved_findings if finding.key == "unresolved"
    ]
    assert lost.params["hosts"] == "zk2, zk3"


def test_missing_dynamic_config_is_reported_only_if_in_the_checked_folder(
    tmp_path: Path,
) -> None:
    path = tmp_path / "zoo.cfg"
    for folder, severity in ((tmp_path, [FIX]), (tmp_path.parent, [])):
        path.write_text(f"dataDir=/srv/zk\ndynamicConfigFile={folder}/zoo.dynamic\n")
        findings = report.check_files([path], lambda _: [LOCAL_IP])
        severities = [
            finding.severity for finding in findings if finding.key == "dynamic-missing"
        ]
        assert severities == severity


def test_control_characters_are_escaped() -> None:
    assert escape_controls("D:zk\node\x1b[2J") == "D:zk\\x0aode\\x1b[2J"
    assert escape_controls("数据/zk 1") == "数据/zk 1"


FILES_YAML = """
services:
  a:
    image: zookeeper:3.9
    env_file: a.env
    volumes: ['a:/data', 'x:/datalog']
  b:
    image: zookeeper:3.9
    env_file: [all.env, {path: b.env}]
    volumes: ['b:/data', 'y:/datalog']
"""


def test_container_variables_are_read_from_env_files(tmp_path: Path) -> None:
    path = tmp_path / "compose.yaml"
    path.write_text(FILES_YAML)
    assert finding_keys(path) == set(), "of files that are not here nothing is known"
    servers = "ZOO_SERVERS=server.1=a:2888:3888;2181 server.2=b:2888:3888;2181\n"
    (tmp_path / "a.env").write_text("ZOO_MY_ID=1\n" + servers)
    (tmp_path / "all.env").write_text("ZOO_MY_ID=1\n" + servers)
    (tmp_path / "b.env").write_text("ZOO_MY_ID=2\n")
    assert finding_keys(path) == finding_keys(tmp_path) == {"even"}
    (tmp_path / "b.env").write_text("")
    assert (
        finding_keys(path)
        == finding_keys(tmp_path)
        == {"even", "my-id-twice", "c-own-other"}
    )


def config_naming(folder: Path, *hosts: str) -> Path:
    lines = ["dataDir=/var/zk", "clientPort=2181", "initLimit=10", "syncLimit=5"]
    lines += [f"server.{n}={host}:2888:3888" for n, host in enumerate(hosts, 1)]
    (folder / "zoo.cfg").write_text("\n".join(lines))
    return folder / "zoo.cfg"


def test_names_are_looked_up_side_by_side(tmp_path):
    all_have_asked = Barrier(3, timeout=30)

    def resolve(host):
        all_have_asked.wait()
        return [] if host == "zk3" else [LOCAL_IP]

    findings = report.check_files(
        [config_naming(tmp_path, "zk1", "zk2", "zk3")], resolve
    )
    assert [f.params["hosts"] for f in findings if f.key == "unresolved"] == ["zk3"]


def test_lookup_without_an_answer_is_listed_as_unread(tmp_path, monkeypatch):
    monkeypatch.setattr(lookups, "TIMEOUT_S", 0.3)
    is_over = Event()

    def resolve(host):
        if host == "zk3":
            is_over.wait()
        return [LOCAL_IP]

    findings = report.check_files(
        [config_naming(tmp_path, "zk1", "zk2", "zk3")], resolve
    )
    is_over.set()
    assert "unresolved" not in {finding.key for finding in findings}
    unread = [text(f.what, "en") for f in findings if f.key == "unread"]
    assert any("zk3 (the lookup did not answer in time)" in line for line in unread)
