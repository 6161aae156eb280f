"""Following a repair never makes a working server worse, as its own parser sees it."""

from pathlib import Path

import pytest

from labctl.base.i18n.text import CATALOG, text
from labctl.diagnosis.doctor.report import check_files
from labctl.diagnosis.logs.lookup import answer
from node.config import java_rules
from node.config.config import read_config
from tests.labctl.diagnosis.repairs import SLIPS, repair


def load(path):
    content = path.read_text()
    assert [*java_rules.bad_lines(java_rules.parse_untrimmed(content))] == []
    return read_config(str(path), content)


def folders(config):
    root = Path(config.path).parent
    return [Path(it).relative_to(root) for it in (config.data_dir, config.data_log_dir)]


def retained_snapshots(config):
    return int(config.extra.get("autopurge.snapRetainCount", 3))


@pytest.mark.parametrize("slip", SLIPS)
def test_following_a_repair_harms_no_working_server(slip, tmp_path):
    advice, before, after = repair(slip, tmp_path)
    repaired = [load(path) for path in after]
    assert len({config.data_dir for config in repaired}) == len(repaired)
    for old, new in zip(map(load, before), repaired, strict=True):
        assert (new.servers, new.role) == (old.servers, old.role)
        assert new.client_port == old.client_port
        assert new.init_limit >= old.init_limit
        assert new.sync_limit >= old.sync_limit
        assert new.min_session_ms <= new.max_session_ms
        assert retained_snapshots(new) >= retained_snapshots(old)
        assert new.extra.get("forceSync") != "no"
        assert new.extra.get("skipACL") != "yes"
        if folders(new) != folders(old):
            keeps_data_dir = folders(new)[0] == folders(old)[0]
            step = "step.relocate-log" if keeps_data_dir else "step.relocate"
            assert CATALOG[step][0] in advice
    if SLIPS[slip] != "in-tmp":  # the test's own folder may be below /tmp
        findings = check_files(after, lambda _: ["192.0.2.1"])
        assert SLIPS[slip] not in {finding.key for finding in findings}


@pytest.mark.parametrize(
    ("variable", "advice"),
    [
        ("JVMFLAGS: -DskipACL=yes", "delete the setting"),
        ("JVMFLAGS: -DsnapCount=500", "write -Dzookeeper.snapCount="),
        ("ZOO_TICKTIME: 2s", "delete the setting, or correct its value"),
        ("ZOO_DATALOG_DIR: /log", "write ZOO_DATA_LOG_DIR; if there is data"),
    ],
)
def test_an_ignored_variable_is_switched_on_only_if_safe(variable, advice, tmp_path):
    path = tmp_path / "compose.yml"
    service = "services:\n  zk:\n    image: zookeeper:3.9\n    environment:\n"
    path.write_text(f"{service}      {variable}\n")
    name = variable.partition(":")[0]
    (finding,) = [it for it in check_files([path], list) if name in it.params.values()]
    assert finding.repair("en").startswith(advice)


def test_a_single_server_is_told_to_keep_its_server_line():
    reply = answer("Invalid configuration, only one server specified (ignoring)")
    assert text(reply.repair, "en").startswith("harmless for a single server: keep")
