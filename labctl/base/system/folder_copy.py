"""A copy in memory of a small folder, to which the folder can be reset."""

import os
from pathlib import Path


class FolderCopy:
    """The files and subfolders that a folder had when this was created."""

    def __init__(self, root: Path) -> None:
        self._root = root
        self._folders: list[Path] = []
        self._files: dict[Path, bytes] = {}
        for folder, _, names in os.walk(root):
            self._folders.append(Path(folder))
            for path in (Path(folder, name) for name in names):
                self._files[path] = path.read_bytes()

    def restore(self) -> None:
        """Undo every change to the folder."""
        changed = dict(self._files)
        for folder, _, names in os.walk(self._root, topdown=False):
            for path in (Path(folder, name) for name in names):
                if path not in self._files:
                    path.unlink()
                elif (data := path.read_bytes()).startswith(self._files[path]):
                    size = len(changed.pop(path))
                    if len(data) > size:
                        os.truncate(path, size)
            if Path(folder) not in self._folders:
                Path(folder).rmdir()
        for subfolder in self._folders:
            subfolder.mkdir(exist_ok=True)
        for path, data in changed.items():
            path.write_bytes(data)
