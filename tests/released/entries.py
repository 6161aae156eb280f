"""Unpacks a release's stored LABCTL_HOME, with new paths and ports."""

import json
import re
import tarfile
from pathlib import Path

from tests.support.archives import extract

HERE = Path(__file__).parent


def unpack_lab(
    entry: str, home: Path, first_port: int = 0, archive_name: str = "home.tar.gz"
) -> Path:
    """Unpack a release's LABCTL_HOME; pass `first_port` if its servers will run.

    Only the directory paths and port numbers in its files are rewritten.
    """
    with tarfile.open(HERE / entry / archive_name) as archive:
        extract(archive, home)
    lab_json = json.loads((home / "labs" / "default" / "lab.json").read_text())
    original_home = lab_json["nodes"][0]["data_dir"].partition("/labs/")[0]
    base = lab_json["base_port"]
    port_bases = [base + 100 * block_index for block_index in range(4)]
    port_prefixes = "|".join(str(port // 100) for port in port_bases)
    port = re.compile(rf"\b(?:{port_prefixes})\d\d\b")
    for path in (*home.glob("labs/*/lab.json"), *home.glob("labs/*/n*/zoo.cfg")):
        text = path.read_text(encoding="utf-8").replace(original_home, str(home))
        if first_port:
            text = port.sub(lambda match: str(int(match[0]) - base + first_port), text)
        path.write_text(text, encoding="utf-8")
    return home


def entries_with(name: str) -> list[str]:
    """Return the releases that stored a file of this name."""
    return sorted(path.parent.name for path in HERE.glob(f"*/{name}"))


def unpack_simulation(entry: str, home: Path, name: str = "simulated.tar.gz") -> Path:
    """Unpack the entry's simulated lab; its files name the folder it was made in."""
    with tarfile.open(HERE / entry / name) as archive:
        extract(archive, home)
    return home
