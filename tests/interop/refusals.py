"""The causes of startup failures, with Java's message and ours for each.

docs/reference/startup-errors.md is generated from these tables, and both servers are
tested against them.
"""

from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from tests.interop.damaged_data import CONFIG, Files, intact_files, write_server_files

INTACT_START_OUTCOME = (0, "300000005")  # with all of its data: the last zxid
LOSSY_START_OUTCOME = (0, "300000002")  # what the damaged file held

VERSION_DIR = "data/version-2"
LOGS = {name: data for name, data in intact_files().items() if "/log." in name}
SNAPSHOTS = {
    name: data for name, data in intact_files().items() if "/snapshot." in name
}
LAST_LOG, LAST_SNAPSHOT = max(LOGS), max(SNAPSHOTS)
NO_SERVERS: Mapping[str, str | None] = {f"server.{sid}": None for sid in (1, 2, 3)}
DYNAMIC_FILE_SETTINGS = {**NO_SERVERS, "dynamicConfigFile": "{folder}/members"}
MEMBERS_FILE_CONTENT = "".join(
    f"{k}={v}\n" for k, v in CONFIG.items() if k in NO_SERVERS
).encode()
NO_MEMBERS_MESSAGE = (
    "standaloneEnabled = false then number of participants should be >0"
)
PEER_ADDRESS = "127.0.0.1:12889:13889"
NO_CHANGES: Mapping[str, None] = {}  # is other than in a server that starts


class RefusalCase(NamedTuple):
    """One cause, with each server's exit code and part of its error message."""

    cause: str
    chinese: str
    java: tuple[int, str]
    ours: tuple[int, str]
    lines: Mapping[str, str | None] = (
        NO_CHANGES  # zoo.cfg overrides; None removes a key
    )
    files: Files = NO_CHANGES

    def write(self, folder: Path) -> Path:
        """Write the files that trigger this failure; return the zoo.cfg path."""
        config, files = {**CONFIG, **self.lines}, {**intact_files(), **self.files}
        return write_server_files(folder, config, files)


def _same_error_case(
    cause: str, chinese: str, text: str, lines: Mapping[str, str | None]
) -> RefusalCase:
    """Return a table row for a zoo.cfg error with one message on both servers."""
    return RefusalCase(cause, chinese, (2, text), (2, text), lines)


def _damage_byte(name: str, offset: int, byte: bytes) -> Files:
    """Return the file's content with one byte replaced at this offset."""
    data = intact_files()[name]
    return {name: data[:offset] + byte + data[offset + 1 :]}


