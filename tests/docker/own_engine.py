"""Disposable Docker engines for fault tests. Needs root.

Each engine runs in its own network namespace, so `labctl` sees it as remote; a bridge
connects the namespaces to this machine. An engine has a few hundred megabytes of
in-memory disk, and addresses for one extra network.
"""

import os
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Literal

from tools.harness.waiting import wait_for

_HOST_IP = "10.203.17.254"
_BRIDGE_NAME = "quorumlab-switch"
_DISK_SIZE = "600m"
# A host has its own /run, and in it the engine's socket, where engines have it.
_DOCKERD_SCRIPT = (
    'hostname "$0" && mount -t tmpfs none /run'
    ' && exec dockerd -H unix:///run/docker.sock "$@"'
)


def missing() -> str:
    """Return why a test engine cannot run here, or an empty string."""
    if os.getuid():
        return "an engine of a test's own needs root"
    absent = [name for name in ("dockerd", "ip", "nsenter") if not shutil.which(name)]
    return f"no {', '.join(absent)} in PATH" if absent else ""


def _run(*words: str) -> None:
    subprocess.run(words, check=True, capture_output=True)


@contextmanager
def machine_lock(name: str) -> Iterator[None]:
    """Hold a machine-wide lock, so that parallel test workers take turns."""
    import fcntl

    with Path(tempfile.gettempdir(), f"{name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


@contextmanager
def host_bridge() -> Iterator[None]:
    """Create a bridge that connects this machine to the test hosts.

    The bridge has its own namespace, so that no engine's firewall rules affect it.
    """
    with machine_lock(_BRIDGE_NAME):
        _run("ip", "netns", "add", _BRIDGE_NAME)
        try:
            _run(*f"ip -n {_BRIDGE_NAME} link add switch type bridge".split())
            _run(*f"ip -n {_BRIDGE_NAME} link set switch up".split())
            _connect_to_bridge(0, "qltest")
            _run(*f"ip addr add {_HOST_IP}/24 dev qltest".split())
            _run(*"ip link set qltest up".split())
            yield
        finally:  # the cable by itself: a namespace ends when the kernel has time
            subprocess.run(["ip", "link", "del", "qltest"], check=False)
            _run("ip", "netns", "del", _BRIDGE_NAME)


def _connect_to_bridge(port: int, interface: str, *namespace_args: str) -> None:
    """Connect a bridge port to a new interface with a veth pair."""
    end = f"peer name port{port} netns {_BRIDGE_NAME}"
    _run("ip", *namespace_args, *f"link add {interface} type veth {end}".split())
    _run(*f"ip -n {_BRIDGE_NAME} link set port{port} master switch up".split())


class DisposableEngine:
    """A Docker engine that tests can stop, start, disconnect and fill up."""

    def __init__(self, folder: Path, number: int = 1, usr: Path | None = None) -> None:
        """Create the engine's namespace and disk; `start` starts it.

        With the `usr` folder of a current Docker, it has the containerd image store.
        """
        self.usr = usr
        self.folder = folder
        self.host = f"10.203.17.{number}"
        self.hostname = f"host{number}"
        self.url = f"tcp://{self.host}:2375"
        self.name = f"quorumlab-test{number}"
        self.process: subprocess.Popen[bytes] | None = None
        # Sockets lie here, and the name of one has room for 104 characters.
        self.run = Path(tempfile.gettempdir(), self.name)
        shutil.rmtree(self.run, ignore_errors=True)
        self.run.mkdir()
        self.disk = folder / "disk"
        self.disk.mkdir()
        _run("mount", "-t", "tmpfs", "-o", f"size={_DISK_SIZE}", "none", str(self.disk))
        _run("ip", "netns", "add", self.name)
        _connect_to_bridge(number, "cable", "-n", self.name)
        _run(*f"ip -n {self.name} addr add {self.host}/24 dev cable".split())
        _run(*f"ip -n {self.name} link set lo up".split())
        self.set_link_state("up")

    def set_link_state(self, state: Literal["up", "down"]) -> None:
        """Set the host's network link up or down."""
        _run(*f"ip -n {self.name} link set cable {state}".split())

    def start(self) -> None:
        """Start the engine and wait until it responds."""
        options = [
            *("--data-root", str(self.disk), "--exec-root", str(self.run)),
            *("--pidfile", str(self.run / "pid"), "-H", self.url, "--tls=false"),
            *("--containerd-namespace", self.name),
            *("--containerd-plugins-namespace", f"{self.name}-plugins"),
            *("--default-address-pool", "base=10.204.16.0/23,size=24"),
        ]
        script = _DOCKERD_SCRIPT
        if self.usr:
            options += ["--feature", "containerd-snapshotter=true"]
            bind = f"mount --bind {self.usr} /usr && PATH=/usr/sbin:/usr/bin exec"
            script = script.replace("exec", bind)
        enter_host_args = (
            "nsenter",
            f"--net=/run/netns/{self.name}",
            "unshare",
            "--mount",
            "--uts",
        )
        with (self.folder / "log").open("ab") as log:
            self.process = subprocess.Popen(
                [
                    *enter_host_args,
                    "sh",
                    "-c",
                    script,
                    self.hostname,
                    *options,
                ],
                env={**os.environ, "GOGC": "800"},  # as in .ci/run
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        log_path = self.folder / "log"
        wait_for(
            self._is_responding,
            "the engine answers",
            lambda: log_path.read_text()[-3000:],
        )

    def stop(self, signal_number: signal.Signals = signal.SIGTERM) -> None:
        """Signal the Docker daemon; its containers stop now or when it restarts."""
        if self.process is not None:
            self.process.send_signal(signal_number)
            self.process.wait()
            # Its containerd ends with it; where no init reaps the zombie, the next
            # engine would take that for a running one.
            for pid in ("pid", "containerd/containerd.pid"):
                (self.run / pid).unlink(missing_ok=True)

    def load(self, image: str) -> None:
        """Copy an image from the local engine to this one."""
        load = ["docker", "-H", self.url, "load"]
        save = ["docker", "save", image]
        with subprocess.Popen(save, stdout=subprocess.PIPE) as save_process:
            subprocess.run(
                load, stdin=save_process.stdout, check=True, capture_output=True
            )
        assert save_process.returncode == 0

    def fill(self) -> Path:
        """Fill the engine's disk; return the filler file."""
        path = self.disk / "full"
        with path.open("wb", buffering=0) as file:
            try:
                while file.write(bytes(1 << 20)):
                    pass
            except OSError:
                return path
        raise AssertionError("a disk without an end")

    def end(self) -> None:
        """Remove the engine and all its resources."""
        self.stop()
        subprocess.run(["ip", "netns", "del", self.name], check=False)
        subprocess.run(["umount", "-R", str(self.disk)], check=False)
        shutil.rmtree(self.run, ignore_errors=True)

    def docker(self, *words: str) -> str:
        """Run a command of `docker` on this host; return what it prints."""
        command = ["docker", "-H", self.url, *words]
        process = subprocess.run(command, capture_output=True, text=True, check=False)
        assert process.returncode == 0, process.stderr
        return process.stdout.strip()

    def _is_responding(self) -> bool:
        command = ["docker", "-H", self.url, "version"]
        return subprocess.run(command, capture_output=True, check=False).returncode == 0
