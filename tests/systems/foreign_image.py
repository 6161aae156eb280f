"""Build an image from a context that Windows made, and elect a leader in it.

`make windows` runs this on Linux: `python -m tests.systems.foreign_image CONTEXT.tar`.
"""

import os
import sys
import tarfile
from hashlib import sha256
from pathlib import Path
from tempfile import TemporaryDirectory

from labctl.base.console.console import Console
from labctl.core.config.topology import LabSpec
from labctl.core.operations.down import down
from labctl.core.operations.up import up
from labctl.core.runtimes.docker import image
from tools.harness.labs import labs


def main(archive):
    with tarfile.open(archive) as tar:
        files = {entry.name: tar.extractfile(entry).read() for entry in tar}
    image.build_context = lambda: dict(files)
    image.source_digest = lambda: sha256(Path(archive).read_bytes()).hexdigest()[:16]
    console = Console("en", plain=True)
    with TemporaryDirectory() as home:
        os.environ["LABCTL_HOME"] = home
        for cli in labs(Path(home)):
            name = f"windows-{cli.base_port}"
            spec = LabSpec(3, 0, "docker", cli.base_port)
            try:
                _, views = up(name, spec, console, together=False, sure=True)
            finally:
                down(name, console, sure=True)
    states = [view.answer.state for view in views]
    assert states == ["FOLLOWING", "LEADING", "FOLLOWING"], states


if __name__ == "__main__":
    main(sys.argv[1])
