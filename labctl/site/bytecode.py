"""Precompiles bytecode in Pyodide at build time, so that browsers need not.

No snapshot of the interpreter's memory is shipped: that would double the download. The
page creates the snapshot on the first visit instead.
"""

import compileall
import gc
import marshal
import pkgutil
import sys
from contextlib import suppress
from importlib import import_module
from importlib.util import MAGIC_NUMBER
from pathlib import Path
from py_compile import PycInvalidationMode
from zipfile import ZipFile

_PYC_HEADER = MAGIC_NUMBER + (1).to_bytes(12, "little")  # a .pyc's header: PEP 552
_NO_DOCSTRINGS_OR_ASSERTS = 2  # as `python -OO`
# Standard modules for networks, processes and consoles, which a browser's Python lacks.
_UNUSABLE = (
    "_pyrepl ftplib http imaplib mailbox multiprocessing poplib smtplib socketserver"
    " wsgiref xmlrpc"
).split()


def precompile(app: Path, libraries: list[str]) -> None:
    """Compile our code, its libraries, and the standard modules that it imports.

    The page reads the source of the server and the simulator; the bytecode of the rest
    replaces its source. Unusable modules that nothing has imported are left out.
    """
    gc.disable()  # the imports make many objects and hardly any garbage
    mode = PycInvalidationMode.UNCHECKED_HASH
    for name in ("labctl", *libraries):
        for path in list((app / name).rglob("*.py")):
            bytecode = _bytecode(path.read_bytes(), str(path))
            path.with_suffix(".pyc").write_bytes(bytecode)
            path.unlink()
    compileall.compile_dir(app, quiet=1, invalidation_mode=mode)
    for package in ("labctl", "node", "simulator"):
        for module in pkgutil.walk_packages([str(app / package)], f"{package}."):
            with suppress(Exception):  # it needs Docker, or another operating system
                import_module(module.name)
    loaded = {
        str(getattr(module, "__file__", "")).partition(".zip/")[2]
        for module in list(sys.modules.values())
    }
    library = app / "runtime" / "python_stdlib.zip"
    with ZipFile(library) as archive:
        sources = {name: archive.read(name) for name in archive.namelist()}
    with ZipFile(library, "w") as archive:  # stored: the bundle is compressed whole
        for name, source in sources.items():
            if name in loaded:
                archive.writestr(f"{name}c", _bytecode(source, name))
            elif Path(name).parts[0].removesuffix(".py") not in _UNUSABLE:
                archive.writestr(name, source)


def _bytecode(source: bytes, filename: str) -> bytes:
    """Return the content of a .pyc file."""
    code = compile(source, filename, "exec", optimize=_NO_DOCSTRINGS_OR_ASSERTS)
    return _PYC_HEADER + marshal.dumps(code)
