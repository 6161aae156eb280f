"""The assignments in which the student writes a whole program, and pytest judges it."""

from pathlib import Path

from labctl.base.console.console import Console
from labctl.base.console.theme import Mark
from labctl.base.errors import CONFLICT, USAGE, LabError
from labctl.base.i18n.text import CHINESE, Text
from labctl.base.shipped import SHIPPED
from labctl.base.system.atomic import write_new
from labctl.base.system.virtual_env import activation_command

HANDOUTS = ("leader-election", "primary-backup")
_SOURCES = SHIPPED / "conf" / "assignments"
_SHEET = "README.md"


def write_handout(name: str, console: Console) -> None:
    """Write a new folder with the sheet, the starter files and the tests."""
    source, folder = _SOURCES / name, Path(name)
    files = {path.name: path for path in source.iterdir() if path.is_file()}
    chinese_sheet = files.pop("README.zh.md")
    if console.page_lang == CHINESE:
        files[_SHEET] = chinese_sheet
    if any((folder / file_name).exists() for file_name in files):
        sheet = str(folder / _SHEET)
        hint = "code.handout.exists.hint"
        raise LabError.of("code.exists", CONFLICT, hint, path=name, sheet=sheet)
    folder.mkdir(exist_ok=True)
    for file_name, path in files.items():
        write_new(folder / file_name, path.read_bytes())
    params = {
        "path": name,
        "files": tuple(sorted(files)),
        "sheet": str(folder / _SHEET),
    }
    console.result(Mark.GOOD, Text("code.handout", params))
    console.print(Text("code.handout.sheet", params))
    steps = [Text("code.handout.folder", params)]
    if activate := activation_command():
        steps.append(Text("code.handout.activate", {"activate": activate}))
    console.suggest(*steps)


def refuse_handout(path: Path) -> None:
    """Raise LabError, with the sheet's command, for such a folder or a file of it."""
    is_folder = path.is_dir()
    folder = path if is_folder else path.parent
    for name in HANDOUTS:
        source = _SOURCES / name
        is_part = is_folder or (source / path.name).exists()
        if not is_part or not _has_tests(folder, source):
            continue
        lines = (source / _SHEET).read_text(encoding="utf-8").splitlines()
        params = {
            "name": name,
            "folder": str(folder.resolve()),
            "command": next(line for line in lines if line.startswith("pytest ")),
            "activate": activation_command(),
        }
        hint = "code.handout.check.activate" if params["activate"] else ""
        raise LabError.of("code.handout.check", USAGE, hint, **params)


def _has_tests(folder: Path, source: Path) -> bool:
    """A recipe is `election.py` too, and its author may have a `test_election.py`."""
    tests = folder / next(source.glob("test_*.py")).name
    return tests.is_file() and b"zookeeper_program" in tests.read_bytes()
