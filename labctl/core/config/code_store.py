"""Stores the student code given to `up`, for later commands to reuse.

The source is kept outside the lab's folder, under its hash: a simulated lab that was
copied from someone else brings no code with it.
"""

import re
from hashlib import sha256
from pathlib import Path

from labctl.base.errors import USAGE, LabError
from labctl.base.system.atomic import write_atomically
from labctl.base.usercode.source import Source
from labctl.core.files.home import home


def store_source(source: Source) -> str:
    """Store a file, and return its reference: DIGEST/FILENAME."""
    digest = sha256(source.text.encode()).hexdigest()
    path = _path(digest)
    path.parent.mkdir(parents=True, exist_ok=True)
    write_atomically(path, source.text.encode())
    return f"{digest}/{source.filename}"


def stored_source(reference: str) -> Source:
    """Return a stored file; LabError if it is missing."""
    digest, _, filename = reference.partition("/")
    path = _path(digest)
    if not re.fullmatch(r"[0-9a-f]{64}", digest) or not path.is_file():
        raise LabError.of("rules.missing", USAGE, hint="sim.anew", file=filename)
    return Source(path.read_text("utf-8"), filename)


def _path(digest: str) -> Path:
    return home() / "rules" / f"{digest}.py"
