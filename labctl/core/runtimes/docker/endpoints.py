"""How a user's container is connected to its networks, and how to restore that.

An endpoint has the options of the SDK's `connect` that the user asked for, and
`last_address`. The lab never asks for that address: the engine would keep it as a fixed
one, yet give it to any container that starts first.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from ipaddress import IPv4Address
from typing import Any

from docker.models.containers import Container
from docker.models.networks import Network

from labctl.core.runtimes.docker.control import listening_address, networks_of
from labctl.core.runtimes.docker.engine import call

Endpoint = Mapping[str, Any]


def endpoints_of(
    container: Container, remembered: Mapping[str, Endpoint]
) -> dict[str, Endpoint]:
    """Return a container's endpoint on every network that it has had."""
    mode = container.attrs["HostConfig"]["NetworkMode"]
    first_network = "bridge" if mode == "default" else mode
    mac_address = container.attrs["Config"].get("MacAddress")
    endpoints = dict(remembered)
    for network, settings in networks_of(container).items():
        fixed = settings.get("IPAMConfig") or {}
        endpoints[network] = {
            "aliases": settings.get("Aliases"),
            "links": [(link, None) for link in settings.get("Links") or ()],
            "driver_opt": settings.get("DriverOpts"),
            "ipv4_address": fixed.get("IPv4Address") or None,
            "ipv6_address": fixed.get("IPv6Address") or None,
            "link_local_ips": fixed.get("LinkLocalIPs"),
            "mac_address": mac_address if network == first_network else None,
            "last_address": settings.get("IPAddress") or "",
        }
    return endpoints or {first_network: {}}


def guessed_endpoint(
    container: Container, network: str, names: Sequence[str], peers: Sequence[Endpoint]
) -> Endpoint:
    """Guess how a container was connected, if it left before the lab first saw it.

    The other servers know it by `names`, and `peers` are their endpoints.
    """
    address = listening_address(container)
    endpoint: dict[str, Any] = {"last_address": address}
    if network == "bridge":  # it has neither names nor fixed addresses
        return endpoint
    if address and peers and all(peer.get("ipv4_address") for peer in peers):
        endpoint["ipv4_address"] = address
    for name in names:
        with suppress(ValueError):
            endpoint["ipv4_address"] = str(IPv4Address(name))
    implied = {"", container.name, endpoint.get("ipv4_address")}
    endpoint["aliases"] = sorted(set(names) - implied)
    return endpoint


def restore_endpoint(
    network: Network, container: Container, endpoint: Endpoint
) -> None:
    """Connect a container as its user had asked for."""
    options = {key: value for key, value in endpoint.items() if key != "last_address"}
    call(network.connect, container, **options)


def last_address(endpoint: Endpoint) -> IPv4Address:
    """Return an endpoint's last address; an unknown one sorts after all others."""
    return IPv4Address(endpoint.get("last_address") or "255.255.255.255")


def listens_on_lost_address(container: Container) -> bool:
    """Return whether a server is bound to an address that its container has lost."""
    bound = listening_address(container)
    current = [
        settings.get("IPAddress") for settings in networks_of(container).values()
    ]
    return bool(bound) and bound not in current
