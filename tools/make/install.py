"""Install the project into .venv: `python tools/make/install.py [EXTRAS]`.

`python -m venv` and pip spend much of their time compiling modules that the lab never
imports. So nothing is compiled here, and pip is installed together with the project.
pip is also so slow to read an index that it is quicker to let it fetch only uv.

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
from ast import literal_eval
from pathlib import Path
from tempfile import TemporaryDirectory

IS_WINDOWS = os.name == "nt"
PYTHON = Path(".venv", "Scripts/python.exe" if IS_WINDOWS else "bin/python").absolute()
OFFLINE_WHEELS = Path("wheels", "lab")
GUIDE = "docs/start/install.md"
PROGRESS_INTERVAL_S = 5
SLOW_S = 30
BEGAN_S = time.monotonic()
# As variables, these also reach the pip that installs the build tools.
PIP_VARIABLES = {"PIP_COMPILE": "0", "PIP_DISABLE_PIP_VERSION_CHECK": "1"}
# For each setting of pip: uv's variable, and what separates its values.
UV_VARIABLES = {
    "index-url": ("UV_DEFAULT_INDEX", " "),
    "extra-index-url": ("UV_EXTRA_INDEX_URL", " "),
    "find-links": ("UV_FIND_LINKS", ","),
    "constraint": ("UV_CONSTRAINT", " "),
    "trusted-host": ("UV_INSECURE_HOST", " "),
    "cert": ("SSL_CERT_FILE", " "),
    "proxy": ("ALL_PROXY", " "),
}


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


def unpack_pip(folder: str) -> list[str]:
    """Return the command of the bundled pip, which acts on .venv."""
    shutil.unpack_archive(bundled_pip(), folder, "zip")
    return [str(PYTHON), str(Path(folder, "pip", "__pip-runner__.py"))]


def fetch_uv(pip: list[str], folder: str) -> str | None:
    """Download uv into this folder; return its path, or None if that fails."""
    options = ["--quiet", "--retries=0", "--only-binary=:all:", "--target", folder]
    run([*pip, "install", *options, "uv"], PIP_VARIABLES, quiet=True)
    return shutil.which("uv", path=Path(folder, "bin"))


def pip_settings(pip: list[str]) -> dict[str, str]:
    """Return what pip's files and variables set for `pip install`."""
    command = [*pip, "config", "list"]  # if this fails, `pip install` will say why
    listing = subprocess.run(command, capture_output=True, text=True, check=False)
    return {
        name.removeprefix(section): literal_eval(value)
        for section in ("global.", "install.", ":env:.")  # the last one wins
        for name, _, value in (
            line.partition("=") for line in listing.stdout.splitlines()
        )
        if name.startswith(section)
    }


def uv_variables(settings: dict[str, str]) -> dict[str, str]:
    """Return the variables that make uv look for packages where pip would."""
    variables = {"UV_INDEX_STRATEGY": "unsafe-best-match", "UV_NO_CACHE": "1"}
    for name, (variable, separator) in UV_VARIABLES.items():
        if settings.get(name):
            variables[variable] = separator.join(settings[name].split())
    return variables


def install_with_uv(uv: str, packages: list[str], variables: dict[str, str]) -> bool:
    """Return False if uv fails."""
    command = [uv, "pip", "install", "--quiet", "--python", str(PYTHON), *packages]
    options = {"UV_HTTP_TIMEOUT": "10", "UV_HTTP_RETRIES": "0"}  # pip is more patient
    return run(command, options | variables, quiet=True) == 0


def install(packages: list[str]) -> int:
    """Install with uv, or else with pip; return the exit code."""
    own_uv = shutil.which("uv")
    if own_uv and install_with_uv(own_uv, packages, {}):
        return 0
    with TemporaryDirectory() as folder:
        pip = unpack_pip(folder)
        settings = pip_settings(pip)
        is_offline = "--no-index" in packages or "no-index" in settings
        uv = None if own_uv or is_offline else fetch_uv(pip, folder)
        if uv and install_with_uv(uv, packages, uv_variables(settings)):
            return 0
        return run([*pip, "install", "--quiet", *packages], PIP_VARIABLES)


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
