"""Parses the lab definition file of `labctl up -f lab.yaml`.

apiVersion: labctl/v1
kind: Lab
nodes: 5            # as the flags of `up`; a flag that is typed wins
dynamic: true
settings:           # lines for every zoo.cfg
  tickTime: 500
"""

from pathlib import Path

from labctl.base.i18n.text import Text
from labctl.base.shipped import resolve_conf_path
from labctl.base.system.checked_yaml import CheckedYaml
from labctl.core.config.config_files import PER_NODE_KEYS, PER_NODE_PREFIXES
from labctl.core.config.topology import LabSpec
from node.config.config_keys import find_key as known_key
from node.config.config_keys import nearest_key

SCHEMA_PATH = Path(__file__).with_name("lab_file.json")


def read_lab_file(path: Path, options: LabSpec) -> tuple[LabSpec, bool]:
    """Return a lab file's spec and its `together`; `options` override the spec."""
    file = CheckedYaml(resolve_conf_path(path), SCHEMA_PATH, Text("lab-file.hint"))
    settings = {
        key: _setting_value(v) for key, v in file.data.get("settings", {}).items()
    }
    for key in settings:
        if reason := _setting_problem(key):
            raise file.wrong(("settings", key), reason)
    fields = {name.replace("-", "_"): value for name, value in file.data.items()}
    spec = LabSpec(
        **{name: fields[name] for name in LabSpec._fields if name in fields}
    )._replace(settings=settings or None)
    overrides = {name: v for name, v in options._asdict().items() if v is not None}
    return spec._replace(**overrides), bool(fields.get("together"))


def _setting_value(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def _setting_problem(key: str) -> Text | None:
    """Return why a key cannot be set in every zoo.cfg; None if it can."""
    if key in (*PER_NODE_KEYS, "reconfigEnabled") or key.startswith(PER_NODE_PREFIXES):
        return Text("lab-file.ours")
    if known_key(key) is None:
        return Text("lab-file.unknown", {"near": nearest_key(key) or "labctl config"})
    return None
