"""Data stored by a release is fully readable by the current code."""

import gzip
import json
from hashlib import sha256
from pathlib import Path
from typing import Any

import pytest

from labctl.core.config.topology import FORMAT_VERSION, load, to_json
from node.shell.files import Files
from node.storage.recovery import recover
from node.tree.znodes import Tree
from node.wire.client import STAT
from tests.released.entries import HERE, unpack_lab
from tests.released.trees import RELEASED_COMMITS
from tests.support.messages import says
from tools.harness.labs import Cli


@pytest.fixture(scope="module", params=RELEASED_COMMITS)
def entry(request: pytest.FixtureRequest) -> str:
    return str(request.param)


@pytest.fixture(scope="module")
def cli(entry: str, tmp_path_factory: pytest.TempPathFactory) -> Cli:
    """A `Cli` for the home directory that the release left."""
    return Cli(unpack_lab(entry, tmp_path_factory.mktemp(entry) / "home"), 0)


def test_stored_znodes_match_what_the_release_reported(cli: Cli, entry: str) -> None:
    expected = json.loads((HERE / entry / "znodes.json").read_text(encoding="utf-8"))
    folders = sorted(cli.home.glob("labs/default/n*/data/version-2"))
    assert len(folders) == 4
    recoveries = [recover(disk := Files(folder), disk) for folder in folders]
    newest_recovery = max(recoveries, key=lambda item: item.last_zxid)
    assert newest_recovery.snapshot_zxid > 0
    assert newest_recovery.replayed > 0, "its snapshot is not all that is read"
    assert not newest_recovery.tree.digest.mismatches
    stored_znodes = {
        path: _znode_row(newest_recovery.tree, path)
        for path in newest_recovery.tree.nodes
        if path
    }
    for znodes in (stored_znodes, expected):  # the first release did not count it
        del znodes["/zookeeper/quota/limited/zookeeper_stats"]
    assert stored_znodes == expected
    has_ttl_node = "/short-lived" in newest_recovery.tree.cleanable_paths
    assert has_ttl_node == (entry != "3c1348b")  # the first release had none


def _znode_row(tree: Tree, path: str) -> list[Any]:
    """Return a znode as `tests.released.znodes.shown` writes it."""
    node = tree.nodes[path]
    acl_entries = tree.acls.entries(node.acl)
    entries = sorted([item.perms, item.id.scheme, item.id.id] for item in acl_entries)
    digest = sha256(node.data or b"").hexdigest()[:16]
    return [digest, list(STAT.unpack(node.packed_stat())), entries]


def test_stored_lab_is_listed_with_its_fault(cli: Cli) -> None:
    (lab,) = json.loads(cli.ok("ls", "-o", "json"))["labs"]
    assert len(lab["nodes"]) == 4
    (fault,) = json.loads(cli.ok("fault", "ls", "-o", "json"))["faults"]
    assert (fault["kind"], fault["links"]) == ("delay", ["3>1"])


def test_stored_recordings_keep_every_event(cli: Cli) -> None:
    listing = json.loads(cli.ok("runs", "-o", "json"))
    assert listing["unread"] == []
    ended_run, current_run = listing["runs"]
    lines = gzip.decompress(Path(ended_run["file"]).read_bytes()).splitlines()
    assert ended_run["events"] == len(lines) > 50
    own = [*cli.home.glob("labs/default/n*/events.jsonl")]
    own.append(cli.home / "labs" / "default" / "lab.jsonl")
    assert current_run["events"] >= sum(
        len(line.read_bytes().splitlines()) for line in own
    )
    story = cli.ok("replay", ended_run["id"], "--speed", "0")
    assert "✕ SIGKILL" in story
    assert says(story, "LeaderEstablished", epoch=2)


def test_stored_submission_keeps_its_score(cli: Cli) -> None:
    files = sorted((cli.home / "submissions").glob("*.sub.gz"))
    for file in files:  # the first release had no exercises
        (submission,) = json.loads(cli.ok("grade", str(file), "-f", "json"))[
            "submissions"
        ]
        assert (submission["student"], submission["percent"]) == ("安娜 Ana", 100)
    assert files or not (cli.home / "submissions").exists()


def test_released_solutions_still_earn_full_marks(tmp_path: Path) -> None:
    """Release eb8646a solved every exercise but broken-ensemble in its simulator."""
    folder = HERE / "eb8646a" / "solutions"
    report = json.loads(Cli(tmp_path, 0).ok("grade", str(folder), "-f", "json"))
    assert [submission["percent"] for submission in report["submissions"]] == [100] * 20


def test_changed_lab_json_fields_require_a_higher_format_number(tmp_path: Path) -> None:
    """To change `lab.json`, raise FORMAT_VERSION and store the old format's data."""
    folder = unpack_lab(RELEASED_COMMITS[-1], tmp_path / "home") / "labs" / "default"
    released_json = json.loads((folder / "lab.json").read_text(encoding="utf-8"))
    topology = load(folder)
    assert topology is not None
    current_json = json.loads(to_json(topology))
    old_keys = (released_json.keys(), released_json["nodes"][0].keys())
    assert (
        released_json["v"] < FORMAT_VERSION
        or (current_json.keys(), current_json["nodes"][0].keys()) == old_keys
    )
