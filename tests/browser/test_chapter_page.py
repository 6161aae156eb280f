"""A chapter is one page, beside a picture that follows the reading."""

import json
import shutil

import pytest

from labctl.site.chapter_blocks import Prediction, Step
from labctl.site.chapters import chapters
from tests.browser.axe import axe_violations, load_axe
from tests.browser.course import (
    STEP_BUTTON,
    address,
    experiment,
    open_chapter,
    scroll_to,
    settle,
    shown_text,
)
from tests.browser.test_exported_page import VIEWPORT_SIZES
from tests.browser.test_small_screens import LAPTOP_SIZES, box_of
from tests.support.messages import says, wording
from tools.harness.browser.driver import SHIFT
from tools.harness.browser.site import open_reader, serve_site

pytestmark = [pytest.mark.browser, pytest.mark.site, pytest.mark.slow]

VERDICT = wording("tab.course.wrong", answer="None", right="One")
EXPLANATION = "So one leader remains."
SCORE = wording("tab.course.finished.score", right=0, made=1)
TERM = wording("tab.course.term", term="herd effect", number=8)
STORE_LAB_JS = """import('quorumlab/site/saved-labs.js').then((storage) =>
  storage.saveLab({...quorumlab.lab.saved, %s}, null))"""
STEP_FITS_JS = """(() => {
  const step = document.querySelectorAll('.step')[%d].getBoundingClientRect();
  const page = chapter.getBoundingClientRect();
  return page.top <= step.top && step.bottom <= page.bottom;
})()"""
CONTROLS_JS = """[...document.querySelectorAll(':enabled:not(option), summary')]
  .filter((it) => it.checkVisibility({visibilityProperty: true}))
  .filter((it) => !it.closest('#chapter'))
  .map((it) => it.dataset.key ?? it.textContent)"""
# Where the text begins in the first two rows of an indented line of Python that wraps.
WRAPPED_LINE_JS = """(() => {
  const text = [...document.querySelectorAll('.language-python span')]
    .find((line) => line.textContent.includes('re.match(')).firstChild;
  const range = new Range();
  range.selectNodeContents(text);
  range.setStart(text, text.data.indexOf('stored'));
  const [first, ...others] = range.getClientRects();
  return [first.left, others.find(({ top }) => top > first.top).left];
})()"""


@pytest.fixture
def reader(still_reader, url):
    still_reader.visit(f"{url}#course=partitions", LAPTOP_SIZES[0])
    return still_reader


def has_focus(reader, selector):
    return reader.page.evaluate(f"document.activeElement.matches('{selector}')")


def is_shown(reader, selector):
    return box_of(reader.page, selector)["height"] > 0


def test_page_stops_until_the_prediction_is_made_and_its_step_has_played(reader):
    assert "Cut the leader off" not in shown_text(reader)
    reader.click(".prediction button")
    assert has_focus(reader, "h3")
    assert says(shown_text(reader, ".step"), "tab.course.predicted", answer="None")
    assert reader.texts(".step :is(.right, .wrong)") == []
    reader.page.evaluate("quorumlab.player.play = () => {}, null")  # it stays paused
    reader.click(STEP_BUTTON)
    for spoiler in (VERDICT, EXPLANATION, "t+10."):
        assert spoiler not in shown_text(reader)
    assert reader.page.evaluate("quorumlab.player.scene.leader") == 2
    reader.page.press("Enter")  # the focus is on "Skip to the result"
    assert reader.page.evaluate("quorumlab.player.scene.leader") == 3
    assert has_focus(reader, ".evidence")
    assert shown_text(reader).count(VERDICT) == 1
    assert reader.texts("#caption h2") == [wording("caption.resigned", node=2)]
    assert reader.page.evaluate(STEP_FITS_JS % 0)

    reader.reload()
    assert address(reader) == "#course=partitions&section=cut-the-leader-off"
    assert reader.leader == 3
    for part in (VERDICT, EXPLANATION, "t+10.88"):
        assert part in shown_text(reader)
    assert not says(shown_text(reader, ".step"), "short.VoteChanged", new_leader=3)
    reader.click(".step summary")
    reader.page.until("Boolean(document.querySelector('.printout'))")
    assert says(shown_text(reader, ".step"), "short.VoteChanged", new_leader=3)
    load_axe(reader.page)
    assert axe_violations(reader.page) == []

    assert not is_shown(reader, "#chapter-finished")
    reader.click("#skip-question")
    scroll_to(reader, "#chapter-finished")
    assert SCORE in shown_text(reader, "#chapter-finished")
    reader.click("#next-chapter")
    assert address(reader) == "#course=sessions"
    reader.click("#contents")
    ticked = [title for title in reader.texts("#chapters a") if "✓" in title]
    assert ticked == ["6. Partitions ✓"]
    close = box_of(reader.page, "#dialog form button")
    assert close["bottom"] < box_of(reader.page, "#dialog")["bottom"]
    reader.click("#terms a", reader.texts("#terms a").index(TERM))
    reader.page.until("Boolean(document.querySelector('.looked-up'))")
    assert 0 < box_of(reader.page, ".looked-up")["top"] < 300
    assert address(reader).endswith("locks&section=a-queue-instead-of-a-crowd")


