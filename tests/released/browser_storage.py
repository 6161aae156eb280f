"""Uses a release's site in Chromium, and writes what the browser has stored.

`making.py` runs this file with the release's modules, including its `tests.browser`.
"""

import gzip
import json
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from labctl.cli.commands import load
from labctl.core.execution.sandbox import Sandbox
from tests.browser.levels import solve_level
from tests.browser.tabs import finish
from tools.harness.browser.site import Reader, open_reader, serve_site

_STORAGE_JS = """import('quorumlab/site/saved-labs.js').then(async (storage) =>
  JSON.stringify({labs: await storage.savedLabs(), settings: {...localStorage}}))"""


def _use_site(reader: Reader, url: str) -> None:
    """Answer a story, solve a level, pass a code check, and work on two exercises."""
    reader.visit(f"{url}#story=1")
    reader.click(".choice", 1)
    reader.click("#last")

    reader.visit(f"{url}#level=two-of-three")
    solve_level(reader, "two-of-three")

    reader.visit(f"{url}#code=counter")
    reader.click("#code-exercise summary")
    reader.fill("#code-student", "Anm")
    reader.click("#code-start")
    reader.click("#code-hint")
    recipe = Path("tests/data/recipes/right/counter-list.txt")
    reader.paste("#source", recipe.read_text(encoding="utf-8"))
    reader.click("#code-check")

    reader.visit(f"{url}#exercise=start-order")
    finish(reader)  # with the name from the Code screen
    reader.click(".student")
    reader.paste("#student-name", "Ann")  # the name chooses the next variant
    reader.click("#student-save")

    reader.visit(f"{url}#exercise=kill-leader")
    reader.click("#ex-begin")
    for line in ("ex predict 5", "down --yes", "up --nodes 5", 'do "create /fig 1"'):
        reader.type(line)
    reader.type("kill leader")
    reader.type("ex check")
    assert reader.code == 0, reader.output


def main(target: Path) -> None:
    load()
    with TemporaryDirectory() as folder:
        site = Path(folder, "lab")
        with Sandbox() as box:
            result = box.run(["site", str(site)])
        assert result.code == 0, result
        with serve_site(site) as url, open_reader("chromium", Path(folder)) as reader:
            _use_site(reader, url)
            storage = json.loads(reader.page.evaluate(_STORAGE_JS))
    target.write_bytes(gzip.compress(json.dumps(storage).encode(), mtime=0))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
