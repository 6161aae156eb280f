"""`doctor`'s repairs fit the user's files, and a fault is reported once."""

import re
from pathlib import Path

import pytest

from labctl.base.i18n.text import CATALOG
from labctl.core.execution.sandbox import Sandbox
from labctl.diagnosis.doctor.report import check_files
from node.config import java_rules
from tests.labctl.diagnosis.repairs import BASE, SIDS

THIRD = "server.3=127.0.0.1:2883:3883"


def write_files(folder, old="", new="", sids=SIDS):
    """Write three files, with a replacement in those of `sids`."""
    paths = [folder / f"zoo{sid}.cfg" for sid in SIDS]
    for sid, path in zip(SIDS, paths, strict=True):
        content = BASE.format(sid=sid)
        content = re.sub(old, new, content) if old and sid in sids else content
        path.write_text(content, encoding="utf-8", newline="\n")
    return paths


def specific_findings(paths):
    general = ("no-purge", "words-few", "log-dir", "unread")
    return [
        it
        for it in check_files(paths, lambda _: ["192.0.2.1"])
        if it.key not in general
    ]


def report(paths):
    with Sandbox(seed=1) as sandbox:
        return sandbox.run(["doctor", *map(str, paths)]).out


@pytest.mark.parametrize("sids", [(2,), SIDS])
@pytest.mark.parametrize(
    "line",
    [
        "server.3=127.0.0.1:2883",
        "server.3=127.0.0.1",
        "server.3=127.0.0.1:2183",
        "server.3=127.0.0.1:2883：3883",
        "server.3=http://127.0.0.1:2883:3883",
        "server.three=127.0.0.1:2883:3883",
    ],
)
def test_an_unreadable_line_is_the_only_fault_and_its_repair_works(
    line, sids, tmp_path
):
    paths = write_files(tmp_path, THIRD, line, sids)
    findings = specific_findings(paths)
    assert {it.key for it in findings} - {"java-refuses"} == {"server-line"}
    (right,) = {it.repair("en") for it in findings if it.key == "server-line"}
    assert right.startswith("server.3=127.0.0.1:")
    assert specific_findings(write_files(tmp_path, THIRD, right, sids)) == []


@pytest.mark.parametrize("sign", ["：", ":\u3000", ":\xa0"])
def test_java_accepts_a_line_after_the_advice_on_a_lookalike(sign, tmp_path):
    line = f"server.3=127.0.0.1:2883{sign}3883"
    output = report(write_files(tmp_path, THIRD, line))
    advice = re.search(
        r"in column (\d+); (.*)", " ".join(output.split()).replace(" also in", "\n")
    )
    replacement = {"replace it with a plain colon": ":", "delete it": ""}[advice[2]]
    column = int(advice[1])
    line = line[: column - 1] + replacement + line[column:]
    assert [*java_rules.bad_lines(java_rules.parse_untrimmed(line))] == []


@pytest.mark.parametrize(
    ("old", "new", "sids"),
    [
        (r"clientPort=.*\n", "", (3,)),
        (r"clientPort=.*\n", "", SIDS),
        (r"clientPort=.*", "clientPort=2181", SIDS),
        (r"clientPort=.*", "clientPort=2881", (1,)),
        (r"clientPort=.*", "clientPort=2881", (2,)),
        (r"admin.serverPort=.*", "admin.serverPort=8081", (2,)),
        (r":388\d", ":3881", SIDS),
        (r":288\d", ":2881", SIDS),
        (r":3882", ":2882", SIDS),
    ],
)
def test_following_the_port_repairs_leaves_no_clash(old, new, sids, tmp_path):
    paths = write_files(tmp_path, old, new, sids)
    before = "".join(path.read_text() for path in paths)
    findings = specific_findings(paths)
    assert findings
    for finding in findings:
        advice = finding.repair("en")
        port = re.search(r"\d{4}", advice)[0]
        assert port not in before
        path = Path(re.sub(r":\d+$", "", finding.where))
        content = path.read_text()
        if member := re.match(r"change the (quorum|election) port of (\S+)", advice):
            fields = 1 if member[1] == "quorum" else 2
            pattern = rf"({member[2]}=(?:[^:]+:){{{fields}}})\d+"
            content = re.sub(pattern, rf"\g<1>{port}", content)
        else:
            key = "admin.serverPort" if "admin" in advice else "clientPort"
            content = re.sub(rf"{key}=.*\n", "", content) + f"{key}={port}\n"
        path.write_text(content, newline="\n")
    assert specific_findings(paths) == []


def test_a_server_on_its_own_host_gets_the_client_port_of_the_others(tmp_path):
    paths = write_files(tmp_path, r"127\.0\.0\.1:288(\d)", r"zk\1:288\1")
    paths[2].write_text(paths[2].read_text().replace("clientPort=2183\n", ""))
    assert [it.repair("en") for it in specific_findings(paths)] == ["clientPort=2181"]


@pytest.mark.parametrize("key", ["clientPort", "syncLimit", "dataDir"])
def test_a_misspelled_key_is_corrected_and_not_also_added(key, tmp_path):
    paths = write_files(tmp_path, key, key.lower(), (3,))
    correct, add = (it.repair("en") for it in specific_findings(paths))
    assert correct.startswith(f"write {key}")
    assert add.startswith(f"correcting {key.lower()} repairs this too")


