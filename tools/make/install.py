"""Install the project into .venv: `python tools/make/install.py [EXTRAS]`.

`python -m venv` and pip spend much of their time compiling modules that the lab never
imports. So nothing is compiled here, and pip is installed together with the project.

On Windows, the Python of .venv runs this, so it must load in one that is too old.
"""

from __future__ import annotations

import ensurepip
import os
import shutil
import subprocess
import sys
import sysconfig
import time
import venv
from pathlib import Path
from tempfile import TemporaryDirectory

IS_WINDOWS = os.name == "nt"
PYTHON = Path(".venv", "Scripts/python.exe" if IS_WINDOWS else "bin/python").absolute()
OFFLINE_WHEELS = Path("wheels", "lab")
GUIDE = "docs/start/install.md"
PROGRESS_INTERVAL_S = 5
SLOW_S = 30
BEGAN_S = time.monotonic()


def report(line: str) -> None:
    """Print a line at once."""
    sys.stderr.write(f"{line}\n")
    sys.stderr.flush()


def run(command: list[str], variables: dict[str, str], *, quiet: bool = False) -> int:
    """Run an installer, which is silent while it waits; return its exit code."""
    output = subprocess.DEVNULL if quiet else None
    environment = variables | os.environ
    with subprocess.Popen(command, env=environment, stderr=output) as process:
        while True:
            elapsed_s = time.monotonic() - BEGAN_S
            try:
                return process.wait(
                    PROGRESS_INTERVAL_S - elapsed_s % PROGRESS_INTERVAL_S
                )
            except subprocess.TimeoutExpired:
                report_progress(round(time.monotonic() - BEGAN_S))


def report_progress(elapsed_s: int) -> None:
    """Show that the installation goes on, and say once what to do if it is slow."""
    report(f"installing for {elapsed_s} s")
    if SLOW_S <= elapsed_s < SLOW_S + PROGRESS_INTERVAL_S:
        report(f"for a slow network, or none, see {GUIDE}; Ctrl-C stops this")


def has_usable_python() -> bool:
    """Return whether the Python of .venv runs, and is new enough."""
    check = "import sys; sys.exit(sys.version_info < (3, 11))"
    try:
        return subprocess.call([str(PYTHON), "-c", check]) == 0
    except OSError:  # it is a link to a Python that has been uninstalled
        return False


def unusable_venv_error() -> str:
    """Say how to set .venv aside, since it may hold the user's own packages."""
    name = ".venv.old"
    while Path(name).exists():
        name += ".old"
    rename = "ren" if IS_WINDOWS else "mv"
    return (
        "the Python of .venv is older than 3.11, or no longer installed."
        f" Set that folder aside, then repeat the command: {rename} .venv {name}"
    )


def bundled_pip() -> Path:
    """Return the wheel of pip that comes with this Python."""
    folders = [Path(ensurepip.__file__).with_name("_bundled")]
    if system_folder := sysconfig.get_config_var("WHEEL_PKG_DIR"):  # Debian, Fedora
        folders.append(Path(system_folder))
    return max(wheel for folder in folders for wheel in folder.glob("pip-*.whl"))


def install_with_uv(packages: list[str]) -> bool:
    """Return False if uv is missing or fails; it does not know pip's mirror."""
    uv = shutil.which("uv")
    if uv is None:
        return False
    command = [uv, "pip", "install", "--quiet", "--python", str(PYTHON), *packages]
    options = {"UV_HTTP_TIMEOUT": "10", "UV_HTTP_RETRIES": "0"}  # pip is more patient
    return run(command, options, quiet=True) == 0


def install_with_pip(packages: list[str]) -> int:
    """Run the bundled pip in .venv, and return its exit code."""
    # As variables, these also reach the pip that installs the build tools.
    options = {"PIP_COMPILE": "0", "PIP_DISABLE_PIP_VERSION_CHECK": "1"}
    with TemporaryDirectory() as folder:
        shutil.unpack_archive(bundled_pip(), folder, "zip")
        runner = Path(folder, "pip", "__pip-runner__.py")
        command = [str(PYTHON), str(runner), "install", "--quiet", *packages]
        return run(command, options)


def install(packages: list[str]) -> int:
    """Install with uv, or else with pip; return the exit code."""
    return 0 if install_with_uv(packages) else install_with_pip(packages)


def main(extras: str = "") -> int:
    """Create .venv if it is missing, and install into it."""
    if not os.path.lexists(PYTHON):
        venv.create(".venv", symlinks=not IS_WINDOWS)
    elif not has_usable_python():
        report(unusable_venv_error())
        return 1
    packages = ["--editable", f".{extras}"]
    if not PYTHON.with_stem("pip3").exists():
        packages.append(str(bundled_pip()))
    error = f"the installation failed; for a slow network, or none, see {GUIDE}"
    if OFFLINE_WHEELS.is_dir() and not extras:  # it has no development tools
        packages += ["--no-index", "--find-links", str(OFFLINE_WHEELS.absolute())]
        error = (
            f"the installation from {OFFLINE_WHEELS} failed. Download its packages for"
            f" this system and Python (see {GUIDE}), or rename it to use the network"
        )
    if code := install(packages):
        report(error)
    return code


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
