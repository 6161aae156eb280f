"""The labs on which forecasts are carried out: a simulated one, or real servers."""

import json
import shlex
from contextlib import contextmanager

from labctl.base.errors import BUG


class Lab:
    """Runs command lines, and remembers which writes were acknowledged."""

    up_options = ""

    def __init__(self, folder):
        self.folder = folder
        self.acknowledged = set()
        self.is_edited = False
        self.write_count = 0

    def run(self, line):
        """Return a command's exit code, and all that it has printed."""
        code, out, err = self.execute(shlex.split(line))
        print(f"$ {line}  (exit {code})\n{out}{err}")  # noqa: T201  (shown with a failure)
        assert code != BUG, err
        return code, out + err

    def status(self):
        return json.loads(self.execute(["status", "--json"])[1])

    def nodes(self, **fields):
        """Return the nodes whose rows in `status` have these values."""
        return {n["id"] for n in self.status()["nodes"] if fields.items() <= n.items()}

    def describe(self):
        """Return what the lab says when it is asked."""
        return self.run("status")[1] + self.run("why")[1]

    def write(self, sid=None):
        """Return whether a write on this node, or on the leader, is acknowledged."""
        sid = sid or self.status()["leader"]
        if sid is None:
            return False
        self.write_count += 1
        name = f"w{self.write_count}"
        code, _ = self.run(f"do --node {sid} --session-timeout 40s 'create /{name}'")
        if code == 0:
            self.acknowledged.add(name)
        return code == 0

    def names_on(self, sid):
        """Return the children of the root, as a client reads them on this node."""
        _, out, _ = self.execute(["do", "--json", "--node", str(sid), "sync /", "ls /"])
        return set(json.loads(out)["answers"][-1]["children"])


class SimulatedLab(Lab):
    def __init__(self, box):
        super().__init__(box.folder)
        self.box = box
        self.last_status = None  # it holds until the next command

    def execute(self, args):
        self.last_status = None
        return self.box.run(args)[:3]

    def status(self):
        self.last_status = self.last_status or super().status()
        return self.last_status

    @contextmanager
    def trial(self):
        """Take back whatever the block does."""
        paths = [*self.folder.glob("n*/zoo.cfg"), *self.folder.glob("n*/data/myid")]
        texts = {path: path.read_text() for path in paths}
        script, acknowledged = self.box.stored_script, set(self.acknowledged)
        self.box.checkpoint(self.folder)
        yield
        self.box.rewind(script)
        self.last_status = None
        self.acknowledged = acknowledged
        for path, text in texts.items():
            path.write_text(text)
        print("(taken back)")  # noqa: T201


class RealLab(Lab):
    def __init__(self, cli):
        super().__init__(
            cli.home / "labs" / (cli.environment.get("LABCTL_LAB") or "default")
        )
        self.cli = cli
        self.up_options = f"--runtime {cli.runtime} --base-port {cli.base_port}"
        cli.environment["COLUMNS"] = "999"

    def execute(self, args):
        result = self.cli.run(*args)
        return result.returncode, result.stdout, result.stderr

    @contextmanager
    def trial(self):
        """Nothing can be taken back; only start the servers that have ended."""
        running = self.nodes(up=True)
        yield
        for sid in sorted(running - self.nodes(up=True)):
            self.run(f"start {sid}")
