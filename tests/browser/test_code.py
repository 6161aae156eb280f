"""Browser tests of the code editor screen, using real clicks and keys."""

import pytest

from labctl.base.console.console import Console
from labctl.classroom.grader.grading import grade
from tests.browser.axe import axe_violations, load_axe
from tests.browser.course import choose, settle, shown_text
from tests.browser.students import working
from tests.browser.tabs import FREEZE_JS
from tests.browser.test_small_screens import box_of
from tests.labctl.classroom.assignments.replications import WRONG
from tests.labctl.classroom.assignments.solutions import CORRECT_RULES
from tests.labctl.classroom.test_code_exercises import COUNTER_SOURCE
from tests.support.messages import says, wording
from tools.harness.browser.driver import CONTROL
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.browser, pytest.mark.slow]
SOURCE_ELEMENT_JS = "document.querySelector('#source')"
EDITOR_JS = "[editor.clientWidth, getComputedStyle(editor).fontSize]"
LINE_HEIGHTS_JS = """[...document.querySelectorAll('.pce-line')]
  .map((line) => Math.round(line.getBoundingClientRect().height))"""


@pytest.fixture
def reader(animated_reader):
    return animated_reader


def lesson(reader):
    return "".join(reader.texts("#lesson"))


def progress(step, score):
    """Return the heading of the exercise on recipes."""
    return wording("tab.ex.step", step=step, steps=5, score=score, most=15)


@pytest.mark.full
def test_starter_code_fails_and_the_page_can_explain_and_undo_the_run(reader, url):
    reader.visit(f"{url}#code=rules", (1366, 650))
    assert "def" in reader.texts("#editor .keyword")
    mistake = box_of(reader.page, "#editor .comment")
    assert mistake["bottom"] <= box_of(reader.page, "#editor")["bottom"]
    reader.click("#code-check")
    assert says(lesson(reader), "guarantee.lost", path="/a")
    assert reader.texts("#editor .blamed") == [
        "def vote_beats(a: Vote, b: Vote) -> bool:\n"
    ]
    assert reader.leader == 3
    reader.page.evaluate("quorumlab.player.end()")
    assert "start 3" in reader.texts("#lesson [aria-current=true]")[0]
    (decision,) = reader.texts("#decision[data-now]")
    heading = wording("tab.code.decision", numbers=5)
    assert decision.startswith(f"{heading} vote_beats(Vote(leader=1,")
    effect = decision.partition("→ False")[2]
    held = wording("rules.effect.vote", sid=3, epoch=1, zxid="0x0")
    assert says(effect, "rules.effect.vote_beats.no", held=held)
    assert reader.page.evaluate("document.querySelector('#picture').clientHeight") > 250
    line = wording("tab.code.line", line=17)
    assert lesson(reader).index(line) < lesson(reader).index("labctl up")
    load_axe(reader.page)
    assert not axe_violations(reader.page)
    reader.click("#code-why")
    (output,) = reader.texts("#code-output")
    assert says(output, "short.why.leads", sid=3, have=2, voters=3)
    reader.page.press("Escape")
    reader.click("#code-undo")
    assert reader.leader is None
    assert reader.page.evaluate("location.hash") == "#code=rules"
    reader.click("#language")
    assert says(lesson(reader), "guarantee.lost", "zh", path="/a")


@pytest.mark.full
def test_recipe_is_drawn_in_step_with_its_code_and_the_transport(reader, url):
    reader.visit(f"{url}#code=lock", (1366, 650))
    reader.click("#code-check")
    reader.click("#last")
    (card,) = reader.texts("[data-card=B][data-harmed]")
    assert says(card, "page.clients.harm.stuck")
    assert reader.texts("#recipe [data-path][data-harmed] > *") == [
        "/lock/holder",
        wording("page.clients.znode.missing"),
        wording("page.clients.watch.set", client="B"),
    ]
    assert len(reader.texts("[data-wire=watches][data-client=B]")) == 1
    assert "zk.exists" in reader.texts("#editor .blamed")[0]
    assert "changed.wait()" in reader.texts("#editor :has(> .at[data-client=B])")[0]
    load_axe(reader.page)
    assert not axe_violations(reader.page)
    for key in ("Home", "ArrowRight", "ArrowRight", "ArrowRight", "ArrowLeft"):
        reader.page.press(key)
    assert reader.texts("#editor .current") == ["    work()\n"]
    assert reader.texts("#lesson [aria-current=true]") == [
        wording("recipes.step.work", client="A")
    ]
    assert reader.texts("[data-card=A] .claim") == [wording("page.clients.claim.holds")]
    znode = reader.texts("[data-path='/lock/holder']")[0]
    assert says(znode, "page.clients.znode.ephemeral", owner="A")
    assert not reader.texts("#recipe [data-harmed]")
    reader.page.set_size(390, 844)
    reader.click("#language")
    assert reader.texts("[data-card=A] .claim") == [
        wording("page.clients.claim.holds", "zh")
    ]
    assert reader.texts("#recipe-line code") == ["work()"]
    assert reader.page.evaluate("document.documentElement.scrollWidth") == 390
    reader.paste("#source", "# other code\n" * 40)
    reader.click("#forward")
    assert not reader.texts("#editor :is(.current, .at)")


