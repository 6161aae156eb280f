"""Grades in the formats that other programs define."""

import csv
import io
import json
import re
from collections.abc import Sequence
from typing import Any
from xml.etree import ElementTree as ET

from labctl.base.i18n.quoting import join_command
from labctl.base.i18n.text import Text, text
from labctl.classroom.exercises.names import public_name
from labctl.classroom.grader.grading import Graded
from labctl.classroom.reports.documents import reasons
from labctl.classroom.scoring.mark import Mark

_INVALID_XML_CHAR = re.compile("[^\t\n\r\x20-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")
_COLUMNS = "file student exercise score max_score percent remark lost events".split()
_FORMULA_PREFIXES = ("=", "+", "-", "@", "\t", "\r")
TIMEOUT_MINUTES = 2
_CODE_TIMEOUT_MINUTES = 10  # for the check and its replay


def as_junit(graded: Sequence[Graded], lang: str) -> str:
    """Return JUnit XML: a suite per submission, a test case per scored item."""
    root = ET.Element("testsuites")
    for result in graded:
        _add_suite(root, result.exported, lang)
    ET.indent(root)
    return ET.tostring(root, encoding="unicode", xml_declaration=True) + "\n"


def _add_suite(root: ET.Element, result: Graded, lang: str) -> None:
    name = _xml_safe(f"{result.exercise or result.file} {result.student}".strip())
    lines = result.lines
    failed = sum(1 for line in lines if line.passed is False)
    skipped = sum(1 for line in lines if line.passed is None)
    errors = int(result.why is not None)
    tests = len(lines) + errors
    counts = {"tests": tests, "failures": failed, "skipped": skipped, "errors": errors}
    attributes = {"name": name, **{key: str(value) for key, value in counts.items()}}
    suite = ET.SubElement(root, "testsuite", attributes)
    properties = ET.SubElement(suite, "properties")  # a case may have none
    for line in lines:
        for key, value in (("score", line.score), ("max_score", line.max_score)):
            property_fields = {"name": f"{line.id}.{key}", "value": f"{value:g}"}
            ET.SubElement(properties, "property", property_fields)
    for remark in result.code_remarks:
        property_fields = {"name": "code", "value": _xml_safe(text(remark, lang))}
        ET.SubElement(properties, "property", property_fields)
    if result.why is not None:
        case = ET.SubElement(
            suite, "testcase", name="file", classname=_xml_safe(result.file)
        )
        ET.SubElement(case, "error", message=_xml_safe(text(result.why, lang)))
    for line in lines:
        case = ET.SubElement(suite, "testcase", name=line.id, classname=name)
        if line.passed is None:
            ET.SubElement(case, "skipped")
        elif not line.passed:
            title = _xml_safe(line.title.render(lang, result.variables))
            failure = ET.SubElement(case, "failure", message=title)
            failure.text = _xml_safe(reasons(line, result, lang, picture=True))


def _xml_safe(content: str) -> str:
    return _INVALID_XML_CHAR.sub("�", content)


def as_csv(graded: Sequence[Graded], lang: str) -> str:
    """Return CSV: a row per submission, with its failed items and their events."""
    out = io.StringIO()
    writer = csv.writer(out, lineterminator="\n")
    writer.writerow(_COLUMNS)
    for result in graded:
        reason = "; ".join(result.notes(lang))
        failed_ids = [line.id for line in result.lines if line.id in result.moments]
        events = [result.moments[name].name for name in failed_ids]
        names = map(safe_cell, (result.file, result.student, result.exercise))
        numbers = [f"{result.score:g}", f"{result.max_score:g}", f"{result.percent:g}"]
        if result.unconfirmed_stages:
            numbers = ["", numbers[1], ""]
        elif result.is_unscored:
            numbers = ["", "", ""]
        id_list_cells = [" ".join(failed_ids), " ".join(events)]
        writer.writerow([*names, *numbers, safe_cell(reason), *id_list_cells])
    return out.getvalue()


def safe_cell(cell: str) -> str:
    """Escape a CSV cell so that spreadsheets do not run it as a formula."""
    return f"'{cell}" if cell.startswith(_FORMULA_PREFIXES) else cell


