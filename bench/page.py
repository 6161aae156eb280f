"""`make bench SUITE=page`: the live page's load time, latency and frame rate.

In headless Chromium without a graphics card.  Generated runs of 5 and of 25
servers are opened and played at two paces; then,
on a real lab of three processes, the leader is killed by a click on the live page,
several times, and the time until the page shows the next leader is taken.
"""

import argparse
import json
import statistics
import tempfile
from collections.abc import Iterator
from pathlib import Path

from labctl.web.pictures.html import html
from labctl.web.pictures.spacetime import full_scope
from tools.harness.browser.chromium import Page
from tools.harness.browser.live import live_server
from tools.harness.generated_runs import big_run
from tools.harness.labs import Cli, labs

RUNS = ((5, 2_000), (25, 10_000))  # servers, events
PLAYED_MS = 5_000
# From the call to the first picture.
OPENED = "performance.getEntriesByName('picture')[0]?.startTime"
# Frames that the browser drew meanwhile, the longest pause between two of them, and
# how many pictures of the ring there were.
FRAMES = f"""new Promise((done) => {{
  const begun = performance.now(), from = quorumlab.player.position, gaps = [];
  let last = begun;
  const frame = (now) => {{
    gaps.push(now - last);
    last = now;
    if (now - begun < {PLAYED_MS}) return requestAnimationFrame(frame);
    gaps.sort((a, b) => a - b);
    const worst = gaps.at(-1), late = gaps[Math.floor(gaps.length * 0.99)];
    const played = quorumlab.player.position - from;
    done([gaps.length * 1000 / (now - begun), late, worst, played]);
  }};
  requestAnimationFrame(frame);
}})"""
NEXT_LEADER = """new Promise((done) => {
  const before = quorumlab.player.scene.leader, begun = performance.now();
  const look = () => {
    const now = quorumlab.player.scene;
    const here = document.querySelector(`.server[data-key=n${now.leader}]`);
    const led = now.leader && now.leader !== before && here.dataset.state === "LEADING";
    led ? done(performance.now() - begun) : requestAnimationFrame(look);
  };
  document.querySelector("[data-move=kill-leader]").click();
  look();
})"""


def big(folder: Path, servers: int, events: int) -> Iterator[str]:
    """Yield a row for the opening, and one for each speed."""
    run = big_run(servers, events)
    file = folder / "big.html"
    file.write_text(html(run, full_scope(run), "en"), encoding="utf-8")
    yield f"{servers} servers, {events} events: {file.stat().st_size / 2**20:.1f} MiB"
    with Page(folder / "profile") as page:
        page.set_size(1440, 900)
        page.open(file.as_uri())
        page.until(OPENED)
        yield f"opened and drawn: {page.evaluate(OPENED):,.0f} ms"
        page.press("d")  # with messages
        for speed in ("normal", "fast"):
            page.evaluate(f"quorumlab.player.setPace({json.dumps(speed)})")
            page.evaluate("quorumlab.player.seek(0), quorumlab.player.play()")
            rate, late, worst, steps = page.evaluate(FRAMES)
            page.evaluate("quorumlab.player.pause()")
            yield (
                f"played {speed}: {rate:.1f} frames/s, {steps} events; 99 % of the"
                f" frames within {late:.0f} ms, the longest {worst:.0f} ms"
            )


def killed(cli: Cli, folder: Path, rounds: int) -> list[float]:
    """Return the ms from the click to the next leader's picture, for each round."""
    times = []
    with live_server(cli) as web, Page(folder / "live") as page:
        page.set_size(1440, 900)
        page.open(web.link)
        page.until("document.body.dataset.status === 'on'")
        page.evaluate("quorumlab.player.setPace('fast')")
        for _ in range(rounds):
            times.append(page.evaluate(NEXT_LEADER))
            page.until("!document.querySelector('#output').textContent.endsWith('…')")
            cli.ok("start", "down")
            page.until("quorumlab.player.scene.have === 3 && quorumlab.player.atEnd")
    return times


def main() -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description="Measure the page.")
    parser.add_argument("--rounds", type=int, default=10)
    asked = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        for servers, events in RUNS:
            for row in big(folder, servers, events):
                print(row, flush=True)
        for cli in labs(folder / "home"):
            cli.up()
            times = killed(cli, folder, asked.rounds)
            print(
                f"leader killed by a click, {len(times)} times: the next one is seen"
                f" after {min(times):.0f} ms, {statistics.median(times):.0f} ms in the"
                f" middle, {max(times):.0f} ms at the most"
            )


if __name__ == "__main__":
    main()
