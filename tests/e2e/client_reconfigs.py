"""A client changes a lab's members; the lab must count as the servers do."""

from tests.e2e.reconfiguring import SETTINGS
from tests.support.messages import says
from tools.harness.kazoos import connected
from tools.harness.waiting import wait_for


def own_files(cli, folder, *, skips_acls):
    """Write three zoo.cfg files with reconfigEnabled; return the options of `up`."""
    base = cli.base_port
    settings = {"tickTime": 500, "initLimit": 40, "syncLimit": 20, **SETTINGS}
    settings["skipACL"] = "yes" if skips_acls else "no"
    settings |= {f"server.{sid}": address(cli, sid) for sid in (1, 2, 3)}
    for sid in (1, 2, 3):
        own = {"dataDir": folder / f"d{sid}", "admin.serverPort": base + 299 + sid}
        lines = [f"{key} = {value}\n" for key, value in (settings | own).items()]
        (folder / f"z{sid}.cfg").write_text("".join(lines))
    return "up", "--config", str(folder / "z?.cfg"), "--runtime", "process"


def address(cli, sid):
    client = cli.base_port + sid - 1
    return f"127.0.0.1:{client + 100}:{client + 200};127.0.0.1:{client}"


def reconfig(cli, joining=None, leaving=None):
    """Change the members through n1; return how many voters the reply lists."""
    with connected(f"127.0.0.1:{cli.base_port}") as client:
        config, _ = client.reconfig(joining, leaving, None)
    return config.count(b":participant")


def wait_for_count(cli, have, voters):
    def status():
        return cli.ok("status")

    def has_count():
        return says(status(), "verdict.yes", have=have, voters=voters)

    wait_for(has_count, f"{have} of {voters} voters", status)


def follow_a_clients_changes(cli):
    """Remove n3, stop the quorum, and add n3 and a server that the lab lacks."""
    wait_for_count(cli, 2, reconfig(cli, leaving="3"))
    status = cli.ok("status")
    assert says(status, "members.not-one", sid=3)
    assert not says(status, "edit.unapplied")
    cli.ok("kill", "2")
    assert says(cli.run("why").stdout, "why.no-quorum", have=1, voters=2, need=2)
    assert not says(cli.ok("start", "2"), "edit.since-start")
    wait_for_count(cli, 3, reconfig(cli, joining=f"server.3={address(cli, 3)}"))
    wait_for_count(cli, 3, reconfig(cli, joining=f"server.4={address(cli, 4)}"))
    assert says(cli.ok("status"), "members.outside", nodes=(4,))
    cli.ok("remove", "3")  # and nobody else
    wait_for_count(cli, 2, 3)
