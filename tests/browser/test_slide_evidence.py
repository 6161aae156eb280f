"""Each answer slide states the event that decides it.

The events come from marking a run of the test's own, and `signs` says from their fields
what a row must contain. Neither uses the code that makes the slides.
"""

import re

import pytest

from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import DEFAULT_STUDENT, seed_of
from labctl.classroom.lint.lint import perform
from labctl.classroom.scoring.marking import mark
from tests.browser.test_slides import open_slides
from tests.labctl.classroom.test_present import ONE_SHOT
from tests.support.messages import wording

pytestmark = pytest.mark.browser

# The rows that lie wholly within their list, and within the window.
ROWS_JS = """(quorumlab.go({index}), [...document.querySelectorAll("#evidence li")]
  .filter((row) => {{
    const [box, list] = [row, row.parentElement].map((x) => x.getBoundingClientRect());
    const bottom = Math.min(list.bottom, innerHeight) + 1;
    return row.checkVisibility() && box.top >= list.top - 1 && box.bottom <= bottom;
  }})
  .map((row) => [row.innerText.replace(/\\s+/g, " "), "cited" in row.dataset]))"""
# The second slide gets more context than fits, and already lacks two rows.
CROWD_JS = """{
  const slide = quorumlab.slides[1];
  const context = {...slide.evidence[0], is_cited: false, is_context: true};
  slide.evidence.unshift(...Array(12).fill(context));
  slide.omitted = 2;
}"""
EXERCISES = {
    path.stem: path
    for path in (*library.files(), ONE_SHOT)
    for exercise in [library.find(str(path))]
    if not exercise.files and any(step.questions for step in exercise.steps)
}


def subject(sid):
    """Return a pattern for a row that names this server right after its time."""
    return rf"^[\d.]+ s (\w+@)?(n\d+ )*n{sid}\b"


def signs(record):  # noqa: PLR0912  (one case for each kind of event)
    """Return patterns that a row about this event matches, in either language."""
    event, server = record.event, subject(record.node)
    match type(event).__name__:
        case "ClientDid":
            reply = f'"{event.value}"' if event.op == "get" else ""
            if not event.outcome.is_ok:
                reply = (
                    "no reply|没有答复" if event.outcome.is_unknown else event.result
                )
            took = rf"{event.took_ms:.0f} ms|{event.took_ms / 1000:.1f} s"
            took = "" if event.outcome.is_unknown else took
            request = rf"{event.op} .*{event.path}.*→.*({reply}).*({took})"
            return [subject(event.node), request]
        case "LeaderEstablished":
            return [server, f"epoch {event.epoch}", rf"(need|需要) {event.need}"]
        case "ElectionDecided":
            return [server, event.state]
        case "ElectionStarted":
            return [server, "LOOKING"]
        case "LeadershipLost":
            return [server, "steps down|退位|卸任", rf"(need|需要) {event.need}"]
        case "LeaderLost":
            return [server, f"leader n{event.leader}"]
        case "SyncPlanned":
            return [f"n{event.sid}", event.mode]
        case "ConfigProposed" | "ConfigActivated":
            return [*(f"n{sid}" for sid in event.voters), rf"\b{event.need}\b"]
        case "WatchFired":
            return [event.path, "notified|通知"]
        case "SessionClosed":
            return ["session ends|会话结束", "deletes|删除"]
        case "RecipeDone":
            return [rf"\b{event.first_woken}\b", rf"\b{event.notifications}\b"]
        case "LogChange":
            return [rf"\bn{event.node}\b", rf"\b{event.line}\b", f"(?i){event.key}"]
        case "RunJudged":
            return [re.escape(event.verdict)]
        case "VerbGiven":
            return [" ".join((event.verb, *event.words))]
    raise AssertionError(f"say what a row must show of {event}")


def deciding_events(name):
    """Return the last event that each question cites, in order; None for no event."""
    exercise = library.find(name)
    seed = seed_of(DEFAULT_STUDENT, exercise.id)
    records = perform(exercise, seed)
    marks = mark(exercise, records, seed).marks
    events = []
    for step in exercise.steps:
        for question in step.questions:
            names = {f"{step.id}/{question.id}", f"{step.id}/{question.basis}"}
            ids = {id_ for x in marks if x.id in names for id_ in x.evidence}
            events.append(next((x for x in reversed(records) if x.id in ids), None))
    return events


def unstated(page, slides, events):
    """Return the numbers of the answers that lack a marked row for their event."""
    answers = [n for n, x in enumerate(slides) if x.kind == "answer" and x.title]
    numbers = []
    for index, record in zip(answers, events, strict=True):
        rows = [row for row, is_cited in rows_of(page, index + 1) if is_cited]
        patterns = signs(record) if record else None
        if patterns and not any(
            all(re.search(x, row) for x in patterns) for row in rows
        ):
            numbers.append(index + 1)
    return numbers


def rows_of(page, number):
    return page.evaluate(ROWS_JS.format(index=number - 1))


@pytest.mark.full(in_system=["one-shot"])
@pytest.mark.parametrize("name", EXERCISES)
def test_every_answer_states_its_deciding_event(browser, tmp_path, name):
    path = str(ONE_SHOT) if name == ONE_SHOT.stem else name
    browser.set_size(1024, 768)
    slides, events = open_slides(browser, tmp_path, path), deciding_events(path)
    assert any(events)
    for _ in ("en", "zh"):
        assert unstated(browser, slides, events) == []
        browser.press("l")


def test_a_missing_a_wrong_and_a_hidden_row_are_noticed(browser, tmp_path):
    path = str(ONE_SHOT)
    slides, events = open_slides(browser, tmp_path, path), deciding_events(path)
    browser.evaluate("quorumlab.slides[1].evidence.splice(3, 1)")
    browser.evaluate("quorumlab.slides[7].evidence[2].who = 'n3'")
    assert unstated(browser, slides, events) == [2, 8]
    browser.evaluate("document.querySelector('#evidence').style.maxHeight = '60px'")
    assert unstated(browser, slides, events) == [2, 5, 8]


def test_crowded_slide_counts_the_rows_that_it_leaves_out(browser, tmp_path):
    open_slides(browser, tmp_path, str(ONE_SHOT))
    browser.evaluate(CROWD_JS)
    shown = len(rows_of(browser, 2))
    dropped = browser.evaluate("quorumlab.slides[1].evidence.length") - shown
    text = "document.querySelector('.slide').innerText"
    assert dropped > 0
    assert wording("page.slides.more", count=dropped + 2) in browser.evaluate(text)
    browser.evaluate("quorumlab.go(1, {plays: true})")
    assert wording("page.slides.more", count=2) not in browser.evaluate(text)


@pytest.mark.full(in_system=["refused-write"])
@pytest.mark.parametrize(
    ("name", "number", "pattern"),
    [
        pytest.param(str(ONE_SHOT), 8, r'"create /b 1" → .*n2', id="refused-write"),
        ("held-commit", 3, r"set /score 11 → ok"),
        ("session-expiry", 5, r"4000 ms"),
        ("paused-holder", 4, r"set /quota 80 → SESSION_EXPIRED"),
    ],
)
def test_an_answer_shows_requests_that_no_check_cites(
    browser, tmp_path, name, number, pattern
):
    open_slides(browser, tmp_path, name)
    assert any(re.search(pattern, row) for row, _ in rows_of(browser, number))
    browser.evaluate(f"quorumlab.go({number - 1}, {{plays: true}})")
    assert browser.evaluate("document.querySelector('#evidence').hidden")
