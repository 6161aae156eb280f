"""Runs the doctor's checks on the files that a lab's servers have started with."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from itertools import chain
from pathlib import Path

from labctl.base.console.remark import Remark
from labctl.base.errors import LabError
from labctl.base.i18n.text import CATALOG, Text
from labctl.core.config.capabilities import Adopted, LocalServers, has
from labctl.core.config.lab_configs import config_text
from labctl.core.config.server_config import (
    ServerConfig,
    by_trust,
    disputed_hosts,
    may_be_same_host,
    odd_nodes,
)
from labctl.core.config.server_files import ServerFiles
from labctl.core.config.starts import read_starts, started_configs
from labctl.core.config.topology import Topology
from labctl.diagnosis.doctor.checks.ensemble import check_ensemble, compare_configs
from labctl.diagnosis.doctor.finding import FIX, JAVA_ONLY, Finding
from labctl.diagnosis.doctor.forms import zoo_cfg
from labctl.diagnosis.doctor.lab_members import member_list_repair
from labctl.diagnosis.doctor.lab_ports import blame_edited_member, ports_of_others
from labctl.diagnosis.doctor.located import Located
from labctl.diagnosis.doctor.model import Config, IdSource, Server
from node.config.config_keys import MEMBERSHIP_PREFIXES

_TIMING_KEYS = ("tickTime", "initLimit", "syncLimit")
# Advice that explains why an edit has another effect than was meant, or none.
_SURPRISES = (
    "typo",
    "unknown",
    "key-twice",
    "ignored",
    "peer-type",
    "tick-odd",
    "admin-port-twice",
    "quorum-port-twice",
)
_NOT_FOR_A_LAB = (JAVA_ONLY, "backslash", "backslash-lost", "c-no-servers")
_TOLD_OTHERWISE = ("list-", "swapped", "members-absent")  # with both servers' lines
_ANY_HOST = "0.0.0.0"
_LINES_MAX = 6  # pairs of lines for one server


def file_problems(
    topology: Topology, folder: Path, sids: Collection[int], lang: str
) -> Iterator[Remark]:
    """Yield what is wrong with these servers' files."""
    configs = started_configs(folder, sids)
    starts = {sid: read_starts(folder / f"n{sid}")[-1] for sid in configs}
    servers = {sid: _server(topology, sid, starts[sid].files) for sid in configs}
    if not servers:
        return

    def doubt(sid: int) -> tuple[bool, float]:
        """Of two servers that clash, the doctor blames the later one."""
        return configs[sid].server_id != sid, starts[sid].at_ms

    ensemble = [servers[sid] for sid in sorted(servers, key=doubt)]
    checked = check_ensemble(ensemble, ports_of_others(topology, folder, servers))
    findings = _causes([finding for finding in checked if _matters(finding)])
    if has(topology.runtime, LocalServers):  # there, any other host is the mistake
        findings = [finding for finding in findings if finding.key != "loopback"]
    files = {sid: start.files for sid, start in starts.items()}
    if joint_repair := member_list_repair(topology, folder, configs):
        yield joint_repair
    else:
        yield from _disagreements(configs, files, servers, findings, lang)
    yield from map(Remark, _other_ids(configs, files))
    if strangers := _strangers(topology, folder, configs.values()):
        keys = tuple(f"server.{sid}" for sid in strangers)
        yield Remark(Text("files.strangers", {"keys": keys}))
    static = [servers[sid] for sid in configs if not configs[sid].is_dynamic]
    for finding in _at_edited_lines(findings, static, folder):
        # The lab knows the right names and paths only of servers that it has made.
        if f"files.{finding.key}" in CATALOG and not has(topology.runtime, Adopted):
            yield Remark(_in_lab_words(finding, folder))
        else:
            yield _in_doctors_words(finding, lang)


