"""The assignments in which the student writes a whole program, and pytest judges it."""

import re
from pathlib import Path

import yaml

from labctl.base.console.console import Console
from labctl.base.console.theme import Mark
from labctl.base.errors import CONFLICT, USAGE, LabError
from labctl.base.i18n.text import CHINESE, Text
from labctl.base.shipped import SHIPPED
from labctl.base.system.atomic import write_new
from labctl.base.system.virtual_env import activation_command

HANDOUTS = ("distributed-lock", "leader-election", "primary-backup")
_SOURCES = SHIPPED / "conf" / "assignments"
_SHEET = "README.md"


def write_handout(name: str, console: Console) -> None:
    """Write a new folder with the sheet, the starter files and the tests."""
    folder, files = Path(name), handout_files(name, console.page_lang)
    if any((folder / file_name).exists() for file_name in files):
        sheet = str(folder / _SHEET)
        hint = "code.handout.exists.hint"
        raise LabError.of("code.exists", CONFLICT, hint, path=name, sheet=sheet)
    folder.mkdir(exist_ok=True)
    for file_name, content in files.items():
        write_new(folder / file_name, content.encode())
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


def handout_files(name: str, language: str) -> dict[str, str]:
    """Return an assignment's files by name. Both languages share their code."""
    paths = filter(Path.is_file, (_SOURCES / name).iterdir())
    files = {path.name: path.read_text(encoding="utf-8") for path in paths}
    chinese_sheet = files.pop("README.zh.md")
    if language != CHINESE:
        return files
    phrases = chinese_phrases()
    english = re.compile("|".join(map(re.escape, sorted(phrases, key=len)[::-1])))
    for file_name, content in files.items():
        files[file_name] = english.sub(lambda match: phrases[match[0]], content)
    conftest = (_SOURCES / "conftest.zh.py").read_text(encoding="utf-8")
    return {**files, _SHEET: chinese_sheet, "conftest.py": conftest}


def chinese_phrases() -> dict[str, str]:
    """Return the Chinese for the comments and failures of all assignments."""
    return dict(yaml.safe_load((_SOURCES / "chinese.yaml").read_bytes()))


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
