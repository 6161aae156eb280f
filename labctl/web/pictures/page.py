"""Assembles one HTML file from labctl/web/frontend/, without a build step.

The page's ES modules are embedded in an import map, so it asks the network for nothing
and opens from a file.
"""

import json
import posixpath
import re
from collections.abc import Mapping
from html import escape
from pathlib import Path
from typing import Any

from labctl.base.i18n.text import CATALOG, CHINESE

FRONTEND_DIR = Path(__file__).parents[1] / "frontend"
_MODULE_ROOT = "quorumlab/"  # a module in a data: URL cannot import by a relative path
_IMPORT_RE = re.compile(r'^((?:import [^;]*? from |import )")(\.[^"]+)"', re.MULTILINE)
_URL_ESCAPES = str.maketrans({"%": "%25", "#": "%23", "\n": "%0A", "?": "%3F"})
_STYLE_FOLDERS = ("pages", "picture", "clients")
_OWN_STYLE_FOLDERS = {"site": ("stage", "site"), "slides": ("slides",)}


def page(name: str, data: Mapping[str, Any], title: str, head: str = "") -> str:
    """Return the page whose script is `pages/NAME.js`, with this data in it."""
    is_site = name == "site"
    entry = f"pages/{name}.js"
    folders = (*_STYLE_FOLDERS, *_OWN_STYLE_FOLDERS.get(name, ("stage",)))
    stylesheets = [
        path
        for folder in folders
        for path in sorted((FRONTEND_DIR / folder).rglob("*.css"))
    ]
    phrases = _phrases("page.") | (_phrases("tab.") if is_site else {})
    parts = {
        "LANG": "zh-CN" if data["lang"] == CHINESE else "en",
        "TITLE": escape(title),
        "HEAD": head,
        "SOURCES": " 'self' 'wasm-unsafe-eval' blob:" if is_site else "",
        "STYLE": "\n".join(path.read_text(encoding="utf-8") for path in stylesheets),
        "DATA": _embeddable_json({**data, "phrases": phrases}),
        "MODULES": _embeddable_json({"imports": _module_urls(entry)}),
        "ENTRY": _MODULE_ROOT + entry,
    }
    return re.sub(r"<!--([A-Z]+)-->", lambda match: parts[match[1]], read("index.html"))


def read(name: str) -> str:
    """Return one of the front end's files."""
    return (FRONTEND_DIR / name).read_text(encoding="utf-8")


def _module_urls(entry: str) -> dict[str, str]:
    """Return a data: URL for this module and for each that it imports, by name."""
    urls: dict[str, str] = {}
    pending = [entry]
    while pending:
        name = pending.pop()
        if _MODULE_ROOT + name not in urls:
            source, imported_modules = _make_imports_absolute(name)
            source += f"//# sourceURL={_MODULE_ROOT}{name}"  # for stack traces
            encoded = source.translate(_URL_ESCAPES)
            urls[_MODULE_ROOT + name] = f"data:text/javascript;charset=utf-8,{encoded}"
            pending += imported_modules
    return urls


def _make_imports_absolute(name: str) -> tuple[str, list[str]]:
    """Return a module's source for the import map, and the modules that it imports."""
    imported_modules = []

    def resolve(statement: re.Match[str]) -> str:
        path = posixpath.normpath(posixpath.join(posixpath.dirname(name), statement[2]))
        imported_modules.append(path)
        return f'{statement[1]}{_MODULE_ROOT}{path}"'

    return _IMPORT_RE.sub(resolve, read(name)), imported_modules


def _phrases(prefix: str) -> dict[str, list[str]]:
    return {name: list(CATALOG[prefix + name]) for name in CATALOG.below(prefix)}


def _embeddable_json(data: Mapping[str, Any]) -> str:
    """Serialize data as JSON, escaped for embedding in a script element."""
    compact_json = json.dumps(data, ensure_ascii=False, separators=(",", ":"))
    return compact_json.replace("<", "\\u003c")
