"""Transaction logs come from a container without their padding, if it can run tar."""

import struct
from typing import Any
from unittest.mock import Mock

import pytest

from labctl.core.runtimes.docker import control
from labctl.core.runtimes.docker.build_context import pack

LOG = b"ZKLG" + bytes(12) + struct.pack(">qi", 1, 3) + b"txnB"


@pytest.mark.parametrize(
    ("status", "limits", "tar_exit_code", "requests"),
    [
        ("running", {}, 0, ["exec_run"]),
        ("running", {}, 1, ["exec_run", "get_archive"]),  # BusyBox's tar
        ("running", {"CpuQuota": 1000}, 0, ["get_archive"]),
        ("paused", {}, 0, ["get_archive"]),
        ("exited", {}, 0, ["get_archive"]),
    ],
)
def test_engine_copies_the_folder_only_if_tar_cannot(
    status: str, limits: dict[str, int], tar_exit_code: int, requests: list[str]
) -> None:
    archive = pack({"log.1": LOG + bytes(100)})
    container: Any = Mock(status=status, attrs={"HostConfig": limits})
    container.client = Mock(name="client", info=lambda: {"MemTotal": 1 << 30})
    container.exec_run.return_value = (tar_exit_code, b"" if tar_exit_code else archive)
    container.get_archive.return_value = ([archive], {})
    logs = control.txn_logs(container, "/data/version-2")
    assert [log.read(len(LOG)) for log in logs] == [LOG]
    assert [name for name, _, _ in container.method_calls] == requests
