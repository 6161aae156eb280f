"""The requests and responses of the live page, the slides and the site."""

from collections.abc import AsyncGenerator, Awaitable, Callable, Sequence
from typing import NamedTuple

Headers = Sequence[tuple[str, str]]


class HttpRequest(NamedTuple):
    """One request with its body."""

    method: str
    target: str
    headers: dict[str, str]  # names in lower case
    body: bytes


class Response(NamedTuple):
    """A complete, non-streaming HTTP response."""

    status: int
    content_type: str
    body: bytes
    headers: Headers = ()


Stream = AsyncGenerator[bytes, None]  # a response of server-sent events
Handler = Callable[[HttpRequest], Awaitable[Response | Stream]]


def text_response(status: int, message: str) -> Response:
    """Return a one-line plain text response."""
    return Response(status, "text/plain; charset=utf-8", f"{message}\n".encode())
