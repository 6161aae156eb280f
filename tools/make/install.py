"""Install the project into .venv: `python tools/make/install.py [EXTRAS]`.

`python -m venv` and pip spend much of their time compiling modules that the lab never
imports. So nothing is compiled here, and pip is installed together with the project.
"""

import ensurepip
import os
import shutil
import subprocess
import sys
import sysconfig
import venv
from pathlib import Path
from tempfile import TemporaryDirectory

IS_WINDOWS = os.name == "nt"
PYTHON = Path(".venv", "Scripts/python.exe" if IS_WINDOWS else "bin/python").absolute()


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
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


def install_with_pip(packages: list[str]) -> int:
    """Run the bundled pip in .venv, and return its exit code."""
    # As variables, these also reach the pip that installs the build tools.
    options = {"PIP_COMPILE": "0", "PIP_DISABLE_PIP_VERSION_CHECK": "1"}
    with TemporaryDirectory() as folder:
        shutil.unpack_archive(bundled_pip(), folder, "zip")
        runner = Path(folder, "pip", "__pip-runner__.py")
        command = [str(PYTHON), str(runner), "install", "--quiet", *packages]
        return subprocess.call(command, env=os.environ | options)


def main(extras: str = "") -> int:
    """Create .venv if it is missing, and install into it."""
    if not PYTHON.exists():
        venv.create(".venv", symlinks=not IS_WINDOWS)
    packages = ["--editable", f".{extras}"]
    if not PYTHON.with_stem("pip3").exists():
        packages.append(str(bundled_pip()))
    return 0 if install_with_uv(packages) else install_with_pip(packages)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
