"""The Selenium browser driver; each browser's module adds only its startup code.

Selenium is imported late, because every run of the tests imports this file.
"""

from contextlib import ExitStack
from pathlib import Path
from typing import Any, Self

from tools.harness.waiting import WAIT_LIMIT_S, wait_for

# WebDriver's code points for the keys that have a name.
_KEYS = {
    "Backspace": "\ue003",
    "Tab": "\ue004",
    "Enter": "\ue006",
    "Escape": "\ue00c",
    "PageDown": "\ue00f",
    "End": "\ue010",
    "Home": "\ue011",
    "ArrowLeft": "\ue012",
    "ArrowUp": "\ue013",
    "ArrowRight": "\ue014",
    "ArrowDown": "\ue015",
    "Delete": "\ue017",
}
ALT, CONTROL, META, SHIFT = 1, 2, 4, 8
_MODIFIERS = {ALT: "\ue00a", CONTROL: "\ue009", META: "\ue03d", SHIFT: "\ue008"}


class Browser:
    """One tab, with its console errors and the URLs that it requested."""

    def __init__(self, profile: Path) -> None:
        self.profile = profile
        self.pointer_type = "mouse"  # or "touch"
        self._console_errors: list[str] = []
        self._requests: list[str] = []

    def _start(self, stack: ExitStack) -> Any:
        """Start a Selenium driver, and register any further cleanup in `stack`."""
        raise NotImplementedError

    def _collect_logs(self) -> None:
        """Fetch the console errors and requests reported since the last call."""
        raise NotImplementedError

    def __enter__(self) -> Self:
        self.profile.mkdir(parents=True, exist_ok=True)
        with ExitStack() as stack:
            self.driver = self._start(stack)
            stack.callback(self.driver.quit)
            self.driver.command_executor.client_config.timeout = 2 * WAIT_LIMIT_S
            self.driver.set_script_timeout(WAIT_LIMIT_S)
            self._resources = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._resources.close()

    @property
    def process(self) -> Any:
        """The driver's process; the browser's processes descend from it."""
        return self.driver.service.process

    @property
    def console_errors(self) -> list[str]:
        """Console errors and warnings, and uncaught exceptions."""
        self._collect_logs()
        return self._console_errors

    @property
    def requests(self) -> list[str]:
        self._collect_logs()
        return self._requests

    def open_tab(self) -> None:
        self.driver.switch_to.new_window("tab")

    def reopen(self) -> None:
        """Close the tab and open another."""
        self._collect_logs()
        old = self.driver.current_window_handle
        self.driver.switch_to.new_window("tab")
        new = self.driver.current_window_handle
        self.driver.switch_to.window(old)
        self.driver.close()
        self.driver.switch_to.window(new)

    def open(self, url: str) -> None:
        """Go to a page and wait until it has loaded."""
        self.driver.get(url)

    def reload(self) -> None:
        self.driver.refresh()

    def set_size(self, width: int, height: int) -> None:
        """Set the size of the viewport."""
        raise NotImplementedError

    def click_at(self, x: int, y: int) -> None:
        """Click, or tap, at a point of the viewport."""
        steps = [
            {"type": "pointerMove", "x": x, "y": y, "duration": 0},
            {"type": "pointerDown", "button": 0},
            {"type": "pointerUp", "button": 0},
        ]
        source = {"type": "pointer", "id": self.pointer_type, "actions": steps}
        self._perform(source | {"parameters": {"pointerType": self.pointer_type}})

    def press(self, key: str, modifiers: int = 0) -> None:
        """Press and release a key: " ", "ArrowLeft", "Tab", "Enter", "2"."""
        keys = [value for bit, value in _MODIFIERS.items() if modifiers & bit]
        keys.append(_KEYS.get(key, key))
        down = [{"type": "keyDown", "value": value} for value in keys]
        up = [{"type": "keyUp", "value": value} for value in reversed(keys)]
        self._perform({"type": "key", "id": "keyboard", "actions": down + up})

    def _perform(self, source: dict[str, Any]) -> None:
        self.driver.execute("actions", {"actions": [source]})

    def evaluate(self, expression: str) -> Any:
        """Return the value of an expression in the page; a promise is awaited."""
        return self.driver.execute_script(f"return ({expression})")

    def until(self, expression: str) -> None:
        """Wait until the page has loaded and an expression is true in it."""
        loaded_js = f"document.readyState === 'complete' && ({expression})"
        wait_for(lambda: self.evaluate(loaded_js), expression)

    def picture(self, path: Path) -> None:
        """Save a screenshot of the viewport as a PNG."""
        path.write_bytes(self.driver.get_screenshot_as_png())
