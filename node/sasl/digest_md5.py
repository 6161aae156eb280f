"""DIGEST-MD5, both sides: a password is proved without being sent (RFC 2831).

    acceptor                                       caller
    realm, nonce           ── challenge ──▶
                           ◀── response ──         a hash of password, nonces, names
    another hash of them   ── rspauth ────▶        so the other side knows it, too

ZooKeeper's clients and servers use MD5 here; without TLS an eavesdropper can
still guess weak passwords.  Bytes as Java's com.sun.security.sasl.digest sends them.
"""

from collections.abc import Mapping

_QUOTED_DIRECTIVES = frozenset(
    ("username", "realm", "nonce", "cnonce", "digest-uri", "authzid")
)
_REQUIRED_DIRECTIVES = ("username", "nonce", "cnonce", "nc", "digest-uri", "response")
_FIRST_NONCE_COUNT = "00000001"  # the nonce count, including this response


class LoginRefused(Exception):
    """A failed login; `why` is a key in labctl's text catalog.

    `why` is `unknown-user`, `wrong-password`, `malformed`, or `stranger` (the other
    side could not prove that it knows the password).
    """

    def __init__(self, why: str, user: str = "") -> None:
        """Store the reason, and the user name if one was given."""
        super().__init__(why)
        self.why = why
        self.user = user


class DigestServer:
    """The server side of one DIGEST-MD5 login; it knows the users' passwords."""

    def __init__(
        self, users: Mapping[str, str], nonce: str, uri: tuple[str, str]
    ) -> None:
        """`uri` is the protocol and the realm, as in ("zookeeper", "zk-sasl-md5")."""
        self.users = users
        self.nonce = nonce
        self.uri = uri
        self.challenge_sent = False
        self.user = ""  # once it has logged in

    def answer(self, token: bytes) -> bytes:
        """Answer a client token: first with the challenge, then with `rspauth`.

        Raises LoginRefused.
        """
        import hmac

        if not self.challenge_sent:  # whatever the first token says
            self.challenge_sent = True
            challenge = f'realm="{self.uri[1]}",nonce="{self.nonce}",charset=utf-8'
            return f"{challenge},algorithm=md5-sess".encode()
        directives = read_directives(token)
        user = directives.get("username", "")
        if any(name not in directives for name in _REQUIRED_DIRECTIVES) or (
            (directives["nonce"], directives["nc"]) != (self.nonce, _FIRST_NONCE_COUNT)
            or directives["digest-uri"].lower() != "/".join(self.uri)
            or directives.get("realm", self.uri[1]) != self.uri[1]
            or directives.get("qop", "auth") != "auth"
            or self.user
        ):
            raise LoginRefused("malformed", user)
        password = self.users.get(user)
        if password is None:
            raise LoginRefused("unknown-user", user)
        if not hmac.compare_digest(
            _response_hash(directives, password, "AUTHENTICATE").encode(),
            directives["response"].encode(),
        ):
            raise LoginRefused("wrong-password", user)
        self.user = user
        return f"rspauth={_response_hash(directives, password, '')}".encode()


class DigestClient:
    """The client side of one DIGEST-MD5 login."""

    def __init__(
        self, user: str, password: str, cnonce: str, uri: tuple[str, str]
    ) -> None:
        """`cnonce` is the client nonce; `uri` must match the server's."""
        self.user = user
        self.password = password
        self.cnonce = cnonce
        self.uri = uri
        self.expected = ""  # what the other side has to prove

    def answer(self, token: bytes) -> bytes:
        """Return our response to a challenge, then b"" if the proof is right.

        Raises LoginRefused.
        """
        directives = read_directives(token)
        if self.expected:
            if directives.get("rspauth") != self.expected:
                raise LoginRefused("stranger", self.user)
            return b""
        if "nonce" not in directives:
            raise LoginRefused("malformed", self.user)
        response = {
            "charset": "utf-8",
            "username": self.user,
            "realm": directives.get("realm", self.uri[1]),
            "nonce": directives["nonce"],
            "nc": _FIRST_NONCE_COUNT,
            "cnonce": self.cnonce,
            "digest-uri": "/".join(self.uri),
            "maxbuf": "65536",
            "qop": "auth",
        }
        self.expected = _response_hash(response, self.password, "")
        response["response"] = _response_hash(response, self.password, "AUTHENTICATE")
        return ",".join(_format_directive(*pair) for pair in response.items()).encode()


def read_directives(token: bytes) -> dict[str, str]:
    """Read `name=value,name="quoted value"`; LoginRefused if it is something else."""
    text = token.decode("utf-8", "replace")
    directives = {}
    at = 0
    while at < len(text):
        name, equals, _ = text[at:].partition("=")
        at += len(name) + 1
        value = ""
        if text[at : at + 1] == '"':
            at += 1
            while text[at : at + 1] not in ('"', ""):
                at += text[at] == "\\"
                value += text[at : at + 1]
                at += 1
            at += 1
        else:
            value = text[at:].partition(",")[0]
            at += len(value)
        if not equals or text[at : at + 1] not in (",", ""):
            raise LoginRefused("malformed")
        directives[name.strip().lower()] = value
        at += 1
    return directives


def _format_directive(name: str, value: str) -> str:
    if name not in _QUOTED_DIRECTIVES:
        return f"{name}={value}"
    escaped = value.replace("\\", "\\\\").replace('"', '\\"')
    return f'{name}="{escaped}"'


def _response_hash(directives: Mapping[str, str], password: str, method: str) -> str:
    """Compute the DIGEST-MD5 response hash from the password (RFC 2831, 2.1.2.1)."""
    secret = _md5(
        _encode_name(
            f"{directives['username']}:{directives.get('realm', '')}:{password}"
        )
    )
    a1 = secret + f":{directives['nonce']}:{directives['cnonce']}".encode()
    if directives.get("authzid"):
        a1 += f":{directives['authzid']}".encode()
    a2 = f"{method}:{directives['digest-uri']}".encode()
    nonce_fields = (
        f"{directives['nonce']}:{directives['nc']}:{directives['cnonce']}:auth"
    )
    return _md5(f"{_md5(a1).hex()}:{nonce_fields}:{_md5(a2).hex()}".encode()).hex()


def _encode_name(text: str) -> bytes:
    """Encode names as the RFC requires: Latin-1 if possible, otherwise UTF-8."""
    try:
        return text.encode("latin-1")
    except UnicodeEncodeError:
        return text.encode()


def _md5(data: bytes) -> bytes:
    import hashlib

    return hashlib.md5(data, usedforsecurity=False).digest()
