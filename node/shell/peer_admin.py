"""Sends a fault command to the AdminServer of another member of the same lab."""

import asyncio
import json
from http import HTTPStatus

import h11

from node.config.config import Config

LOOPBACK = "127.0.0.1"
TIMEOUT_S = 1.0  # a paused server accepts the connection and never answers
RESPONSE_MAX = 1 << 20


async def post_client_faults(
    config: Config, sid: int, admin_port: int, token: str, body: object
) -> object:
    """Return the JSON response; None if the server is unreachable or refuses."""
    if sid not in config.servers:
        return None
    host = config.servers[sid].host
    if config.extra.get("admin.serverAddress") == LOOPBACK:
        host = LOOPBACK  # the whole lab is on this machine
    address = host, admin_port
    prefix = config.extra.get("admin.commandURL", "/commands")
    target = f"{prefix}/quorumlab/client-faults"
    try:
        async with asyncio.timeout(TIMEOUT_S):
            return await _http_post(address, target, token, json.dumps(body).encode())
    except (OSError, ValueError, h11.ProtocolError):
        return None


async def _http_post(
    address: tuple[str, int], target: str, token: str, body: bytes
) -> object:
    host, port = address
    headers = [
        ("Host", "localhost"),  # a name that every AdminServer accepts
        ("Connection", "close"),
        ("Content-Length", str(len(body))),
    ]
    if token:
        headers.append(("X-Quorumlab-Token", token))
    http = h11.Connection(h11.CLIENT)
    request = http.send(h11.Request(method="POST", target=target, headers=headers))
    request += http.send(h11.Data(body)) + http.send(h11.EndOfMessage())
    reader, writer = await asyncio.open_connection(host, port)
    try:
        writer.write(request)
        return await _read_response(http, reader)
    finally:
        writer.close()


async def _read_response(http: h11.Connection, reader: asyncio.StreamReader) -> object:
    content = b""
    while len(content) <= RESPONSE_MAX:
        event = http.next_event()
        if event is h11.NEED_DATA:
            http.receive_data(await reader.read(1 << 16))
        elif isinstance(event, h11.Data):
            content += event.data
        elif isinstance(event, h11.EndOfMessage):
            return json.loads(content)
        elif not isinstance(event, h11.Response) or event.status_code != HTTPStatus.OK:
            break
    return None