CONFIG_CASES = (
    _same_error_case(
        "no `dataDir`", "没有 `dataDir`", "dataDir is not set", {"dataDir": None}
    ),
    _same_error_case(
        *("a value that is not a number", "不是数字"),
        *('For input string: "fast"', {"tickTime": "fast"}),
    ),
    RefusalCase(
        *("neither true nor false", "既不是 true 也不是 false"),
        (2, "Invalid option maybe for reconfigEnabled. Choose 'true' or 'false.'"),
        (2, "reconfigEnabled must be true or false"),
        {"reconfigEnabled": "maybe"},
    ),
    _same_error_case(
        "`tickTime=0`", "`tickTime=0`", "tickTime is not set", {"tickTime": "0"}
    ),
    _same_error_case(
        *("several servers, no `initLimit`", "多台服务器，没有 `initLimit`"),
        *("initLimit is not set", {"initLimit": None}),
    ),
    _same_error_case(
        *("several servers, no `syncLimit`", "多台服务器，没有 `syncLimit`"),
        *("syncLimit is not set", {"syncLimit": None}),
    ),
    _same_error_case(
        *("the minimum session timeout exceeds the maximum", "会话超时的下限大于上限"),
        "minSessionTimeout must not be larger than maxSessionTimeout",
        {"minSessionTimeout": "9000", "maxSessionTimeout": "8000"},
    ),
    _same_error_case(
        *("a client address without a port", "有客户端地址，没有端口"),
        "clientPortAddress is set but clientPort is not set",
        {"clientPortAddress": "127.0.0.1"},
    ),
    _same_error_case(
        *("an old election algorithm", "旧的选举算法"),
        "Invalid electionAlg value. Only 3 is supported.",
        {"electionAlg": "1"},
    ),
    _same_error_case(
        *("an unknown role", "不存在的角色"),
        *("Unrecognised peertype: leader", {"peerType": "leader"}),
    ),
    _same_error_case(
        *("a server with one port", "服务器只有一个端口"),
        *("does not have the form", {"server.2": "127.0.0.1:2888"}),
    ),
    _same_error_case(
        *("a server's two ports are the same", "服务器的两个端口相同"),
        "Client and election port must be different!",
        {"server.2": "127.0.0.1:2888:2888"},
    ),
    _same_error_case(
        *("several addresses, not switched on", "多个地址，但没有启用"),
        "Multiple address feature is disabled",
        {"server.2": f"{PEER_ADDRESS}|{PEER_ADDRESS}"},
    ),
    RefusalCase(
        *("a server in two groups", "一台服务器在两个组里"),
        (2, "Server 2is in multiple groups"),
        (2, "Server 2 is in multiple groups"),
        {"group.1": "1:2", "group.2": "2:3"},
    ),
    RefusalCase(
        *("a server in no group", "一台服务器不在任何组里"),
        (2, "Server 3is not in a group"),
        (2, "Server 3 is not in a group"),
        {"group.1": "1:2"},
    ),
    _same_error_case(
        *("observers only", "只有 observer"),
        "Observers w/o participants is an invalid configuration",
        {sid: f"{CONFIG[sid]}:observer" for sid in NO_SERVERS},
    ),
    _same_error_case(
        *("one voter and observers", "一台投票服务器和若干 observer"),
        "Observers w/o quorum is an invalid configuration",
        {sid: f"{CONFIG[sid]}:observer" for sid in ("server.2", "server.3")},
    ),
    _same_error_case(
        *("no servers, and standalone mode is off", "没有服务器，又不许单机运行"),
        *(NO_MEMBERS_MESSAGE, {**NO_SERVERS, "standaloneEnabled": "false"}),
    ),
    RefusalCase(
        *("the same, with an empty dynamic file", "同上，因动态文件为空"),
        *((2, NO_MEMBERS_MESSAGE), (2, NO_MEMBERS_MESSAGE)),
        {**DYNAMIC_FILE_SETTINGS, "standaloneEnabled": "false"},
        {"members": b""},
    ),
    RefusalCase(
        "the dynamic file is empty, and standalone mode is on",
        "动态文件为空，允许单机运行",
        INTACT_START_OUTCOME,
        (2, "no servers to join (a standalone server has no dynamicConfigFile)"),
        DYNAMIC_FILE_SETTINGS,
        {"members": b""},
    ),
    RefusalCase(
        *("the dynamic file is missing", "动态文件不存在"),
        *((2, "No such file or directory"), (2, "No such file or directory")),
        DYNAMIC_FILE_SETTINGS,
    ),
    RefusalCase(
        *("servers here and in the dynamic file", "此处和动态文件里都有服务器"),
        (2, "must be in a separate dynamic config file"),
        (2, "must be in a separate dynamic config file"),
        {"dynamicConfigFile": "{folder}/members"},
        {"members": MEMBERS_FILE_CONTENT},
    ),
    RefusalCase(
        *("another key in the dynamic file", "动态文件里有别的键"),
        (2, "Unrecognised parameter: clientPort"),
        (2, "Unrecognised parameter: clientPort"),
        DYNAMIC_FILE_SETTINGS,
        {"members": MEMBERS_FILE_CONTENT + b"clientPort=2181\n"},
    ),
    RefusalCase(
        *("a version in the dynamic file", "动态文件里写了 version"),
        (2, "dynamic file shouldn't have version inside"),
        (2, "dynamic file shouldn't have version inside"),
        DYNAMIC_FILE_SETTINGS,
        {"members": MEMBERS_FILE_CONTENT + b"version=100\n"},
    ),
    RefusalCase(
        *("two client ports", "两个客户端端口"),
        (2, "client address for this server (id = 1) in static config file is"),
        (2, "the client address is 0.0.0.0:12182 in clientPort, but 0.0.0.0:12181"),
        {"clientPort": "12182", "server.1": "127.0.0.1:12888:13888;12181"},
    ),
    RefusalCase(
        *("servers must log in, but SASL is off", "服务器必须登录，但未启用 SASL"),
        (2, "quorum.auth.enableSasl is disabled, so cannot enable"),
        (2, "quorum.auth.serverRequireSasl needs quorum.auth.enableSasl=true"),
        {"quorum.auth.serverRequireSasl": "true"},
    ),
)

