"""Certificate names: a client's subject, and host name verification.

A client is identified by its subject as Java prints it (RFC 2253): the last part first,
as in `CN=ada,OU=lab,O=school`.  After X500Principal.getName and ZKTrustManager.
"""

import ipaddress
from collections.abc import Iterable, Mapping
from typing import Any

# RFC 2253 names these; everything else is shown as its number and its bytes.
_SHORT_NAMES = {
    "commonName": "CN",
    "countryName": "C",
    "localityName": "L",
    "stateOrProvinceName": "ST",
    "organizationName": "O",
    "organizationalUnitName": "OU",
    "streetAddress": "STREET",
    "domainComponent": "DC",
    "userId": "UID",
}
_IA5_STRING_TAG, _PRINTABLE_STRING_TAG, _UTF8_STRING_TAG = 0x16, 0x13, 0x0C
_OID_ATTRIBUTES = {
    "emailAddress": ("1.2.840.113549.1.9.1", _IA5_STRING_TAG),
    "serialNumber": ("2.5.4.5", _PRINTABLE_STRING_TAG),
    "surname": ("2.5.4.4", _UTF8_STRING_TAG),
    "title": ("2.5.4.12", _UTF8_STRING_TAG),
    "givenName": ("2.5.4.42", _UTF8_STRING_TAG),
    "dnQualifier": ("2.5.4.46", _PRINTABLE_STRING_TAG),
}
_SPECIAL_CHARS = frozenset(',+"\\<>;')

Certificate = Mapping[str, Any]  # as ssl.SSLSocket.getpeercert returns it


def subject(certificate: Certificate) -> str:
    """Return the certificate's subject, as an x509 ACL spells it."""
    parts = reversed(certificate.get("subject", ()))
    return ",".join(
        "+".join(_format_attribute(*pair) for pair in part) for part in parts
    )


def _format_attribute(kind: str, value: str) -> str:
    if kind in _OID_ATTRIBUTES:
        number, tag = _OID_ATTRIBUTES[kind]
        raw = value.encode()
        size = len(raw)
        length = bytes([size]) if size < 128 else bytes([0x81, size & 0xFF])
        return f"{number}=#{(bytes([tag]) + length + raw).hex()}"
    return f"{_SHORT_NAMES.get(kind, kind)}={_escape_value(value)}"


def _escape_value(value: str) -> str:
    text = "".join(f"\\{char}" if char in _SPECIAL_CHARS else char for char in value)
    if text.startswith((" ", "#")):
        text = f"\\{text}"
    return f"{text[:-1]}\\ " if text.endswith(" ") and len(text) > 1 else text


def matches_host(certificate: Certificate, hosts: Iterable[str]) -> bool:
    """Return whether a certificate names one of these hosts (addresses or names).

    One without alternative names matches the host in its CN (ZKHostnameVerifier).
    """
    names = certificate.get("subjectAltName", ()) or _common_names(certificate)
    return any(
        _matches_alt_name(kind, name, host) for kind, name in names for host in hosts
    )


def _common_names(certificate: Certificate) -> list[tuple[str, str]]:
    pairs = [pair for part in certificate.get("subject", ()) for pair in part]
    return [("DNS", name) for kind, name in pairs if kind == "commonName"]


def _matches_alt_name(kind: str, name: str, host: str) -> bool:
    address = _parse_ip(host)
    if address is None:
        return kind == "DNS" and _matches_dns_name(
            name.lower(), host.lower().rstrip(".")
        )
    return kind == "IP Address" and _parse_ip(name.strip()) == address


def _parse_ip(text: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    """Parse an IP address; None for a host name or an invalid address."""
    try:
        return ipaddress.ip_address(text)
    except ValueError:
        return None


def _matches_dns_name(pattern: str, host: str) -> bool:
    """Match a host name; a wildcard matches only the first label (RFC 6125)."""
    if not pattern.startswith("*."):
        return pattern == host
    _, dot, rest = host.partition(".")
    return bool(dot) and "." in rest and rest == pattern[2:]