def _disagreements(
    configs: Mapping[int, ServerConfig],
    files: Mapping[int, ServerFiles],
    servers: Mapping[int, Server],
    findings: Sequence[Finding],
    lang: str,
) -> Iterator[Remark]:
    """Compare each odd server's lines with those of the most trusted server."""
    reference = by_trust(configs)[0]
    faults = [finding for finding in findings if finding.severity == FIX]
    for sid in odd_nodes(configs):
        config = configs[sid]
        own, other = servers[sid].config, servers[reference].config
        hosts = disputed_hosts(config, configs[reference])
        lines = [*_differing_lines(own, other, hosts, is_dynamic=config.is_dynamic)]
        if not lines:
            continue
        remark = Remark(Text("files.disagree", {"sid": sid, "other": reference}), lines)
        if any(fault.where.startswith(f"n{sid}/zoo") for fault in faults):
            yield remark  # the fault's own repair comes first
            continue
        remark = remark._replace(why=[*_consequences(own, other, lang)])
        if _agree_now(files[sid], files[reference], hosts):
            yield remark._replace(evidence=[*lines, Text("files.agree-now")])
        else:
            repair = _repair(sid, config, configs[reference], files[sid])
            yield remark._replace(repair=repair)


def _other_ids(
    configs: Mapping[int, ServerConfig], files: Mapping[int, ServerFiles]
) -> Iterator[Text]:
    """Name each server whose own myid file differs from its node's number."""
    paths = [own.myid.path for own in files.values()]
    for sid, config in configs.items():
        path = files[sid].myid.path
        if config.own_line and config.server_id != sid and paths.count(path) == 1:
            yield Text(
                "files.other-id", {"sid": sid, "id": config.server_id, "path": path}
            )


def _at_edited_lines(
    findings: Iterable[Finding], servers: Iterable[Server], folder: Path
) -> Iterator[Finding]:
    by_name = {server.name: server for server in servers}
    for finding in findings:
        if server := by_name.get(_node_of(finding.where)):
            first_start = read_starts(folder / server.name)[0]
            yield blame_edited_member(finding, server, first_start.files)
        else:
            yield finding


def _agree_now(own: ServerFiles, other: ServerFiles, hosts: Collection[int]) -> bool:
    """Return whether edits since two servers' starts have ended their disagreement."""
    try:
        texts = [config_text(Path(files.editable_path)) for files in (own, other)]
    except (LabError, OSError):
        return False
    mine, theirs = (zoo_cfg.parse(Located(text, "")) for text in texts)
    lines = _differing_lines(mine, theirs, hosts, is_dynamic=False)
    return bool(mine.members and theirs.members) and not any(lines)


def _repair(
    sid: int, own: ServerConfig, other: ServerConfig, files: ServerFiles
) -> Text:
    """Advise the other server's lines, and an id that those lines have."""
    params = {"sid": sid, "path": files.editable_path, "myid": files.myid.path}
    needs_id = own.server_id not in other.members and sid in other.members
    return Text("files.repair.myid" if needs_id else "files.repair", params)


def _strangers(
    topology: Topology, folder: Path, configs: Iterable[ServerConfig]
) -> list[int]:
    """Return the voters' ids that are neither a node's number nor in a node's myid."""
    ids = {c.server_id for c in started_configs(folder, topology.sids).values()}
    listed = {sid for c in configs if not c.is_dynamic for sid in c.quorum.voters}
    return sorted(listed - {*topology.sids} - ids)


def _causes(findings: Sequence[Finding]) -> list[Finding]:
    """Leave out the id of a server that reads another server's myid."""
    sharing = {_node_of(f.where) for f in findings if f.key == "data-dir-twice"}
    return [
        finding
        for finding in findings
        if not (finding.key.startswith("my-id") and _node_of(finding.where) in sharing)
    ]


def _node_of(where: str) -> str:
    return where.partition("/")[0]


def _consequences(own: Config, other: Config, lang: str) -> Iterator[Text]:
    findings = (f for f in compare_configs(other, own) if not _is_other_name(f))
    for why in dict.fromkeys(finding.why(lang) for finding in findings):
        yield Text("as-is", {"text": why})


