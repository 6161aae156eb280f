"""A power cut during a reconfig leaves either the old or the new members."""

from pathlib import Path

import pytest

from node.config.config import load_config
from node.members.quorum import read_ensemble
from node.settings import membership
from node.shell.config_files import ConfigFiles
from tests.node.durability.system_calls import CallReplayer, Image, record_calls

CFG = """dataDir={data}
clientPort=2181
initLimit=10
syncLimit=5
reconfigEnabled=true
server.1=a:2888:3888
server.2=b:2888:3888
"""
THIRD_SERVER = "server.3=c:2888:3888:participant;0.0.0.0:2181\nversion=100000005"


def versions(folder: Path, image: Image) -> tuple[int, int]:
    """Return the committed and last seen config versions that a server loads."""
    for path in folder.iterdir():
        path.unlink()
    for name, data in image.items():
        (folder / name).write_bytes(data)
    members = membership(load_config(str(folder / "zoo.cfg")))
    return members.committed.version, members.last_seen.version


@pytest.mark.system(in_quick=["linux"])
@pytest.mark.parametrize("system", ["linux", "darwin", "win32"])
def test_power_cut_during_reconfig_leaves_the_old_or_new_members(
    tmp_path: Path, system: str
) -> None:
    path = tmp_path / "zoo.cfg"
    path.write_text(CFG.format(data=tmp_path))
    (tmp_path / "myid").write_text("1\n")
    config = load_config(str(path))
    two_server_config = membership(config).committed.with_version(0x100000000)
    three_server_config = read_ensemble(
        f"{two_server_config.config.rpartition(chr(10))[0]}\n{THIRD_SERVER}"
    )
    state = (0, 0)
    with record_calls(tmp_path, system) as recorder:
        files = ConfigFiles(config)
        for now, next_config in (
            (two_server_config, two_server_config),
            (two_server_config, three_server_config),
            (three_server_config, three_server_config),
        ):
            next_state = now.version, next_config.version
            recorder.promise({state, next_state})
            files.save(now, next_config)
            recorder.promise({state := next_state})
    replayer, allowed, checked_count = CallReplayer(recorder), {(0, 0)}, 0
    for call in recorder.calls:
        replayer.do(call)
        allowed = call.promise or allowed
        for image in replayer.possible_images():
            assert versions(tmp_path, image) in allowed, sorted(image)
            checked_count += 1
    assert checked_count > 40