def test_link_to_a_chapter_returns_to_where_it_was_left(reader, url):
    reader.click("#show-chapter")
    scroll_to(reader, ".step", 3)
    reader.page.until("location.hash.includes('section')")
    place = address(reader)
    reader.visit(f"{url}#course=partitions")
    assert address(reader) == place
    reader.click("#contents")
    reader.click("#chapters a[href*=partitions]")
    reader.page.until("location.hash === '#course=partitions'")


def test_looking_up_a_term_uncovers_nothing_for_good(reader):
    reader.click("#contents")
    reader.click("#terms a", reader.texts("#terms a").index(TERM))
    reader.page.until("Boolean(document.querySelector('.looked-up'))")
    assert reader.page.evaluate("Boolean(document.activeElement.closest('#chapter'))")
    reader.page.evaluate("quorumlab.app.navigate('course=watches-and-locks')")
    assert is_shown(reader, "#skip-question")
    assert reader.page.evaluate("quorumlab.app.screen.page.stop.key") == (
        reader.page.evaluate("Object.keys(quorumlab.app.screen.page.predictions)[0]")
    )


@pytest.mark.full
def test_keyboard_reaches_the_picture_without_scrolling_the_text(reader):
    reader.click("#show-chapter")
    scroll_to(reader, ".step", 3)
    reader.page.evaluate("quorumlab.app.screen.page.focusCurrent()")
    place = address(reader)
    for _ in range(12):
        if not reader.page.evaluate(
            "Boolean(document.activeElement.closest('#stage'))"
        ):
            reader.page.press("Tab", SHIFT)
    assert reader.page.evaluate("Boolean(document.activeElement.closest('#stage'))")
    assert (address(reader), len(reader.texts(".server"))) == (place, 5)


@pytest.mark.full
def test_cut_off_leader_steps_down_in_the_chapter_s_experiment(reader):
    reader.page.evaluate("quorumlab.app.screen.startExperiment()")
    reader.type("wait 30s")
    assert reader.leader == 3


def test_picture_follows_the_reading_and_an_experiment_leaves_it_alone(reader):
    reader.click("#show-chapter")
    scroll_to(reader, ".step", 3)
    assert len(reader.texts(".server")) == 5
    scroll_to(reader, "figure")
    assert (is_shown(reader, "#figure"), is_shown(reader, "#stage")) == (True, False)
    scroll_to(reader, ".step", 1)
    assert (len(reader.texts(".server")), reader.leader) == (3, 3)
    place, events = address(reader), reader.events
    assert place.endswith("=what-the-clients-see")
    assert not any(is_shown(reader, part) for part in ("#moves", "#view", "#undo"))

    for _ in range(2):  # each begins at the chapter's run
        experiment(reader)
        assert reader.events == events
        assert says(shown_text(reader, "#panel"), "tab.course.unsaved")
        reader.click("[data-move=kill-leader]")
        assert reader.leader is None
        reader.click("#aside")
        assert (address(reader), reader.events) == (place, events)
    scroll_to(reader, "#chapter h2")
    assert reader.texts(".server[data-state=LEADING] .heading b") == ["n2"]
    scroll_to(reader, ".evidence")
    assert reader.leader == 3

    open_chapter(reader, "election", "bring-n2-back")
    reader.click("[name=command]")
    assert says(reader.output, "short.why.leads", sid=3)


