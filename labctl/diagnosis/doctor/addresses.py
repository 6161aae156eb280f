"""Resolve the servers' host names, and find out whether one is this machine."""

import socket
from collections.abc import Iterator, Sequence

from labctl.base.i18n.text import Text
from labctl.base.system.ports import is_loopback
from labctl.diagnosis.doctor.finding import Finding, consider, unread
from labctl.diagnosis.doctor.lookups import Lookups
from labctl.diagnosis.doctor.model import Config


def is_on_this_host(config: Config, lookups: Lookups) -> bool:
    """Return whether a config names this host, or puts all servers on localhost."""
    hosts = [member.line.host for member in config.members.values()]
    lookups.resolve(hosts)
    local = [h for h in hosts if any(map(_is_local, lookups.addresses.get(h, ())))]
    named = [h for h in local if not is_loopback(h) and h.strip("0.:[]")]  # not 0.0.0.0
    return bool(named) or len(local) == len(hosts) > 1


def check_resolution(configs: Sequence[Config], lookups: Lookups) -> Iterator[Finding]:
    """Report hosts that do not resolve, or resolve only to a loopback address."""
    if lookups.unanswered:
        names = ", ".join(lookups.unanswered)
        yield unread(Text("doctor.unread.addresses", {"hosts": names}))
    addresses = lookups.addresses
    hosts: dict[str, str] = {}
    for config in configs:
        for line, location in config.members.values():
            if line.host in addresses:
                hosts.setdefault(line.host, location)
    if unknown := [host for host in hosts if not addresses[host]]:
        yield consider("unresolved", hosts[unknown[0]], hosts=", ".join(unknown))
    loopback_hosts = [host for host in hosts if any(map(is_loopback, addresses[host]))]
    for host in loopback_hosts:
        if len(loopback_hosts) < len(hosts) and not is_loopback(host):
            address = addresses[host][0]
            yield consider("resolves-loopback", hosts[host], host=host, address=address)


def addresses_of(host: str) -> Sequence[str]:
    """Resolve a host name to its addresses; empty if it does not resolve."""
    try:
        answers = socket.getaddrinfo(host, None)
    except (OSError, UnicodeError):
        return []
    return sorted({str(info[4][0]) for info in answers})


def _is_local(address: str) -> bool:
    """Return whether this machine has the address, by binding a socket to it."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    try:
        with socket.socket(family) as probe:
            probe.bind((address, 0))
    except OSError:
        return False
    return True
