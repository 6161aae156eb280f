from labctl.core.files import program_log
from labctl.core.files.program_log import LogTail, LogWriter, latest_output


def test_a_reader_misses_no_line_while_old_files_are_deleted(tmp_path, monkeypatch):
    monkeypatch.setattr(program_log, "_FILE_BYTES", 100)
    (tmp_path / "programs").mkdir()
    writer, tail = LogWriter(tmp_path, "A"), LogTail(tmp_path, "A")
    lines = [f" line\r {number} 中" for number in range(50)]
    read = []
    for number, line in enumerate(lines, 1):
        writer.write("stdout", line)
        if number % 5 == 0:
            read += tail.read()
    writer.close()
    assert [line.text for line in read] == lines
    assert len(list(tmp_path.glob("programs/*"))) == 4


def test_latest_output_ends_at_the_last_start(tmp_path):
    (tmp_path / "programs").mkdir()
    writer = LogWriter(tmp_path, "A")
    for text in ("old", "new"):
        writer.write("labctl", "started")
        writer.write("stdout", text)
        writer.write("stderr", "started")
    writer.close()
    assert [line.text for line in latest_output(tmp_path, "A")] == ["started", "new"]
