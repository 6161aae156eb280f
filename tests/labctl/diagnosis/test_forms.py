"""An ensemble gets the same findings in every deployment format."""

import pytest

from labctl.base.console.console import Console
from labctl.base.i18n.text import LANGUAGES, text
from labctl.core.config.config_files import IMAGE
from labctl.diagnosis.doctor import report
from labctl.diagnosis.doctor.finding import FINE, FIX
from labctl.diagnosis.doctor.forms.environment import parse_dotenv
from labctl.diagnosis.doctor.located import Located
from node.image.dialects import BITNAMI
from tests.labctl.diagnosis import forms
from tests.labctl.diagnosis.forms import (
    CONTAINER_FORMS,
    FORMS,
    HOST_FORMS,
    Ensemble,
    write,
)

HEALTHY_ENSEMBLES = [
    Ensemble(),
    Ensemble(5, 5),
    Ensemble(7, 7),
    Ensemble(4, 4, observers=1),
    Ensemble(5, 5, observers=2),
    Ensemble(name="zookeeper"),
    Ensemble(name="kafka-zk", ports="12888:13888"),
    Ensemble(changed={"tickTime": "500", "syncLimit": "10", "initLimit": "60"}),
    Ensemble(changed={"autopurge.snapRetainCount": "30"}),
    Ensemble(changed={"4lw.commands.whitelist": "srvr, mntr, ruok"}),
]
FAULTS = [
    ("even", Ensemble(4, 4), FORMS),
    ("no-voters", Ensemble(observers=3), FORMS),
    ("ports-same", Ensemble(ports="2888:2888"), FORMS),
    ("client-port-taken", Ensemble(ports="2181:3888"), FORMS),
    ("my-id-not-listed", Ensemble(3, 5), FORMS),
    ("not-a-number", Ensemble(changed={"tickTime": "2s"}), FORMS),
    ("sync-short", Ensemble(changed={"syncLimit": "1"}), FORMS),
    ("no-purge", Ensemble(changed={"autopurge.purgeInterval": "0"}), FORMS),
    ("words-all", Ensemble(changed={"4lw.commands.whitelist": "*"}), FORMS),
    ("members-absent", Ensemble(5, 3), CONTAINER_FORMS),
    ("members-absent", Ensemble(3, 1), CONTAINER_FORMS),
    ("c-ephemeral", Ensemble(ephemeral=True), CONTAINER_FORMS),
]


def examine(files, folder):
    findings = report.check_files([write(files, folder)], lambda _: ["192.0.2.1"])
    for finding in findings:
        for lang in LANGUAGES:  # every sentence has its facts
            assert text(finding.what, lang)
            assert "" not in (finding.why(lang), finding.repair(lang))
    return [
        finding
        for finding in findings
        if finding.severity != FINE and finding.key != "unread"
    ]


def finding_severities(form, ensemble, folder):
    findings = examine(form(ensemble), folder / form.__name__)
    return {(finding.key, finding.severity) for finding in findings}


@pytest.mark.slow
@pytest.mark.parametrize("ensemble", HEALTHY_ENSEMBLES)
def test_healthy_ensemble_has_no_findings_in_any_deployment_format(ensemble, tmp_path):
    for form in FORMS:
        assert finding_severities(form, ensemble, tmp_path) == set(), form.__name__


@pytest.mark.system(in_quick=["even*"])
@pytest.mark.parametrize(("key", "ensemble", "applicable_forms"), FAULTS)
def test_mistake_gives_the_same_finding_in_every_deployment_format(
    key, ensemble, applicable_forms, tmp_path
):
    first = finding_severities(applicable_forms[0], ensemble, tmp_path)
    assert [item for item, _ in first] == [key]
    for form in applicable_forms[1:]:
        assert finding_severities(form, ensemble, tmp_path) == first, form.__name__


@pytest.mark.parametrize("form", FORMS[:-1])  # a chart numbers its pods itself
@pytest.mark.parametrize("listed", [1, 3])
def test_duplicate_server_id_is_an_error(form, listed, tmp_path):
    findings = finding_severities(form, Ensemble(listed, same_id=True), tmp_path)
    assert findings & {("my-id-twice", FIX), ("c-copies", FIX)}