def travel(reader, direction):
    """Press Back or Forward, and return where the reader is then."""
    reader.page.evaluate(f"navigation.{direction}().finished.then(() => null)")
    settle(reader)
    return address(reader), is_shown(reader, "#unsaved")


def await_entry(reader, index):
    reader.page.until(f"navigation.currentEntry.index === {index}")
    settle(reader)


@pytest.mark.full(in_system=["button"])
@pytest.mark.parametrize(
    ("way_out", "reloads"),
    [("#aside", False), (STEP_BUTTON, False), ("#aside", True)],
    ids=["button", "step", "reload"],
)
def test_experiment_that_has_ended_costs_no_press_of_back(reader, way_out, reloads):
    open_chapter(reader, "election", "kill-the-leader")
    entry = reader.page.evaluate("navigation.currentEntry.index")
    experiment(reader)
    if reloads:
        reader.reload()
    scroll_to(reader, ".step", 1)
    reader.click(way_out, int(way_out == STEP_BUTTON))
    await_entry(reader, entry)
    assert not is_shown(reader, "#unsaved")
    assert reader.texts("[data-key=n1] .block b") == ["master=A"]
    assert travel(reader, "back") == ("#course=partitions", False)


@pytest.mark.full(in_system=["screen"])
@pytest.mark.parametrize(
    "way_out",
    [["#to-levels"], ["#to-course"], ["#contents", "#sections a"], ["#chapter h3 a"]],
    ids=["screen", "course", "section", "same section"],
)
def test_back_and_forward_pass_through_an_experiment(reader, way_out):
    open_chapter(reader, "election", "bring-n2-back")
    place = address(reader)
    experiment(reader)
    reader.click("[data-move=kill-leader]")
    for selector in way_out:
        reader.click(selector, 3 if "h3" in selector else 0)
    assert (travel(reader, "back"), reader.leader) == ((place, True), None)
    assert (travel(reader, "back"), reader.leader) == ((place, False), 3)
    assert (travel(reader, "forward"), reader.leader) == ((place, True), None)


def test_phases_are_drawn_beside_the_text_that_asks_for_them(reader):
    open_chapter(reader, "recovery", "why-the-epoch-comes-first")
    for part in ("figure + div:has(+ .step)", "figure + div + .step"):
        scroll_to(reader, part)
        assert is_shown(reader, "#view-diagram"), part


def test_gap_is_drawn_at_its_place_in_the_log(reader):
    open_chapter(reader, "why-correct")
    reader.click("#show-chapter")
    steps = ["Start n4 again" in text for text in reader.texts(STEP_BUTTON)]
    reader.run(STEP_BUTTON, steps.index(True))
    assert reader.texts("[data-key=n4] .missing b") == ["b"]
    assert reader.texts("[data-key=n4] .disk b") == ["a", "b", "c"]


def test_experiment_beside_a_figure_has_the_subject_of_the_last_lab(reader):
    open_chapter(reader, "watches-and-locks", "a-queue-instead-of-a-crowd")
    assert is_shown(reader, "#figure")
    assert not says(shown_text(reader, "#panel"), "tab.course.unsaved")
    reader.click("#aside")
    assert is_shown(reader, "#clients")


