"""The exception line below a log message: why a connection failed or ended."""

_REFUSED_EXCEPTION = "java.net.ConnectException: Connection refused"
_JAVA_EXCEPTION_BY_REASON = {
    "closed": "java.io.EOFException",
    "silent": "java.net.SocketTimeoutException: Read timed out",
    "reset": "java.net.SocketException: Connection reset",
    "refused": _REFUSED_EXCEPTION,
    "Connection refused": _REFUSED_EXCEPTION,
    "Connection timed out": "java.net.SocketTimeoutException: connect timed out",
    "replaced": "java.net.SocketException: Socket closed: a new connection replaces it",
    "unread": "java.io.IOException: the peer has stopped reading",
    "sid-taken": "java.io.IOException: a running server already has this id",
    "late-write": "java.io.IOException: a write of a session that has moved",
    "code": "java.io.IOException: lab.disconnect was called",
    "cannot-truncate": "java.io.IOException: Not able to truncate the log",
}
_TLS_ERROR_TEXTS = {
    "expired": "the peer's certificate has expired",
    "not-yet-valid": "the peer's certificate is not valid yet",
    "foreign": "No trusted certificate: the trust store lacks the peer's and its CA's",
    "no-certificate": "the peer presented no certificate",
    "wrong-host": "Failed to verify host: the peer's certificate names another host",
    "not-tls": "the peer does not speak TLS",
    "version": "the peer supports none of our TLS versions",
    "ours-expired": "the peer says that our certificate has expired",
    "ours-refused": "the peer does not trust our certificate",
    "closed": "the peer closed the connection during the handshake",
    "silent": "the handshake timed out",
}
_SASL_TEXTS = {
    "wrong-password": "the password is wrong",
    "unknown-user": "our JAAS file has no such user",
    "no-login": "the peer does not use SASL",
    "malformed": "the peer's login message is malformed",
    "refused": "the peer rejected our user name or password",
    "stranger": "the peer does not know our password",
    "closed": "the peer closed the connection: is quorum.auth.enableSasl set there?",
    "silent": "the login timed out",
}


def exception_for(why: str) -> str:
    """Return the Java exception line for an event's `why`; unknown ones as is."""
    kind, _, detail = why.partition(": ")
    match kind:
        case "unreachable":
            return exception_for(detail)
        case "TLS":
            return f"javax.net.ssl.SSLException: {tls_reason(detail)}"
        case "SASL":
            return (
                f"javax.security.sasl.SaslException: {_SASL_TEXTS.get(detail, detail)}"
            )
        case "protocol":
            one_line = " ".join(detail.split())  # it may quote what a peer sent
            return f"java.io.IOException: protocol error: {one_line}"
        case _:
            return _JAVA_EXCEPTION_BY_REASON.get(why, f"java.io.IOException: {why}")


def tls_reason(why: str) -> str:
    """Return why a TLS handshake failed, as a sentence."""
    return _TLS_ERROR_TEXTS.get(why, why)