@pytest.mark.parametrize(
    ("form", "repair"),
    [
        (forms.zoo_cfg, "autopurge.purgeInterval=24"),
        (forms.swarm_config, "autopurge.purgeInterval=24"),
        (forms.official, "ZOO_AUTOPURGE_PURGEINTERVAL=24"),
        (forms.bitnami, "ZOO_AUTOPURGE_INTERVAL=24"),
        (forms.confluent, "ZOOKEEPER_AUTOPURGE_PURGE_INTERVAL=24"),
        (forms.config_map, "edit zoo.cfg in ConfigMap c"),
        (forms.helm, "autopurge.purgeInterval: 24"),
    ],
)
def test_repair_advice_uses_the_syntax_of_the_deployment_format(form, repair, tmp_path):
    files = form(Ensemble(changed={"autopurge.purgeInterval": "0"}))
    assert repair in examine(files, tmp_path)[0].repair("en")


FILES_WITH_ALL_SETTINGS = {
    ("dot_env", ".env"),
    ("helm", "templates/"),
    ("mounted_by_override", "conf/"),
    ("swarm_config", "my.cfg"),
    ("extended", "base.yaml"),
    ("env_from", "map.yaml"),
    ("config_map", "map.yaml"),
}


@pytest.mark.parametrize(
    ("form", "absent", "name"),
    [
        (forms.dot_env, ".env", "${ZOO_SERVERS}"),
        (forms.extended, "base.yaml", "base.yaml"),
        (forms.mounted_by_override, "conf/", "./conf: zoo.cfg"),
        (forms.swarm_config, "my.cfg", "./my.cfg"),
        (forms.config_map, "map.yaml", "ConfigMap c"),
        (forms.config_map, "set.yaml", "StatefulSet"),
        (forms.env_from, "map.yaml", "ConfigMap c"),
        (forms.helm, "templates/", "the chart's templates"),
        *((form, "zk-2", "1 of the 3 members") for form in HOST_FORMS),
    ],
)
def test_verdict_lists_the_files_that_were_not_read(
    form, absent, name, *, tmp_path, capsys, monkeypatch
):
    monkeypatch.setattr(report.addresses, "addresses_of", lambda _: ["192.0.2.1"])
    files = {
        n: item for n, item in form(Ensemble()).items() if not n.startswith(absent)
    }
    code = Console("en").render(report.doctor([write(files, tmp_path)]))
    *_, verdict, unread_line, _scope = capsys.readouterr().out.splitlines()
    assert name in unread_line.partition("did not read: ")[2]
    if (form.__name__, absent) in FILES_WITH_ALL_SETTINGS:
        assert (code, verdict.split()[1]) == (9, "Inconclusive:")
    else:
        assert (code, verdict) == (0, "✓ No fault found in what was checked.")


@pytest.mark.parametrize("switch", ["yes", "true", "1", True])
@pytest.mark.parametrize("auth", ["none", "need"])
@pytest.mark.parametrize("sides", ["CLIENT", "QUORUM", "CLIENT QUORUM"])
def test_bitnami_tls_requires_only_the_store_variables(sides, auth, switch, tmp_path):
    files = forms.bitnami(Ensemble())
    variables = files["compose.yaml"]["services"]["zk-0"]["environment"]
    variables |= {"ZOO_TLS_CLIENT_AUTH": auth, "ZOO_TLS_QUORUM_CLIENT_AUTH": auth}
    variables |= {f"ZOO_TLS_{side}_ENABLE": switch for side in sides.split()}
    for side, finding in zip(sides.split(), examine(files, tmp_path), strict=True):
        assert f"ZOO_TLS_{side}_KEYSTORE_FILE=" in finding.repair("en")
        for store in ("KEYSTORE", "TRUSTSTORE"):
            for part in ("FILE", "TYPE", "PASSWORD_FILE"):
                variables[f"ZOO_TLS_{side}_{store}_{part}"] = "x"
    assert examine(files, tmp_path) == []


def test_known_bitnami_variables_are_not_reported_as_ignored(tmp_path):
    files = forms.bitnami(Ensemble())
    variables = files["compose.yaml"]["services"]["zk-0"]["environment"]
    for name in (
        *BITNAMI.variables,
        "ZOO_CLIENT_PASSWORD_FILE",
        "ZOO_TLS_CLIENT_ENABLED",
    ):
        variables.setdefault(name, "")
    (finding,) = examine(files, tmp_path)
    assert finding.params["name"] == "ZOO_TLS_CLIENT_ENABLED"


