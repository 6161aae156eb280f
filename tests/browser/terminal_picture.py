"""Photographs `up` and `kill 2` on Docker for the READMEs.

Run it with `python -m tests.browser.terminal_picture`. The default ports must be free.
"""

import io
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from rich.console import Console
from rich.terminal_theme import TerminalTheme
from rich.text import Text

from tools.harness.browser.chromium import Page

PICTURES_DIR = Path(__file__).parents[2] / "docs" / "pictures"
COMMANDS = ("up --nodes 3", "kill 2")
COLUMNS = 80
BLACK, WHITE = (24, 26, 31), (222, 225, 230)
RED, GREEN, YELLOW = (240, 98, 98), (98, 210, 120), (229, 192, 90)
BLUE, MAGENTA, CYAN = (110, 160, 250), (210, 140, 230), (100, 210, 230)
THEME = TerminalTheme(
    BLACK, WHITE, [BLACK, RED, GREEN, YELLOW, BLUE, MAGENTA, CYAN, WHITE]
)
# A terminal gives each Chinese character two cells.
PAGE = """<!doctype html><meta charset="utf-8"><style>{stylesheet}
body {{ margin: 0; color: {foreground}; background: {background} }}
pre {{ margin: 0; padding: 20px; width: 80ch; font: 16px/22px 'DejaVu Sans Mono' }}
i {{ display: inline-block; width: 2ch; font-style: normal; text-align: center }}
</style><pre>{code}</pre>"""
SIZE_JS = """(() => {
  const screen = document.querySelector("pre");
  screen.innerHTML = screen.innerHTML.replace(/[\\u3000-\\uffef]/g, "<i>$&</i>");
  return [screen.offsetWidth, screen.offsetHeight];
})()"""


def labctl(line, home, lang):
    """Return what a command shows in a colour terminal."""
    settings = {"LABCTL_HOME": str(home), "LABCTL_LAB": "default", "LABCTL_LANG": lang}
    settings |= {"LABCTL_RUNTIME": "docker", "COLUMNS": str(COLUMNS)}
    settings |= {"FORCE_COLOR": "1", "TERM": "xterm", "COLORTERM": "truecolor"}
    command = [sys.executable, "-m", "labctl", *line.split()]
    return subprocess.check_output(command, env=os.environ | settings, encoding="utf-8")


def session(home, lang):
    """Run the commands, and return them with their output."""
    try:
        return "\n".join(f"$ labctl {c}\n{labctl(c, home, lang)}" for c in COMMANDS)
    finally:
        labctl("down --yes", home, lang)


def main():
    """Write the picture in both languages."""
    with tempfile.TemporaryDirectory() as name, Page(Path(name, "profile")) as page:
        home = Path(name, "home")
        session(home, "en")  # builds the image, if need be
        for lang, suffix in (("en", ""), ("zh", ".zh")):
            console = Console(record=True, width=COLUMNS, file=io.StringIO())
            console.print(Text.from_ansi(session(home, lang).rstrip()))
            file = Path(name, f"{lang}.html")
            console.save_html(str(file), theme=THEME, code_format=PAGE)
            page.open(file.as_uri())
            page.set_size(*page.evaluate(SIZE_JS))
            page.picture(PICTURES_DIR / f"up-and-kill{suffix}.png")


if __name__ == "__main__":
    main()
