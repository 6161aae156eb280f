"""Formats, files, durations, help and pasted input work alike on all commands."""

import json
from contextlib import chdir

import pytest
from rich.cells import cell_len

from labctl.base.console.spans import SpanStream
from labctl.base.errors import USAGE
from labctl.core.execution.context import Caller
from labctl.core.execution.declaration import all_commands
from labctl.core.execution.execute import run_command_line
from labctl.core.execution.parser import Invocation, parse
from labctl.core.execution.pasted import repair
from labctl.core.execution.sandbox import CaptureStream, Sandbox
from labctl.core.execution.simulated import _NonBlockingClock
from node import VERSION
from tests.support.next_lines import NEXT_BLOCK


@pytest.fixture(scope="module")
def sandbox():
    with Sandbox() as sandbox:
        sandbox.run("up")
        sandbox.run("kill ２")
        yield sandbox


@pytest.mark.parametrize(
    "line",
    [
        "version",
        "config 1",
        "logs --tail 1",
        "wait --timeout 30s",
        "ex ls",
        "help kill",
        "export --format csv",
    ],
)
def test_json_output_includes_the_text_of_the_command(sandbox, line):
    printed = sandbox.run(line).out
    if line.startswith("wait"):  # a program is not told what to do on its lab
        printed = NEXT_BLOCK.sub("", printed)
    printed_words = printed.split()
    assert printed_words
    assert (
        " ".join(json.loads(sandbox.run(f"{line} --json").out)["output"]).split()
        == printed_words
    )


def test_json_of_a_mutating_command_includes_the_new_status(sandbox):
    document = json.loads(sandbox.run("start 2 --format json").out)
    sandbox.run("undo")
    assert [node["up"] for node in document["status"]["nodes"]] == [True] * 3


def test_status_shows_only_the_named_nodes(sandbox):
    (node,) = json.loads(sandbox.run("status leader --json").out)["nodes"]
    assert node["id"] == 3


def test_status_watch_shows_nodes_and_latest_events(sandbox):
    table, events = sandbox.run("status --watch").out.split("Latest events")
    assert "DOWN" in table
    assert "leads epoch 2" in events


def test_export_infers_format_from_extension_and_hints_at_the_format_flag(
    sandbox, tmp_path
):
    with chdir(tmp_path):
        sandbox.run("export --out x.svg --from 0s --to 2s")
        assert "--format chooses" in sandbox.run("export -o svg").err
    assert "<svg" in (tmp_path / "x.svg").read_text("utf-8")
    assert "<svg" not in (tmp_path / "svg").read_text("utf-8")


@pytest.mark.parametrize(("lang", "hint"), [("en", "plain text"), ("zh", "纯文本")])
def test_export_to_an_unsupported_format_writes_text_and_says_so(
    sandbox, tmp_path, lang, hint
):
    with chdir(tmp_path):
        picture = sandbox.run(f"export -o c.PNG --lang {lang}")
        assert not sandbox.run(f"export -o c.txt --lang {lang}").err
    assert picture.code == 0
    assert hint in picture.err
    assert "svg" in picture.err
    assert (tmp_path / "c.PNG").read_bytes() == (tmp_path / "c.txt").read_bytes()


def test_grade_names_its_formats_for_a_spreadsheet_file(sandbox, tmp_path):
    with chdir(tmp_path):
        assert "csv" in sandbox.run("grade . -o marks.xlsx").err


@pytest.mark.parametrize("lang", ["en", "zh"])
@pytest.mark.parametrize(
    ("word", "suggestion"),
    [("quorum", "labctl explain quorum"), ("brake", "break"), ("kil", "kill")],
)
def test_help_suggests_a_term_a_topic_or_a_command(sandbox, word, suggestion, lang):
    result = sandbox.run(f"help {word} --lang {lang}")
    assert result.code == USAGE
    assert suggestion in result.err


