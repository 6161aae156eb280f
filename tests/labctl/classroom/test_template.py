"""`ex new` writes an exercise that passes `ex lint`, and overwrites nothing."""

from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import CONFLICT, USAGE, LabError
from labctl.classroom.exercises.template import new
from labctl.classroom.lint.lint import lint


@pytest.mark.system
def test_a_new_exercise_is_valid_and_can_be_solved(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    new("my-first", Console("en"))
    assert list(lint(tmp_path / "my-first.yaml", 5)) == []
    with pytest.raises(LabError) as caught:
        new("my-first.yaml", Console("en"))
    assert caught.value.code == CONFLICT


@pytest.mark.parametrize("name", ["My-First", "../evil name", "", "1st"])
def test_invalid_exercise_name_is_refused(name: str, tmp_path: Path) -> None:
    with pytest.raises(LabError) as caught:
        new(f"{tmp_path}/{name}", Console("en"))
    assert caught.value.code == USAGE
    assert list(tmp_path.iterdir()) == []
