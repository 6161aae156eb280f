"""`labctl logs` of several servers is in order of time."""

from labctl.cli.reports.logs import merge_logs
from labctl.core.execution.sandbox import Sandbox


def test_lines_of_a_failover_are_in_order_of_time():
    with Sandbox() as box:
        box.run("up")
        box.run("kill 2")
        lines = box.run("logs -n 500").out.splitlines()
    times = [line.split()[3] for line in lines if line.split()[2].startswith("2026-")]
    assert times == sorted(times)
    assert {line.split()[0] for line in lines} == {"n1", "n2", "n3"}


def test_logs_and_log_say_when_they_leave_lines_out():
    with Sandbox() as box:
        box.run("up")
        lines = box.run("logs 1 -n 1000").out.splitlines()
        assert box.run(f"logs 1 -n {len(lines)}").err == ""
        cut = box.run(f"logs 1 -n {len(lines) - 1}")
        assert cut.out.splitlines() == lines[1:]
        assert "earlier lines of n1 are left out" in cut.err
        assert box.run("logs 1 -n 0").out == ""
        box.run("do 'create /a 1'")  # with its session, three transactions
        assert "left out" not in box.run("log -n 3").out
        table = box.run("log -n 2").out
        assert sum(line.lstrip().startswith("0x1") for line in table.splitlines()) == 2
        assert "Earlier transactions are left out" in table


def test_stack_trace_stays_with_its_line_among_java_lines():
    python = ["2026-01-01 00:00:01,000 a", "\tat b", "2026-01-01 00:00:03,000 d"]
    java = ["2026-01-01T00:00:02.000+0000 c"]
    merged = merge_logs({1: java, 2: python})
    assert [line[-1] for line in merged] == ["a", "b", "c", "d"]