def test_earlier_names_of_topics_and_of_detail_still_work(sandbox):
    for old in ("life", "break", "see", "time", "data"):
        page = sandbox.run(f"help {old}").out
        topic = page.split(":")[0].strip()
        assert (topic != old, sandbox.run(f"help {topic}").out) == (True, page)
    outputs = []
    for option in ("--level protocol", "--detail protocol", "--detail brief"):
        with Sandbox() as fresh:
            outputs.append(fresh.run(f"up {option}").out.count("NEWLEADER"))
    assert outputs[0] == outputs[1] > outputs[2]


def test_help_shows_a_command_or_a_topic(sandbox):
    assert sandbox.run("help ex start").out == sandbox.run("ex start --help").out
    assert " kill " in sandbox.run("help break").out
    assert " status " not in sandbox.run("help break").out


def test_why_repeats_its_conclusion_at_the_bottom_of_a_small_terminal(
    sandbox, monkeypatch
):
    monkeypatch.setenv("COLUMNS", "80")
    monkeypatch.setenv("LINES", "8")
    output = CaptureStream()
    output.isatty = lambda: True
    sandbox.run("why 3", out=output)
    lines = output.getvalue().splitlines()
    assert lines[0] in lines[-3:]


@pytest.mark.parametrize(
    ("pasted", "args"),
    [
        ("$ labctl kill 2", ["kill", "2"]),
        ("kill\u3000２", ["kill", "２"]),
        ("do “create /a 1” ‘get /a’", ["do", "create /a 1", "get /a"]),
        ("do set /a 你好\u3000世界", ["do", "set", "/a", "你好\u3000世界"]),
        ("kill “leader”", ["kill", "leader"]),
        ("up --runtime “sim”", ["up", "--runtime", "sim"]),
        ("ex start x --student “A B”", ["ex", "start", "x", "--student", "A B"]),
        ("do\xa0“get\xa0/a”", ["do", "get /a"]),
        ("status —json", ["status", "--json"]),
        ("–lang zh ex ls –lab=a", ["--lang", "zh", "ex", "ls", "--lab=a"]),
        ("do “get /a” ——json", ["do", "get /a", "--json"]),
        ("status —rolling", ["status", "—rolling"]),
        ("export -o —json", ["export", "-o", "—json"]),
        ("explain -- —json", ["explain", "--", "—json"]),
        ("do set /a —json", ["do", "set", "/a", "—json"]),
    ],
)
def test_pasted_command_line_is_normalized_before_parsing(pasted, args):
    assert repair(pasted.split(" ")) == args


@pytest.mark.parametrize(
    "value", ["“hi”", "‘hi’", "“hi there”", "Anne\xa0Lee", "a\u3000b", "\xa0", "—json"]
)
@pytest.mark.parametrize(
    "line", ["do create /a {}", "ex start x --student {}", "ex start x --student={}"]
)
def test_paste_repair_leaves_values_as_given(line, value):
    args = [word.format(value) for word in line.split()]
    assert repair(args) == args


def test_a_short_option_with_an_attached_value_is_found_in_free_text(sandbox):
    assert (
        sandbox.run("explain zxid -ojson").out == sandbox.run("explain zxid --json").out
    )
    assert parse(["explain", "-oops"]).values["term"] == ["-oops"]


@pytest.mark.parametrize("before", ["", "--lang en", "--lang=zh --plain"])
def test_version_may_follow_shared_options(before, capsys):
    assert run_command_line([*before.split(), "--version"], Caller()).code == 0
    assert capsys.readouterr().out == f"labctl {VERSION}\n"


def test_version_is_not_an_option_of_a_command(sandbox):
    assert sandbox.run("status --version").code == 2


def test_every_command_accepts_the_json_option():
    for command in all_commands().values():
        assert "--json" in Invocation([], command).flags, command.name


@pytest.mark.parametrize(
    "line", ["sh", "play", "ex present kill-leader", "site --serve", "watch --columns"]
)
def test_interactive_command_refuses_json_in_one_line(sandbox, line):
    result = sandbox.run(f"{line} --json")
    assert (result.code, result.out) == (2, "")
    assert result.error.message.key.startswith("json.")


