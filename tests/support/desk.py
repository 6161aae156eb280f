"""Runs command lines in this process as a terminal does: all state is on disk."""

import shlex
import shutil
from contextlib import chdir
from pathlib import Path

from labctl.base.console.streams import redirected
from labctl.core.execution.context import Caller
from labctl.core.execution.execute import run_command_line
from labctl.core.execution.sandbox import Captured, CaptureStream
from labctl.core.files.home import environment


class Desk:
    """A working folder, with LABCTL_HOME inside it and simulated labs."""

    def __init__(self, folder):
        self.folder = folder
        self.home = folder / "home"
        folder.mkdir()

    def run(self, line, stdin=""):
        out, err = CaptureStream(), CaptureStream()
        variables = {"LABCTL_RUNTIME": "sim", "LABCTL_LAB": "", "LABCTL_LANG": "en"}
        with (
            environment(LABCTL_HOME=str(self.home), COLUMNS="999", **variables),
            chdir(self.folder),
            redirected(stdin, out, err),
        ):
            outcome = run_command_line(shlex.split(line), Caller())
        return Captured(outcome.code, out.getvalue(), err.getvalue(), outcome.error)

    def ok(self, *lines):
        """Run commands that must not fail; return the last one's output."""
        output = ""
        for line in lines:
            result = self.run(line)
            assert result.error is None, f"{line}: {result.err}"
            output = result.out
        return output

    def back_up(self):
        """Return a function that puts every file back as it is now."""
        backup = shutil.copytree(self.folder, self.folder.with_name("backup"))

        def restore():
            for path in sorted(self.folder.rglob("*")):
                original = backup / path.relative_to(self.folder)
                if path.is_dir() and not original.exists():
                    shutil.rmtree(path)
                elif path.is_file() and not original.exists():
                    path.unlink()
            shutil.copytree(
                backup, self.folder, dirs_exist_ok=True, copy_function=_copy_if_changed
            )

        return restore


def _copy_if_changed(source, target):
    """Leave an equal file alone: copying a lab's key invalidates its checkpoints."""
    target = Path(target)
    if not (target.exists() and target.read_bytes() == Path(source).read_bytes()):
        shutil.copy2(source, target)
