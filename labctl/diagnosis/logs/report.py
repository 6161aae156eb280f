"""The report of `labctl read`: explained lines, a summary and findings."""

import gc
import re
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any, NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.results import Json, Result
from labctl.base.console.theme import Mark
from labctl.base.errors import INCONCLUSIVE, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.diagnosis.logs.causes import Basis
from labctl.diagnosis.logs.entry import LogEntry
from labctl.diagnosis.logs.entry_output import (
    describe_entry,
    print_entries,
    writer_name,
)
from labctl.diagnosis.logs.explain import explain_log
from labctl.diagnosis.logs.finding import LogFinding
from labctl.diagnosis.logs.findings import find
from labctl.diagnosis.logs.layout import Layout, format_time, layout_of, read_lines
from labctl.diagnosis.logs.merge import attribute_lines, merge_logs
from labctl.diagnosis.logs.patterns import guess_pattern, line_patterns
from labctl.diagnosis.logs.prefixes import PREFIXES
from labctl.diagnosis.logs.routine_errors import is_understood
from labctl.diagnosis.logs.sources import Warn, read_sources
from labctl.diagnosis.logs.templates import has_second_entry
from labctl.diagnosis.logs.verdicts import VERDICT_KINDS
from labctl.diagnosis.notation import Notation, settings_in
from node.image.dialects import BITNAMI, CONFLUENT, OFFICIAL, Dialect

_ID_FINDINGS = ("my-id-file", "my-id-strange", "one-myid")
_START_LINES = 200  # they show which image wrote a log
_QUOTED_LINES_MAX = 8  # lines that were not understood
_ERROR_LIKE = re.compile(
    r"(?i)\b(?:fatal|fail(?:ed|ure|s)?|unrecognized|cannot|could not|unable|denied"
    r"|killed|invalid|insufficient|not found|no such|refused|panic|aborted|timed out)\b"
    r"|(?:error|exception)(?:: |$| in )|\berror\b|错误|失败|异常|无法"
)
_CONFIG_LINE = re.compile(  # or an answer to mntr
    r"(?:dataDir|clientPort|tickTime|server\.\d+|ZOO\w+) *=|zk_\w+\s"
    r"|(?:services|apiVersion|replicaCount):"
)
_KNOWN_SHARE_MIN = 0.1  # of the lines: with fewer known lines there is no verdict


class LineFilter(NamedTuple):
    """Selects which lines to show."""

    unknown: bool = False
    transitions: bool = False


def read_files(
    names: Sequence[str], layout: Layout | None = None, warn: Warn = lambda _: None
) -> list[LogEntry]:
    """Return the explained lines of these logs, merged by time."""
    files = []
    sources = []
    with _gc_paused():
        for source in read_sources(names, warn):
            sources.append(source.name)
            lines = read_lines(source.lines, layout, source.dropped + 1)
            files.append(attribute_lines(lines, source.name))
            if source.dropped:
                kept = len(source.lines)
                params = {"file": source.name, "kept": kept, "dropped": source.dropped}
                warn(Text("read.dropped", params))
        return explain_log(merge_logs(files, _short_names(sources)))


def _short_names(names: Sequence[str]) -> list[str]:
    """Return the suffix of each path that distinguishes it from the others."""
    parts = [re.split(r"[/\\!]", name) for name in names]
    for length in range(1, max(map(len, parts), default=1)):
        short_names = ["/".join(part[-length:]) for part in parts]
        if len(set(short_names)) == len(short_names):
            return short_names
    return list(names)


@contextmanager
def _gc_paused() -> Iterator[None]:
    """Disable the garbage collector temporarily; it costs 20% of the run time."""
    gc.disable()
    try:
        yield
    finally:
        gc.freeze()
        gc.enable()


def named_layout(layout_names: str) -> Layout | None:
    """Return the layout that the user specified, if any."""
    try:
        return layout_of(layout_names) if layout_names else None
    except ValueError as error:
        params = {"word": str(error), "names": ", ".join((*PREFIXES, *line_patterns()))}
        raise LabError.of("read.layout-unknown", USAGE, **params) from None