def _server(topology: Topology, sid: int, files: ServerFiles) -> Server:
    name = f"n{sid}"
    static, *dynamic = (file.text for file in files.configs)
    file = Located(static, f"{name}/zoo.cfg")
    members = Located("".join(dynamic), f"{name}/zoo.cfg.dynamic")
    server = Server(name, file.path, zoo_cfg.parse(file, lambda _path: members))
    if files.myid.text:
        server.id_source = IdSource.LITERAL
        server.id_text = Located(files.myid.text, f"{name}/myid")
    server.isolated = not has(topology.runtime, LocalServers)
    if server.isolated and not has(topology.runtime, Adopted):
        server.names = _names(topology, sid)
        server.neighbours = {
            n for peer in topology.sids for n in _names(topology, peer)
        }
    return server


def _names(topology: Topology, sid: int) -> set[str]:
    """Return the host names of a node's container or pod."""
    return {f"n{sid}", f"{topology.prefix}-{sid}".lower()}


def _differing_lines(
    own: Config, other: Config, hosts: Collection[int], *, is_dynamic: bool
) -> Iterator[Text]:
    """Yield both servers' lines for each setting that they must share, and do not.

    `hosts` are the members whose host names have to match exactly.
    """
    keys = dict.fromkeys(s.key for s in chain(other.settings, own.settings))
    prefixes = _TIMING_KEYS if is_dynamic else (*_TIMING_KEYS, *MEMBERSHIP_PREFIXES)
    differing = [
        key
        for key in keys
        if key.startswith(prefixes) and _differs(key, own, other, hosts)
    ]
    for key in differing[:_LINES_MAX]:
        for config in (own, other):
            params = {"where": config.at(key), "key": key}
            params["value"] = config.value(key)
            yield Text("files.line" if params["value"] else "files.no-line", params)
        if other.value(key).startswith(f"{_ANY_HOST}:") and own.value(key):
            yield Text("files.own-address", {"host": _ANY_HOST, "key": key})
    if more := len(differing[_LINES_MAX:]):
        yield Text("files.more", {"count": more})


def _differs(key: str, own: Config, other: Config, hosts: Collection[int]) -> bool:
    number = key.removeprefix("server.")
    sid = int(number) if number.isdecimal() else None
    if sid in own.members and sid in other.members:  # the role may be left out
        mine, theirs = own.members[sid].line, other.members[sid].line
        if sid not in hosts and may_be_same_host(mine.host, theirs.host):
            mine = mine._replace(host=theirs.host)
        return mine != theirs
    return own.value(key) != other.value(key)


def _is_other_name(finding: Finding) -> bool:
    if finding.key != "list-hosts":
        return False
    return may_be_same_host(str(finding.params["host"]), str(finding.params["their"]))


def _matters(finding: Finding) -> bool:
    if finding.key.startswith(_TOLD_OTHERWISE) or finding.key in _NOT_FOR_A_LAB:
        return False
    return finding.severity == FIX or finding.key in _SURPRISES


def _in_lab_words(finding: Finding, folder: Path) -> Text:
    node = _node_of(finding.where)
    starts = read_starts(folder / node)
    params = {
        "where": finding.where,
        "node": node,
        "number": node.removeprefix("n"),
        "other": _node_of(str(finding.params.get("other", ""))),
        "myid": starts[-1].files.myid.path,
        "first_folder": starts[0].files.settings.get("dataDir"),
    }
    return Text(f"files.{finding.key}", {**finding.params, **params})


def _in_doctors_words(finding: Finding, lang: str) -> Remark:
    why, repair = finding.why(lang), finding.repair(lang)
    return Remark(
        Text("files.finding", {"where": finding.where, "what": finding.what}),
        why=[Text("as-is", {"text": why})] if why else [],
        repair=Text("as-is", {"text": repair}) if repair else None,
    )
