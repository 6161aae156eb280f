"""In a narrow terminal, `config` keeps every comment within the screen."""

import pytest
from rich.cells import cell_len

from labctl.base.console.spans import SpanStream
from labctl.core.execution.sandbox import Sandbox
from labctl.core.files.home import environment


@pytest.mark.parametrize("lang", ["en", "zh"])
@pytest.mark.parametrize("width", [40, 62, 69, 70, 80])
def test_comments_fit_and_no_setting_is_broken(lang, width):
    terminal = SpanStream()
    with Sandbox() as box:
        box.run("up")
        plain = box.run("config 1 --no-comments").out.splitlines()
        with environment(COLUMNS=str(width), TERM="xterm"):
            box.run(f"config 1 --lang {lang}", out=terminal)
    output = "".join(span.text for span in terminal.spans(0, terminal.tell()))
    lines = [line for line in output.splitlines() if line not in plain or "=" in line]
    assert max(cell_len(line) for line in lines if "# " in line) <= width
    settings = {line.partition("#")[0].strip() for line in lines}
    assert settings >= {line for line in plain if "=" in line}
