"""Run all checks on an ensemble, including those that compare its servers."""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import combinations
from pathlib import PurePosixPath, PureWindowsPath

from labctl.base.i18n.text import Text
from labctl.base.system.ports import is_loopback
from labctl.diagnosis.doctor.checks import containers, members, settings, syntax
from labctl.diagnosis.doctor.finding import (
    FIX,
    NO_SETTINGS,
    Finding,
    consider,
    fix,
    unread,
)
from labctl.diagnosis.doctor.model import (
    ANY_ADDRESS,
    Config,
    IdSource,
    Server,
    overlap,
)
from labctl.diagnosis.doctor.suggestions import Suggestions
from node.members.groups import KEYS as GROUP_KEYS
from node.members.groups import WEIGHT_PREFIX
from node.members.members import ServerSpec

_IMAGE_KEYS = """
    c-no-my-id c-commas c-list-form c-variable-near c-variable c-no-client-part c-idle
    c-client-port c-client-user c-my-id-astray c-config-astray c-log-not-kept
    c-probe-word no-client-port server-line java-refuses
""".split()  # faults only if the image's start script works as assumed
_MISSING_KEYS = {"no-client-port": "clientPort", "no-data-dir": "dataDir"}


def check_ensemble(
    ensemble: Sequence[Server], reserved_ports: Iterable[int] = ()
) -> list[Finding]:
    """Return everything that is wrong with these servers, alone and together."""
    findings: dict[tuple[str, ...], Finding] = {}
    suggestions = Suggestions(ensemble, reserved_ports)

    def collect(server: Server, new_findings: Iterable[Finding]) -> None:
        for finding in new_findings:
            # Variables repeat one list for each server: report its mistakes once.
            place = finding.where if server.config.file else ""
            identity = (finding.key, place, repr(finding.params))
            if identity not in findings:
                completed = suggestions.complete(finding, server)
                findings[identity] = completed._replace(notation=server.notation)

    compared: set[tuple[str, str, str]] = set()

    def collect_pair(server: Server, new_findings: Iterable[Finding]) -> None:
        """Report a line's conflict with the first other server, not with each one."""
        for finding in new_findings:
            identity = (finding.key, finding.where, finding.params_except("other"))
            if identity not in compared:
                compared.add(identity)
                collect(server, [finding])

    for server in ensemble:
        collect(server, _check_server(server))
        collect(server, _check_hosts(server, ensemble))
    peers = [peer for peer in ensemble if peer.config.members or _standalone(peer)]
    configs = [_without_joining_line(peer, peers) for peer in peers]
    # Against the first alone: each difference once.
    for server, config in zip(peers[1:], configs[1:], strict=True):
        collect_pair(server, compare_configs(configs[0], config))
    for first, other in combinations(ensemble, 2):
        # A shared dataDir comes first: it is the cause of a shared myid.
        collect_pair(other, _check_same_machine(first, other))
        collect_pair(other, _check_conflicts(first, other))
        collect_pair(other, _check_standalone_folders(first, other))
    for check in (_check_absent_members, _check_unconnected, _check_shared_volumes):
        collect(ensemble[0], check(ensemble))
    return [*findings.values()]


def _without_joining_line(server: Server, peers: Sequence[Server]) -> Config:
    """Leave out a server's own line if only it has that: it waits for a reconfig."""
    config = server.config
    is_dynamic = all(peer.config.value("reconfigEnabled") == "true" for peer in peers)
    if not is_dynamic or len(server.ids) != 1 or len(config.voters) < 2:
        return config
    sid = server.ids[0]
    if any(sid in peer.config.members for peer in peers if peer is not server):
        return config
    rest = [item for item in config.settings if item.key != f"server.{sid}"]
    return replace(config, settings=rest)


def _check_server(server: Server) -> list[Finding]:
    if reason := server.config.broken:
        return [fix("broken", reason.where, why=reason.text)]
    checks = (*settings.CHECKS, *members.CHECKS, *containers.CHECKS)
    findings = [finding for check in checks for finding in check(server)]
    findings += [*syntax.examine(server, findings)]
    findings = [*_refer_to_typos(findings)]
    uncertain_findings = [item for item in findings if item.key in _IMAGE_KEYS]
    if server.is_guessed and uncertain_findings:
        findings = [item for item in findings if item not in uncertain_findings]
        params = {"image": server.dialect and server.dialect.name}
        for skipped in uncertain_findings:
            caveat = Text("doctor.unread.if", params | {"what": skipped.what})
            findings.append(unread(caveat))
        findings.append(unread(NO_SETTINGS))
    findings += map(unread, server.unread)
    return findings if server.complete else [*findings, unread(NO_SETTINGS)]