@pytest.mark.full
def test_endless_loop_typed_on_a_phone_is_reported_and_saved(reader, url):
    reader.visit(f"{url}#code=rules", (390, 844))
    reader.paste("#source", "def is_quorum(servers, voters):")
    for key in ("Enter", *"while True: pass"):
        reader.page.press(key)
    reader.page.press("Enter", CONTROL)
    reader.page.until("Boolean(document.querySelector('#code-line'))")
    assert says(lesson(reader), "code.endless")
    assert reader.texts("#code-line") == [wording("tab.code.line", line=2)]
    reader.page.press("Escape")
    assert reader.page.evaluate("document.activeElement.id") == "code-check"
    assert reader.page.evaluate("document.documentElement.scrollWidth") == 390
    reader.reload()
    assert reader.page.evaluate(f"{SOURCE_ELEMENT_JS}.value").endswith(
        "\n    while True: pass"
    )


def test_stop_button_ends_an_endless_loop_inside_a_builtin(reader, url):
    reader.visit(f"{url}#code=rules")
    reader.paste(
        "#source", "import itertools\nall(itertools.count(1))\ndef is_quorum(): 1 / 0"
    )
    reader.page.press("Enter", CONTROL)
    reader.page.until("Boolean(quorumlab.app.screen.checking?.started)")
    reader.click("#code-check")
    assert reader.texts("#code-error") == [wording("tab.code.stopped")]
    reader.paste("#source", "def is_quorum(servers, voters)")
    reader.click("#code-check")
    assert says(lesson(reader), "code.syntax")


def test_recipe_exercise_is_kept_when_switching_screens_and_is_graded(reader, url):
    reader.visit(f"{url}#code=counter")
    reader.click("#code-exercise summary")
    reader.fill("#code-student", "Ann")
    reader.click("#code-start")
    reader.click("#code-hint")
    reader.click("#code-check")
    assert reader.texts("#lesson[data-status=failed] li")
    reader.click("#last")
    claim = wording("page.clients.claim.returned", value=1)
    assert reader.texts("#recipe [data-harmed] .claim") == [claim] * 2
    reader.click("#to-lab")
    assert not reader.texts("#recipe")
    reader.click("#to-code")
    reader.paste("#source", COUNTER_SOURCE)
    reader.click("#code-check")
    assert says(lesson(reader), "tab.code.no-proof")
    reader.click("#code-next")
    reader.reload()
    assert f"{wording('tab.code.track.counter')} ✓" in reader.texts("#tracks option")
    assert "def watch_config" in reader.page.evaluate(f"{SOURCE_ELEMENT_JS}.value")
    assert reader.texts("#code-exercise summary") == [progress(step=2, score=2.5)]
    reader.click("#code-submit")
    path = reader.downloads / "write-recipes-Ann.sub.gz"
    wait_for(path.exists, "the download")
    assert grade(path, Console("en")).score == 2.5
    assert path.name in reader.texts("#code-submitted")[0]
    choose(reader, "#tracks", "rules")
    settle(reader)
    assert working(reader) == "Ann"


