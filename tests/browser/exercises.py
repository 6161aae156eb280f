"""Does exercises in the browser, as a student would."""

from tools.harness.browser.site import IS_IDLE_JS, Reader


def follow(reader: Reader, selector: str, place: str) -> None:
    """Click a link, and wait for a part of the page that it leads to."""
    reader.click(selector)
    reader.page.until(f"Boolean(document.querySelector('{place}')) && {IS_IDLE_JS}")


def begin(reader: Reader, name: str, student: str = "Ada") -> None:
    """Begin an exercise from its address; a name that was given before is kept."""
    reader.page.evaluate(f"quorumlab.app.navigate('exercise={name}')")
    reader.page.until(f"Boolean(document.querySelector('#ex-begin')) && {IS_IDLE_JS}")
    if reader.page.evaluate("document.querySelector('#student')?.value === ''"):
        reader.fill("#student", student)
    reader.click("#ex-begin")


def answer(reader: Reader, typed: str = "1") -> None:
    """Give the first answer to the open question, or type one."""
    if reader.texts(".question input"):
        reader.fill(".question input", typed)
    reader.click(".question button")


def run_commands(reader: Reader) -> list[str]:
    """Run the step's remaining commands, and return them."""
    lines = []
    while offered := reader.texts("#ex-run code"):
        assert len(lines) < 12, lines
        reader.run("#ex-run")
        lines += offered
    return lines


def hand_in(reader: Reader) -> str:
    """Save the submission, from the menu if need be, and return its file's name."""
    if reader.texts("#ex-menu:not([open])"):
        reader.click("#ex-menu summary")
    reader.click("#ex-submit")
    return reader.texts(".file")[-1].removeprefix("↓ ")