class LogReport(Result):
    """The annotated lines of some logs, and the likely causes."""

    def __init__(
        self, entries: list[LogEntry], shown: LineFilter, left_out: Sequence[Text] = ()
    ) -> None:
        self.entries = entries
        self.left_out = left_out
        self.findings = find(entries)
        unclear = _unclear_entries(entries, self.findings)
        self.shown_entries = _select(entries, shown, unclear)
        self.images = _guess_images(entries)
        self.totals = summary(entries, unclear)
        layouts = Counter(entry.line.layout for entry in entries if entry.line.layout)
        self.layouts = dict(layouts.most_common(3))
        self.unexplained = _distinct(unclear)
        self.wrong_input_hint = None if self.findings else _wrong_input_hint(entries)

    def check(self) -> None:
        """Raise LabError if too little was understood to call the logs healthy."""
        if doubt := self._doubt():
            raise doubt

    def _doubt(self) -> LabError | None:
        if self.wrong_input_hint:
            return LabError.of(self.wrong_input_hint, INCONCLUSIVE)
        known_count = sum(bool(entry.key) for entry in self.entries)
        params = {"known": self.totals["known"], "lines": len(self.entries)}
        if not known_count and not self.findings:
            if any(entry.line.layout and entry.line.level for entry in self.entries):
                return LabError.of("read.other-messages", INCONCLUSIVE, **params)
            sample = self.entries[0].line.raw
            params |= {"text": sample[:120], "layout": guess_pattern(sample)}
            return LabError.of("read.stranger", INCONCLUSIVE, **params)
        # A line's general advice does not explain an unknown error.
        urgent_findings = [it for it in self.findings if it.act and not it.advice]
        # Another program's log is mostly unknown, so its finding stands, unless
        # errors that might say otherwise were not understood.
        is_settled = urgent_findings and not self.unexplained
        if known_count < _KNOWN_SHARE_MIN * len(self.entries) and not is_settled:
            return LabError.of("read.few", INCONCLUSIVE, **params)
        if self.unexplained and all(finding.unsure for finding in urgent_findings):
            return LabError.of("read.unsure", INCONCLUSIVE, count=len(self.unexplained))
        return None

    def show(self, console: Console) -> None:
        """Print the lines, the findings and the result."""
        for omission in self.left_out:
            console.warning(omission)
        if self.wrong_input_hint:
            return
        console.heading(Text("read.heading", self.totals))
        names = ", ".join(f"{name} {count}" for name, count in self.layouts.items())
        if not names or not console.summarizes:
            console.field("layout", names or Text("read.no-layout"))
        print_entries(console, self.shown_entries)
        if self.findings or self.unexplained:
            console.heading(Text("read.findings"))
        for finding in self.findings:
            self._show_finding(console, finding)
        for item in self.unexplained[:_QUOTED_LINES_MAX]:
            causes = [line for line in item.line.more if "Caused by" in line]
            quoted_text = " | ".join(
                (item.line.message, *(causes[-1:] or item.line.more[:1]))
            )
            params = {"line": item.line.number, "text": quoted_text[:300]}
            console.item(Mark.WARNING, Text("read.not-understood", params))
        console.gap()
        self._show_result(console)
        if self.totals["unknown"] or not console.summarizes:
            console.note(Text("read.summary", self.totals))
        if any(self.totals["verdicts"].values()) and not console.summarizes:
            console.note(Text("read.verdicts", self.totals["verdicts"]))
        console.note(Text("read.scope"))
        if not (self._doubt() or any(finding.act for finding in self.findings)):
            console.suggest(Text("next.doctor"))

    def _show_result(self, console: Console) -> None:
        """Say how it went, unless the error of `check` will."""
        if urgent := [finding for finding in self.findings if finding.act]:
            params = {"count": len(urgent), **_finding_params(urgent[0])}
            console.result(Mark.BAD, Text("read.result.found", params))
        elif self._doubt():
            return
        elif self.findings:
            result = Text("read.result.see", {"count": len(self.findings)})
            console.result(Mark.WARNING, result)
        elif self.totals["verdicts"]["act"]:
            result = Text("read.result.act", self.totals["verdicts"])
            console.result(Mark.WARNING, result)
        else:
            console.result(Mark.GOOD, Text("read.no-cause"))

    def document(self, console: Console) -> Json:
        """Return the lines, the summary and the findings."""
        return {
            "layout": self.layouts,
            "lines": (_entry_json(console, item) for item in self.shown_entries),
            "findings": [self._finding_json(console, item) for item in self.findings],
            "summary": self.totals,
            "not_understood": [item.line.number for item in self.unexplained],
            "not_read": [*map(console.text, self.left_out)],
        }

    def _show_finding(self, console: Console, finding: LogFinding) -> None:
        mark = Mark.BAD if finding.act and not finding.after else Mark.WARNING
        console.item(mark, Text("read.found", _finding_params(finding)))
        with console.indented():
            if finding.after is not None:
                cause = Text("read.found.after", _finding_params(finding.after))
                console.field("cause", cause)
            if finding.keep is not None:
                console.field("first", finding.keep)
            candidates = finding.failure.candidates() if finding.failure else []
            for rank, candidate in enumerate(candidates, 1):
                console.field("maybe", [f"{rank}. ", candidate.phrase])
            if not candidates:
                console.field("repair", finding.repair)
            repair = console.text(finding.repair)
            for image, variables in _env_vars(finding.key, repair, self.images).items():
                params = {"image": image, "text": variables}
                console.field("repair", Text("read.found.image", params))
        console.gap()

    def _finding_json(self, console: Console, finding: LogFinding) -> Json:
        candidates = finding.failure.candidates() if finding.failure else []
        repair = console.text(finding.repair)
        return {
            "key": finding.key,
            "who": finding.who or None,
            "line": finding.line,
            "act": finding.act,
            "what": console.text(finding.what),
            "keep": console.text(finding.keep) if finding.keep else None,
            "repair": repair,
            "variables": _env_vars(finding.key, repair, self.images),
            "follows": finding.after.key if finding.after else None,
            "candidates": [row._asdict() for row in candidates],
        }


