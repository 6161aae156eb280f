"""Archives are read without extraction, and malicious archives are rejected."""

import gzip
import io
import random
import stat
import tarfile
import tracemalloc
import zipfile
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

import pytest

from labctl.base.errors import NO_MATCH, LabError
from labctl.base.i18n.text import LANGUAGES, text
from labctl.diagnosis.archives import in_memory
from labctl.diagnosis.archives import members as archives
from labctl.diagnosis.archives.members import members
from labctl.diagnosis.doctor import report
from labctl.diagnosis.logs.findings import find
from labctl.diagnosis.logs.report import read_files
from tests.labctl.diagnosis.test_folders import HEALTHY_FILES, LINE_TEMPLATE

CFG = (
    b"tickTime=2000\ninitLimit=10\nsynclimit=5\ndataDir=/var/lib/zk\nclientPort=2181\n"
    b"server.1=zk-a:2888:3888\nserver.2=zk-b:2888:3888\nserver.3=zk-c:2888:3888\n"
)
LOG = LINE_TEMPLATE.format(m=1).encode() + LINE_TEMPLATE.format(m=2).encode()
ALL_FILES: Mapping[str, bytes] = {
    "a/conf/zoo.cfg": CFG,
    **{f"a/var/lib/zk/{name}": data for name, data in HEALTHY_FILES.items()},
    "a/var/lib/zk/version-2/log.200000002": b"",
    "a/logs/zookeeper.log": LOG,
    "b/logs/zookeeper.log.1.gz": gzip.compress(LOG),
    "b/photo.png": bytes(200_000),
}
Packer = Callable[[Path, Mapping[str, bytes]], Path]


def tar(mode: str, suffix: str) -> Packer:
    def pack(folder: Path, files: Mapping[str, bytes]) -> Path:
        path = folder / f"bundle{suffix}"
        with tarfile.open(path, mode) as archive:  # type: ignore[call-overload]
            for name, data in files.items():
                info = tarfile.TarInfo(f"./{name}")
                info.size = len(data)
                archive.addfile(info, io.BytesIO(data))
        return path

    return pack


def zip_archive(folder: Path, files: Mapping[str, bytes]) -> Path:
    path = folder / "bundle.zip"
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, data in files.items():
            archive.writestr(name, data)
    return path


PACKERS: Mapping[str, Packer] = {
    "tar": tar("w", ".tar"),
    "tar.gz": tar("w:gz", ".tar.gz"),
    "tgz": tar("w:gz", ".tgz"),
    "tar.xz": tar("w:xz", ".tar.xz"),
    "zip": zip_archive,
}


@pytest.mark.parametrize("pack", PACKERS)
def test_doctor_examines_files_inside_an_archive(tmp_path: Path, pack: str) -> None:
    path = PACKERS[pack](tmp_path, ALL_FILES)
    findings = report.check_files([path], lambda _: ["192.0.2.1"])
    locations = {finding.key: finding.where for finding in findings}
    assert locations["typo"] == f"{path!s}!a/conf/zoo.cfg:3"
    assert (
        locations["data-log-empty"] == f"{path!s}!a/var/lib/zk/version-2/log.200000002"
    )
    assert "my-id-missing" not in locations  # it is in there
    assert sorted(tmp_path.iterdir()) == [path]


@pytest.mark.parametrize("pack", PACKERS)
def test_the_logs_of_an_archive_are_read(tmp_path: Path, pack: str) -> None:
    reads = read_files([str(PACKERS[pack](tmp_path, ALL_FILES))])
    assert [entry.key for entry in reads if entry.key] == ["looking"] * 4
    (result,) = [finding for finding in find(reads) if finding.key == "one-myid"]
    assert dict(result.params)["hosts"] == "zookeeper.log, zookeeper.log.1.gz"
    assert sorted(path.suffix for path in tmp_path.iterdir()) != [".log"]


def test_files_with_the_same_name_are_distinguished_by_folder(tmp_path: Path) -> None:
    files = {"zk-a/logs/zookeeper.log": LOG, "zk-b/logs/zookeeper.log": LOG}
    (finding,) = find(read_files([str(zip_archive(tmp_path, files))]))
    assert dict(finding.params)["hosts"] == (
        "zk-a/logs/zookeeper.log, zk-b/logs/zookeeper.log"
    )


