"""`labctl sim`: runs random schedules, and reports whether a guarantee broke."""

import sys
from collections.abc import Callable, Sequence
from contextlib import nullcontext
from functools import partial
from heapq import merge
from pathlib import Path
from random import Random
from typing import NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.content import Styled
from labctl.base.console.progress_bar import progress_bar
from labctl.base.console.theme import Mark
from labctl.base.errors import BROKEN, DONE, USAGE, LabError
from labctl.base.i18n.markup import COMMAND
from labctl.base.i18n.text import CATALOG, Text, text_or_literal
from labctl.base.system.parallel import mapped
from labctl.cli.reports.replay import TimeRange, narrated_lines
from labctl.core.events.lab_events import GuaranteeBroken
from labctl.core.events.recording import Recording
from labctl.core.narration.guarantees import guarantee_text
from labctl.core.operations.schedule import ScheduledLab, scheduled_lab
from labctl.core.simlab.server_setup import with_planted_bug
from simulator.bugs.bug import Bug
from simulator.bugs.plant import BUGS
from simulator.faults import KINDS
from simulator.schedule import Result, play
from simulator.world import Scenario


class SimRequest(NamedTuple):
    """The options of `labctl sim`."""

    seed: int
    nodes: int  # 0: drawn from the seed
    faults: str | None  # "kill,partition", "none"; None: drawn
    bug: str | None
    schedules: int
    drills: bool  # make rare situations more likely
    file: Path | None = None  # write the run as a page to this file

    def command(self, seed: int) -> str:
        """Return the command that runs one of the seeds again."""
        parts = ["labctl sim"]
        if self.nodes:
            parts.append(f"--nodes {self.nodes}")
        parts.append(f"--seed {seed}")
        if self.faults is not None:
            parts.append(f"--faults {self.faults}")
        if self.bug is not None:
            parts.append(f"--bug {self.bug}")
        if not self.drills:
            parts.append("--no-drills")
        return " ".join(parts)


class _Outcome(NamedTuple):
    """One schedule's result, and the guarantees that it broke for a client."""

    result: Result
    verdicts: list[GuaranteeBroken]


def simulate(request: SimRequest, console: Console) -> int:
    """Run schedules until one breaks a guarantee; narrate a single schedule."""
    kinds = _parse_fault_kinds(request.faults)
    planted_bug = with_planted_bug(request.bug)
    console.heading(Text("sim.plan", {"seed": request.seed}))
    if request.bug is not None:
        console.field("planted", Text("sim.bug", _describe_bug(BUGS[request.bug])))
    console.gap()
    run = partial(_run_schedule, request, kinds, console)
    with planted_bug:
        if request.schedules == 1:
            outcomes = [run(request.seed)]
        else:
            outcomes = _search(request, run, console)
    return _print_conclusion(request, outcomes, console)


def _search(
    request: SimRequest, run: Callable[[int], _Outcome], console: Console
) -> list[_Outcome]:
    """Run the seeds until one breaks a guarantee; on Ctrl-C, say where to go on."""
    count = min(request.schedules, sys.maxsize)  # the most that `len` can return
    seeds = range(request.seed, request.seed + count)
    # Each schedule writes the page anew, so they must run in order.
    runs = nullcontext(map(run, seeds)) if request.file else mapped(run, seeds)
    outcomes: list[_Outcome] = []
    try:
        with runs as finished, progress_bar(console, Text("sim.unit")) as progress:
            progress(0, len(seeds))
            for outcome in finished:
                outcomes.append(outcome)
                if outcome.result.broken:
                    break
                progress(len(outcomes), len(seeds))
    except KeyboardInterrupt:
        passed = sum(not outcome.result.broken for outcome in outcomes)
        if rest := seeds[passed:]:
            command = f"{request.command(rest[0])} --schedules {len(rest)}"
            # On standard error: Ctrl-C also ends the reader of a pipe.
            console.remark(Text("sim.stopped", {"passed": passed, "total": len(seeds)}))
            console.remark(Styled(command, COMMAND))
        raise
    return outcomes