def test_deeper_views_and_the_terminal_open_from_a_chapter(reader):
    open_chapter(reader, "election", "how-they-vote")
    assert reader.texts("#caption h2") == [wording("caption.vote.id", node=1, new=3)]
    open_chapter(reader, "election", "when-the-data-differs")
    assert reader.texts("[data-key=n1] .block b") == ["master=A", "plan=by-A"]
    reader.page.set_size(1200, 650)
    settle(reader)
    assert len(reader.texts("[data-key=n1] .block")) == 2
    experiment(reader)
    reader.page.press("3")
    reader.page.until("document.querySelector('#view-logs').innerText.includes('by-A')")
    reader.page.press("2")
    reader.page.until("document.querySelectorAll('.spacetime [data-n]').length > 0")
    for part, key in (("#terminal summary", "l"), ("#screen", "s")):
        reader.click(part)
        reader.page.press(key)
    assert reader.page.evaluate("line.value") == "ls"
    assert reader.page.evaluate("document.documentElement.lang") == "en"
    reader.click("#aside")
    assert (is_shown(reader, "#picture"), is_shown(reader, "#moves")) == (True, False)


def test_chapter_is_read_and_printed_without_python(site, tmp_path):
    shutil.copytree(site, tmp_path / "lab", ignore=shutil.ignore_patterns("*.bin"))
    with (
        serve_site(tmp_path / "lab") as url,
        open_reader("chromium", tmp_path) as reader,
    ):
        reader.page.set_size(*LAPTOP_SIZES[0])
        reader.page.open(f"{url}#course=sessions&section=what-you-have-learned")
        reader.page.until("document.body?.dataset.status === 'failed'")
        assert reader.page.evaluate("window.find('Compare the two tables', 0, 0, 1)")
        assert shown_text(reader, ".step").count("0x1000000047f0000") == 2
        assert len([url for url in reader.page.requests if url.endswith(".dat")]) == 1

        open_chapter(reader, "client-faults", "the-fencing-token")
        reader.run(STEP_BUTTON, 2)
        refusal = wording("page.clients.znode.refused", client="A")
        assert refusal in shown_text(reader, "#clients")
        assert len(reader.texts("#clients [data-wire=refused] .cut")) == 1
        load_axe(reader.page)
        assert axe_violations(reader.page) == []
        assert is_shown(reader, "#key-moment")
        reader.click("#last")
        assert not is_shown(reader, "#key-moment")
        assert reader.texts("#caption h2") == [
            wording("caption.clients.reply", node=3, client="B", request="get /plan")
        ]
        first, wrapped = reader.page.evaluate(WRAPPED_LINE_JS)
        assert wrapped > first

        open_chapter(reader, "a-write")
        assert "What you have learned" not in shown_text(reader)
        reader.page.ask("Emulation.setEmulatedMedia", media="print")
        assert "What you have learned" in shown_text(reader)
        end = box_of(reader.page, "#chapter > h3:last-of-type")["bottom"]
        assert 2000 < end <= box_of(reader.page, "#panel")["bottom"]
        assert box_of(reader.page, "figure img")["width"] > 250
        settle(reader)
        errors = reader.page.console_errors
        assert all("404" in error for error in errors), errors
        errors.clear()


def test_what_releases_stored_opens_at_its_section(reader):
    def return_with(settings):
        reader.page.evaluate(f"""localStorage.clear(),
            Object.entries({json.dumps(settings)}).forEach(([name, value]) =>
              localStorage[`quorumlab /lab/ ${{name}}`] = JSON.stringify(value))""")
        reader.reload()
        reader.click("#to-course")
        reader.page.until("location.hash.startsWith('#course=')")

    reader.click("#to-lab")
    reader.type("status")
    reader.page.evaluate(STORE_LAB_JS % "chapter: 10, card: 3")
    reader.page.evaluate(STORE_LAB_JS % "id: 1, owner: 'course', history: ['mine']")
    return_with({"predictions": {"10 1": 1}})
    assert address(reader) == "#course=client-faults"
    assert reader.texts(".prediction [aria-pressed=true]") == ["Always two"]

    reader.click("#to-lab")
    return_with(
        {
            "course place": {"chapter": "election", "card": 6},
            "chapters finished": ["why-zookeeper"],
            "explained": ["course election 1", "course election 2"],
            "predictions": {"election 1": 1},
        }
    )
    assert address(reader) == "#course=election&section=how-they-vote"
    assert reader.texts(".played b") == ["Make A the master", "Crash the leader"]
    reader.click("#contents")
    assert reader.texts("#chapters a")[0].endswith("✓")
    reader.page.press("Escape")
    reader.click("#to-lab")
    reader.click("#labs")
    reader.page.until("dialog.open")
    assert reader.texts(".saved-lab code") == ["status", "mine"]


