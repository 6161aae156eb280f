"""In a narrow terminal, `status` leaves out its lesser columns and cuts nothing."""

import pytest

from labctl.base.console.spans import SpanStream
from labctl.core.execution.sandbox import Sandbox
from labctl.core.files.home import environment


@pytest.mark.system(in_quick=["en"])
@pytest.mark.parametrize("lang", ["en", "zh"])
def test_status_keeps_states_and_zxids_whole_at_every_width(lang):
    with Sandbox() as box:
        for line in ("up", 'do "create /a 1"', "cut 1-3"):
            box.run(line)
        for width in range(48, 81):
            terminal = SpanStream()
            with environment(COLUMNS=str(width), TERM="xterm"):
                box.run(f"status --lang {lang}", out=terminal)
            output = "".join(span.text for span in terminal.spans(0, terminal.tell()))
            row = next(line for line in output.splitlines() if line.startswith("  n1"))
            assert {"FOLLOWING", "0x100000003", "f1"} <= set(row.split()), width
        assert ":2181" in row
