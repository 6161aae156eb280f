"""What a lab knows about a port clash beyond the files of its running servers."""

from collections.abc import Collection, Iterator
from contextlib import suppress
from pathlib import Path

from labctl.base.errors import LabError
from labctl.base.i18n.text import Text
from labctl.core.config.lab_configs import config_text
from labctl.core.config.server_files import ServerFiles, settings_in
from labctl.core.config.topology import Topology
from labctl.diagnosis.doctor.finding import Finding
from labctl.diagnosis.doctor.model import Server
from labctl.diagnosis.doctor.suggestions import numbers_in
from node.members.members import parse_server


def ports_of_others(
    topology: Topology, folder: Path, sids: Collection[int]
) -> Iterator[int]:
    """Yield the ports that the nodes other than `sids` may open at their next start."""
    for sid in {*topology.sids} - {*sids}:
        node = topology.node(sid)
        yield from (node.client, node.quorum, node.election, node.admin)
        with suppress(LabError, OSError):  # the node cannot start with such a file
            settings = settings_in(config_text(folder / f"n{sid}/zoo.cfg"))
            yield from numbers_in(" ".join(settings.values()))


def blame_edited_member(
    finding: Finding, server: Server, first_files: ServerFiles
) -> Finding:
    """Move a port clash to the `server.N` line that an edit has given the port."""
    params = finding.params
    if finding.key in ("port-twice", "quorum-port-twice"):
        kind = finding.key
        keys = str(params["key"]), str(params["other"])
    elif finding.key == "client-port-taken" and server.own:
        kind = "port-twice"
        keys = "clientPort", f"server.{server.own.line.sid}"
        params = {**params, "host": server.own.line.host}
    else:
        return finding
    for key, other in (keys, keys[::-1]):
        original = first_files.settings.get(key, "")
        if parse_server(original) and params["port"] not in numbers_in(original):
            return finding._replace(
                key=kind,
                where=server.config.at(key),
                params={**params, "key": key, "other": other},
                other_repair=Text("doctor.restore-line", {"line": f"{key}={original}"}),
            )
    return finding
