"""Reads who is working from the screen and from a saved file, and changes it."""

import base64
import json
from collections.abc import Iterable

from labctl.classroom.attempts import submission
from tools.harness.browser.site import Reader

# The text that the student can see now: inside the window, and covered by nothing.
_TEXT_IN_VIEW_JS = """[...document.querySelectorAll("#panel *, #tools *")]
  .filter((part) => !part.children.length && [...part.getClientRects()].some(
    (box) => document.elementFromPoint(box.x + 2, box.y + box.height / 2) === part))
  .map((part) => part.value || part.textContent).join(" ")"""
_SCROLL_JS = """document.querySelectorAll("html, #panel, #panel *").forEach((part) => {
  if (!part.matches("html") && getComputedStyle(part).overflowY !== "auto") return;
  part.scrollTop = %s * (part.scrollHeight - part.clientHeight);
})"""
_PANEL_TEXT_JS = """[document.querySelector("#panel").innerText,
  ...[...document.querySelectorAll("#panel input")].map(({value}) => value)].join()"""
_CATCH_DOWNLOAD_JS = """{
  const create = URL.createObjectURL;
  window.savedFile = null;
  URL.createObjectURL = (blob) => {
    URL.createObjectURL = create;
    const reader = new FileReader();
    reader.onload = () => (window.savedFile = reader.result.split(",")[1]);
    reader.readAsDataURL(blob);
    return create(blob);
  };
  null;
}"""


def text_in_view_of(reader: Reader, selector: str) -> str:
    """Return the text on the screen while an element is in its middle."""
    part = f"document.querySelector({json.dumps(selector)})"
    reader.page.evaluate(f"void {part}.scrollIntoView({{block: 'center'}})")
    return reader.page.evaluate(_TEXT_IN_VIEW_JS)


def text_in_view_while_scrolling(reader: Reader) -> list[str]:
    """Return the text on the screen at five places, from the top to the bottom."""
    texts = []
    for fraction in (0, 0.25, 0.5, 0.75, 1):
        reader.page.evaluate(_SCROLL_JS % fraction)
        texts.append(reader.page.evaluate(_TEXT_IN_VIEW_JS))
    return texts


def names_shown(reader: Reader, names: Iterable[str]) -> set[str]:
    """Return those of the names that the panel shows, in text or in a field."""
    text = reader.page.evaluate(_PANEL_TEXT_JS)
    return {name for name in names if name in text}


def working(reader: Reader) -> str:
    """Return the names in the line that says who is working."""
    (names,) = reader.texts("#panel .working b")
    return names


def credited_by(reader: Reader, selector: str) -> list[str]:
    """Click a button that saves a submission; return its student and partners."""
    reader.page.evaluate(_CATCH_DOWNLOAD_JS)
    reader.click(selector)
    reader.page.until("Boolean(window.savedFile)")
    saved = submission.parse(base64.b64decode(reader.page.evaluate("savedFile")))
    return [saved.student, *saved.partners]


def retype(reader: Reader, selector: str, text: str) -> None:
    reader.page.evaluate(f"document.querySelector('{selector}').value = ''")
    reader.fill(selector, text)


def change(
    reader: Reader, name: str | None = None, partners: str | None = None
) -> None:
    """Correct the student's name, or change the partners."""
    reader.click("#panel .student")
    if name is not None:
        retype(reader, "#student-name", name)
    if partners is not None:
        retype(reader, "#student-name-partners", partners)
    reader.click("#student-save")