def _wrong_input_hint(entries: list[LogEntry]) -> str | None:
    """Return an error's catalog key if the input is empty or is a config file."""
    if not entries:
        return "read.empty"
    if any(entry.line.level or entry.line.at_ms or entry.verdict for entry in entries):
        return None
    is_configuration = any(_CONFIG_LINE.match(entry.line.raw) for entry in entries)
    return "read.for-doctor" if is_configuration else None


def _unclear_entries(
    entries: list[LogEntry], findings: list[LogFinding]
) -> list[LogEntry]:
    """Return the error-like lines that have no known cause."""
    unclear = []
    unsure_lines = {item.line for item in findings if item.act and item.unsure}
    for entry in entries:
        line = entry.line
        basis = entry.verdict.basis if entry.verdict else Basis.NONE
        if not entry.key and basis is Basis.NONE:
            is_raw = not line.level and (line.more or _ERROR_LIKE.search(line.message))
            is_unclear = bool(entry.verdict or is_raw) or has_second_entry(line)
        elif entry.verdict and basis is Basis.NONE:
            is_unclear = True
        else:  # a known line can come with an unknown exception
            is_known = basis in (Basis.CAUSE, Basis.CLIENT)
            is_unclear = bool(line.more) and not (is_known or is_understood(line))
        if is_unclear or (entry.verdict and line.number in unsure_lines):
            unclear.append(entry)
    return unclear


def _distinct(entries: list[LogEntry]) -> list[LogEntry]:
    """Return one line of each wording, with the warnings last."""
    distinct: dict[str, LogEntry] = {}
    for entry in entries:
        distinct.setdefault(re.sub(r"\d+", "", entry.line.message), entry)
    return sorted(distinct.values(), key=lambda entry: entry.line.level == "WARN")


def _guess_images(entries: list[LogEntry]) -> list[Dialect]:
    """Return the container images that may have produced this log."""
    start = " ".join(entry.line.raw for entry in entries[:_START_LINES]).lower()
    images = (BITNAMI, CONFLUENT)
    signs = {image: (image.name, image.conf_dir, image.data_dir) for image in images}
    named = [image for image in signs if any(sign in start for sign in signs[image])]
    return named or [OFFICIAL, BITNAMI]


def _env_vars(key: str, repair: str, images: list[Dialect]) -> dict[str, str]:
    """Translate a fix's zoo.cfg settings into each image's environment variables."""
    if key.removeprefix("cause.") in _ID_FINDINGS:
        return {image.name: f"{image.my_id}=…" for image in images}
    variables = {}
    for image in images:
        fixed = ("server.", *(item.key for item in image.settings if not item.variable))
        if settings := [s for s in settings_in(repair) if not s.startswith(fixed)]:
            variables[image.name] = Notation(image).rewrite(" ".join(settings))
    return variables


def _finding_params(finding: LogFinding) -> dict[str, object]:
    prefix = f"{writer_name(finding.who)} " if finding.who else ""
    return {"who": prefix, "line": finding.line, "what": finding.what}


def summary(
    entries: list[LogEntry], unclear: Sequence[LogEntry] = ()
) -> dict[str, Any]:
    """Count the lines; a known message with an `unclear` error counts as unknown."""
    known_count = sum(bool(entry.key) for entry in entries)
    known_count -= sum(bool(entry.key) for entry in unclear)
    verdicts = Counter(entry.verdict.kind for entry in entries if entry.verdict)
    return {
        "lines": len(entries),
        "known": known_count,
        "unknown": len(entries) - known_count,
        "percent": f"{100 * known_count / max(1, len(entries)):.1f}",
        "transitions": sum(entry.is_transition for entry in entries),
        "verdicts": {kind: verdicts[kind] for kind in VERDICT_KINDS},
    }


def _select(
    entries: list[LogEntry], shown: LineFilter, unclear: list[LogEntry]
) -> list[LogEntry]:
    """Return the lines to show; `--unknown` shows all that count as unknown."""
    extra = {id(entry) for entry in unclear if shown.unknown}
    return [item for item in entries if _is_shown(item, shown) or id(item) in extra]


def _is_shown(entry: LogEntry, shown: LineFilter) -> bool:
    if not any(shown) or (shown.transitions and entry.is_transition):
        return True
    error = entry.line.level in ("ERROR", "FATAL")  # shown whatever was asked for
    if not entry.key:
        return shown.unknown or error
    return error and entry.verdict is not None and entry.verdict.kind == "act"


def _entry_json(console: Console, entry: LogEntry) -> dict[str, Any]:
    return {
        "node": entry.node or 0,  # 0 also if the writer is unknown
        "host": entry.host or None,
        "number": entry.line.number,
        "time": format_time(entry.line.at_ms),
        "level": entry.line.level,
        "key": entry.key or None,
        "meaning": console.text(describe_entry(entry)),
        "why": console.text(entry.why) if entry.why else None,
        "verdict": entry.verdict.kind if entry.verdict else None,
        "how": console.text(entry.verdict.how) if entry.verdict else None,
        "raw": entry.line.raw,
    }
