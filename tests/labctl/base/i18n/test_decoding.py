"""Files that people edit are read the same, however they were saved."""

import io
import os
import subprocess
import sys
import zipfile

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.decoding import decode_code, decode_text
from labctl.base.usercode.source import read_source
from labctl.classroom.exercises import template
from labctl.classroom.exercises.load import load
from labctl.classroom.grader.downloads import _member_names
from labctl.classroom.lms.roster import read_roster
from labctl.core.execution.sandbox import Sandbox
from labctl.diagnosis.logs import sources

UNICODE = ("utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be")


@pytest.mark.parametrize(
    ("text", "encoding"),
    [
        *(("Name\n张伟,Zoë\n", encoding) for encoding in (*UNICODE, "gb18030")),
        ("名,姓\n伟,张\n", "gbk"),
        ('x = "锁"\n', "gbk"),
        ("Name\nJürgen Müller\n", "cp1252"),
        ("Name\nConceição Größe\n", "cp1252"),
        ("Name,ID number\nBo Wu,1002\n张伟,1003\n", "gbk"),
        ("Name,ID number\nBo Wu,1002\n陳志明,1003\n", "big5"),
        ("Name,ID number\nBo Wu,1002\nŁukasz Dvořák,1003\n", "cp1250"),
        ("Name,ID number\nBo Wu,1002\nИван Петров,1003\n", "cp1251"),
        ("氏名,学籍番号\n佐藤 太郎,1002\n田中 さくら,1003\n", "cp932"),
        pytest.param("x\n" * 200_000 + "张伟\n", "utf-8", id="late-character"),
        ("", "utf-8"),
    ],
)
def test_text_survives_its_encoding_and_line_endings(text, encoding):
    for newline in ("\n", "\r\n", "\r"):
        assert decode_text(text.replace("\n", newline).encode(encoding)) == text


@pytest.mark.parametrize("encoding", [*UNICODE, "utf-32"])
def test_exercise_is_read_in_any_form_of_unicode(tmp_path, encoding):
    path = tmp_path / "mine.yaml"
    template.new(str(path), Console("zh"))
    exercise = load(path)
    path.write_bytes(path.read_text("utf-8").replace("\n", "\r\n").encode(encoding))
    assert load(path) == exercise


@pytest.mark.parametrize(("title", "encoding"), [("继续写入", "gbk"), ("é", "cp1252")])
def test_exercise_in_a_code_page_is_refused_at_its_line(tmp_path, title, encoding):
    path = tmp_path / "mine.yaml"
    path.write_bytes(f"id: mine\r\ntitle: {title}".encode(encoding))
    with pytest.raises(LabError, match=r"mine.yaml:2: .*Save it as UTF-8"):
        load(path)


@pytest.mark.parametrize("is_pipe", [False, True])
@pytest.mark.parametrize("encoding", [*UNICODE, "gbk"])
def test_sh_runs_a_script_in_unicode_and_refuses_any_other(tmp_path, encoding, is_pipe):
    data = "create /city 北京\r\nget /city\r\n".encode(encoding)
    if is_pipe:
        reader, writer = os.pipe()
        os.write(writer, data)
        os.close(writer)
        script = os.fdopen(reader, encoding="utf-8", errors="surrogateescape")
    else:
        (tmp_path / "steps.txt").write_bytes(data)
        script = (tmp_path / "steps.txt").open(encoding="cp1252")  # as on Windows
    with Sandbox() as box, script:
        box.run("up", mute=True)
        result = box.run("sh", stdin=script)
    if encoding == "gbk":
        assert result.code == USAGE
        assert "the input contains bytes that are not UTF-8" in result.err
    else:
        assert "/city = 北京 " in result.out


@pytest.mark.parametrize("encoding", ["utf-16", "gb18030"])
def test_rosters_and_code_share_the_decoder(tmp_path, encoding):
    path = tmp_path / "saved"
    path.write_bytes("姓名\r\n张伟\r\n".encode(encoding))
    assert [student.name for student in read_roster(path).students] == ["张伟"]
    assert read_source(path).text == "姓名\n张伟\n"


@pytest.mark.parametrize(
    ("comment", "encoding"), [("获取锁", "gbk"), ("déjà verrouillé", "cp1252")]
)
def test_one_comment_in_a_long_program_is_decoded(comment, encoding):
    code = (
        "def acquire(client):\n    return client.create(path)\n" * 50 + f"# {comment}\n"
    )
    assert decode_code(code.encode(encoding)) == code


@pytest.mark.parametrize("encoding", [*UNICODE, "gbk"])
@pytest.mark.parametrize("lines_before", [0, 20, 20_000])
def test_log_is_read_wherever_its_chinese_line_is(encoding, lines_before):
    lines = ["2027-01-05 10:00:00,123 [myid:1] - INFO  - Snapshot"] * lines_before
    lines += ["java.net.BindException: 地址已在使用", "the last line"]
    log = io.BytesIO("\r\n".join(lines).encode(encoding))
    assert list(sources.split(log)) == lines


@pytest.mark.parametrize("encoding", [*UNICODE, "gbk"])
def test_no_character_of_a_log_is_cut_between_blocks(encoding):
    lines = ["BindException: 地址已在使用，无法指定被请求的地址"] * 20_000
    log = io.BytesIO("\n".join(lines).encode(encoding))
    assert set(sources.split(log)) == set(lines)


def test_damaged_bytes_in_a_log_leave_its_other_lines_whole():
    line = "java.net.BindException: 地址已在使用\n".encode()
    log = io.BytesIO(bytes(5000) + b"\n" + line[:-2] + b"\n" + line)
    assert list(sources.split(log))[-1] == line.decode().strip()


@pytest.mark.parametrize(
    ("name", "encoding"), [("张伟", "utf-8"), ("张伟", "gbk"), ("José García", "cp437")]
)
def test_zip_names_without_the_utf8_flag_are_decoded(name, encoding):
    paths = [f"{x}_701_assignsubmission_file/work.sub.gz" for x in (name, "Bo Wu")]
    members = [zipfile.ZipInfo(path.encode(encoding).decode("cp437")) for path in paths]
    assert list(_member_names(members)) == paths


def test_bundled_exercise_is_loaded_without_chardet():
    code = (
        "import sys; from labctl.classroom.exercises import library;"
        " library.find('kill-leader'); sys.exit('chardet' in sys.modules)"
    )
    assert subprocess.run([sys.executable, "-c", code], check=False).returncode == 0
