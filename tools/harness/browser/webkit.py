"""WebKitGTK on a virtual display."""

import json
import os
import shutil
import subprocess
from contextlib import ExitStack
from typing import Any

from tools.harness.browser.driver import Browser

# Under automation WebKit reports neither its console nor its requests, so the test
# server puts this script before the page's own. Session storage outlives a reload.
CONSOLE_RECORDER = b"""<script>{
  const record = (list, text) => {
    const earlier = JSON.parse(sessionStorage[list] ?? "[]");
    sessionStorage[list] = JSON.stringify([...earlier, text]);
  };
  const complain = (...parts) => record("complaints", parts.join(" "));
  console.error = console.warn = complain;
  addEventListener("error", (event) => complain(event.message ?? "load failed"), true);
  addEventListener("unhandledrejection", (event) => complain(event.reason));
  addEventListener("securitypolicyviolation", (event) => complain(event.blockedURI));
  new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) record("requests", entry.name);
  }).observe({type: "resource", buffered: true});
}</script>"""
_TAKE_RECORDS_JS = """["complaints", "requests"].map((list) => {
  if (location.protocol !== "http:") return "[]";
  const records = sessionStorage[list] ?? "[]";
  delete sessionStorage[list];
  return records;
})"""
_REDUCED_MOTION_INI = "[Settings]\ngtk-enable-animations=false\n"
# With its usual toolbar, the window cannot be as narrow as a phone.
_NARROW_TOOLBAR_CSS = "* { min-width: 0; padding: 0; margin: 0; }"


class WebKit(Browser):
    """A window of WebKitGTK's MiniBrowser."""

    def _start(self, stack: ExitStack) -> Any:
        from selenium import webdriver

        for toolkit in ("gtk-3.0", "gtk-4.0"):
            (self.profile / toolkit).mkdir(exist_ok=True)
            (self.profile / toolkit / "settings.ini").write_text(_REDUCED_MOTION_INI)
            (self.profile / toolkit / "gtk.css").write_text(_NARROW_TOOLBAR_CSS)
        variables = {
            "DISPLAY": _start_display(stack),
            "HOME": str(self.profile),
            "XDG_CONFIG_HOME": str(self.profile),
            "NO_AT_BRIDGE": "1",
            "WEBKIT_DISABLE_COMPOSITING_MODE": "1",  # there is no GPU
        }
        options = webdriver.WebKitGTKOptions()
        options.add_argument("--automation")
        path = shutil.which("WebKitWebDriver")
        service = webdriver.WebKitGTKService(path, env=os.environ | variables)
        return webdriver.WebKitGTK(options, service)

    def _collect_logs(self) -> None:
        console_errors, requests = map(json.loads, self.evaluate(_TAKE_RECORDS_JS))
        self._console_errors += console_errors
        self._requests += requests

    def open_tab(self) -> None:
        """Open a window: the driver never shows a new tab, so none is laid out."""
        self.driver.switch_to.new_window("window")

    def reopen(self) -> None:
        """Leave the page, so that the next one is loaded afresh."""
        self._collect_logs()
        self.open("about:blank")

    def set_size(self, width: int, height: int) -> None:
        self.driver.set_window_size(width, height)
        self.until(f"innerWidth === {width}")
        toolbar_height = height - self.evaluate("innerHeight")
        self.driver.set_window_size(width, height + toolbar_height)


def _start_display(stack: ExitStack) -> str:
    """Start an X server, which picks a free display; return the display's name."""
    command = ["Xvfb", "-displayfd", "1", "-screen", "0", "1600x1200x24"]
    server = subprocess.Popen(
        [*command, "-nolisten", "tcp"],
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        text=True,
    )
    stack.enter_context(server)
    stack.callback(server.terminate)
    return f":{server.stdout.readline().strip()}"
