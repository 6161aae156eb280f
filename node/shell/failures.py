"""Classifies connection errors into the `why` field of events."""

import os
import socket
import ssl

_NOT_TLS_REASONS = (
    "HTTP_REQUEST",
    "WRONG_VERSION_NUMBER",
    "UNKNOWN_PROTOCOL",
    "RECORD_LAYER",
)
_CERT_NOT_YET_VALID, _CERT_EXPIRED = 9, 10  # OpenSSL's X509_V_ERR_CERT_* codes
_UNTRUSTED_CODES = (
    2,
    7,
    18,
    19,
    20,
    21,
)  # no chain of signatures ends in the trust store


class WrongHostError(OSError):
    """A valid certificate that was issued for another host."""


class HandshakeError(OSError):
    """The TCP connection opened, but the TLS handshake failed."""


def handshake_failure_reason(error: OSError) -> str:
    """Return why a TLS handshake failed.

    The result is a reason code from `node.wording.failures`, or else OpenSSL's message.
    """
    if isinstance(error, WrongHostError):
        return "wrong-host"
    if isinstance(error, ssl.SSLCertVerificationError):
        return _certificate_reason(error)
    if isinstance(error, TimeoutError | ConnectionAbortedError):
        return "silent"
    reason = getattr(error, "reason", None)
    if not reason:
        return "closed"
    if reason == "PEER_DID_NOT_RETURN_A_CERTIFICATE":
        return "no-certificate"
    if reason.startswith(_NOT_TLS_REASONS):
        return "not-tls"
    if reason.endswith(("ALERT_PROTOCOL_VERSION", "UNSUPPORTED_PROTOCOL")):
        return "version"
    if reason.endswith("ALERT_CERTIFICATE_EXPIRED"):
        return "ours-expired"
    if "ALERT" in reason and ("CERTIFICATE" in reason or "UNKNOWN_CA" in reason):
        return "ours-refused"
    return str(reason).lower().replace("_", " ")


def _certificate_reason(error: ssl.SSLCertVerificationError) -> str:
    if error.verify_code == _CERT_EXPIRED:
        return "expired"
    if error.verify_code == _CERT_NOT_YET_VALID:
        return "not-yet-valid"
    if error.verify_code in _UNTRUSTED_CODES:
        return "foreign"
    return error.verify_message


def connect_failure_reason(error: OSError) -> str:
    """Return why an outgoing connection failed, in TCP, TLS or SASL."""
    if isinstance(error, HandshakeError):
        return f"TLS: {error}"
    if isinstance(error, ssl.SSLError):
        return f"TLS: {handshake_failure_reason(error)}"
    if isinstance(error, ConnectionRefusedError):
        return "Connection refused"
    if isinstance(error, TimeoutError):
        return "Connection timed out"
    if str(error).startswith("Multiple exceptions") and "call failed" in str(error):
        return "Connection refused"  # asyncio, for a name with several addresses
    return system_reason(error)


def system_reason(error: OSError) -> str:
    """Return the operating system's text for an error, without asyncio's additions."""
    if error.errno and not isinstance(error, socket.gaierror):
        return os.strerror(error.errno)
    return error.strerror or str(error)


def close_reason(error: Exception | None) -> str:
    """Return why a connection ended: `closed`, `reset`, or the error's text."""
    if error is None:
        return "closed"
    if isinstance(error, ssl.SSLError):
        return f"TLS: {handshake_failure_reason(error)}"
    return "reset" if isinstance(error, ConnectionError) else str(error)
