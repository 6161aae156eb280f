"""Who may ask: the right name, the right origin, the right token.

A page of some other site can send requests here, and, by pointing a name of its own at
this machine (DNS rebinding), even read the answers.  So the Host must be an address
or a name that cannot be another's, an Origin must be ours, and every request
carries the token: from the printed link at first, in a cookie from then on.
"""

import hmac
import socket
from http.cookies import CookieError, SimpleCookie
from ipaddress import ip_address
from pathlib import Path
from urllib.parse import parse_qs

from labctl.system.atomic import load_or_create_secret
from labctl.web.http import Answer, HttpRequest, plain

_PORT_DIGITS = 5
FILE = "web-token"  # in the lab's folder: a link outlives a restart of `watch --web`


class Guard:
    """Decides for one server."""

    def __init__(self, token: str, port: int, *, exposed: bool) -> None:
        """`exposed`: the server listens beyond the loopback."""
        self.token = token
        self.exposed = exposed
        self.use_port(port)

    def use_port(self, port: int) -> None:
        """Set the port that the server listens on."""
        self.port = port
        self.cookie = f"quorumlab-{port}"  # cookies do not know ports

    def refusal(self, request: HttpRequest) -> Answer | None:
        """Return the answer that refuses this request; None if it may pass."""
        host = request.headers.get("host", "")
        origin = request.headers.get("origin", "")
        cookie = request.headers.get("cookie", "")
        if not self._is_ours(host):
            return plain(421, "Host is no name of this server")
        own = f"http://{host}"
        if origin and origin != own:
            return plain(403, "Origin is another page")
        if request.method != "GET" and not origin:
            return plain(403, "Origin is missing")
        if not (self.brings_token(request) or self._has_cookie(cookie)):
            return plain(403, "open the link that `labctl watch --web` printed")
        return None

    def brings_token(self, request: HttpRequest) -> bool:
        """Return whether the address itself carries the token: the printed link."""
        return self._same(target_parts(request.target)[1].get("token", ""))

    def _is_ours(self, host: str) -> bool:
        name, port = _split(host.lower())
        if port != self.port:
            return False
        if name == "localhost" or _is_address(name, loopback=not self.exposed):
            return True
        return self.exposed and name == socket.gethostname().lower()

    def _has_cookie(self, header: str) -> bool:
        try:
            cookie = SimpleCookie(header).get(self.cookie)
        except CookieError:
            return False
        return cookie is not None and self._same(cookie.value)

    def _same(self, token: str) -> bool:
        return bool(token) and hmac.compare_digest(token.encode(), self.token.encode())


def token_of(folder: Path) -> str:
    """Return the token of the page of the lab in this folder."""
    return load_or_create_secret(folder / FILE)


def target_parts(target: str) -> tuple[str, dict[str, str]]:
    """Return a request's path and query."""
    path, _, query = target.partition("?")
    return path, {name: values[-1] for name, values in parse_qs(query).items()}


def _split(host: str) -> tuple[str, int]:
    """Return name and port; a missing port is 80, an invalid one 0."""
    if host.startswith("["):
        name, _, rest = host[1:].partition("]")
        port = rest.removeprefix(":")
    else:
        name, _, port = host.partition(":")
    if not port:
        return name, 80
    known = port.isascii() and port.isdecimal() and len(port) <= _PORT_DIGITS
    return name, int(port) if known else 0


def _is_address(name: str, *, loopback: bool) -> bool:
    """Return whether this is an IP address: DNS rebinding needs a name."""
    try:
        address = ip_address(name)
    except ValueError:
        return False
    return address.is_loopback or not loopback
