"""CPython for browsers: the Pyodide project's npm package, checked by its hashes."""

import tarfile
from hashlib import sha256
from pathlib import Path

from labctl.base.errors import ENVIRONMENT, LabError
from labctl.base.i18n.text import Text
from labctl.site import npm

VERSION = "314.0.8"
_ARCHIVE_SHA256 = "9a52704e0ae5b07aaacb8e4fed9f1658e8024694a078695ea45ac79dee4cefcb"
SHA256 = {
    "pyodide.mjs": "1bb8cc14f9405aaa7cd4e00c12edd0a8539de9cc026618d6ee5a9663f367dc70",
    "pyodide.asm.mjs": (
        "22514b8be6980e28a02c8b1d6387ce8dfe666fc4edf8d547cff5dce29ff4d972"
    ),
    "pyodide.asm.wasm": (
        "e14d49ceca9b4a0e274ea918f3a898de2d3880b6e5573a6cfe1a2267ecc70329"
    ),
    "python_stdlib.zip": (
        "2bd3394a145bfbbe5bbc9d9d6ab9136abbb986c6fef6c142b3a2962227aa5c28"
    ),
    "pyodide-lock.json": (
        "5dc2fc119108bc148c7457dc86e7675b5c87e1cafd420b9c34c1eaef7b36c010"
    ),
}
_HINT = Text("site.pyodide.hint", {"version": VERSION})


def files(folder: Path | None) -> dict[str, bytes]:
    """Return Pyodide's files from a folder, or else from a cached npm download."""
    if folder is None:
        return _files_from_npm()
    for name, digest in SHA256.items():
        path = folder / name
        if not path.is_file() or sha256(path.read_bytes()).hexdigest() != digest:
            params = {"path": path, "version": VERSION}
            raise LabError(Text("site.pyodide.other", params), _HINT, ENVIRONMENT)
    return {name: (folder / name).read_bytes() for name in SHA256}


def _files_from_npm() -> dict[str, bytes]:
    try:
        archive = npm.archive("pyodide", VERSION, _ARCHIVE_SHA256)
    except FileNotFoundError:
        raise LabError(Text("site.pyodide.npm"), _HINT, ENVIRONMENT) from None
    except npm.DownloadFailed as error:
        message = Text("site.pyodide.failed", {"why": str(error)})
        raise LabError(message, _HINT, ENVIRONMENT) from None
    found = {}
    with tarfile.open(archive) as package:
        for member in package:
            name = member.name.removeprefix("package/")
            if name in SHA256 and (content := package.extractfile(member)):
                found[name] = content.read()
    return found
