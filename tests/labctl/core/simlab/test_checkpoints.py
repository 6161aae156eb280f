"""A simulated lab keeps its checkpoints with named clients, and can be moved."""

from labctl.core.execution.sandbox import Sandbox
from labctl.core.runtimes.sim_script import read_script
from tools.harness.labs import Cli

COMMANDS = [
    ("up", "--runtime", "sim", "--seed", "1"),
    ("do", "--client", "A", "--node", "leader", "create -e /e 1", "get -w /e"),
    ("restart", "leader"),
    ("do", "--client", "B", "set /e 2"),
    ("wait", "20s"),
    ("do", "--client", "A", "get /e"),
]


def test_named_clients_go_on_from_a_checkpoint_as_if_it_had_not_been_taken(tmp_path):
    cli = Cli(tmp_path, 0)
    folder = tmp_path / "labs" / "default"
    for number, args in enumerate(COMMANDS, 1):
        output = cli.ok(*args)
        assert (folder / f"sim/{number}.snapshot").exists()
    assert "/e = 2" in output
    stored = read_script(folder)
    with Sandbox(stored.seed) as box:
        box.script = stored._replace(commands=())
        for args in COMMANDS:
            box.run(args, mute=True)
        assert [c.digest for c in box.commands] == [c.digest for c in stored.commands]


def test_lab_survives_a_renamed_home(tmp_path):
    before, after = tmp_path / "before", tmp_path / "after"
    Cli(before, 0).ok("up", "--runtime", "sim")
    Cli(before, 0).ok("do", "create /a 1")
    before.rename(after)
    cli = Cli(after, 0)
    assert cli.status()["can_commit"]
    assert str(before) not in (after / "labs/default/n1/zoo.cfg").read_text()
    result = cli.run("do", "get /a")
    assert ("/a = 1" in result.stdout, result.stderr) == (True, "")
    assert not before.exists()
