"""Checks each request's Host, Origin and token.

A page of some other site can send requests here, and, by pointing a name of its own at
this machine (DNS rebinding), even read the answers.  So the Host must be an address
or a name that no attacker controls, an Origin must be ours, and every request
carries the token: from the printed link at first, in a cookie from then on.
"""

import hmac
import socket
from ipaddress import ip_address
from pathlib import Path
from urllib.parse import parse_qs

from labctl.base.system.atomic import load_or_create_secret, write_secret
from labctl.web.live.http import HttpRequest, Response, text_response

_PORT_DIGITS = 5
FILE = "web-token"  # in the lab's folder: a link outlives a restart of `watch --web`


class Guard:
    """Accepts or rejects the requests to one server."""

    def __init__(self, token: str, port: int, *, exposed: bool) -> None:
        """`exposed` means that the server listens on a non-loopback address."""
        self.token = token
        self.exposed = exposed
        self.use_port(port)

    def use_port(self, port: int) -> None:
        """Set the port that the server listens on."""
        self.port = port
        self.cookie = f"quorumlab-{port}"  # cookies do not know ports

    def rejection(self, request: HttpRequest) -> Response | None:
        """Return the error response for this request; None if it is allowed."""
        host = request.headers.get("host", "")
        origin = request.headers.get("origin", "")
        cookie = request.headers.get("cookie", "")
        if not self._is_own_host(host):
            return text_response(421, "Host is no name of this server")
        own_origin = f"http://{host}"
        if origin and origin != own_origin:
            return text_response(403, "Origin is another page")
        if request.method != "GET" and not origin:
            return text_response(403, "Origin is missing")
        if not (self.has_token_in_url(request) or self._has_cookie(cookie)):
            return text_response(403, "open the link that `labctl watch --web` printed")
        return None

    def has_token_in_url(self, request: HttpRequest) -> bool:
        """Return whether the query carries the token, as the printed link does."""
        return self._matches_token(split_target(request.target)[1].get("token", ""))

    def _is_own_host(self, host: str) -> bool:
        name, port = _split_host(host.lower())
        if not port:  # any valid one will do: the port may be forwarded
            return False
        if name == "localhost" or is_address(name, loopback=not self.exposed):
            return True
        return self.exposed and name == socket.gethostname().lower()

    def _has_cookie(self, header: str) -> bool:
        # The header has the cookies of every application on this host, and
        # `http.cookies` drops them all if it dislikes one.
        for cookie in header.split(";"):
            name, _, value = cookie.strip().partition("=")
            if name == self.cookie and self._matches_token(value.strip('"')):
                return True
        return False

    def _matches_token(self, token: str) -> bool:
        return bool(token) and hmac.compare_digest(token.encode(), self.token.encode())


def lab_token(folder: Path) -> str:
    """Return the access token for this lab's page, creating it if needed."""
    return load_or_create_secret(folder / FILE)


def keep_token(folder: Path, token: str) -> None:
    """Give a new lab its predecessor's token, so that the link stays the same."""
    if not (folder / FILE).exists():
        write_secret(folder / FILE, token)


def split_target(target: str) -> tuple[str, dict[str, str]]:
    """Return a request's path and query."""
    path, _, query = target.partition("?")
    return path, {name: values[-1] for name, values in parse_qs(query).items()}


def _split_host(host: str) -> tuple[str, int]:
    """Return name and port; a missing port is 80, an invalid one 0."""
    if host.startswith("["):
        name, _, rest = host[1:].partition("]")
        port = rest.removeprefix(":")
    else:
        name, _, port = host.partition(":")
    if not port:
        return name, 80
    is_valid_port = port.isascii() and port.isdecimal() and len(port) <= _PORT_DIGITS
    return name, int(port) if is_valid_port else 0


def is_address(name: str, *, loopback: bool) -> bool:
    """Return whether a host is an IP address, which DNS rebinding cannot exploit."""
    try:
        address = ip_address(name)
    except ValueError:
        return False
    return address.is_loopback or not loopback