def link(target: str, kind: bytes = tarfile.SYMTYPE) -> Packer:
    def pack(folder: Path, _: Mapping[str, bytes]) -> Path:
        with tarfile.open(folder / "x.tar", "w") as archive:
            info = tarfile.TarInfo("conf/zoo.cfg")
            info.type, info.linkname = kind, target
            archive.addfile(info)
        return folder / "x.tar"

    return pack


def zip_with_symlink(folder: Path, _: Mapping[str, bytes]) -> Path:
    with zipfile.ZipFile(folder / "x.zip", "w") as archive:
        info = zipfile.ZipInfo("conf/zoo.cfg")
        info.external_attr = (stat.S_IFLNK | 0o777) << 16
        archive.writestr(info, "/etc/passwd")
    return folder / "x.zip"


def with_member_name(name: str, pack: Packer) -> Packer:
    return lambda folder, _: pack(folder, {name: b"tickTime=1\n"})


def raw(name: str, data: bytes) -> Packer:
    def pack(folder: Path, _: Mapping[str, bytes]) -> Path:
        (folder / name).write_bytes(data)
        return folder / name

    return pack


def pax_bomb(folder: Path, _: Mapping[str, bytes]) -> Path:
    """Write a tar.gz file with a 300 MB pax header."""
    info = tarfile.TarInfo("x")
    info.type, info.size = tarfile.XHDTYPE, 300 << 20
    with gzip.open(folder / "x.tar.gz", "wb", compresslevel=1) as archive:
        archive.write(info.tobuf(tarfile.USTAR_FORMAT))
        for _index in range(300):
            archive.write(bytes(1 << 20))
    return folder / "x.tar.gz"


def truncated_archive(folder: Path, _: Mapping[str, bytes]) -> Path:
    noise = random.Random(1).randbytes(99_999)
    path = PACKERS["tar.gz"](folder, {"zoo.cfg": noise, "a.log": noise})
    path.write_bytes(path.read_bytes()[:50_000])
    return path


HOSTILE_ARCHIVES: Mapping[str, tuple[str, Packer]] = {
    "a tar's name leads out": (
        "outside",
        with_member_name("../../etc/zoo.cfg", PACKERS["tar"]),
    ),
    "a zip's name leads out": ("outside", with_member_name("../zoo.cfg", zip_archive)),
    "a zip's name is absolute": (
        "outside",
        with_member_name("/etc/zoo.cfg", zip_archive),
    ),
    "a zip's name has a drive": (
        "outside",
        with_member_name("C:\\zk\\zoo.cfg", zip_archive),
    ),
    "a link leads out": ("outside", link("../../etc/passwd")),
    "a link is absolute": ("outside", link("/etc/passwd")),
    "a hard link leads out": ("outside", link("../x", tarfile.LNKTYPE)),
    "a zip's link leads out": ("outside", zip_with_symlink),
    "a header without end": ("headers", pax_bomb),
    "no tar": ("as-is", raw("x.tar", b"nothing of the kind" * 99)),
    "no zip": ("as-is", raw("x.zip", b"PK\x03\x04" + b"x" * 99)),
    "a cut tar.gz": ("as-is", truncated_archive),
}


@pytest.mark.parametrize("name", HOSTILE_ARCHIVES)
def test_a_hostile_archive_is_refused_with_one_line(tmp_path: Path, name: str) -> None:
    reason, pack = HOSTILE_ARCHIVES[name]
    assert_rejected(pack(tmp_path, {}), reason)


def assert_rejected(path: Path, why: str) -> None:
    def run_doctor() -> None:
        report.check_files([path], lambda _: [])

    for read_archive in (run_doctor, lambda: read_files([str(path)])):
        with pytest.raises(LabError) as raised:
            read_archive()
        assert raised.value.code == NO_MATCH
        assert raised.value.message.key == "archive.refused"
        cause = raised.value.message.params["why"]
        assert getattr(cause, "key", "") in (why, f"archive.{why}")
        for lang in LANGUAGES:
            assert text(raised.value.message, lang).count("\n") == 0


@pytest.mark.parametrize("pack", ["tar.gz", "zip"])
def test_archive_with_too_many_members_is_rejected(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, pack: str
) -> None:
    monkeypatch.setattr(archives, "MEMBERS_MAX", 50)
    path = PACKERS[pack](tmp_path, {f"logs/{n}.log": b"" for n in range(51)})
    assert_rejected(path, "members")


