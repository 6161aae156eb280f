"""Entry point in Pyodide, for the browser's worker and for the check of a new site."""

import asyncio
import gc
import json
import random
import time
from collections.abc import Callable
from importlib import import_module
from pathlib import Path

from labctl.core.execution.preloading import preload_commands

RequestHandler = Callable[[str, str], bytes]


def preload() -> None:
    """Import labctl's modules ahead of time.

    The page saves a memory snapshot after this, and later visits start from it.
    """
    gc.set_threshold(50_000)
    import_module("labctl.site.tab")
    preload_commands()
    from labctl.base.i18n.text import CATALOG
    from labctl.cli.commands import load

    load()
    list(CATALOG)  # parses every file of texts


def start() -> RequestHandler:
    """Adapt this interpreter to the lab; return the function that answers requests."""
    from labctl.cli.commands import load
    from labctl.site.tab import Tab

    load()
    # The lab brings its own event loop, in virtual time.
    asyncio._set_running_loop(None)  # noqa: SLF001
    asyncio.run = asyncio.runners.run
    time.sleep = lambda _seconds: None  # output is shown whole; the page sets the pace
    random.seed()  # or every visit would continue from the snapshot's state
    tab = Tab(Path("/lab"))
    return lambda target, body: tab.ask(target, body).encode()


def try_command() -> None:
    """Make the requests that the page makes for `labctl up`; raise if one fails."""
    request = start()
    result = json.loads(request("do", json.dumps({"line": "labctl up"})))
    if result["code"]:
        output = "".join(text for text, _ in result["spans"])
        first_failure = output[max(0, output.find("✗")) :]
        raise RuntimeError(" ".join(first_failure.split()))
    request("events", "{}")
    request("save", "{}")
