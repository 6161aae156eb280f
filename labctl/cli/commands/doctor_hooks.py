"""Lends the doctor to the core. It loads slowly, so only a call imports it."""

from collections.abc import Collection, Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from labctl.base.console.console import Console
    from labctl.base.console.remark import Remark
    from labctl.core.config.topology import Topology


def check_adopted(console: "Console", files: Sequence[Path]) -> None:
    """Raise LabError if ZooKeeper could not run the user's files."""
    from labctl.diagnosis.doctor.report import require_valid_config

    require_valid_config(console, files)


def check_started(
    topology: "Topology", folder: Path, sids: Collection[int], lang: str
) -> "Iterator[Remark]":
    """Return the doctor's findings on the files that these nodes started with."""
    from labctl.diagnosis.doctor.lab_files import file_problems

    return file_problems(topology, folder, sids, lang)
