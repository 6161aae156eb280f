"""The input to every format: a lab's members, settings and file locations."""

from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import NamedTuple

from labctl.base.i18n.text import Text, text
from labctl.base.system.ports import LOOPBACK
from labctl.core.config.capabilities import Containers, has
from labctl.core.config.config_files import (
    OPTIONAL_ADDRESS_KEYS,
    ensemble_settings,
    zoo_cfg,
)
from labctl.core.config.topology import Topology
from labctl.core.lab.open_lab import OpenLab

Files = Mapping[str, str]  # path below the folder -> text


class Blueprint(NamedTuple):
    """A lab's description, as input to the deployment file generators."""

    topology: Topology
    settings: Mapping[int, Mapping[str, str]]  # sid -> zoo.cfg, without its place
    folder: Path  # where the files will go, absolute
    lang: str

    @property
    def shared(self) -> dict[str, str]:
        """The settings that are the same on every server."""
        first, *others = self.settings.values()
        common = (k for k in first if all(other.get(k) == first[k] for other in others))
        return {key: first[key] for key in common}

    def comment(self, key: str, **params: object) -> list[str]:
        """Return a text from the catalogue as comment lines."""
        sentence = text(Text(f"render.{key}", params), self.lang)
        return [f"# {line}" for line in sentence.splitlines()]

    def node_files(self) -> Iterator[tuple[str, str]]:
        """Yield zoo.cfg and myid of each server, for servers on one machine."""
        for node in self.topology.nodes:
            name = f"n{node.sid}"
            local_node = node._replace(data_dir=str(self.folder / name / "data"))
            topology = self.topology._replace(
                runtime="process", dynamic=False, settings=self.settings[node.sid]
            )
            lines = zoo_cfg(topology, local_node, self.folder).splitlines()
            plain_lines = [line for line in lines if not line.startswith("quorumlab.")]
            yield f"{name}/zoo.cfg", "\n".join(plain_lines) + "\n"
            yield f"{name}/data/myid", f"{node.sid}\n"


def blueprint(lab: OpenLab, folder: Path) -> Blueprint:
    """Build a blueprint from a lab's files; LabError if one cannot be read."""
    settings = {sid: _portable_settings(lab, sid) for sid in lab.topology.sids}
    return Blueprint(lab.topology, settings, folder, lab.console.page_lang)


def _portable_settings(lab: OpenLab, sid: int) -> dict[str, str]:
    """Return a node's settings without the addresses that keep it on this machine."""
    settings = ensemble_settings(lab.folder, sid)
    if not has(lab.topology.runtime, Containers):
        for key in OPTIONAL_ADDRESS_KEYS.values():
            if settings.get(key) == LOOPBACK and key not in lab.topology.settings:
                del settings[key]
    return settings