@pytest.mark.parametrize(("port", "is_reported"), [(r"218\1", True), ("2181", False)])
def test_standalone_servers_share_a_folder_if_their_ports_differ(
    port, is_reported, tmp_path
):
    pattern = r"(?s)zk\d\nclientPort=218(\d).*"
    paths = write_files(tmp_path, pattern, rf"zk\nclientPort={port}\n")
    keys = {it.key for it in specific_findings(paths)}
    assert ("data-dir-twice" in keys) == is_reported


def test_a_shared_folder_is_reported_before_its_shared_myid(tmp_path):
    (tmp_path / "myid").write_text("2\n")
    paths = write_files(tmp_path, r"/srv/zk\d", tmp_path.as_posix(), (2, 3))
    output = report(paths)
    assert output.index("on 127.0.0.1 is also used") < output.index("myid 2 is also")


def test_unknown_keys_share_a_line_and_the_count_matches_the_lines(tmp_path):
    foreign = "".join(f"shop.item{n}=1\n" for n in range(18))
    output = report(write_files(tmp_path, r"clientPort=.*\n", foreign))
    assert output.count("none of these 18 keys") == 1
    assert (output.count(" ✗ "), output.count(" ! ")) == (1, 1)
    assert "1 problem to fix, and 1 warning" in output


def test_a_byte_order_mark_is_reported_with_the_key_that_it_hides(tmp_path):
    paths = write_files(tmp_path, "^tickTime", "\ufefftickTime", (1,))
    assert "the setting tickTime is lost" in report(paths)


@pytest.mark.parametrize("has_log_dir", [False, True])
def test_leaving_tmp_names_data_log_dir_only_if_it_is_there_too(has_log_dir, tmp_path):
    folders = "/tmp/zk" + "\ndataLogDir=/tmp/log" * has_log_dir
    (finding,) = specific_findings(write_files(tmp_path, "/srv/zk1", folders))
    assert "copy the whole folder as it is" in finding.repair("en")
    assert ("dataLogDir" in finding.repair("en")) == has_log_dir


def test_advice_to_set_data_log_dir_moves_only_the_logs():
    """Java refuses snapshots in dataLogDir, so a whole copy would stop the server."""
    repairs = [CATALOG[key][0] for key in CATALOG if key.endswith(".repair")]
    about_logs = [it for it in repairs if re.search("dataLogDir(?:=…| on)", it)]
    assert about_logs
    assert [it for it in about_logs if CATALOG["step.relocate-log"][0] not in it] == []


@pytest.mark.parametrize("prefix", ["", "INFO:kazoo.client:"])
def test_kazoos_connect_request_is_known_and_its_address_is_plain(prefix, tmp_path):
    attempt = [
        "Connecting to 127.0.0.1(127.0.0.1):2183, use_ssl: False",
        "Sending request(xid=None): Connect(protocol_version=0, last_zxid_seen=0)",
        "Connection dropped: socket connection broken",
    ]
    path = tmp_path / "client.log"
    path.write_text("".join(f"{prefix}{line}\n" for line in attempt * 3))
    with Sandbox(seed=1) as sandbox:
        output = sandbox.run(["read", str(path), "-v"]).out
    assert "Recognized 9 of 9 lines" in output
    assert "never got a connection to 127.0.0.1:2183" in output
    assert "(127.0.0.1):" not in output


@pytest.mark.parametrize(
    ("old", "new", "sids", "fact"),
    [
        (":2883", ":2882", SIDS, "has the quorum port 2882"),
        ("clientPort=.*", "clientPort=2181", SIDS, "clientPort 2181 on"),
        ("admin.serverPort=.*", "", SIDS, "port 8080 on"),
        ("dataDir=.*", "dataDir=/srv/zk", SIDS, "dataDir /srv/zk on"),
        ("tickTime", "ticktime", SIDS, "ticktime is unknown"),
        (THIRD, "", (1,), "server.3 is missing"),
    ],
)
def test_a_fact_about_several_files_is_shown_once(old, new, sids, fact, tmp_path):
    output = " ".join(report(write_files(tmp_path, old, new, sids)).split())
    assert output.count(fact) == 1
    assert [sid for sid in sids if f"zoo{sid}.cfg" not in output] == []


def test_a_shared_port_counts_once_and_has_a_repair_for_each_file(tmp_path):
    paths = write_files(tmp_path, "clientPort=.*", "clientPort=2181")
    output = " ".join(report(paths).split())
    repairs = re.findall(r"(zoo\d).cfg:\d+: clientPort=(\d+)", output)
    assert repairs == [("zoo2", "2182"), ("zoo3", "2183")]
    assert "1 problem to fix" in output


@pytest.mark.parametrize("key", ["tickTime", "snapCount", "reconfigEnabled"])
def test_an_empty_setting_is_called_empty(key, tmp_path):
    output = report(write_files(tmp_path, "tickTime=.*", f"{key}="))
    assert "not an empty value" in " ".join(output.split())
