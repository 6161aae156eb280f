"""Declares `labctl site`, which builds the lab for a browser."""

from pathlib import Path
from typing import Annotated

import typer

from labctl.base.console.theme import Mark
from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.cli.commands.common import WebPort
from labctl.core.execution.context import Context
from labctl.core.execution.declaration import command


@command("labctl site --serve", topic="learn", needs_machine=lambda _values: True)
def site(
    ctx: Context,
    folder: Annotated[Path | None, typer.Argument()] = None,
    out: Annotated[Path | None, typer.Option("--out")] = None,
    serves: Annotated[bool, typer.Option("--serve")] = False,
    host: str = "",
    port: WebPort = 0,
    exercises: Path | None = None,
    pyodide: Path | None = None,
) -> None:
    """Build the lab as a website that runs in any browser."""
    import asyncio

    from labctl.core.files.outputs import refuse_overwrite
    from labctl.site import build
    from labctl.site.serve import serve
    from labctl.web.live.serve import Address

    if folder and out:
        example = "labctl site public"
        raise LabError.of("usage.extra", USAGE, words=folder, example=example)
    folder = folder or out
    console = ctx.console
    if ctx.wants_json:
        ctx.refuse_options("json.endless", "serves")
    if not serves and (folder is None or host or port):
        key = "site.unserved" if host or port else "site.nowhere"
        raise LabError.of(key, USAGE, "site.nowhere.hint")
    if folder:
        build.check_target(folder)
        sources = [source for source in (exercises, pyodide) if source]
        inputs = (path for source in sources for path in (source, *source.rglob("*")))
        refuse_overwrite(folder, inputs)
    bundle, contents = build.bundle_and_contents(pyodide, exercises, console)
    if folder and folder.suffix == ".html":
        files = {
            "index.html": build.single_file_site(bundle, contents, console.page_lang)
        }
        build.write({folder.name: files["index.html"]}, folder.parent)
    else:
        files = build.site_files(bundle, contents, console.page_lang)
        if folder:
            build.write(files, folder)
    if folder:
        size = f"{sum(map(len, files.values())) / 1e6:.1f}"
        console.result(Mark.GOOD, Text("site.written", {"path": folder, "size": size}))
    if serves:
        address = Address(host or "127.0.0.1", port, read_only=True)
        asyncio.run(serve(files, address, console))
