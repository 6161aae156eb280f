"""The image's build context is the same on every system."""

import io
import os
import tarfile
from pathlib import Path

from labctl.core.runtimes.docker.build_context import build_context, pack


def test_build_context_names_files_with_slashes():
    """Under `make windows`, this also saves the context for `foreign_image.py`."""
    archive = io.BytesIO(pack(build_context()))
    if copy := os.environ.get("QUORUMLAB_CONTEXT_COPY"):
        Path(copy).write_bytes(archive.getvalue())
    with tarfile.open(fileobj=archive) as tar:
        names = tar.getnames()
    assert "node/image/__main__.py" in names
    assert [name for name in names if "\\" in name] == []
