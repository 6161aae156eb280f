"""Backend of the Code screen: starter files, checks, and the scoring exercise."""

import base64
import json
import sys
import zlib
from pathlib import Path
from typing import Any

from labctl.base.console.console import Console
from labctl.base.errors import USAGE, CodeTooLarge
from labctl.base.i18n.text import ENGLISH, LANGUAGES, Text
from labctl.base.shipped import SHIPPED
from labctl.base.usercode.source import SIZE_MAX, Source
from labctl.classroom.assignments.check import TRACKS, check
from labctl.classroom.assignments.report import Failure, Report
from labctl.classroom.assignments.track import filename_of
from labctl.classroom.attempts import attempt, storage
from labctl.classroom.attempts.code_checks import record_check
from labctl.classroom.attempts.step_status import current_status
from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import Bilingual
from labctl.core.execution.sandbox import Sandbox
from labctl.site.names import signature_of
from labctl.web.pictures.json_data import to_json
from node import rules

Json = dict[str, Any]


def answer(request: Json, box: Sandbox) -> Json | None:
    """Handle a request from the Code screen; its `action` field says which."""
    if request["action"] == "editor":
        return json.loads((SHIPPED / "editor.json").read_bytes())  # type: ignore[no-any-return]
    if request["action"] == "reference":
        return {"source": Path(rules.__file__).read_text(encoding="utf-8")}
    track = request["track"]
    exercise = exercise_of(track)
    with box.entered():
        has_attempt = exercise in storage.stored_attempts()
    if has_attempt:  # make it the current one
        box.run(["ex", "start", exercise], mute=True)
    result: Json = {"exercise": exercise}
    if request["action"] == "check":
        result["lesson"] = _check(track, request["source"], box)
    else:
        result["starters"] = {
            name: [TRACKS[name].starter(lang) for lang in LANGUAGES] for name in TRACKS
        }
    with box.entered():
        result["step"] = _current_step() if has_attempt else None
        result["attempts"] = _packed_files(attempt.classroom(), box.home.parent)
    return result


def exercise_of(track: str) -> str:
    """Return the id of the exercise that scores a coding assignment, or ""."""
    exercises = (library.find(str(path)) for path in library.code_files())
    ids = (exercise.id for exercise in exercises if track in exercise.tracks)
    return next(ids, "")


def _check(track: str, code: str, box: Sandbox) -> Json:
    """Check the editor's code; replay the servers' failing run in the browser's lab."""
    source = Source(code, filename_of(track))
    if len(code.encode(errors="replace")) > SIZE_MAX:
        limit_kb = SIZE_MAX // 1024
        raise CodeTooLarge.of(
            "code.too-large", USAGE, path=source.filename, kb=limit_kb
        )
    report = check(source, _post_progress)
    with box.entered():
        record_check(source, report)
    commands = []
    if report.failure and report.failure.commands and report.failure.runs_on_servers:
        code = source.without(report.failure.replaced).text
        Path(source.filename).write_text(code, encoding="utf-8", errors="replace")
        commands = report.failure.lab_commands(source.filename)
    if box.folder.exists():
        box.run(["down", "--yes"], mute=True)
    positions = [0]  # on the timeline, before and after each command
    for args in commands:
        box.run(args, mute=True)
        positions.append(len(box.records()))
    has_run = bool(commands) and box.folder.exists()
    stage_count = {"passed": len(report.stages), "all": len(TRACKS[track].stages)}
    return _report_json(report, positions) | {
        "hasRun": has_run,
        "functions": TRACKS[track].functions,
        "stageCount": stage_count if report.stage_names else None,
    }


def _post_progress(done: int, total: int) -> None:
    """Post the check's progress to the page, which cannot poll a busy worker."""
    if sys.platform == "emscripten":
        import js  # type: ignore[import-not-found]

        js.postMessage(done / total)


def _report_json(report: Report, positions: list[int]) -> Json:
    lesson = {
        "status": report.status.value,
        "written": report.written,
        "tried": to_json(report.search_summary),
        "headline": to_json(report.headline),
        "stages": to_json(_stage_lines(report)),
        "nextStep": to_json(report.next_step),
        "cost": to_json(report.cost.text if report.cost else None),
    }
    return lesson | (_failure(report.failure, positions) if report.failure else {})


def _stage_lines(report: Report) -> tuple[Text, ...]:
    """Return a line for each stage that has passed, and what the next one adds."""
    lines = []
    for number, name in enumerate(report.stage_names[: len(report.stages) + 1], 1):
        key = "code.stage.open" if number > len(report.stages) else "code.stage.passed"
        params = {"number": number, "count": len(report.stage_names), "name": name}
        lines.append(Text(key, {**params, "adds": name.variant("{}.adds")}))
    return tuple(lines)


def _failure(failure: Failure, positions: list[int]) -> Json:
    call, decision = failure.call, failure.decision
    return {
        "kind": failure.kind,
        "summary": to_json(failure.summary),
        "steps": [
            {
                "action": to_json(step.action),
                "remark": to_json(step.remark),
                "from": positions[min(step.commands.start, len(positions) - 1)],
                "to": positions[min(step.commands.stop, len(positions) - 1)],
            }
            for step in failure.steps
        ],
        "messages": to_json(failure.messages),
        "note": to_json(failure.note),
        "call": to_json(call.text if call else None),
        "printed": call.printed if call else failure.printed,
        "line": failure.marked_line,
        "hint": to_json(failure.hint),
        "frames": to_json(failure.frames) if failure.steps else [],
        "decision": to_json(decision),
    }


def _current_step() -> Json:
    """Return the current exercise step with its scores."""
    status = current_status(Console(ENGLISH))
    step, marks, hint = status.step, status.marks, status.next_hint
    return {
        **signature_of(status.attempt),
        "track": step.track,
        "step": status.number,
        "steps": len(status.exercise.steps),
        "score": marks.score,
        "most": marks.max_score,
        "text": _render_each_language(step.say),
        "marks": [
            (bool(mark.passed), _render_each_language(mark.title), mark.max_score)
            for mark in status.step_marks
        ],
        "hints": [_render_each_language(x.text) for x in status.hints_taken],
        "cost": hint and hint.cost,
        "explanation": _render_each_language(step.explain),
    }


def _packed_files(folder: Path, root: Path) -> dict[str, str]:
    """Serialize a folder's files in the format of the `restore` request."""
    files = {}
    for path in filter(Path.is_file, folder.rglob("*")):
        content = base64.b64encode(zlib.compress(path.read_bytes()))
        files[path.relative_to(root).as_posix()] = content.decode()
    return files


def _render_each_language(message: Bilingual) -> list[str]:
    return [message.render(lang, {}) for lang in LANGUAGES]
