"""The HTML class report: scores, explanations and histograms of predictions."""

from base64 import b64encode
from collections.abc import Sequence
from html import escape

from labctl.classroom.attempts.checklist import SYMBOLS, points_of
from labctl.classroom.exercises.names import public_name
from labctl.classroom.grader.grading import Graded
from labctl.classroom.reports.documents import reasons
from labctl.classroom.reports.histograms import Bar, histograms
from labctl.classroom.scoring.mark import Mark
from labctl.classroom.scoring.moments import Moment
from labctl.i18n.text import Text, text

_STYLE = """
body{font:16px/1.5 system-ui,sans-serif;max-width:max(60rem,85vw);margin:2rem auto;
padding:0 1rem;color:#1a1a1a;background:#fff}
table{border-collapse:collapse;width:100%}
th,td{text-align:left;padding:.3rem .6rem;border-bottom:1px solid #ccc;
vertical-align:top}
th[scope=row],tbody th~td{border-bottom:0} .more td{padding:0 .6rem .4rem 1.6rem}
.n{text-align:right;white-space:nowrap;font-variant-numeric:tabular-nums}
.f{font-size:.8em;font-weight:400;overflow-wrap:anywhere}
section{font-size:clamp(1rem,2.2vw,2.6rem)} section .f{font-size:.85em}
h1{display:inline} h3{margin:1.2em 0 .2em;line-height:1.25}
.bar{background:#888;height:.9em;display:inline-block;vertical-align:middle}
.b{width:35%;white-space:nowrap} .right .bar{background:#009e73}
.wrong .bar{background:#d55e00}
summary{cursor:pointer} img{display:block;max-width:calc(100% - 1.5rem);
margin:0 0 1rem 1.5rem}
pre{white-space:pre-wrap;margin:.2rem 0 .8rem 1.5rem}
@media print{#names::details-content{content-visibility:visible}}
@media (prefers-color-scheme:dark){body{background:#121212;color:#eee}
th,td{border-color:#444}}
"""
_VERDICT_TEXT_KEYS = {True: "true", False: "false", None: "none"}
_BAR_KINDS = {True: "right", False: "wrong", None: "not-run"}
_BAR_PERCENT_MAX = 75  # of its cell, which leaves room for the number


def render(graded: Sequence[Graded], lang: str) -> str:
    """Return the page: one file, no scripts, all untrusted text escaped."""

    def heading(key: str) -> str:
        return escape(text(Text(f"grade.page.{key}"), lang))

    rows = "".join(_row(result, lang) for result in graded)
    names = ("student", "exercise", "points")
    header_cells = "".join(
        f"<th scope=col{' class=n' * (name == 'points')}>{heading(name)}</th>"
        for name in names
    )
    predictions = _render_histograms(graded, lang)
    body = (
        # Closed, so that the predictions can be projected.
        f"<details id=names{'' if predictions else ' open'}>"
        f"<summary><h1>{heading('title')}</h1></summary>"
        f"<table><thead><tr>{header_cells}</tr></thead><tbody>{rows}</tbody></table>"
        f"</details><section><h2>{heading('predictions')}</h2>{predictions}</section>"
    )
    return html_document(text(Text("grade.page.title"), lang), _STYLE, body, lang)


def html_document(title: str, style: str, body: str, lang: str) -> str:
    """Return a whole page around a body that is already HTML."""
    tag = "zh-CN" if lang == "zh" else "en"
    return (
        f'<!doctype html><html lang="{tag}"><head><meta charset="utf-8">'
        f'<meta name="viewport" content="width=device-width">'
        f"<title>{escape(title)}</title><style>{style}</style></head><body>"
        f"<main>{body}</main></body></html>\n"
    )


def _row(result: Graded, lang: str) -> str:
    """Return two HTML table rows: a student's total, then each scored item."""
    points = (
        f"{result.score:g}/{result.max_score:g} ({result.percent:g} %)"
        if result.max_score
        else "-"
    )
    student = escape(result.student or result.file)
    notes = escape(" · ".join([*_summary(result, lang), *result.notes(lang)]))
    if details := "".join(_mark_details(result, line, lang) for line in result.lines):
        notes = f"<details><summary>{notes}</summary>{details}</details>"
    return (
        f"<tr><th scope=row>{student}<div class=f>{escape(result.file)}</div></th>"
        f"<td>{escape(public_name(result.exercise))}</td>"
        f"<td class=n>{points}</td></tr><tr class=more><td colspan=3>{notes}</td></tr>"
    )


def _summary(result: Graded, lang: str) -> list[str]:
    """List the failed items and count the unreached ones, or say all passed."""
    if result.marks is None:
        return []
    failed_lines = [line for line in result.lines if line.passed is False]
    parts = [f"✗ {line.title.render(lang, result.variables)}" for line in failed_lines]
    if unreached := sum(line.passed is None for line in result.lines):
        parts.append(text(Text("grade.page.unreached", {"count": unreached}), lang))
    return parts or [text(Text("grade.page.passed"), lang)]


def _mark_details(result: Graded, line: Mark, lang: str) -> str:
    title = escape(line.title.render(lang, result.variables))
    word = escape(text(Text(f"grade.word.{_VERDICT_TEXT_KEYS[line.passed]}"), lang))
    reason = escape(reasons(line, result, lang))
    picture = picture_html(result.moments.get(line.id), lang)
    parts = (f"{SYMBOLS[line.passed]} {word}", points_of(line), title)
    head = " · ".join(filter(None, parts))
    return f"<div>{head}<pre>{reason}</pre>{picture}</div>"


def picture_html(moment: Moment | None, lang: str) -> str:
    """Draw the key event as an image, in which untrusted text cannot execute."""
    if moment is None or not (svg_text := moment.svg(lang)):
        return ""
    title = escape(moment.title(lang))
    return f'<img alt="{title}" title="{title}" src="{svg_url(svg_text)}">'


def svg_url(svg_text: str) -> str:
    """Return a URL that holds a whole picture."""
    return f"data:image/svg+xml;base64,{b64encode(svg_text.encode()).decode()}"


def _render_histograms(graded: Sequence[Graded], lang: str) -> str:
    found = list(histograms(graded, lang))
    parts = []
    for name, version, question, bars in found:
        title = [public_name(name), question]
        if any(x.exercise == name and x.version != version for x in found):
            title.insert(1, f"v{version}")
        parts.append(f"<h3>{escape(' · '.join(title))}</h3>")
        rows = (_render_bar(bar, bars[0].students, lang) for bar in bars)
        parts.append(f"<table>{''.join(rows)}</table>")
    return "".join(parts)


def _render_bar(bar: Bar, highest: int, lang: str) -> str:
    kind = _BAR_KINDS[bar.passed]
    verdict = text(Text(f"grade.page.{kind}"), lang)
    label = f"<strong>{verdict}</strong> {escape(' / '.join(bar.answers))}"
    reply = f"<div class=f>{escape(bar.reply)}</div>" if bar.reply else ""
    width = _BAR_PERCENT_MAX * bar.students / highest
    return (
        f"<tr class={kind}><td>{label}{reply}</td><td class=b>"
        f'<span class=bar style="width:{width:.0f}%"></span> {bar.students}</td></tr>'
    )
