"""The rules by which Java ZooKeeper's parser (as of 3.8) rejects a zoo.cfg.

Our own parser is more lenient in places: it trims every value, and Java does not trim
`server.N` lines.  The node warns about such files, and `labctl doctor` reports them.
tests/interop/test_doctor_syntax.py compares these rules with Java on mutated files.
"""

import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from node.config.properties import parse_properties
from node.members.members import OBSERVER, PARTICIPANT

INTEGER_KEYS = """
    tickTime initLimit syncLimit connectToLearnerMasterLimit electionAlg clientPort
    secureClientPort observerMasterPort clientPortListenBacklog maxClientCnxns
    minSessionTimeout maxSessionTimeout quorum.cnxn.threads.size
    autopurge.purgeInterval autopurge.snapRetainCount
    multiAddress.reachabilityCheckTimeoutMs
""".split()
BOOLEAN_KEYS = """
    quorumListenOnAllIPs syncEnabled standaloneEnabled reconfigEnabled sslQuorum
    localSessionsEnabled localSessionsUpgradingEnabled portUnification
    sslQuorumReloadCertFiles jvm.pause.monitor quorum.auth.enableSasl
    quorum.auth.serverRequireSasl quorum.auth.learnerRequireSasl
    multiAddress.enabled multiAddress.reachabilityCheckEnabled
""".split()
_INT64_KEY_SUFFIXES = ("warn-threshold.ms", "info-threshold.ms", "sleep.time.ms")
_KEY_DEPENDENCIES = (
    ("quorum.auth.serverRequireSasl", "quorum.auth.learnerRequireSasl"),
    ("quorum.auth.learnerRequireSasl", "quorum.auth.enableSasl"),
)
_PROVIDERS = ("impl.Default", "impl.Null", "prometheus.Prometheus")
_BLANKS = "".join(map(chr, range(0x21)))  # String.trim() removes no others
_GROUP_PREFIXES = ("group", "weight")


class Refusal(NamedTuple):
    """A setting that Java refuses, and why."""

    key: str
    why: str


def parse_untrimmed(text: str) -> dict[str, str]:
    """Return a file's settings with their values untrimmed."""
    return {
        setting.key: setting.value for setting in parse_properties(text, trim=False)
    }


def bad_lines(settings: Mapping[str, str]) -> Iterator[Refusal]:
    """Yield the settings that Java cannot parse."""
    for key, value in settings.items():
        try:
            _check_setting(key, value)
        except ValueError as error:
            yield Refusal(key, f"{key}: {error}")


def conflicts(settings: Mapping[str, str]) -> Iterator[Refusal]:
    """Yield the settings that Java refuses because of other settings in the file."""
    plain = {key: value.strip(_BLANKS).lower() for key, value in settings.items()}
    for key, required_key in _KEY_DEPENDENCIES:
        if plain.get(key) == "true" and plain.get(required_key) != "true":
            yield Refusal(key, f"{key} needs {required_key}=true")
    for port in ("clientPort", "secureClientPort"):
        if f"{port}Address" in plain and not plain.get(port, "").strip("+0"):
            yield Refusal(f"{port}Address", f"{port}Address needs {port}")
    members = [key for key in plain if key.startswith(("server.", *_GROUP_PREFIXES))]
    if "dynamicConfigFile" in plain:
        for key in members:
            yield Refusal(key, f"{key} must be in the dynamicConfigFile")
    elif not any(bad_lines({key: settings[key] for key in members})):
        yield from _check_membership({key: plain[key] for key in members}, plain)


def is_integer(text: str, bits: int = 32) -> bool:
    """Return whether Java parses the text as an integer of this size."""
    limit = 1 << bits - 1
    digits = re.fullmatch("[+-]?[0-9]{1,30}", text)
    return digits is not None and -limit <= int(text) < limit


