"""The assignments in which the student writes a whole program, and pytest judges it."""

from pathlib import Path

from labctl.base.console.console import Console
from labctl.base.console.theme import Mark
from labctl.base.errors import CONFLICT, LabError
from labctl.base.i18n.text import CHINESE, Text
from labctl.base.shipped import SHIPPED
from labctl.base.system.atomic import write_new

HANDOUTS = ("leader-election", "primary-backup")
_SHEET = "README.md"


def write_handout(name: str, console: Console) -> None:
    """Write a new folder with the sheet, the starter files and the tests."""
    source, folder = SHIPPED / "conf" / "assignments" / name, Path(name)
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
