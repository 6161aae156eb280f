"""A Chromium that keeps the site's Python ready from one test to the next.

A new browser spends about ten seconds on unpacking and importing the lab, and then runs
it unoptimized. This one has the site's cache, as a returning reader's would. A tab in
the background also holds Python's WebAssembly module, so that every later tab of that
process gets the code that V8 has optimized so far.
"""

import gzip
import json
import shutil

from tools.harness.browser.chromium import Page
from tools.harness.browser.site import Reader

_MODULE = "python.wasm"
_HOLDER = "holder.html"
_FLAGS = (
    "--process-per-site",
    "--js-flags=--wasm-dynamic-tiering",  # V8's default, in place of conftest.py's flag
    "--blink-settings=preferredColorScheme=1",  # light
)


def write_holder(site, folder):
    """Write the background tab's files, into the folder that will serve the site."""
    with gzip.open(next(site.glob("*.bin"))) as bundle:
        files = {name: bundle.read(size) for name, size in json.loads(next(bundle))}
    (folder / _MODULE).write_bytes(files["runtime/pyodide.asm.wasm"])
    (folder / _HOLDER).write_text('<!doctype html><link rel="icon" href="data:,">')


class WarmPage(Page):
    """The tab that a test uses; only the site's cache outlasts the test."""

    def __init__(self, profile, url):
        super().__init__(profile, *_FLAGS)
        self.origin = url.removesuffix("/lab/")
        self.motion = "reduce"

    def hold_python(self):
        self.open(f"{self.origin}/{_HOLDER}")
        self.evaluate(f"""fetch("{_MODULE}")
            .then((response) => response.arrayBuffer())
            .then((bytes) => WebAssembly.compile(bytes))
            .then((module) => void (window.held = module))""")
        self.driver.switch_to.new_window("tab")

    def new_reader(self, motion):
        """Return a reader with this preference for motion."""
        self.motion = motion
        self.emulate_media()
        self.console_errors.clear()
        self.requests.clear()
        return Reader(self, self.profile / "downloads")

    def forget_reader(self):
        """Close the reader's tab, and delete what the reader has stored."""
        self.reopen()
        self.ask(
            "Storage.clearDataForOrigin",
            origin=self.origin,
            storageTypes="local_storage,indexeddb",
        )
        shutil.rmtree(self.profile / "downloads", ignore_errors=True)

    def reopen(self):
        super().reopen()
        self.emulate_media()

    def emulate_media(self, **features):
        super().emulate_media(**{"prefers_reduced_motion": self.motion, **features})