def _check_membership(
    members: Mapping[str, str], plain: Mapping[str, str]
) -> Iterator[Refusal]:
    servers = [key for key in members if key.startswith("server.")]
    observers = [key for key in servers if _role_of(members[key]) == OBSERVER]
    voters = {int(key.partition(".")[2]) for key in servers if key not in observers}
    if observers and len(voters) == 1 and plain.get("standaloneEnabled") != "false":
        yield Refusal(observers[0], "observers need more than one voter")
    groups = [key for key in members if key not in servers]
    group_members = (
        _split(members[key], ":") for key in groups if key.startswith("group")
    )
    if groups and sorted(int(sid) for sids in group_members for sid in sids) != sorted(
        voters
    ):
        yield Refusal(
            groups[0], "the groups must list each voter once, and nobody else"
        )


def _role_of(line: str) -> str:
    quorum_part = line.partition(";")[0].rstrip(":")
    return quorum_part.rpartition(":")[2].strip(_BLANKS)


def _check_setting(key: str, raw_value: str) -> None:
    value = raw_value.strip(_BLANKS)
    if key in ("clientPort", "secureClientPort"):
        _parse_port(value)
    elif key in INTEGER_KEYS:
        _parse_integer(value)
    elif (
        key.startswith("jvm.pause.")
        and key.removeprefix("jvm.pause.") in _INT64_KEY_SUFFIXES
    ):
        _parse_integer(value, 64)
    elif key in BOOLEAN_KEYS:
        _check_one_of(value, "true", "false")
    elif key == "peerType":
        _check_one_of(value, PARTICIPANT, OBSERVER)
    elif key == "metricsProvider.className":
        _check_provider(value)
    elif key.startswith(("server.", *_GROUP_PREFIXES)):
        _parse_integer(key[key.find(".") + 1 :], 64)
        if key.startswith("server."):
            _check_server_line(raw_value)
        else:
            numbers = _split(raw_value, ":") if key.startswith("group") else [raw_value]
            for number in numbers:
                _parse_integer(number, 64)


def _check_provider(name: str) -> None:
    """Check a provider class name; only ZooKeeper's own classes can be verified."""
    zookeeper_package = "org.apache.zookeeper.metrics."
    known = name in [f"{zookeeper_package}{kind}MetricsProvider" for kind in _PROVIDERS]
    is_class_name = re.fullmatch(r"[\w$]+(?:\.[\w$]+)+", name, re.ASCII)
    if not known and (name.startswith(zookeeper_package) or not is_class_name):
        raise ValueError(f"there is no class {name!r}")


def _check_server_line(line: str) -> None:
    quorum_part, *client_parts = _split(line, ";") or [""]
    if len(client_parts) > 1:
        raise ValueError("only one ; is allowed, before the client port")
    for client_address in client_parts:
        fields = _split_address(client_address)
        if len(fields) not in (1, 2):
            raise ValueError(f"{client_address!r} is neither port nor host:port")
        _parse_port(fields[-1])
    for address in _split(quorum_part, "|"):
        fields = _split_address(address)
        if len(fields) not in (3, 4):
            raise ValueError(f"{address!r} is not host:port:port")
        if _parse_port(fields[1]) == _parse_port(fields[2]):
            raise ValueError("the quorum port and the election port are the same")
        for role in fields[3:]:
            _check_one_of(role.strip(_BLANKS), PARTICIPANT, OBSERVER)


def _split_address(address: str) -> list[str]:
    if not address.startswith("["):
        return _split(address, ":")
    host, bracket, ports = address[1:].partition("]:")
    if not bracket:
        raise ValueError(f"{address!r} has [ without ]:")
    return [host, *_split(ports, ":")]


def _split(text: str, separator: str) -> list[str]:
    """Split as Java does, which drops empty fields at the end."""
    stripped = text.rstrip(separator)
    return stripped.split(separator) if stripped or not text else []


def _parse_integer(text: str, bits: int = 32) -> int:
    if is_integer(text, bits):
        return int(text)
    is_padded_integer = is_integer(text.strip(), bits)
    raise ValueError(
        f"{text!r} {'has a blank in it' if is_padded_integer else 'is not a number'}"
    )


def _parse_port(text: str) -> int:
    if not 0 <= (port := _parse_integer(text)) <= 65535:
        raise ValueError(f"there is no port {port}")
    return port


def _check_one_of(value: str, *allowed: str) -> None:
    if value.lower() not in allowed:
        raise ValueError(f"{value!r} is neither {' nor '.join(allowed)}")