def _refer_to_typos(findings: Sequence[Finding]) -> Iterator[Finding]:
    """Do not advise adding a key that correcting a typo adds as well."""
    faults = [it for it in findings if it.key == "typo" and it.severity == FIX]
    typos = {fault.params["near"]: fault.params["key"] for fault in faults}
    for finding in findings:
        key: object = _MISSING_KEYS.get(finding.key)
        if finding.key == "no-limit":
            key = finding.params["key"]
        if key in typos:
            advice = Text("doctor.see-typo", {"typo": typos[key]})
            yield finding._replace(other_repair=advice)
        else:
            yield finding


def _standalone(server: Server) -> bool:
    config = server.config
    has_members = any(s.key.startswith(("server.", "dynamic")) for s in config.settings)
    return server.complete and not has_members and not config.broken


def _is_unknown(host: str, server: Server, ensemble: Sequence[Server]) -> bool:
    """Return whether a host name should refer to a container but matches none."""
    if any(peer.is_named(host) for peer in ensemble):
        return False
    if server.pods and re.match(rf"{re.escape(server.name)}-\d+(?:\.|$)", host):
        return True
    election_port = server.own.line.election_port if server.own else 0
    is_published = any(port.inner == str(election_port) for port in server.ports or ())
    if server.neighbours is None or (is_published and len(ensemble) == 1):
        return False  # the others may be on other machines
    # Compose and Swarm also make names such as project-zoo1-1 and stack_zoo1.
    base_name = re.sub(r"[_-]\d+$", "", host)
    generated = any(base_name.endswith((f"_{p.name}", f"-{p.name}")) for p in ensemble)
    plain = re.fullmatch(r"[\w-]+", host) and not is_loopback(host)
    return bool(plain) and not generated and host.lower() not in server.neighbours


def _check_hosts(server: Server, ensemble: Sequence[Server]) -> Iterator[Finding]:
    """Report server.N entries whose host is no container, or the wrong one."""
    all_running = sum(peer.copies for peer in ensemble) >= len(server.config.members)
    for sid, (line, location) in server.config.members.items():
        host = line.host
        exists = all_running or any(sid in peer.ids for peer in ensemble)
        if exists and _is_unknown(host, server, ensemble):
            yield fix("c-stranger", location, sid=sid, host=host)
        is_taken = sid in server.ids and any(peer.is_named(host) for peer in ensemble)
        if is_taken and not server.is_named(host):
            yield fix("c-own-other", location, name=server.name, sid=sid, host=host)


def _check_absent_members(ensemble: Sequence[Server]) -> Iterator[Finding]:
    """Report members that are listed but never started."""
    server = max(ensemble, key=lambda peer: len(peer.config.members))
    config = server.config
    copies = sum(peer.copies for peer in ensemble)
    if copies >= len(config.members) or config.unreadable_members:
        return
    absent = [
        sid
        for sid, member in config.members.items()
        if not any(sid in peer.ids for peer in ensemble)
        and (server.is_full_ensemble or _is_unknown(member.line.host, server, ensemble))
    ]
    if not absent:
        params = {"n": len(config.members) - copies, "all": len(config.members)}
        yield unread(Text("doctor.unread.servers", params))
        return
    majority = len(config.voters) // 2 + 1
    spare_count = len(config.voters - {*absent}) - majority
    tolerance = "never" if spare_count < 0 else "some" if spare_count else "none"
    yield fix(
        "members-absent",
        config.members[absent[0]].where,
        listed=len(config.members),
        running=len(config.members) - len(absent),
        ids=tuple(f"server.{sid} ({config.members[sid].line.host})" for sid in absent),
        majority=majority,
        margin=Text(f"doctor.margin.{tolerance}", {"spare": spare_count}),
    )


def _check_unconnected(ensemble: Sequence[Server]) -> Iterator[Finding]:
    """Report several servers that do not list one another."""
    first = ensemble[0]
    has_ordinals = first.copies > 1 and first.id_source is IdSource.ORDINAL
    if not (has_ordinals or len(ensemble) > 1) or not all(map(_standalone, ensemble)):
        return
    listed_together = any(
        sum(f"{peer.name}:" in value.text for peer in ensemble) > 1
        for _, _, value in first.callers
    )
    ids_differ = len({peer.ids for peer in ensemble if peer.ids}) > 1
    dialect = first.notation.dialect
    # Otherwise they may be separate on purpose, one for each application.
    report = fix if has_ordinals or listed_together or ids_differ else consider
    names = tuple(peer.name for peer in ensemble)
    variable = dialect.servers if dialect else "server.N"
    yield report("c-no-servers", first.where, names=names, variable=variable)


