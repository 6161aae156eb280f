"""Downloads a pinned package with npm when a site is built, and keeps it."""

import shutil
import subprocess
import tempfile
from hashlib import sha256
from pathlib import Path

from labctl.base.system.atomic import write_atomically
from labctl.core.files.home import home


class DownloadFailed(Exception):
    """npm failed, or fetched another file; the message is one line."""


def archive(name: str, version: str, digest: str, *options: str) -> Path:
    """Return a package's archive; FileNotFoundError if that needs a missing npm."""
    path = home() / f"{name}-{version}.tgz"
    if not path.is_file() or sha256(path.read_bytes()).hexdigest() != digest:
        content = _download(name, version, *options)
        if sha256(content).hexdigest() != digest:
            raise DownloadFailed("wrong checksum")
        path.parent.mkdir(parents=True, exist_ok=True)
        write_atomically(path, content)
    return path


def _download(name: str, version: str, *options: str) -> bytes:
    npm = shutil.which("npm")
    if npm is None:
        raise FileNotFoundError("npm")
    command = [npm, "pack", f"{name}@{version}", "--prefer-offline", *options]
    command += ["--ignore-scripts", "--loglevel=error", "--no-update-notifier"]
    with tempfile.TemporaryDirectory() as temp_dir:
        result = subprocess.run(  # noqa: S603
            command, cwd=temp_dir, capture_output=True, encoding="utf-8", check=False
        )
        if result.returncode:
            raise DownloadFailed(result.stderr.strip().partition("\n")[0])
        return Path(temp_dir, f"{name}-{version}.tgz").read_bytes()
