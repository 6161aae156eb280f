"""Several tabs of one browser, as a student has after opening a teacher's links."""

from tests.browser.exercises import answer
from tools.harness.browser.chromium import Page
from tools.harness.browser.site import IS_IDLE_JS, Reader

SOURCE_JS = "document.querySelector('#source')"
# The tab does not catch up by itself.
FREEZE_JS = "void Object.defineProperty(document, 'hidden', {value: true})"
_HAS_RELOADED_JS = "!window.isOldPage && document.body?.dataset.status === 'ready'"


class Tabs:
    """The reader acts in the tab that was opened or chosen last."""

    def __init__(self, reader: Reader, url: str, size=(1440, 900)) -> None:
        self.reader = reader
        self.page = reader.page
        self.url = url
        self.size = size
        self.first = self.page.driver.current_window_handle  # it stays empty
        self.handles: list[str] = []

    def open(self, address: str) -> str:
        self.page.open_tab()
        assert not self.page.evaluate("document.hidden")
        self.reader.visit(f"{self.url}#{address}", self.size)
        self.handles.append(self.page.driver.current_window_handle)
        self.settle()
        return self.handles[-1]

    def choose(self, handle: str) -> None:
        self.page.driver.switch_to.window(handle)
        self.settle()

    def go(self, address: str) -> None:
        self.page.evaluate(f"quorumlab.app.navigate('{address}')")
        self.settle()

    def settle(self) -> None:
        """Wait for the page to read its storage, and for the jobs that this starts."""
        self.page.until("Boolean(window.quorumlab)")
        self.page.evaluate("indexedDB.databases().then(() => null)")
        self.page.until(IS_IDLE_JS)
        self.page.until(
            "document.body.dataset.screen !== 'lab' || Boolean(document.querySelector("
            "'#ex-list, #ex-begin, #ex-action, #exercises[hidden]'))"
        )

    def hand_over(self, selector: str) -> None:
        """Choose another student in the open dialog, and wait for every tab to load."""
        driver = self.page.driver
        present = driver.current_window_handle
        handles = [*(handle for handle in self.handles if handle != present), present]
        for handle in handles:
            driver.switch_to.window(handle)
            self.page.evaluate("void (window.isOldPage = true)")
        click = f"document.querySelector('{selector}').click()"
        self.page.evaluate(f"void setTimeout(() => {click})")
        for handle in handles:
            driver.switch_to.window(handle)
            self.page.until(_HAS_RELOADED_JS)
            self.settle()

    def close_all(self) -> None:
        driver = self.page.driver
        while self.handles:
            driver.switch_to.window(self.handles.pop())
            assert self.page.console_errors == []
            driver.close()
        driver.switch_to.window(self.first)

    def restart_browser(self) -> None:
        """Only Chromium keeps its profile under automation; others close their tabs."""
        self.close_all()
        if type(self.page) is Page:
            self.page.__exit__()
            self.page.__enter__()
            self.first = self.page.driver.current_window_handle


def press_next_button(reader: Reader, student: str = "Ada") -> bool:
    """Do what the exercise's card offers; return False if it is finished."""
    if reader.texts("#ex-begin"):
        if reader.page.evaluate("document.querySelector('#student')?.value === ''"):
            reader.fill("#student", student)
        reader.click("#ex-begin")
    elif reader.texts("#card .question"):
        answer(reader)
    elif reader.texts("#ex-result"):
        return False
    else:
        reader.run("#ex-action .primary")
    return True


def finish(reader: Reader, student: str = "Ada") -> str:
    """Finish the exercise on the screen, and return the line with its points."""
    for _ in range(40):
        if not press_next_button(reader, student):
            return reader.texts("#ex-result")[0]
    raise AssertionError(reader.texts("#card"))


def type_code(reader: Reader, text: str) -> None:
    """Type at the start of the file in the editor."""
    reader.page.evaluate(f"{SOURCE_JS}.focus(), {SOURCE_JS}.setSelectionRange(0, 0)")
    for key in text:
        reader.page.press(key)


def ticked(reader: Reader) -> set[str]:
    """The exercises that the list on the screen shows as finished."""
    return set(reader.texts(".exercise[data-finished] code"))
