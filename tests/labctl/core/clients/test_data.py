"""Parsing client commands and checking histories, without a server."""

import json
import struct
from io import BytesIO
from pathlib import Path
from zlib import adler32

import pytest

from labctl.base.errors import BROKEN, DONE, INCONCLUSIVE, USAGE, LabError
from labctl.cli.commands.data import read_percentage
from labctl.core.clients.check import check_file, stale_reads
from labctl.core.clients.client import _with_reply
from labctl.core.clients.grammar import Command, as_lines, parse_command
from labctl.core.clients.history import Call, History, ZnodeStat, load
from labctl.core.clients.tree import Tree, Znode, differences
from labctl.core.clients.txn_logs import entries_in
from node.wire.client import STAT, Op
from node.wire.jute import buffer_bytes
from node.wire.txn import HEADER

SESSION = 7


@pytest.mark.parametrize(
    ("line", "command"),
    [
        ("create /a", Command("create", "/a")),
        ("create -e -s /a 'x y'", Command("create", "/a", "x y", flags=3)),
        ("create -es /a", Command("create", "/a", flags=3)),
        ("set /a 1 4", Command("set", "/a", "1", version=4)),
        ("set -v 4 /a 1", Command("set", "/a", "1", version=4)),
        ("set /a -5", Command("set", "/a", "-5")),
        ("set /a -s", Command("set", "/a", "-s")),
        ("create /a -e", Command("create", "/a", "-e")),
        ("delete -v3 /a", Command("delete", "/a", version=3)),
        ("get /a -w", Command("get", "/a", watch=True)),
        ("get -w /a", Command("get", "/a", watch=True)),
        ("ls", Command("children", "/")),
        ("rm /a 2", Command("delete", "/a", version=2)),
        ("stat /a", Command("exists", "/a")),
    ],
)
def test_client_command_line_is_parsed(line: str, command: Command):
    assert parse_command(line) == command


def test_multi_command_is_parsed_into_operations():
    multi = parse_command("multi 'create /a 1' 'check /b 3' 'rm /c'")
    assert [part.kind for part in multi.parts] == ["create", "check", "delete"]


@pytest.mark.parametrize(
    "line",
    [
        *("", "fly /a", "get", "get a", "get /a/", "set /a", "get -x /a", "ls / x"),
        *("multi", "multi 'get /a'", "rm /a x", "create '/a", "create -w /a"),
        *("deleteall /", "deleteall /zookeeper", "deleteall -v 1 /a", "get -R /a"),
        "multi 'deleteall /a'",
        "set /a x 2147483648",
        "rm -v -2147483649 /a",
    ],
)
def test_invalid_client_command_is_a_usage_error(line: str):
    with pytest.raises(LabError) as caught:
        parse_command(line)
    assert caught.value.code == USAGE


def test_read_write_mix_is_parsed_and_validated():
    assert read_percentage("r70w30") == 70
    for bad_mix in ("r70w31", "70/30"):
        with pytest.raises(LabError):
            read_percentage(bad_mix)


def test_tree_diff_lists_changed_and_missing_znodes():
    old, new = Znode("1", 0, 0, 5), Znode("2", 1, 0, 9)
    first_tree = Tree(1, 9, {"/": old, "/a": new, "/b": old})
    other = Tree(3, 5, {"/": old, "/a": old, "/c": old})
    expected = {"/a": (new, old), "/b": (old, None), "/c": (None, old)}
    assert differences(first_tree, other) == expected
    assert differences(first_tree, first_tree) == {}


def call(cxid: int, kind: str, time_s: float, zxid: int, **fields: object) -> Call:
    request = Call(
        0, SESSION, cxid, kind, "/load", time_s, time_s + 0.1, order=cxid, zxid=zxid
    )
    return request._replace(**fields)  # type: ignore[arg-type]  # by name


def znode_stat(czxid: int, mzxid: int, version: int) -> ZnodeStat:
    return ZnodeStat(czxid, mzxid, version, 0, 0, 0, czxid)


def history() -> History:
    created = call(
        1, "create", 1, 101, data="0", value="/load", stat=znode_stat(101, 101, 0)
    )
    set_call = call(2, "set", 2, 102, data="1", stat=znode_stat(101, 102, 1))
    late_call = call(1, "get", 3, 101, value="0", stat=znode_stat(101, 101, 0))
    return History(
        [created, set_call, late_call._replace(client=1, session=8, order=1)]
    )


