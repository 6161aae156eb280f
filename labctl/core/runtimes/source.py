"""The files that make up a server, and a digest that tells their versions apart."""

import os
from glob import glob

from labctl.base.shipped import SHIPPED

_IMAGE_FILES = ("Dockerfile", "node/image/pinned.txt", "node/image/setup.sh")


def source_files() -> dict[str, bytes]:
    """Return the files by path, the same in every kind of installation."""
    # Unlike Path.rglob, this is fast, and skips an editor's locks such as .#rules.py.
    modules = glob("node/**/*.py", root_dir=SHIPPED, recursive=True)  # noqa: PTH207
    names = [*_IMAGE_FILES, *(path.replace(os.sep, "/") for path in modules)]
    return {
        name: (SHIPPED / name).read_bytes().replace(b"\r\n", b"\n")
        for name in sorted(names)
    }


def source_digest() -> str:
    """Return a hash of the source as it is now."""
    import hashlib  # slow to load, and only a start needs it

    hasher = hashlib.sha256()
    for name, content in source_files().items():
        hasher.update(f"{name} {len(content)}\n".encode())
        hasher.update(content)
    return hasher.hexdigest()[:16]