def _run_schedule(
    request: SimRequest, kinds: Sequence[str] | None, console: Console, seed: int
) -> _Outcome:
    """Run one schedule; narrate it if it is the only one, or write it as a page."""
    rng = Random(seed)
    with scheduled_lab(seed, Scenario.draw(rng, request.nodes), console) as lab:
        if request.bug is not None:
            lab.virtual.start_monitor()
            lab.checker.durability = None  # it would stop the run before any harm shows
        result = play(lab, rng, kinds, biased=request.drills)
        verdicts = lab.record_verdicts() if result.broken else []
        if request.file is not None:
            _save_html(lab.recording(), request.file, console)
        elif request.schedules == 1:
            _narrate(lab, console)
    return _Outcome(result, verdicts)


def _save_html(run: Recording, file: Path, console: Console) -> None:
    """Write one simulated schedule as an HTML page."""
    from labctl.web.pictures.html import html
    from labctl.web.pictures.saving import save
    from labctl.web.pictures.spacetime import full_scope

    save(file, html(run, full_scope(run), console.page_lang), console)


def list_bugs(console: Console) -> None:
    """Show every bug that can be planted: its name, what is wrong, where it is from."""
    for bug in BUGS.values():
        console.heading(bug.name)
        console.print(Text("bug.listed", _describe_bug(bug)))


def _describe_bug(bug: Bug) -> dict[str, object]:
    """Return a bug's name, with its description and source as translatable text."""
    source_name = bug.source.replace(",", "").replace(" ", "-")
    return {
        "name": bug.name,
        "sentence": Text(f"bug.{bug.name}"),
        "source": text_or_literal(f"bug.source.{source_name}", bug.source),
    }


def _narrate(lab: ScheduledLab, console: Console) -> None:
    run = lab.recording()
    console.origin_ms = run.records[0].at_ms
    lines = (line for _, line in narrated_lines(run, console, TimeRange()))
    for line in merge(lines, lab.remarks, key=lambda line: line.at_ms):
        console.narrate(line)


def _parse_fault_kinds(faults: str | None) -> Sequence[str] | None:
    """Parse the requested fault kinds; None lets the seed choose them."""
    if faults is None:
        return None
    names = tuple(name.strip() for name in faults.split(",") if name.strip())
    if names == ("none",):
        return ()
    for name in names:
        if name not in KINDS:
            raise LabError.of("sim.no-fault", USAGE, name=name, names=tuple(KINDS))
    return names


def _broken_rule(check: str) -> Text:
    """Describe a checker's violation in plain words, by its rule name prefix."""
    key = f"sim.rule.{check.partition(':')[0]}"
    return Text(key if key in CATALOG else "sim.rule")


def _print_conclusion(
    request: SimRequest, outcomes: Sequence[_Outcome], console: Console
) -> int:
    last, verdicts = outcomes[-1]
    again = Text("sim.replay", {"command": request.command(last.seed)})
    if last.broken:
        why: str | Text = last.broken
        if request.bug is not None:
            why = guarantee_text(verdicts[0]) if verdicts else _broken_rule(last.broken)
        console.result(Mark.BAD, Text("sim.broken", {"seed": last.seed, "why": why}))
        if request.bug is not None:
            console.field("check", last.broken)
        console.suggest(again)
        return BROKEN
    results = [outcome.result for outcome in outcomes]
    params = {
        "schedules": len(results),
        "deaths": sum(result.deaths for result in results),
        "elections": sum(result.elections for result in results),
        "commits": sum(result.commits for result in results),
        "answers": sum(result.operations for result in results),
    }
    console.result(Mark.GOOD, Text("sim.clean", params))
    console.note(Text("sim.counts", params))
    if request.schedules == 1:
        console.suggest(again)
    return DONE
