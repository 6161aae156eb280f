"""An ensemble that a user starts with a compose file of their own."""

import subprocess
from pathlib import Path

import yaml

from tests.docker import engine
from tests.docker.docker_run import docker
from tools.harness.ensemble import free_ports
from tools.harness.waiting import wait_for

NAMES = {4: "alpha", 7: "beta", 20: "gamma"}


class Project:
    """A compose project that has the name of the test's lab."""

    def __init__(self, folder: Path, cli) -> None:
        self.folder = folder
        self.cli = cli
        self.name = cli.environment["LABCTL_LAB"]
        self.file_name = "docker-compose.yml"

    def run(self, *args):
        command = [*engine.compose(), "-f", self.file_name, "-p", self.name, *args]
        process = subprocess.run(
            command,
            cwd=self.folder,
            env=self.cli.environment,
            capture_output=True,
            text=True,
            check=False,
        )
        assert process.returncode == 0, process.stderr
        return process.stdout

    def write(self, document):
        (self.folder / self.file_name).write_text(yaml.safe_dump(document))

    def up(self, document):
        self.write(document)
        self.run("up", "-d", "--no-build")

    def join(self, document, **variables):
        """Add the documented line to each service, and wait until all serve."""
        for service in document["services"].values():
            service.setdefault("environment", {})
            service["environment"] |= {"QUORUMLAB_LAB": self.name, **variables}
        self.up(document)
        self.wait_serving()

    def wait_serving(self):
        def all_serve():
            return all(node["serving"] for node in self.cli.status()["nodes"])

        wait_for(all_serve, "all servers serve", lambda: self.run("logs"))

    def container(self, service):
        labels = {"project": self.name, "service": service}
        filters = [f"-flabel=com.docker.compose.{key}={labels[key]}" for key in labels]
        return docker("ps", "-aq", *filters).strip()

    def refusal(self, *args):
        process = self.cli.run(*args)
        assert process.returncode in (2, 4, 5), process.stdout + process.stderr
        return process.stderr


def official(image):
    """Other names, ids, network and client port than ours, and no AdminServer port."""
    services = {}
    for sid, name in NAMES.items():
        hosts = NAMES | {sid: "0.0.0.0"}
        servers = " ".join(f"server.{n}={host}:2888:3888" for n, host in hosts.items())
        services[name] = {
            "image": image,
            "restart": "always",
            "networks": ["back"],
            "volumes": [f"{name}-data:/data", f"{name}-log:/datalog"],
            "environment": {
                "ZOO_MY_ID": str(sid),
                "ZOO_PORT": "2190",
                "ZOO_SERVERS": servers,
            },
        }
    services["alpha"]["ports"] = [f"127.0.0.1:{free_ports().client}:2190"]
    volumes = {f"{name}-{kind}": None for name in services for kind in ("data", "log")}
    return {"services": services, "networks": {"back": None}, "volumes": volumes}


def with_fixed_addresses(image, subnet, volumes):
    document = official(image)
    document["networks"]["back"] = {"ipam": {"config": [{"subnet": f"{subnet}.0/24"}]}}
    for sid, name in NAMES.items():
        service = document["services"][name]
        service["networks"] = {"back": {"ipv4_address": f"{subnet}.{sid}"}}
        if volumes == "anonymous":
            del service["volumes"]
    return document