@pytest.mark.full
def test_missing_recording_is_reported_and_the_chapter_goes_on(site, tmp_path):
    lab = tmp_path / "lab"
    shutil.copytree(site, lab, ignore=shutil.ignore_patterns("*.dat", "*.bin"))
    with serve_site(lab) as url, open_reader("chromium", tmp_path) as reader:
        reader.page.set_size(*LAPTOP_SIZES[0])
        reader.page.open(f"{url}#course=partitions")
        reader.page.until("document.body?.dataset.status === 'failed'")
        reader.click(".prediction button")
        reader.click(STEP_BUTTON)
        assert says(shown_text(reader, "#notice"), "tab.course.unavailable")
        assert EXPLANATION in shown_text(reader)
        for path in site.glob("*.dat"):
            shutil.copy(path, lab)
        scroll_to(reader, ".step", 1)
        assert (reader.leader, reader.texts("#notice")) == (3, [""])
        errors = reader.page.console_errors
        assert all("404" in error for error in errors), errors
        errors.clear()


@pytest.mark.full
def test_phone_has_the_picture_in_the_step_that_plays(url, tmp_path):
    width, height = VIEWPORT_SIZES["phone"]
    with open_reader("chromium", tmp_path) as reader:
        reader.visit(f"{url}#course=partitions", (width, height))
        reader.click("#language")
        reader.click("#show-chapter")
        reader.click(STEP_BUTTON)
        reader.page.evaluate("quorumlab.player.pause()")
        assert reader.texts(".step #invitation") == [wording("page.invitation", "zh")]
        assert box_of(reader.page, "#picture")["top"] > 0
        assert box_of(reader.page, "#caption")["bottom"] <= height
        assert box_of(reader.page, "figure img")["width"] > 300
        assert reader.page.evaluate("document.documentElement.scrollWidth") <= width
        load_axe(reader.page)
        assert axe_violations(reader.page) == []
        reader.click("#aside")
        reader.type("why")
        assert 0 <= box_of(reader.page, "#aside")["top"] < height
        reader.page.evaluate("quorumlab.app.navigate('do=up&do=kill+1')")
        stage = box_of(reader.page, "#stage")
        assert 0 < stage["bottom"] <= box_of(reader.page, "#panel")["top"]


@pytest.mark.full
def test_phone_keeps_the_key_moment_of_a_tall_picture_in_view(reader):
    reader.page.set_size(390, 664)
    open_chapter(reader, "watches-and-locks")
    reader.click("#show-chapter")
    reader.run(STEP_BUTTON, 1)
    settle(reader)
    bar = box_of(reader.page, "#course-bar")
    for part in ("[data-claim=holds]", "[data-card=C]", "#caption h2"):
        box = box_of(reader.page, part)
        assert bar["bottom"] <= box["top"] < box["bottom"] <= 664, part


@pytest.mark.full
def test_chapter_opens_quietly_on_its_question_and_a_key_begins_an_experiment(reader):
    open_chapter(reader, "recovery")
    assert reader.texts("[data-key=n2] .disk b") == ["x=0", "x=1"]
    assert reader.texts("[data-key=n1] .disk b") == ["x=0"]
    screens = ("stories", "course", "levels", "code", "exercises", "lab")
    assert reader.page.evaluate(CONTROLS_JS) == [
        *(wording(f"tab.screen.{screen}") for screen in screens),
        *("中文", "?", "client", "n1", "n2", "n3"),
        f"{wording('tab.course.contents')} · 5. Recovery",
    ]
    reader.page.evaluate("document.querySelector('[data-key=n2]').focus()")
    for _ in ("n2", "Crash"):
        reader.page.press("Enter")
        settle(reader)
    assert (reader.leader, is_shown(reader, "#view")) == (3, True)
    load_axe(reader.page)
    assert axe_violations(reader.page) == []
    reader.page.evaluate("history.back()")
    reader.page.until("!quorumlab.app.screen.isExperimenting")
    assert reader.page.evaluate("location.hash").startswith("#course=recovery")


