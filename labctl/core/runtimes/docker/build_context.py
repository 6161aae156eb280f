"""The Docker build context: the Dockerfile, the node's source and its wheels.

A container may have no access to a package registry. The node's dependencies are pure
Python and installed beside labctl, so they are taken from there.
"""

import io
import tarfile
import zipfile
from collections.abc import Mapping
from importlib.metadata import distribution

from labctl.base.shipped import SHIPPED
from labctl.core.runtimes.source import source_files


def build_context() -> dict[str, bytes]:
    """Return the build's files by path, from a checkout or an installed package."""
    files = source_files()
    for wheel in SHIPPED.glob("wheels/*.whl"):
        files[f"wheels/{wheel.name}"] = wheel.read_bytes()
    file_name, content = build_wheel("h11")  # for the AdminServer, which injects faults
    files[f"wheels/{file_name}"] = content
    return dict(sorted(files.items()))


def pack(files: Mapping[str, bytes], owner: int = 0) -> bytes:
    """Return a tar archive of these files; a name that ends in `/` is a folder."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as tar:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            entry.mode = 0o644
            if name.endswith("/"):
                entry.type = tarfile.DIRTYPE
                entry.mode = 0o755
            entry.uid = entry.gid = owner
            tar.addfile(entry, io.BytesIO(content))
    return buffer.getvalue()


def unpack(archive: bytes) -> dict[str, bytes]:
    """Return the files in a tar archive, by name."""
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        files = {entry.name: tar.extractfile(entry) for entry in tar if entry.isfile()}
        return {name: file.read() for name, file in files.items() if file}


def build_wheel(name: str) -> tuple[str, bytes]:
    """Pack an installed pure Python distribution as a wheel: file name, content."""
    package = distribution(name)
    target = io.BytesIO()
    with zipfile.ZipFile(target, "w") as wheel:
        for path in sorted(package.files or (), key=str):
            is_included = ".." not in path.parts and path.suffix != ".pyc"
            if is_included and path.name not in ("INSTALLER", "REQUESTED"):
                # A fixed date keeps the output reproducible.
                entry = zipfile.ZipInfo(str(path), date_time=(1980, 1, 1, 0, 0, 0))
                wheel.writestr(entry, path.read_binary())
    return f"{name}-{package.version}-py3-none-any.whl", target.getvalue()