@pytest.mark.parametrize(
    ("line", "value"),
    [
        ("A=1 # one", "1"),
        ("A=1#one", "1#one"),
        ("A= # none", ""),
        ("A = 1 ", "1"),
        ("A: 1", "1"),
        ("export A=1", "1"),
        ("A=1\r", "1"),
        ("A=1\n# A=2", "1"),
        ("A=1\nA=${A}2", "12"),
        ("A=it's", "it's"),
        ('A="a # b" # c', "a # b"),
        ('A="a\nA=b"', "a\nA=b"),
        (r'A="a\tb \"c\""', 'a\tb "c"'),
        (r"A='a\tb'", r"a\tb"),
        (r"A='it\'s'", "it's"),
        (r"A=C:\zk\new", r"C:\zk\new"),
        ("A=$B:1", "b:1"),
        ('A="${B} $$B"', "b $B"),
        (r'A="\${B}"', "${B}"),
        ("A='${B}'", "${B}"),
        ("A=${C:-${B}}", "b"),
        ("A=${FROM_THE_SHELL}", "${FROM_THE_SHELL}"),
    ],
)
def test_dotenv_is_read_as_compose_reads_it(line, value):
    assert parse_dotenv(Located(f"\ufeffB=b\n{line}\n", ".env"))["A"].text == value


def test_wildcard_address_shared_by_every_config_is_an_error(tmp_path):
    cfg = Ensemble().cfg().replace("zk-2", "0.0.0.0")
    findings = examine({f"zoo{n}.cfg": cfg for n in (1, 2, 3)}, tmp_path)
    assert {finding.key for finding in findings if finding.severity == FIX} == {
        "any-address-other"
    }


def test_two_ensembles_in_one_file_are_not_compared(tmp_path):
    files = forms.official(Ensemble())
    other = forms.official(Ensemble(5, 5, name="other"))
    files["compose.yaml"]["services"] |= other["compose.yaml"]["services"]
    assert examine(files, tmp_path) == []


@pytest.mark.parametrize("content", ["", "\n", "# nobody\n", "version=100000000\n"])
@pytest.mark.parametrize(
    "form", [forms.zoo_cfg, forms.mounted_by_override, forms.config_map]
)
@pytest.mark.parametrize("name", ["zoo.cfg.dynamic", "zoo.cfg.dynamic.100000000"])
def test_empty_dynamic_file_is_reported(form, name, content, tmp_path):
    cfg = Ensemble().cfg(f"dynamicConfigFile=/conf/{name}")
    files = form(Ensemble(1, 1))
    holder = files["map.yaml"]["data"] if "map.yaml" in files else files
    (path,) = [item for item in holder if item.endswith("zoo.cfg")]
    holder |= {path: cfg, path.replace("zoo.cfg", name): content}
    assert [finding.key for finding in examine(files, tmp_path)] == ["dynamic-empty"]


@pytest.mark.parametrize(
    ("form", "old", "new", "key"),
    [
        (forms.swarm_config, "/conf/zoo.cfg", "/etc/zoo.cfg", "c-config-astray"),
        (forms.swarm_config, "dataDir=/data", "dataDir=/data/zk", "c-my-id-astray"),
        (forms.swarm_config, "ZOO_MY_ID: 3", "ZOO_TICK_TIME: 9", "c-idle"),
        (forms.official, "server.2=zk-1", "server.2=zook-1", "c-stranger"),
        (forms.official, "server.2=zk-1", "server.2=localhost", "loopback"),
        (forms.bitnami, "zk-0:2888", "server.1=zk-0:2888", "c-list-form"),
        (forms.swarm_replicas, "disk0-{{.Task.Slot}}", "disk", "c-volume-copies"),
        (
            forms.config_map,
            "$((${HOSTNAME##*-} + 1))",
            "${HOSTNAME##*-}",
            "my-id-not-listed",
        ),
        (forms.zoo_cfg, "dataDir=/data", "dataDir=E:zkdata1", "backslash-lost"),
        (forms.zoo_cfg, "dataDir=/data", r"dataDir=..\data", "backslash"),
    ],
)
def test_format_specific_mistakes_are_found(form, old, new, key, tmp_path):
    files = form(Ensemble())
    write(files, tmp_path)
    changed_files = {
        name: (tmp_path / name).read_text().replace(old, new) for name in files
    }
    assert key in {finding.key for finding in examine(changed_files, tmp_path)}