def _check_shared_volumes(ensemble: Sequence[Server]) -> Iterator[Finding]:
    users: dict[PurePosixPath, Server] = {}
    for server in ensemble:
        for key in ("dataDir", "dataLogDir"):
            path = server.config.value(key) or "/"
            volume = server.volume(path)
            if volume is None or not volume.shared:
                continue
            folder = PurePosixPath(volume.source, volume.relative_path(path))
            other = users.setdefault(folder, server)
            params = {"name": server.name, "folder": volume.source.rstrip("/")}
            if other is not server:
                yield fix("c-volume-twice", volume.where, **params, other=other.name)
            elif server.copies > 1:
                yield fix("c-volume-copies", volume.where, **params)


def compare_configs(first: Config, second: Config) -> Iterator[Finding]:
    """Report where two servers of an ensemble differ in their members or timing."""
    for holder, other in ((first, second), (second, first)):
        for sid in sorted(holder.members.keys() - other.members.keys()):
            if _may_be_unreadable(sid, other):
                continue
            is_harmless = sid not in holder.voters and holder.is_all_local
            report = consider if is_harmless else fix
            yield report("list-lacks", other.where, sid=sid, other=holder.where)
    shared_sids = sorted(first.members.keys() & second.members.keys())
    pairs = [(first.members[sid].line, *second.members[sid]) for sid in shared_sids]
    hosts = second.hosts
    swapped_sids = [a.sid for a, b, _ in pairs if a.host != b.host and a.host in hosts]
    if len(swapped_sids) > 1:
        ids = ", ".join(f"server.{sid}" for sid in swapped_sids)
        place = second.members[swapped_sids[0]].where
        yield fix("list-crossed", place, ids=ids, other=first.where)
    for left, right, place in pairs:
        params = {"sid": left.sid, "other": first.where}
        ports = f"{left.quorum_port}:{left.election_port}"
        theirs = f"{right.quorum_port}:{right.election_port}"
        # An entry with 0.0.0.0 is seen from inside, perhaps behind mapped ports.
        is_wildcard = left.host in ANY_ADDRESS or right.host in ANY_ADDRESS
        if ports != theirs and ports == f"{right.election_port}:{right.quorum_port}":
            yield fix("swapped", place, **params, ports=ports, theirs=theirs)
        elif ports != theirs and _may_go_unnoticed(left, right, second):
            yield consider("list-latent", place, **params, ports=ports, theirs=theirs)
        elif ports != theirs:
            report = consider if is_wildcard else fix
            yield report("list-ports", place, **params, ports=ports, theirs=theirs)
        if left.role != right.role:
            yield fix("list-roles", place, **params, role=left.role, their=right.role)
        if left.host != right.host and not is_wildcard and len(swapped_sids) < 2:
            yield consider(
                "list-hosts", place, **params, host=left.host, their=right.host
            )
    if shared_sids:
        yield from _compare_groups(first, second)
        yield from _compare_timing(first, second)


def _compare_groups(first: Config, second: Config) -> Iterator[Finding]:
    def lines(config: Config) -> dict[str, set[str]]:
        keys = (s.key for s in config.settings if s.key.startswith(GROUP_KEYS))
        return {key: {*config.value(key).split(":")} for key in keys}

    mine, theirs = lines(first), lines(second)
    for key in sorted(mine.keys() | theirs.keys()):
        default = {"1"} if key.startswith(WEIGHT_PREFIX) else set()
        if mine.get(key, default) != theirs.get(key, default):
            yield consider("groups-differ", second.at(key), key=key, other=first.where)
            return


def _compare_timing(first: Config, second: Config) -> Iterator[Finding]:
    for key in ("tickTime", "initLimit", "syncLimit"):
        values = {"mine": first.value(key), "theirs": second.value(key)}
        if len({*values.values()} - {""}) > 1:
            place = second.at(key)
            yield consider("limits-differ", place, key=key, other=first.where, **values)
    for leader, follower in ((first, second), (second, first)):
        ping_ms = leader.number("tickTime", 0) // 2
        limit_ms = follower.number("tickTime", 0) * follower.number("syncLimit", 0)
        if 0 < limit_ms < ping_ms:
            params = {"limit": limit_ms, "ping": ping_ms, "other": leader.where}
            yield consider("ping-too-rare", follower.at("tickTime"), **params)


def _may_be_unreadable(sid: int, config: Config) -> bool:
    """Return whether an unreadable line has this id, or has no readable id."""
    ids = [item.key.removeprefix("server.") for item in config.unreadable_members]
    return any(text == str(sid) or not text.isdecimal() for text in ids)


