"""A declaration is honored or refused, and never ignored."""

from enum import Enum
from pathlib import Path
from typing import Annotated, Literal

import pytest
import typer

from labctl.base.errors import LabError
from labctl.core.execution.typer_adapter import param_of


@pytest.mark.parametrize(
    ("annotation", "default"),
    [
        (Enum("Color", "red") | None, None),
        (int | str, 0),
        (tuple[int, str] | None, None),
        (tuple[str, ...], ()),
        (list[bool] | None, None),
        (Literal[1, 2], 1),
        (Annotated[Path | None, typer.Option(exists=True)], None),
        (Annotated[str, typer.Option(callback=print)], ""),
        (Annotated[str, typer.Argument(help="in one language")], ""),
        (Annotated[int, typer.Option(count=True)], 0),
        (Annotated[str, typer.Option(min=1)], ""),
        (Annotated[bool, typer.Option(envvar="X")], False),
        (Annotated[str, typer.Option(envvar=["X", "Y"])], ""),
        (int, typer.Option(3)),
    ],
)
def test_unsupported_declaration_is_refused(annotation, default):
    with pytest.raises(TypeError, match="parameter value: "):
        param_of("value", annotation, default)


def test_a_maximum_needs_no_minimum():
    param = param_of("value", Annotated[int, typer.Option(max=5)], 0)
    assert [param.convert(text) for text in ("-7", "5")] == [-7, 5]
    with pytest.raises(LabError, match="--value takes a number of at most 5, not 6"):
        param.convert("6")
