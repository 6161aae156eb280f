"""A lab as objects for Kubernetes, written down with a comment above each."""

from collections.abc import Callable, Mapping

import yaml

from labctl.errors import CONFLICT, LabError
from labctl.lab.config_files import IMAGE
from labctl.lab.runtime import manifests
from labctl.lab.runtime.manifests import Object
from labctl.render.blueprint import Blueprint, Files

# Each object's comment -> its builder, in dependency order.
OBJECTS: Mapping[str, Callable[[Blueprint], Object]] = {
    "config": lambda plan: manifests.config_map(plan.topology, _configs(plan)),
    "peers": lambda plan: manifests.peers(plan.topology),
    "clients": lambda plan: manifests.clients(plan.topology),
    "budget": lambda plan: manifests.disruption_budget(plan.topology),
    "policy": lambda plan: manifests.network_policy(plan.topology),
    "servers": lambda plan: manifests.stateful_set(plan.topology),
}


def files(plan: Blueprint) -> Files:
    """Return one file for `kubectl apply`, a comment above each object."""
    sids = plan.topology.sids
    if sids != tuple(range(sids[0], sids[0] + len(sids))):
        raise LabError.of("render.kubernetes.gap", CONFLICT, nodes=sids)
    name = manifests.name_of(plan.topology)
    lines = plan.comment("kubernetes", lab=plan.topology.lab, image=IMAGE)
    for key, make in OBJECTS.items():
        lines += ["---", *plan.comment(f"kubernetes.{key}", name=name)]
        lines += _yaml(make(plan)).splitlines()
    return {"kubernetes.yaml": "\n".join(lines) + "\n"}


def _configs(plan: Blueprint) -> dict[int, str]:
    topology, settings = plan.topology, plan.settings
    return {sid: manifests.zoo_cfg(topology, sid, own) for sid, own in settings.items()}


class _Blocks(yaml.SafeDumper):
    """Writes multi-line text as literal blocks."""

    def ignore_aliases(self, _data: object) -> bool:
        """Write repeated values out in full."""
        return True


def _yaml(manifest: Object) -> str:
    return str(yaml.dump(manifest, Dumper=_Blocks, sort_keys=False))


def _text(dumper: yaml.SafeDumper, text: str) -> yaml.ScalarNode:
    style = "|" if "\n" in text else None
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style=style)


_Blocks.add_representer(str, _text)
