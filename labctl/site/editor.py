"""The Code screen's editor: the npm package prism-code-editor, checked by its hash."""

import posixpath
import re
import tarfile

from labctl.site import npm

NAME = "prism-code-editor"
VERSION = "5.4.0"
SHA256 = "b735273a0e5aeed63492d0e2a18d75e7e72ccbb960e25b55d75fc4be3eddffa2"
NOTICE = (
    f"{NAME} {VERSION}: MIT License. Its text is in the bundle, in editor.json."
    " Source: https://github.com/jonpyt/prism-code-editor"
)
_ENTRY_POINTS = (  # what frontend/site/code-editor.js imports
    "index.js",
    "extensions/commands/index.js",
    "languages/python.js",
    "prism/languages/python.js",
)
_IMPORT_PATTERN = re.compile(r'^(import [^;"]*")(\.[^"]+)"', re.MULTILINE)
_COMMENT = re.compile(r"^\s*/\*\*.*?\*/\n|^//#[^\n]*\n?", re.MULTILINE | re.DOTALL)


def load_library() -> dict[str, object] | None:
    """Return the editor's modules, style and license; None if npm cannot supply it."""
    try:
        archive = npm.archive(NAME, VERSION, SHA256, "--fetch-retries=0")
    except (FileNotFoundError, npm.DownloadFailed):
        return None
    with tarfile.open(archive) as package:
        modules: dict[str, str] = {}
        for name in _ENTRY_POINTS:
            _add_module(package, name, modules)
        return {
            "modules": modules,
            "style": _read(package, "dist/layout.css"),
            "license": _read(package, "LICENSE"),
        }


def _add_module(package: tarfile.TarFile, name: str, modules: dict[str, str]) -> None:
    """Add a JS module after its imports, rewriting those to `editor:NAME`."""

    def add_import(statement: re.Match[str]) -> str:
        path = posixpath.normpath(posixpath.join(posixpath.dirname(name), statement[2]))
        _add_module(package, path, modules)
        return f'{statement[1]}editor:{path}"'

    if name not in modules:
        source = _COMMENT.sub("", _read(package, f"dist/{name}"))
        modules[name] = _IMPORT_PATTERN.sub(add_import, source)


def _read(package: tarfile.TarFile, name: str) -> str:
    file = package.extractfile(f"package/{name}")
    assert file is not None, name
    return file.read().decode()