@pytest.mark.full
def test_output_is_folded_unless_the_text_discusses_it(reader):
    open_chapter(reader, "recovery", "a-new-case")
    assert says(shown_text(reader), "SyncPlanned.with-txns", sent_txns=1)
    assert not says(shown_text(reader), "short.VoteChanged.newer-epoch")
    open_chapter(reader, "recovery", "why-the-epoch-comes-first")
    reader.run(STEP_BUTTON, 2)
    assert "ACK 0x200000000" in reader.texts("#view-diagram .plate")
    phases = ("discovery", "synchronization", "broadcast")
    labels = {wording(f"PhaseChanged.{phase}") for phase in phases}
    assert labels < {*reader.texts(".plate")}
    load_axe(reader.page)
    assert axe_violations(reader.page) == []


@pytest.mark.full
@pytest.mark.long(in_full=["chromium-en"])
@pytest.mark.parametrize(
    ("browser", "lang"), [("chromium", "en"), ("firefox", "zh"), ("webkit", "en")]
)
def test_every_step_of_the_course_fits_a_small_laptop(browser, lang, url, tmp_path):
    with open_reader(browser, tmp_path) as reader:
        reader.visit(f"{url}#course=why-zookeeper", LAPTOP_SIZES[0])
        if lang == "zh":
            reader.click("#language")
        for chapter in chapters(lang):
            if chapter.number is None:  # "Next chapter" has passed over it
                open_chapter(reader, chapter.id)
            steps = choices = 0
            for block in chapter.blocks:
                if isinstance(block, Prediction | Step):
                    reader.click("#name")  # two clicks on one spot are a double click
                if isinstance(block, Prediction):
                    reader.click(".prediction button", choices + block.right)
                    choices += len(block.choices)
                elif isinstance(block, Step):
                    reader.run(STEP_BUTTON, steps)
                    assert reader.page.evaluate(STEP_FITS_JS % steps), block.key
                    steps += 1
            assert reader.texts(".outcome:not(.right)") == []
            reader.click("#next-chapter")
        assert address(reader) == "#levels"


@pytest.mark.full
def test_chapter_and_experiment_do_not_replay_as_an_old_link_would(reader):
    """In a link without markers, a client whose session has expired opens another."""
    open_chapter(reader, "sessions", "what-a-master-must-do")
    reader.run(STEP_BUTTON, 2)
    reader.click("#last")
    assert "SESSION_EXPIRED" in shown_text(reader, "#stage")
    experiment(reader)
    assert "SESSION_EXPIRED" in shown_text(reader, "#stage")


@pytest.mark.full
def test_step_without_a_lab_runs_in_the_terminal(reader):
    open_chapter(reader, "simulation", "exercise")
    assert not is_shown(reader, "#stage")
    reader.click(".evidence button", 1)
    assert "no majority" in " ".join(reader.output.split())
    assert is_shown(reader, "#screen")


@pytest.mark.full
def test_no_screen_scrolls_sideways_or_hides_a_story_at_1024(reader):
    reader.page.set_size(1024, 700)
    screens = ("course=a-write", "levels", "level=amnesia", "code=lock", "lab")
    for _ in ("en", "zh"):
        for screen in (*screens, "story=crash"):
            reader.page.evaluate(f"quorumlab.app.navigate('{screen}')")
            settle(reader)
            too_wide = reader.page.evaluate("""
                [...document.querySelectorAll('html, #panel, #panel > *, #chapter')]
                  .filter((part) => part.scrollWidth > part.clientWidth).length""")
            assert too_wide == 0, screen
        last_story = box_of(reader.page, "#progress button:last-child")
        assert last_story["right"] <= box_of(reader.page, "#panel")["right"]
        reader.click("#language")
