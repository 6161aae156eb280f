"""The environment variables that the source reads, with their descriptions."""

import re
from pathlib import Path

import yaml

from tests.docs.pages import ROOT
from tests.docs.references.markdown import table

_HEADER = {"en": ("variable", "effect"), "zh": ("变量", "作用")}
_DESCRIPTIONS = Path(__file__).with_name("environment.yaml")
_ENV_READ = re.compile(r'(?:environ\.get\(|environ\[|getenv\()"([A-Z]\w+)"')
_OWN_VARIABLE = re.compile(r'"((?:LABCTL|QUORUMLAB)_[A-Z_]+)"')


def parts(lang: str) -> dict[str, str]:
    descriptions = yaml.safe_load(_DESCRIPTIONS.read_text(encoding="utf-8"))
    internal = set(descriptions.pop("internal"))
    mismatch = (_variables_in_source() - internal) ^ set(descriptions)
    assert not mismatch, f"update {_DESCRIPTIONS}: {sorted(mismatch)}"
    rows = [[f"`{name}`", texts[lang]] for name, texts in descriptions.items()]
    return {"variables": table(_HEADER[lang], rows)}


def _variables_in_source() -> set[str]:
    """Return the environment variables that the source reads, except the image's."""
    names = set()
    for package in ("labctl", "node", "simulator", "conf"):
        for path in (ROOT / package).rglob("*.py"):
            source = path.read_text(encoding="utf-8")
            names.update(_ENV_READ.findall(source), _OWN_VARIABLE.findall(source))
    return {name for name in names if not name.startswith("ZOO_")}