def test_oversized_zip_directory_is_rejected_before_parsing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = zip_archive(tmp_path, {f"{n}.log": b"" for n in range(300)})
    monkeypatch.setattr(archives, "_HEADER_BYTES_MAX", 1000)

    def fail_if_called(*_: object) -> None:
        pytest.fail("the list was read")

    monkeypatch.setattr(zipfile, "ZipFile", fail_if_called)
    assert_rejected(path, "members")


@pytest.mark.parametrize("pack", ["tar.gz", "zip"])
def test_decompression_bomb_is_rejected(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, pack: str
) -> None:
    monkeypatch.setattr(archives, "UNPACKED_BYTES_MAX", 1 << 20)
    assert_rejected(PACKERS[pack](tmp_path, {"a.log": bytes(8 << 20)}), "unfolds")


def test_memory_held_for_archive_members_is_limited(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(in_memory, "CACHE_BYTES_MAX", 5000)
    path = zip_archive(tmp_path, {f"{n}.cfg": b"#" * 1000 for n in range(9)})
    with pytest.raises(LabError) as raised:
        report.check_files([path], lambda _: [])
    assert raised.value.message.key == "archive.refused"


def test_escape_sequences_in_member_names_are_neutralized(tmp_path: Path) -> None:
    path = PACKERS["tar"](tmp_path, {"\x1b[2J/zoo.cfg": CFG})
    findings = report.check_files([path], lambda _: ["192.0.2.1"])
    assert findings
    assert all(finding.where.isprintable() for finding in findings)


def test_link_inside_an_archive_is_skipped(tmp_path: Path) -> None:
    assert list(files_of(link("zoo.cfg.real")(tmp_path, {}))) == []


def files_of(path: Path) -> Iterator[str]:
    return (str(member.path) for member in members(path))


@pytest.mark.parametrize("folder", [True, False])
def test_input_without_logs_is_reported(tmp_path: Path, folder: bool) -> None:
    path = tmp_path if folder else zip_archive(tmp_path, {"zoo.cfg": CFG})
    with pytest.raises(LabError) as raised:
        read_files([str(path)])
    assert raised.value.message.key == "read.no-logs"


@pytest.mark.parametrize("pack", ["tar", "zip"])
def test_truncated_compressed_log_in_an_archive_is_refused(
    tmp_path: Path, pack: str
) -> None:
    path = PACKERS[pack](tmp_path, {"zookeeper.log.1.gz": gzip.compress(LOG)[:-20]})
    with pytest.raises(LabError) as raised:
        read_files([str(path)])
    assert raised.value.message.key == "archive.refused"


each_zip_method = pytest.mark.parametrize(
    "method", [zipfile.ZIP_DEFLATED, zipfile.ZIP_STORED], ids=["deflate", "stored"]
)


@each_zip_method
def test_zip_member_is_unpacked_only_as_far_as_it_is_read(method, tmp_path):
    size = 24 << 20
    path = tmp_path / "bundle.zip"
    with zipfile.ZipFile(path, "w", method) as archive:
        archive.writestr("zoo.cfg", bytes(size))
    tracemalloc.start()
    try:
        assert [file.read(10) for _, file in members(path)] == [bytes(10)]
        _, peak_bytes = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak_bytes < size / 2


@each_zip_method
def test_zip_is_read_whole(method, tmp_path):
    path = tmp_path / "bundle.zip"
    with zipfile.ZipFile(path, "w", method) as archive:
        for name, data in ALL_FILES.items():
            archive.writestr(name, data)
    assert {str(name): file.read() for name, file in members(path)} == ALL_FILES


@each_zip_method
@pytest.mark.parametrize("field", ["CRC", "file_size", "compress_size"])
def test_zip_member_that_contradicts_the_directory_is_refused(method, field, tmp_path):
    path = tmp_path / "bundle.zip"
    with zipfile.ZipFile(path, "w", method) as archive:
        archive.writestr("zookeeper.log", LOG)
        setattr(archive.getinfo("zookeeper.log"), field, 3)
    with pytest.raises(LabError), archives.archive_errors(path):
        _ = [file.read() for _, file in members(path)]


@pytest.mark.parametrize("method", [zipfile.ZIP_BZIP2, zipfile.ZIP_LZMA])
def test_zip_that_cannot_be_read_up_to_a_limit_is_refused(method, tmp_path):
    path = tmp_path / "bundle.zip"
    with zipfile.ZipFile(path, "w", method) as archive:
        archive.writestr("zookeeper.log", LOG)
    with pytest.raises(LabError, match="zookeeper.log is compressed in an unusual way"):
        next(members(path))
