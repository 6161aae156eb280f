"""Generates the READMEs' GIF animation: `python -m tests.browser.animation`."""

import json
import tempfile
from collections.abc import Iterator
from pathlib import Path

from PIL import Image

from labctl.cli.commands import load as load_commands
from labctl.site.recording import record
from labctl.web.pictures.html import html
from labctl.web.pictures.spacetime import full_scope
from tools.harness.browser.chromium import Page
from tools.harness.generated_runs import big_run

PICTURES_DIR = Path(__file__).parents[2] / "docs" / "pictures"
SETUP_COMMANDS = ("up", 'do --async --later --node 2 "create /x 1"', 'hold "2->3"')
ACTION_COMMANDS = ("send", "kill 2", 'do --node 3 "get /x"')
FRAME_MS = 95
READING_PAUSE_MS = 1700
# Only the stage, and time passes only when a frame is taken.
PREPARE_JS = """(recording) => {
  document.querySelector("header").hidden = true;
  document.querySelector("#panel").hidden = true;
  document.querySelector("main").style.display = "contents";
  quorumlab.stage.element.style.flex = 1;
  document.body.style.padding = ".5rem";
  window.setTimeout = (callback, ms) => {
    if (ms === quorumlab.player.step.arrivalMs) window.arrive = callback;
    return 1;
  };
  quorumlab.stage.configure({});
  quorumlab.stage.load(recording);
}"""
STEP_JS = """(() => {
  quorumlab.player.forward();
  window.moving = quorumlab.stage.picture.messages.getAnimations({subtree: true});
  moving.forEach((animation) => animation.pause());
  const ends = moving.map((animation) => animation.effect.getComputedTiming().endTime);
  return [quorumlab.player.step.arrivalMs, Math.max(0, ...ends)];
})()"""
SETTLE_JS = (
    "document.getAnimations().forEach((it) => moving.includes(it) || it.finish())"
)


def frames(page: Page, screenshot_path: Path) -> Iterator[tuple[Image.Image, int]]:
    """Yield each frame of the animation with its duration."""
    while not page.evaluate("quorumlab.player.atEnd"):
        arrival_ms, end_ms = page.evaluate(STEP_JS)
        for ms in range(FRAME_MS if end_ms else 0, end_ms + 1, FRAME_MS):
            page.evaluate(f"moving.forEach((it) => {{ it.currentTime = {ms}; }})")
            if ms == arrival_ms > 0:
                page.evaluate("arrive()")
            page.evaluate(SETTLE_JS)
            page.picture(screenshot_path)
            with Image.open(screenshot_path) as image:
                yield (
                    image.convert("RGB"),
                    READING_PAUSE_MS if ms == end_ms else FRAME_MS,
                )


def main() -> None:
    """Write the animation in both languages."""
    recording, _ = record(SETUP_COMMANDS, ACTION_COMMANDS)
    run = big_run(3, 10)  # any page will do
    with tempfile.TemporaryDirectory() as name, Page(Path(name, "profile")) as page:
        page.set_size(880, 600)
        for lang, suffix in (("en", ""), ("zh", ".zh")):
            file = Path(name, f"{lang}.html")
            file.write_text(html(run, full_scope(run), lang), encoding="utf-8")
            page.open(file.as_uri())
            page.until("Boolean(window.quorumlab)")
            page.evaluate(f"({PREPARE_JS})({json.dumps(recording)})")
            page.picture(Path(name, "laid-out.png"))
            images, durations = zip(*frames(page, Path(name, "frame.png")), strict=True)
            images[0].save(
                PICTURES_DIR / f"write-survives{suffix}.gif",
                save_all=True,
                append_images=images[1:],
                duration=durations,
                loop=0,
            )


if __name__ == "__main__":
    load_commands()
    main()