DATA_CASES = (
    RefusalCase(
        *("no `myid`", "没有 `myid`"),
        *((2, "myid file is missing"), (2, "myid file is missing")),
        files={"data/myid": None},
    ),
    RefusalCase(
        *("`myid` is not a number", "`myid` 不是数字"),
        *((2, "serverid one is not a number"), (2, "serverid one is not a number")),
        files={"data/myid": b"one\n"},
    ),
    RefusalCase(
        *("`myid` is not in the list", "`myid` 不在列表里"),
        *((1, "My id 7 not in the peer list"), (2, "My id 7 not in the peer list")),
        files={"data/myid": b"7\n"},
    ),
    RefusalCase(
        *("a folder that cannot be created", "目录无法创建"),
        *((3, "Unable to create data directory"), (3, "Not a directory")),
        {"dataLogDir": "{folder}/file/log"},
        {"file": b""},
    ),
    RefusalCase(
        "a folder is missing, and must not be created (`datadir.autocreate=false`)",
        "目录不存在，又不许创建（`datadir.autocreate=false`）",
        (3, "Missing data directory"),
        (3, "Missing data directory"),
        {"datadir.autocreate": "false", "dataLogDir": "{folder}/log"},
    ),
    RefusalCase(
        "`dataLogDir` was added to a server with data",
        "给已有数据的服务器加了 `dataLogDir`",
        (3, "Snapshot directory has log files"),
        (3, "Snapshot directory has log files"),
        {"dataLogDir": "{folder}/log"},
    ),
    RefusalCase(
        "`dataLogDir` holds another server's snapshots",
        "`dataLogDir` 里有别的服务器的快照",
        (3, "Log directory has snapshot files"),
        (3, "Log directory has snapshot files"),
        {"dataDir": "{folder}/new", "dataLogDir": "{folder}/data"},
        {"new/myid": b"1\n"},
    ),
    RefusalCase(
        "logs without a snapshot (but see `snapshot.trust.empty`)",
        "有日志，没有快照（另见 `snapshot.trust.empty`）",
        (1, "No snapshot found, but there are log entries."),
        (1, "no snapshot found, but there are log entries."),
        files=dict.fromkeys(SNAPSHOTS),
    ),
    RefusalCase(
        "`currentEpoch` is older than the log",
        "`currentEpoch` 比日志旧",
        (1, "The current epoch, 2, is older than the last zxid"),
        (1, "The current epoch, 2, is older than the last zxid"),
        files={f"{VERSION_DIR}/currentEpoch": b"2"},
    ),
    RefusalCase(
        "the same, and `currentEpoch.tmp` says why: a crash",
        "同上，而 `currentEpoch.tmp` 说明原因：崩溃",
        *(INTACT_START_OUTCOME, INTACT_START_OUTCOME),
        files={
            f"{VERSION_DIR}/currentEpoch": b"2",
            f"{VERSION_DIR}/currentEpoch.tmp": b"3",
        },
    ),
    RefusalCase(
        "`acceptedEpoch` is below `currentEpoch`",
        "`acceptedEpoch` 小于 `currentEpoch`",
        (1, "The accepted epoch, 2 is less than the current epoch, 3"),
        (1, "The accepted epoch, 2 is less than the current epoch, 3"),
        files={f"{VERSION_DIR}/acceptedEpoch": b"2"},
    ),
    RefusalCase(
        "both are missing: they are taken from the log",
        "两者都没有：取自日志",
        *(INTACT_START_OUTCOME, INTACT_START_OUTCOME),
        files={
            f"{VERSION_DIR}/acceptedEpoch": None,
            f"{VERSION_DIR}/currentEpoch": None,
        },
    ),
    RefusalCase(
        "`acceptedEpoch` alone is missing, and the log is older than `currentEpoch`",
        "只缺 `acceptedEpoch`，而日志比 `currentEpoch` 旧",
        (1, "The accepted epoch, 3 is less than the current epoch, 4"),
        (1, "The accepted epoch, 3 is less than the current epoch, 4"),
        files={
            f"{VERSION_DIR}/acceptedEpoch": None,
            f"{VERSION_DIR}/currentEpoch": b"4",
        },
    ),
    RefusalCase(
        *("one of them is not a number", "其中之一不是数字"),
        *((1, "Found two in"), (1, "currentEpoch: not an epoch: b'two'")),
        files={f"{VERSION_DIR}/currentEpoch": b"two"},
    ),
    RefusalCase(
        *("a log file in the wrong format", "日志文件格式不对"),
        *((1, "has invalid magic number"), (1, "not a transaction log")),
        files={LAST_LOG: b"x" * 300},
    ),
    RefusalCase(
        *("a record with a wrong checksum", "校验和不对的记录"),
        *((1, "CRC check failed"), (1, "CRC check failed")),
        files=_damage_byte(LAST_LOG, 70, b"!"),
    ),
    RefusalCase(
        "a record longer than `jute.maxbuffer` allows",
        "记录超过 `jute.maxbuffer`",
        *((1, "Unreasonable length"), (1, "unreasonable length")),
        files=_damage_byte(LAST_LOG, 24, b"\x7f"),
    ),
    RefusalCase(
        "the last record is incomplete: it was never acknowledged",
        "最后一条记录只写了一部分：从未确认过",
        *((0, "300000004"), (0, "300000004")),
        files={LAST_LOG: LOGS[LAST_LOG][:-9]},
    ),
    RefusalCase(
        "the newest log ends within its header",
        "最新日志的文件头不完整",
        *((1, "null"), LOSSY_START_OUTCOME),
        files={LAST_LOG: LOGS[LAST_LOG][:9]},
    ),
    RefusalCase(
        "a log in the middle is missing",
        "中间缺一个日志",
        INTACT_START_OUTCOME,
        (1, "zxid 0x300000003 after 0x200000003"),
        files={sorted(LOGS)[-2]: None, LAST_SNAPSHOT: None},
    ),
    RefusalCase(
        "the log's folder is gone",
        "日志所在的目录不见了",
        LOSSY_START_OUTCOME,
        (3, "and that is gone"),
        {"dataLogDir": "{folder}/log"},
        {
            **dict.fromkeys(LOGS),
            f"{VERSION_DIR}/quorumlab.dataLogDir": b"/unmounted/version-2",
        },
    ),
    RefusalCase(
        "the newest snapshot is incomplete: an older one is used",
        "最新快照只写了一部分：改用更旧的",
        *(INTACT_START_OUTCOME, INTACT_START_OUTCOME),
        files={LAST_SNAPSHOT: SNAPSHOTS[LAST_SNAPSHOT][:200]},
    ),
    RefusalCase(
        "every snapshot is incomplete, and there is no log",
        "所有快照都不完整，也没有日志",
        *((0, "0"), (1, "not able to find valid snapshots")),
        files={
            **dict.fromkeys(LOGS),
            **{name: data[:40] for name, data in SNAPSHOTS.items()},
        },
    ),
)
