"""An ensemble that a user starts with `docker run`, and what the engine says of it."""

import json
import random
import subprocess

from tools.harness.waiting import wait_for

SIDS = (1, 2, 3)


def docker(*args):
    return subprocess.check_output(["docker", *args], text=True)


def subnet_of(name):
    """Return the first three numbers of the addresses on a test's network."""
    return f"10.213.{random.Random(name).randrange(256)}"


def configuration(container):
    """Return what a user has asked for, without what the engine chooses at a start."""
    (attributes,) = json.loads(docker("inspect", container))
    requests = ("IPAMConfig", "Aliases", "Links", "DriverOpts")
    networks = {
        name: {key: settings[key] or None for key in requests}
        for name, settings in attributes["NetworkSettings"]["Networks"].items()
    }
    for settings in networks.values():
        settings["Aliases"] = set(settings["Aliases"] or ())
    host = {key: value for key, value in attributes["HostConfig"].items() if value}
    mounts = {mount["Destination"]: mount for mount in attributes["Mounts"]}
    return {**attributes["Config"], **host, "mounts": mounts, "networks": networks}


class Ensemble:
    """Three containers that know each other by aliases, on a network of their own."""

    def __init__(self, cli, image):
        self.cli = cli
        self.image = image
        self.name = cli.environment["LABCTL_LAB"]
        self.names = [f"{self.name}-{sid}" for sid in SIDS]
        self.subnet = subnet_of(self.name)
        docker("network", "create", "--subnet", f"{self.subnet}.0/24", self.name)

    def run(self, sid, *options, is_fixed=True):
        servers = " ".join(f"server.{n}=zk{n}:2888:3888;2181" for n in SIDS)
        address = ["--ip", f"{self.subnet}.1{sid}"] if is_fixed else []
        docker(
            *("run", "-d", "--name", f"{self.name}-{sid}", "--network", self.name),
            *(*address, "--network-alias", f"zk{sid}"),
            *("-e", f"ZOO_MY_ID={sid}", "-e", f"ZOO_SERVERS={servers}"),
            *("-e", f"QUORUMLAB_LAB={self.name}", *options, self.image),
        )

    def wait_serving(self, sids=SIDS):
        def serving():
            return [n["id"] for n in self.cli.status()["nodes"] if n["serving"]]

        wait_for(lambda: serving() == list(sids), f"{sids} serve", serving)

    def endpoint(self, sid):
        (attributes,) = json.loads(docker("inspect", f"{self.name}-{sid}"))
        settings = attributes["NetworkSettings"]["Networks"][self.name]
        return settings["IPAddress"], sorted(settings["Aliases"])

    def wait_removed(self):
        query = ("ps", "-aq", "-f", f"name={self.name}-")
        wait_for(lambda: not docker(*query), "the containers are gone")

    def remove_containers(self):
        containers = docker("ps", "-aq", "-f", f"name={self.name}-").split()
        command = ["docker", "rm", "-fv", *containers]
        subprocess.run(command, capture_output=True, check=False)
        self.wait_removed()

    def remove(self):
        self.remove_containers()
        docker("network", "rm", self.name)
        if volumes := docker("volume", "ls", "-q", "-f", f"name={self.name}-").split():
            docker("volume", "rm", *volumes)
