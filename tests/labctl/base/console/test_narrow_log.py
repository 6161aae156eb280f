"""In a narrow terminal, `log` keeps each transaction on one line."""

from labctl.base.console.spans import SpanStream
from labctl.core.execution.sandbox import Sandbox
from labctl.core.files.home import environment


def test_log_of_three_servers_is_one_table_from_62_columns_on():
    with Sandbox() as box:
        box.run("up", mute=True)
        box.run('do "create /plan 1" "create /a-long-name-for-a-znode 1"', mute=True)
        for width in range(62, 81):
            terminal = SpanStream()
            with environment(COLUMNS=str(width), TERM="xterm"):
                box.run("log", out=terminal)
            output = "".join(span.text for span in terminal.spans(0, terminal.tell()))
            rows = [line for line in output.splitlines() if line.startswith("  0x")]
            assert [row.count("committed") for row in rows] == [3] * 4, width
            assert max(map(len, rows)) <= width
            assert rows[0].split()[1] == "create-session"
            assert rows[1].split()[1:3] == ["create", "/plan"]