def log(*zxids: int, session: int = SESSION, path: str = "/load") -> dict[int, bytes]:
    kinds = {101: Op.CREATE, 102: Op.SET_DATA}
    return {
        zxid: HEADER.pack(session, zxid - 100, zxid, 0, kinds.get(zxid, Op.SET_DATA))
        + path.encode()
        for zxid in zxids
    }


def saved(folder: Path, kind: History, *, ended: bool = True) -> Path:
    path = folder / "history.jsonl"
    path.write_text("".join(kind.lines()))
    with path.open("a") as file:
        file.write(json.dumps({"load": {"root": "/load"}}) + "\n")
        if ended:
            file.write(json.dumps({"end": 1.0}) + "\n")
    assert load(path).calls == kind.calls
    return path


def test_stale_read_is_reported_but_is_not_a_violation(tmp_path: Path):
    stale_findings, synced = stale_reads(history())
    assert [(item.read.zxid, item.missed.zxid) for item in stale_findings] == [
        (101, 102)
    ]
    assert 899 < stale_findings[0].staleness_ms < 901
    assert synced == []
    result = check_file(saved(tmp_path, history()), [log(101, 102)])
    assert (result.zxid_problems, result.order_problems, result.code) == ([], [], DONE)


def test_acknowledged_write_missing_from_all_logs_is_a_violation(tmp_path: Path):
    result = check_file(saved(tmp_path, history()), [log(101)])
    assert result.code == BROKEN
    assert result.zxid_problems is not None
    assert "is lost" in result.zxid_problems[0]


def test_conflicting_server_logs_are_a_violation(tmp_path: Path):
    path = saved(tmp_path, history())
    assert check_file(path, [log(101, 102), log(101, 102, session=9)]).zxid_problems
    # but another client's session wrote below our znode, so nothing is certain
    assert check_file(path, [log(101, 102), log(102, session=9)]).code == INCONCLUSIVE


def test_response_that_no_write_order_explains_is_a_violation(tmp_path: Path):
    recorded_history = history()
    bad_call = call(3, "set", 4, 103, data="2", stat=znode_stat(101, 103, 5))
    recorded_history.calls.append(bad_call)
    result = check_file(saved(tmp_path, recorded_history), [log(101, 102, 103)])
    assert (len(result.order_problems), result.code) == (1, BROKEN)


@pytest.mark.parametrize("servers", [[], [{}], [log(102)]])
def test_check_is_inconclusive_without_a_complete_log(
    tmp_path: Path, servers: list[dict[int, bytes]]
):
    assert check_file(saved(tmp_path, history()), servers).code == INCONCLUSIVE


def test_check_is_inconclusive_for_a_truncated_history(tmp_path: Path):
    path = saved(tmp_path, history(), ended=False)
    assert check_file(path, [log(101, 102)]).code == INCONCLUSIVE


def test_malformed_history_file_is_rejected(tmp_path: Path):
    path = tmp_path / "x"
    path.write_text("no json")
    with pytest.raises(LabError):
        check_file(path, [])


def test_torn_log_files_yield_no_entries():
    files = [b"ZKLG" + bytes(12) + bytes(100), b"short"]
    assert entries_in(map(BytesIO, files)) == {}


def test_log_is_read_up_to_its_padding_and_only_its_newest_entries_are_held():
    entries = {z: HEADER.pack(SESSION, 0, z, 0, 1) + bytes(100) for z in range(1, 100)}
    records = (struct.pack(">qi", adler32(e), len(e)) + e for e in entries.values())
    written = b"ZKLG" + bytes(12) + b"B".join(records) + b"B"
    file = BytesIO(written + bytes(1000))
    assert entries_in([file]) == entries
    assert file.tell() == len(written) + 12  # one checksum and length of zeros
    held = entries_in([BytesIO(written)], newest=2)
    assert len(held) <= 20
    assert (held[98], held[99]) == (entries[98], entries[99])


@pytest.mark.parametrize(
    ("args", "expected"),
    [
        (["create", "/a", "my data"], ["create /a 'my data'"]),
        (["set", "/a", "get"], ["set /a get"]),
        (["create /a 1", "get /a"], ["create /a 1", "get /a"]),
        (["ls", "get /a"], ["ls", "get /a"]),
        (["multi", "create /a 1", "rm /b"], ["multi 'create /a 1' 'rm /b'"]),
    ],
)
def test_single_client_command_needs_no_quotes(
    args: list[str], expected: list[str]
) -> None:
    assert as_lines(args) == expected


def test_non_utf8_data_is_decoded_with_replacement_characters():
    reply = bytes(16) + buffer_bytes(b"a\xff") + bytes(STAT.size)
    assert _with_reply(call(1, "get", 0, 1), reply).value == "a\ufffd"
