"""The settings shown for authentication and topologies parse as documented."""

import re
from pathlib import Path

import pytest

from node.config.config import load_config
from node.identity import acl_rules, auth_settings, peer_logins
from node.members.quorum import HierarchicalMajority

DOCS = Path(__file__).parents[2] / "docs"
SERVERS = "".join(f"server.{n}=h{n}:2888:3888\n" for n in range(1, 10))


@pytest.mark.parametrize("suffix", [".md", ".zh.md"])
def test_config_examples_in_the_guides_load_as_described(
    suffix: str, tmp_path: Path
) -> None:
    page = "".join(
        (DOCS / f"{name}{suffix}").read_text(encoding="utf-8")
        for name in ("guides/operating", "reference/settings")
    )
    blocks = re.findall(r"^```(\w+)\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)
    (jaas,) = [text for kind, text in blocks if kind == "jaas"]
    (tmp_path / "jaas.conf").write_text(jaas)
    (tmp_path / "myid").write_text("1\n")
    lines = "".join(text for kind, text in blocks if kind == "properties")
    lines = lines.replace("/etc/zookeeper", str(tmp_path))
    path = tmp_path / "zoo.cfg"
    path.write_text(f"dataDir={tmp_path}\ninitLimit=5\nsyncLimit=2\n{lines}{SERVERS}")
    config = load_config(str(path))

    settings, peers = auth_settings(config), peer_logins(config)
    assert config.warnings == ()
    assert settings.users == {"app": "app-secret", "super": "super-secret"}
    assert settings.enforced_schemes == {"sasl"}
    assert "sasl" in acl_rules(config).schemes
    assert peers is not None
    assert peers.users[peers.user] == peers.password
    quorum = config.ensemble().quorum
    assert isinstance(quorum, HierarchicalMajority)
    assert quorum.need == 4
    assert quorum.agrees({1, 2, 4, 5})
    assert 9 not in quorum.candidates
