"""Keeps, for the next build of a site, what a teacher's exercises do not change."""

import json
import sys
from collections.abc import Callable, Mapping
from contextlib import suppress
from hashlib import sha256
from io import BytesIO
from pathlib import Path
from typing import Any
from zipfile import BadZipFile, ZipFile

from labctl.base.system.atomic import write_atomically
from labctl.core.files.home import home

FILE = "site-cache.zip"


class Cache:
    """Files by name. Those of a build from other sources are never used."""

    def __init__(self, sources: Mapping[str, bytes] | None = None) -> None:
        """Load the last build's files if it had these sources; without any, none."""
        self._key = _digest(sources or {})
        self.files = _load(self._key) if sources else {}
        self._loaded_count = len(self.files)

    def content(self, name: str, build: Callable[[], bytes]) -> bytes:
        """Return a file, and build it if it is not there."""
        if name not in self.files:
            self.files[name] = build()
        return self.files[name]

    def data(self, name: str, build: Callable[[], object]) -> Any:
        """Like `content`, for a value that is stored as JSON."""
        return json.loads(self.content(name, lambda: json.dumps(build()).encode()))

    def save(self) -> None:
        """Replace the last build's files; a site can be built without that."""
        if len(self.files) == self._loaded_count:
            return
        content = BytesIO()
        with ZipFile(content, "w") as archive:
            archive.comment = self._key
            for name, data in self.files.items():
                archive.writestr(name, data)
        with suppress(OSError):
            write_atomically(_path(), content.getvalue())


def _path() -> Path:
    return home() / FILE


def _digest(sources: Mapping[str, bytes]) -> bytes:
    digests = {name: sha256(content).hexdigest() for name, content in sources.items()}
    key = json.dumps([sys.version, digests], sort_keys=True)
    return sha256(key.encode()).hexdigest().encode()


def _load(key: bytes) -> dict[str, bytes]:
    with (
        suppress(OSError, BadZipFile, EOFError, NotImplementedError),
        ZipFile(_path()) as archive,
    ):
        if archive.comment == key:
            return {name: archive.read(name) for name in archive.namelist()}
    return {}