def as_markdown(graded: Sequence[Graded], lang: str) -> str:
    """Return a Markdown table: a row per submission, with its failed items."""
    columns = ("student", "file", "exercise", "points", "lost")
    rows = [[text(Text(f"grade.page.{name}"), lang) for name in columns]]
    rows.append(["---"] * len(columns))
    for result in graded:
        notes = result.notes(lang)
        notes += [line.id for line in result.lines if _is_lost(line)]
        score = "-" if result.is_unscored else f"{result.score:g}/{result.max_score:g}"
        exercise = public_name(result.exercise)
        cells = (result.student, result.file, exercise, score, ", ".join(notes))
        rows.append([_escape_markdown(cell) for cell in cells])
    return "".join(f"| {' | '.join(row)} |\n" for row in rows)


def _is_lost(line: Mark) -> bool:
    """Return whether an item lost points, or failed without carrying any."""
    return line.score < line.max_score or (not line.max_score and line.passed is False)


def _escape_markdown(cell: str) -> str:
    return re.sub(r"[\\`*_\[\]<>|&~$]", r"\\\g<0>", " ".join(cell.split()))


def as_gradescope(graded: Sequence[Graded], lang: str) -> str:
    """Return Gradescope's results.json for a single submission."""
    (result,) = (each.exported for each in graded)
    report: dict[str, Any] = {
        "score": result.score,
        "output": "\n".join(result.notes(lang)),
        "output_format": "text",
        "visibility": "visible",
        "tests": [
            _gradescope_test(result, line, number, lang)
            for number, line in enumerate(result.lines, 1)
        ],
        "extra_data": {"exercise": result.exercise, "file": result.file},
    }
    if result.is_unscored:  # Gradescope then reports that the autograder has failed
        del report["score"], report["tests"]
    return json.dumps(report, ensure_ascii=False, indent=1)


def gradescope_failure(messages: Sequence[Text], lang: str) -> str:
    """Return Gradescope's results.json for an upload that cannot be graded."""
    report = {
        "score": 0,
        "output": "\n".join(text(message, lang) for message in messages),
        "output_format": "text",
        "visibility": "visible",
        "tests": [],
    }
    return json.dumps(report, ensure_ascii=False, indent=1)


def _gradescope_test(
    result: Graded, line: Mark, number: int, lang: str
) -> dict[str, Any]:
    return {
        "score": line.score,
        "max_score": line.max_score,
        "status": "passed" if line.passed else "failed",
        "name": line.title.render(lang, result.variables),
        "number": str(number),
        "output": reasons(line, result, lang, picture=True),
        "output_format": "text",
        "tags": [line.kind, line.id],
        "visibility": "visible",
    }


def as_github(graded: Sequence[Graded], _lang: str) -> str:
    """Return .github/classroom/autograding.json for this submission's exercise."""
    (result,) = graded
    tests: list[dict[str, Any]] = [
        {
            "name": line.id,
            "setup": "",
            "run": _only_command(result, line),
            "input": "",
            "output": "",
            "comparison": "included",
            "timeout": _CODE_TIMEOUT_MINUTES
            if result.python_files
            else TIMEOUT_MINUTES,
            "points": line.max_score,
        }
        for line in result.lines
    ]
    return json.dumps({"tests": tests}, indent=1)


def _only_command(result: Graded, line: Mark) -> str:
    if file := result.python_files.get(line.id.partition("/")[0]):
        options = ("--run-code", "--yes", "--only", line.id)  # in the student's own job
        return join_command(("labctl", "grade", file, *options))
    return join_command(("labctl", "grade", result.file, "--only", line.id))


def as_nbgrader(graded: Sequence[Graded], lang: str) -> str:
    """Return nbgrader output: explanations, then the score alone on the last line."""
    (result,) = (each.exported for each in graded)
    lines = result.notes(lang)
    for line in result.lines:
        title = line.title.render(lang, result.variables)
        lines.append(f"{line.score:g}/{line.max_score:g} {line.id}: {title}")
        if line.passed is False:
            reason = reasons(line, result, lang, picture=True)
            lines += [f"    {part}" for part in reason.splitlines()]
    if not result.is_unscored:
        lines.append(f"{result.score}")
    return "\n".join(lines)
