"""Headless Chromium, and the emulation that only its DevTools protocol offers."""

import json
import shutil
import subprocess
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from tools.harness.browser.driver import Browser

_FLAGS = (
    "--headless=new",
    "--no-sandbox",  # tests run as root in containers
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--hide-scrollbars",
    "--disable-component-update",
    # Renderers for the browser's own toolbar, and a spare one, which no test looks at.
    "--disable-features=InitialWebUI,PreloadTopChromeWebUI,WebUIOmniboxPopup,"
    "WebUIOmniboxAimPopup,WebUIReloadButton,SpareRendererForSitePerProcess",
)
extra_flags: list[str] = []  # the tests add some that a benchmark must not have


def program() -> str:
    """Return Chromium's path, or an empty string."""
    return next(filter(None, map(shutil.which, ("chromium", "chromium-browser"))), "")


def missing() -> str:
    """Return why Chromium cannot be driven here, or an empty string."""
    if not program():
        return "chromium is not installed"
    return "" if shutil.which("chromedriver") else "chromium-driver is not installed"


def missing_chinese_font() -> str:
    """Return why Chinese text cannot be rendered, or an empty string."""
    if shutil.which("fc-list") is None:
        return "fontconfig is not installed"
    font_list = subprocess.run(["fc-list", ":lang=zh"], capture_output=True, check=True)
    return "" if font_list.stdout.strip() else "no font has Chinese"


class Page(Browser):
    """A tab in Chromium."""

    def __init__(self, profile: Path, *flags: str) -> None:
        super().__init__(profile)
        self.flags = [*_FLAGS, *extra_flags, *flags, f"--user-data-dir={profile}"]

    def _start(self, stack: ExitStack) -> Any:
        from selenium import webdriver

        options = webdriver.ChromeOptions()
        options.binary_location = program()
        for flag in self.flags:
            options.add_argument(flag)
        logs = {"browser": "WARNING", "performance": "INFO"}
        options.set_capability("goog:loggingPrefs", logs)
        options.add_experimental_option("perfLoggingPrefs", {"enablePage": False})
        startup_prefs = {
            "restore_on_startup": 4,
            "startup_urls": ["data:,"],
        }  # no new tab
        download_prefs = {"default_directory": str(self.profile / "downloads")}
        preferences = {"session": startup_prefs, "download": download_prefs}
        options.add_experimental_option("prefs", preferences)
        service = webdriver.ChromeService(shutil.which("chromedriver"))
        return webdriver.Chrome(options, service)

    def _collect_logs(self) -> None:
        messages = [line["message"] for line in self.driver.get_log("browser")]
        # Any container that starts on this machine causes that error, not the page.
        self._console_errors += [m for m in messages if "ERR_NETWORK_CHANGED" not in m]
        for line in self.driver.get_log("performance"):
            event = json.loads(line["message"])["message"]
            if event["method"] == "Network.requestWillBeSent":
                self._requests.append(event["params"]["request"]["url"])

    def ask(self, method: str, **params: Any) -> dict[str, Any]:
        """Send a DevTools command and return its result."""
        return self.driver.execute_cdp_cmd(method, params)

    def open_fresh_tab(self) -> None:
        """Open a fresh tab, without the previous tab's cookies, storage and errors."""
        origin = self.evaluate("location.origin")
        self.reopen()
        self.ask("Storage.clearDataForOrigin", origin=origin, storageTypes="all")
        self.ask("Network.clearBrowserCookies")
        self.console_errors.clear()
        self.requests.clear()

    def evaluate(self, expression: str) -> Any:
        """Return the value of a script; DevTools is faster at it than WebDriver."""
        answer = self.ask(
            "Runtime.evaluate",
            expression=expression,
            returnByValue=True,
            awaitPromise=True,
        )
        assert "exceptionDetails" not in answer, answer["exceptionDetails"]
        return answer["result"].get("value")

    def set_size(self, width: int, height: int, *, is_phone: bool = False) -> None:
        """Set the size of the viewport."""
        self.ask(
            "Emulation.setDeviceMetricsOverride",
            width=width,
            height=height,
            deviceScaleFactor=1,
            mobile=is_phone,
        )

    def emulate_media(self, **features: str) -> None:
        """Emulate media preferences, such as prefers_color_scheme="dark"."""
        media_features = [
            {"name": name.replace("_", "-"), "value": value}
            for name, value in features.items()
        ]
        self.ask("Emulation.setEmulatedMedia", features=media_features)

    def controls(self) -> list[tuple[str, str]]:
        """Return the role and accessible name of every interactive element."""
        nodes = self.ask("Accessibility.getFullAXTree")["nodes"]
        roles = {"button", "slider", "link", "combobox", "checkbox", "tab", "radio"}
        return [
            (node["role"]["value"], node.get("name", {}).get("value", ""))
            for node in nodes
            if not node.get("ignored") and node["role"]["value"] in roles
        ]
