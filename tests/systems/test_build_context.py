"""The image's build context is the same on every system."""

import os
import tarfile
from pathlib import Path

from labctl.runtimes.build_context import BuildContext


def test_build_context_names_files_with_slashes():
    """Under `make windows`, this also saves the context for `foreign_image.py`."""
    archive = BuildContext.collect().as_tar()
    if copy := os.environ.get("QUORUMLAB_CONTEXT_COPY"):
        Path(copy).write_bytes(archive.getvalue())
    with tarfile.open(fileobj=archive) as tar:
        names = tar.getnames()
    assert "node/image/__main__.py" in names
    assert [name for name in names if "\\" in name] == []