@pytest.mark.parametrize("script", [[], ["/scripts/start"]])
def test_image_variables_apply_only_with_the_official_entrypoint(script, tmp_path):
    env = {"ZK_INIT_LIMIT": "20", "ZOO_AUTOPURGE_PURGEINTERVAL": "0"}
    image = {"image": "zookeeper:3.9"}
    env_entries = [{"name": name, "value": value} for name, value in env.items()]
    container = image | {"command": script, "env": env_entries}
    documents = [
        container | {"replicaCount": 1},
        {"kind": "Pod", "spec": {"containers": [container]}},
        {"services": {"zk": image | {"entrypoint": script, "environment": env}}},
    ]
    for document in documents:
        findings = examine({"zk.yaml": document}, tmp_path)
        repairs = " ".join(finding.repair("en") for finding in findings)
        for advice in ("ZOO_INIT_LIMIT", "ZOO_AUTOPURGE_PURGEINTERVAL=24"):
            assert (advice in repairs) == (not script), document


@pytest.mark.parametrize(
    ("image", "volumes", "lost"),
    [
        ("example/zookeeper", [], True),
        ("example/zookeeper", ["zk:/srv"], False),
        ("confluentinc/cp-zookeeper", ["zk:/var/lib/zookeeper"], True),
        ("confluentinc/cp-zookeeper", ["zk:/var/lib/zookeeper/data/"], False),
    ],
)
def test_data_dir_without_a_volume_is_reported(image, volumes, lost, tmp_path):
    compose = {"services": {"zk": {"image": image, "volumes": volumes}}}
    keys = {finding.key for finding in examine({"compose.yaml": compose}, tmp_path)}
    assert ("c-no-volume" in keys) == lost


def test_operator_resource_is_reported_as_not_fully_checked(tmp_path, capsys):
    resource = {"kind": "Kafka", "spec": {"zookeeper": {"replicas": 3}}}
    Console("en").render(report.doctor([write({"zk.yaml": resource}, tmp_path)]))
    assert "did not read: what the operator generates" in capsys.readouterr().out


def test_wurstmeister_image_is_not_mistaken_for_the_official_one(tmp_path):
    service = {
        "image": "wurstmeister/zookeeper",
        "environment": {"ZOO_MY_ID": 1},
        "volumes": ["zk:/opt/zookeeper-3.4.13/data"],
    }
    assert examine({"compose.yaml": {"services": {"zk": service}}}, tmp_path) == []


@pytest.mark.parametrize(
    "identity",
    [
        {"image": "quorumlab:local"},
        {"image": IMAGE},
        {"image": "me/zk", "environment": {"QUORUMLAB_LAB": "default"}},
    ],
)
def test_our_image_is_recognized_without_zookeeper_variables(identity, tmp_path):
    service = {**identity, "volumes": ["./my.cfg:/conf/zoo.cfg"]}
    files = {"compose.yaml": {"services": {"zk": service}}}
    files["my.cfg"] = "tickTime=2000\ndataDir=/data\n"
    write(files, tmp_path)
    findings = report.check_files([tmp_path / "compose.yaml"], list)
    assert "no-client-port" in {finding.key for finding in findings}


@pytest.mark.parametrize(
    ("image", "variables"),
    [("me/zk", {"QUORUMLAB_LAB": "default"}), ("quorumlab:local", {})],
)
def test_our_image_is_checked_as_ours_under_any_name(image, variables, tmp_path):
    def keys(volumes, environment):
        service = {"image": image, "volumes": volumes}
        service["environment"] = environment | variables
        findings = examine({"compose.yaml": {"services": {"zk": service}}}, tmp_path)
        return {finding.key: finding for finding in findings}

    official = {"ZOO_MY_ID": 1, "ZOO_SERVERS": "server.1=zk:2888:3888"}
    found = keys(["data:/data"], official)
    assert "c-log-not-kept" in found
    assert "c-no-client-part" not in found  # our image adds the port

    confluent = {"ZOOKEEPER_SERVER_ID": 1, "ZOOKEEPER_SERVERS": "zk:1:2;b:1:2;c:1:2"}
    found = keys(["data:/var/lib/zookeeper"], confluent)
    assert 'ZOO_SERVERS: "server.1=zk:1:2 ' in found["c-confluent"].repair("en")
    assert "/data, /datalog" in found["c-no-volume"].repair("en")
    assert "c-variable-near" not in found  # the one repair has them all
