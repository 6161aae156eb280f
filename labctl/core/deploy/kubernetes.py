"""A lab as Kubernetes manifests, each with a comment."""

import yaml

from labctl.base.errors import CONFLICT, LabError
from labctl.core.config.config_files import IMAGE
from labctl.core.deploy.blueprint import Blueprint, Files
from labctl.core.runtimes.kubernetes import manifests


def files(blueprint: Blueprint) -> Files:
    """Return one file for `kubectl apply`, a comment above each object."""
    lab = blueprint.topology
    sids = lab.sids
    if sids != tuple(range(sids[0], sids[0] + len(sids))):
        raise LabError.of("render.kubernetes.gap", CONFLICT, nodes=sids)
    configs = {
        sid: manifests.zoo_cfg(lab, sid, blueprint.settings[sid]) for sid in sids
    }
    objects = {  # by the key of their comment, in dependency order
        "config": manifests.config_map(lab, configs),
        "peers": manifests.peers(lab),
        "clients": manifests.clients(lab),
        "budget": manifests.disruption_budget(lab),
        "policy": manifests.network_policy(lab),
        "servers": manifests.stateful_set(lab),
    }
    lines = blueprint.comment("kubernetes", lab=lab.lab, image=IMAGE)
    for key, manifest in objects.items():
        lines += ["---", *blueprint.comment(f"kubernetes.{key}", name=lab.prefix)]
        lines += yaml.dump(manifest, Dumper=_BlockDumper, sort_keys=False).splitlines()
    return {"kubernetes.yaml": "\n".join(lines) + "\n"}


class _BlockDumper(yaml.SafeDumper):
    """Writes multi-line text as literal blocks."""

    def ignore_aliases(self, _data: object) -> bool:
        """Write repeated values out in full."""
        return True


def _text(dumper: yaml.SafeDumper, text: str) -> yaml.ScalarNode:
    style = "|" if "\n" in text else None
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style=style)


_BlockDumper.add_representer(str, _text)
