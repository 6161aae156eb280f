"""The virtual environment that labctl is installed in, which has kazoo and pytest."""

import shutil
import sys
from pathlib import Path

from labctl.base.i18n.quoting import join_command


def activation_command() -> str | None:
    """Return the command that activates it; None if it is active, or there is none."""
    folder = Path(sys.executable).parent
    python = shutil.which("python")
    script = folder / "activate"
    if not script.is_file() or (python and folder.samefile(Path(python).parent)):
        return None
    return join_command([script] if sys.platform == "win32" else ["source", script])