@pytest.mark.full
def test_older_tab_keeps_what_another_tab_has_scored(reader, url):
    driver = reader.page.driver
    reader.visit(f"{url}#code=counter")
    reader.click("#code-exercise summary")
    reader.fill("#code-student", "Ann")
    reader.click("#code-start")
    reader.page.evaluate(FREEZE_JS)
    older_tab = driver.current_window_handle
    driver.switch_to.new_window("tab")
    reader.visit(f"{url}#code=counter")
    reader.paste("#source", COUNTER_SOURCE)
    reader.click("#code-check")
    reader.click("#code-next")
    driver.close()
    driver.switch_to.window(older_tab)
    reader.page.evaluate("window.confirm = () => true")
    reader.click("#code-skip")  # this tab still shows step 1
    assert reader.texts("#code-exercise summary") == [progress(step=2, score=3)]
    reader.reload()
    assert reader.texts("#code-exercise summary") == [progress(step=2, score=3)]


@pytest.mark.full
def test_last_step_names_the_file_to_submit_and_shows_the_reference_rules(reader, url):
    reader.visit(f"{url}#code=rules")
    reader.click("#code-exercise summary")
    reader.fill("#code-student", "Ann")
    reader.click("#code-start")
    assert says(reader.texts("#code-exercise")[0], "tab.code.whole-file")
    reader.page.evaluate("window.confirm = () => true")
    for _ in range(4):
        reader.click("#code-skip")
    reader.paste("#source", CORRECT_RULES["session-exact"])
    reader.click("#code-check")
    assert says(reader.texts("#code-finished")[0], "tab.code.finished")
    assert reader.texts("#tracks option")[0] == f"{wording('tab.code.track.rules')} 1/9"
    reader.click("#code-reference")
    assert "Zab on one page" in reader.texts("#code-output")[0]


@pytest.mark.full
@pytest.mark.parametrize(
    ("size", "verdict"), [((1366, 650), "#lesson h2"), ((390, 750), "#code-verdict")]
)
def test_verdict_stays_in_sight_while_its_run_plays(reader, url, size, verdict):
    reader.visit(f"{url}#code=rules", size)
    reader.click("#code-check")
    reader.page.evaluate("quorumlab.player.seek(quorumlab.player.timeline.last - 3)")
    box = box_of(reader.page, verdict)
    point = f"{box['left'] + 20}, {box['top'] + 8}"
    on_top_js = f"document.elementFromPoint({point})?.closest('{verdict}')?.textContent"
    assert says(reader.page.evaluate(on_top_js), "guarantee.lost", path="/a")


def test_election_starter_fails_its_first_stage_and_plays_the_run(reader, url):
    reader.visit(f"{url}#code=server-election", (1366, 650))
    assert "16. Write the election" in shown_text(reader, ".code-result")
    reader.click("#code-check")
    assert len(set(reader.page.evaluate(LINE_HEIGHTS_JS))) == 1, "no line wraps"
    stage = wording("election.stage.agree")
    assert says(lesson(reader), "code.stage.open", number=1, count=5, name=stage)
    assert says(reader.texts("#lesson pre")[0], "election.decided", leader=1)
    assert "self.lab.decide(mine)" in reader.texts("#editor .blamed")[0]
    load_axe(reader.page)
    assert not axe_violations(reader.page)
    reader.click("#code-why")
    (output,) = reader.texts("#code-output")
    assert says(output, "election.began", sid=1, file="server_election.py")


@pytest.mark.full
def test_zab_shows_its_passed_stage_and_its_trace_in_a_short_window(reader, url):
    reader.visit(f"{url}#code=server-replication", (1366, 650))
    reader.paste("#source", WRONG["commit-on-too-few"].source)
    editor = reader.page.evaluate(EDITOR_JS)
    reader.click("#code-check")
    reader.page.evaluate("quorumlab.player.end()")
    stage = wording("replication.stage.shake-hands")
    passed = wording("code.stage.passed", number=1, count=5, name=stage)
    assert f"✓ {passed}" in lesson(reader)
    assert reader.texts("#tracks :checked") == [
        f"{wording('tab.code.track.server-replication')} ✓ 1/5"
    ]
    assert says(lesson(reader), "guarantee.lost", path="/a")
    assert '"COMMIT"' in reader.texts("#editor .blamed")[0]
    trace = box_of(reader.page, "#lesson .trace")
    assert trace["top"] + 150 < box_of(reader.page, "#traces")["bottom"] <= 650
    assert box_of(reader.page, "#picture")["height"] > 250
    assert reader.page.evaluate(EDITOR_JS) == editor
    load_axe(reader.page)
    assert not axe_violations(reader.page)
