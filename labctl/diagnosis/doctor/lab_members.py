"""Advises the lab's own member list, where no server's list can serve as the model."""

from collections.abc import Mapping
from pathlib import Path

from labctl.base.console.remark import Remark
from labctl.base.i18n.text import Text
from labctl.core.config.capabilities import Adopted, has
from labctl.core.config.config_files import zoo_cfg
from labctl.core.config.server_config import ServerConfig, by_trust, odd_nodes
from labctl.core.config.server_files import settings_in
from labctl.core.config.starts import read_starts, started_configs
from labctl.core.config.topology import Topology
from node.members.members import ServerSpec


def member_list_repair(
    topology: Topology, folder: Path, configs: Mapping[int, ServerConfig]
) -> Remark | None:
    """Return one repair for all edited lists; None if they can be copied in turn."""
    is_dynamic = any(config.is_dynamic for config in configs.values())
    if is_dynamic or has(topology.runtime, Adopted) or _can_copy_in_turn(configs):
        return None
    planned = _member_lines(settings_in(zoo_cfg(topology, topology.nodes[0], folder)))
    edited = []
    for sid, config in started_configs(folder, topology.sids).items():
        started = read_starts(folder / f"n{sid}")[-1].files.settings
        if not config.is_original and _member_lines(started) != planned:
            edited.append(sid)
    if not edited:
        return None
    return Remark(
        Text("files.members", {"servers": tuple(edited)}),
        [Text("as-is", {"text": f"{key}={value}"}) for key, value in planned.items()],
        repair=Text("files.members.repair", {"nodes": ",".join(map(str, edited))}),
    )


def _can_copy_in_turn(configs: Mapping[int, ServerConfig]) -> bool:
    """Return whether the most trusted list gives each server ports that are free."""
    trusted = configs[by_trust(configs)[0]]
    if trusted.is_standalone:
        return False
    model = trusted.members
    held = {sid: _addresses(configs[sid].own_line) for sid in odd_nodes(configs)}
    for sid, config in configs.items():
        needed = _addresses(model.get(config.server_id or sid) or model.get(sid))
        if not needed:
            return False
        if sid in held and any(needed & held[other] for other in held.keys() - {sid}):
            return False
    return True


def _addresses(line: ServerSpec | None) -> set[tuple[str, int]]:
    if line is None:
        return set()
    return {(line.host, line.quorum_port), (line.host, line.election_port)}


def _member_lines(settings: Mapping[str, str]) -> dict[str, str]:
    return {key: value for key, value in settings.items() if key.startswith("server.")}