def _may_go_unnoticed(line: ServerSpec, other: ServerSpec, config: Config) -> bool:
    """Return whether servers on one machine can run with these two lines for a member.

    Either side can open an election connection. Nobody connects to the quorum port of
    an observer, nor to that of the lowest id unless it has the newest data.
    """
    seldom_leads = line.sid not in config.voters or line.sid == min(config.voters)
    is_reachable = line.quorum_port == other.quorum_port or seldom_leads
    return config.is_all_local and is_reachable


def _check_conflicts(first: Server, second: Server) -> Iterator[Finding]:
    """Report an id, an entry or a published port that two servers both claim."""
    config = second.config
    if (shared_ids := {*first.ids} & {*second.ids}) and config.members:
        yield fix("my-id-twice", second.where, my_id=min(shared_ids), other=first.where)
    for sid, (line, location) in config.members.items() if not second.ids else ():
        theirs = first.config.members.get(sid)
        # They cannot both own it.
        if theirs and line.host in ANY_ADDRESS and theirs.line.host in ANY_ADDRESS:
            if second.shares_machine:
                yield consider("any-address-local", location, sid=sid, host=line.host)
            else:
                yield fix("any-address-other", location, sid=sid, host=line.host)
    published = {port.outer: port.address for port in first.ports or ()}
    for address, port, _, location in second.ports or ():
        is_taken = port in published and len({address, published[port]} - {""}) < 2
        if is_taken and port.isdecimal() and port != "0":
            yield fix(
                "c-port-twice", location, port=port, other=first.name, name=second.name
            )


def _check_same_machine(first: Server, second: Server) -> Iterator[Finding]:
    """Report a port or a folder that two servers on one machine both use."""
    if not _share_machine(first, second):
        return
    config = second.config
    params = {"other": first.where, "host": _host(first) or "localhost"}

    def addresses_overlap(key: str) -> bool:
        return overlap(first.config.value(key), config.value(key))

    client = config.number("clientPort", -1)
    is_client_shared = client == first.config.number("clientPort", 0)
    if is_client_shared and addresses_overlap("clientPortAddress"):
        yield fix("client-port-twice", config.at("clientPort"), **params, port=client)
    if _share_folder(first, second, "dataDir"):
        folder = config.value("dataDir")
        yield fix("data-dir-twice", config.at("dataDir"), **params, folder=folder)
    elif _share_folder(first, second, "dataLogDir"):
        folder = config.value("dataLogDir")
        yield consider(
            "log-dir-twice", config.at("dataLogDir"), **params, folder=folder
        )
    admin = _admin_port(first)
    if (
        admin
        and admin == _admin_port(second)
        and addresses_overlap("admin.serverAddress")
    ):
        location = config.at("admin.serverPort")
        yield consider("admin-port-twice", location, **params, port=admin)


def _check_standalone_folders(first: Server, second: Server) -> Iterator[Finding]:
    """Report one dataDir for standalone servers, if their ports suggest one machine."""
    ports = {server.config.number("clientPort", 0) for server in (first, second)} - {0}
    are_standalone = _standalone(first) and _standalone(second)
    if are_standalone and len(ports) > 1 and _share_folder(first, second, "dataDir"):
        config = second.config
        params = {"other": first.where, "folder": config.value("dataDir")}
        yield consider(
            "data-dir-twice", config.at("dataDir"), host="localhost", **params
        )


def _share_machine(first: Server, second: Server) -> bool:
    if first.isolated or second.isolated:
        return False
    is_local = first.shares_machine and second.shares_machine
    return is_local or "" != _host(first) == _host(second)


def _host(server: Server) -> str:
    """Return the host that a server runs on, if its member list shows it."""
    entries = [server.own] if server.own else server.config.members.values()
    hosts = {entry.line.host for entry in entries}
    return hosts.pop() if len(hosts) == 1 and hosts.isdisjoint(ANY_ADDRESS) else ""


def _share_folder(first: Server, second: Server, key: str) -> bool:
    is_set = bool(second.config.value(key)) and first.dialect is None
    return is_set and _folder(first, key) == _folder(second, key)


def _folder(server: Server, key: str) -> PurePosixPath:
    """Return a data folder; a relative one is resolved from the config's folder."""
    name = server.config.value(key)
    if PureWindowsPath(name).drive:
        return PurePosixPath(name)
    return PurePosixPath(server.where).parent / name


def _admin_port(server: Server) -> int:
    off = server.config.value("admin.enableServer").lower() == "false"
    is_known = server.is_3_5_or_later and server.complete
    return server.config.number("admin.serverPort", 8080) if is_known and not off else 0