def test_sessions_command_marks_only_the_cut_off_session_as_isolated(sandbox):
    for name in ("a", "b"):
        sandbox.run(f"do --async --hold 60s 'create -e /{name} 1'")
    sandbox.run("cut owner:/a")
    rows = json.loads(sandbox.run("sessions --json").out)["sessions"]
    text = sandbox.run("sessions").out
    sandbox.run("undo 3")
    assert {row["ephemerals"][0]: row["isolated"] for row in rows} == {
        "/a": True,
        "/b": False,
    }
    assert text.count("(client cut off)") == 1


def small_screen_lines(sandbox, monkeypatch, line):
    """Return the lines that an 80x24 terminal shows after a command."""
    monkeypatch.setenv("COLUMNS", "80")
    monkeypatch.setenv("LINES", "24")
    output = SpanStream()
    sandbox.run(line, out=output)
    lines = output.getvalue().splitlines()
    assert max(map(cell_len, lines)) <= 80
    return lines[-23:]


@pytest.mark.parametrize(
    ("lang", "quorum"), [("en", "quorum: no"), ("zh", "未达法定人数")]
)
def test_kill_output_ends_with_the_quorum_status_in_a_small_terminal(
    sandbox, monkeypatch, lang, quorum
):
    lines = small_screen_lines(sandbox, monkeypatch, f"kill leader -v --lang {lang}")
    sandbox.run("undo")
    assert quorum in lines[-5]  # above one remark, a blank line and two commands


def test_status_table_aligns_with_chinese_text(sandbox, monkeypatch):
    lines = small_screen_lines(sandbox, monkeypatch, "status --lang zh")
    header, *rows = lines[2:6]
    column = cell_len(header[: header.index("zxid")])
    assert [cell_len(row[: row.index("0x")]) for row in rows if "0x" in row] == [
        column
    ] * 2


def test_watch_prints_one_json_document_for_each_event(sandbox, monkeypatch):
    commands = ["start 2"]

    def next_poll(_clock, _seconds):  # as if from another terminal
        if not commands:
            raise KeyboardInterrupt
        sandbox.run(commands.pop())

    monkeypatch.setattr(_NonBlockingClock, "sleep", next_poll)
    events = [json.loads(line) for line in sandbox.run("watch --json").out.splitlines()]
    sandbox.run("undo")
    assert (2, "NodeStarted") in [(event["node"], event["kind"]) for event in events]


def test_site_accepts_its_folder_as_the_out_option(sandbox, tmp_path, monkeypatch):
    monkeypatch.setattr("labctl.site.build.bundle_and_contents", lambda *_: (b"", None))
    monkeypatch.setattr("labctl.site.build.site_files", lambda *_: {"index.html": b"x"})
    folder = tmp_path / "public"
    assert sandbox.run(["site", "other", "--out", str(folder)]).code == USAGE
    assert sandbox.run(["site", "--out", str(folder)]).code == 0
    assert (folder / "index.html").read_bytes() == b"x"


@pytest.mark.parametrize("command", ["kill", "crash"])
def test_node_fault_on_a_client_suggests_a_command_that_crashes_the_client(command):
    with Sandbox() as box:
        box.run("up")
        box.run("do --client A 'create -e /a'")
        refused = box.run(f"{command} client:A")
        assert refused.code == USAGE
        assert box.run(refused.err.partition("labctl ")[2].strip()).code == 0
        box.run("wait 15s")
        assert json.loads(box.run("sessions --json").out)["sessions"] == []


@pytest.mark.parametrize("name", ["partition", "do", "ex start", "swap", "code check"])
def test_a_missing_argument_gets_an_example(sandbox, name):
    assert all_commands()[name].example in sandbox.run(name).err


def test_a_path_without_its_slash_is_not_called_missing(sandbox):
    assert sandbox.run("do create a hello").error.message.key == "data.bad-path"
    assert sandbox.run("do ls 'get /'").code == 0
