"""The files that another release's commands left, from which a replay now begins.

Unlike a checkpoint, they are not a cache: nothing can compute them again.
"""

import io
import zlib
from pathlib import Path
from zipfile import ZIP_DEFLATED, BadZipFile, ZipFile

from labctl.base.errors import ENVIRONMENT, LabError
from labctl.base.system.atomic import write_atomically
from labctl.core.runtimes.sim_script import relocated
from labctl.core.simlab.checkpoint import Files, read_files

_FILES_WITH_PATHS = ("zoo.cfg", "lab.json", "started.json")


def path_of(folder: Path, commands: int) -> Path:
    """Return where the files after this many commands are stored."""
    return folder / f"sim/{commands}.zip"


def save(folder: Path, commands: int) -> None:
    """Store the lab's present files."""
    data = io.BytesIO()
    with ZipFile(data, "w", ZIP_DEFLATED) as archive:
        for name, content in read_files(folder).items():
            archive.writestr(name, content)
    write_atomically(path_of(folder, commands), data.getvalue(), durable=True)


def load(folder: Path, commands: int) -> Files:
    """Return the stored files, with the paths of the lab's present folder."""
    path = path_of(folder, commands)
    try:
        with ZipFile(path) as archive:
            files = {name: archive.read(name) for name in archive.namelist()}
        for name in files:  # the lab may be a copy of somebody else's
            if Path(name).anchor or ".." in Path(name).parts:
                raise BadZipFile(name)
    except (OSError, BadZipFile, zlib.error) as error:
        raise LabError.of(
            "lab.unreadable", ENVIRONMENT, hint="sim.anew", path=path, why=error
        ) from error
    texts = {
        name: content.decode(errors="surrogateescape")
        for name, content in files.items()
        if name.endswith(_FILES_WITH_PATHS)
    }
    for name, text in relocated(texts, folder).items():
        files[name] = text.encode(errors="surrogateescape")
    return files
