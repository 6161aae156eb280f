"""`labctl site --serve`: serves the built site from memory."""

import asyncio
from collections.abc import Mapping
from io import StringIO

import segno

from labctl.base.console.console import Console
from labctl.base.console.theme import Mark
from labctl.base.i18n.text import Text
from labctl.web.live.guard import split_target
from labctl.web.live.http import HttpRequest, Response, text_response
from labctl.web.live.serve import Address, serving
from labctl.web.live.served_site import announcing

_CONTENT_TYPES = {
    "html": "text/html; charset=utf-8",
    "js": "text/javascript",
    "txt": "text/plain; charset=utf-8",
    "png": "image/png",
    "dat": "application/octet-stream",
    "bin": "application/octet-stream",
}


async def serve(files: Mapping[str, bytes], address: Address, console: Console) -> None:
    """Serve the files until interrupted.  They are public, so no token is needed."""

    async def respond(request: HttpRequest) -> Response:
        name = split_target(request.target)[0].removeprefix("/") or "index.html"
        if request.method != "GET" or name not in files:
            return text_response(404, "not found")
        return Response(200, _CONTENT_TYPES[name.rpartition(".")[2]], files[name])

    async with serving(respond, address) as port:
        with announcing(address.link(port) if address.exposed else ""):
            print_url(address._replace(port=port), console)
            await asyncio.Event().wait()


def print_url(address: Address, console: Console) -> None:
    """Print the site's URL, with a QR code if other devices can reach it."""
    link = address.link(address.port)
    if address.exposed and not console.plain:
        qr_code = StringIO()
        segno.make_qr(link).terminal(qr_code, compact=not console.ascii)
        console.file(qr_code.getvalue())
    console.result(Mark.GOOD, Text("web.link", {"link": link}))
    console.print(Text("site.serving"))
    console.pipe.flush()
