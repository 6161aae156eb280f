"""The Lab screen's moves, terminal and exercises stay in view on a small screen."""

import pytest

from tests.browser.course import address, open_chapter, shown_text
from tests.browser.exercises import answer, begin, follow, hand_in, run_commands
from tests.browser.students import working
from tests.browser.test_exported_page import VIEWPORT_SIZES
from tests.browser.test_small_screens import LAPTOP_SIZES, box_of
from tests.support.messages import says, wording

pytestmark = [pytest.mark.browser, pytest.mark.site, pytest.mark.slow]


@pytest.fixture
def reader(still_reader, url):
    still_reader.visit(f"{url}#lab", LAPTOP_SIZES[0])
    return still_reader


def is_inside(reader, selector, container):
    inner, outer = box_of(reader.page, selector), box_of(reader.page, container)
    fits = outer["top"] - 1 <= inner["top"] and inner["bottom"] <= outer["bottom"] + 1
    return fits and inner["height"] > 0


def test_server_with_few_links_left_shows_them(reader):
    reader.type("down --yes")
    reader.type("up --nodes 5 --patient")
    shown = []
    for link in ("1-2", "1-4"):
        reader.type(f"cut {link}")
        reader.page.evaluate("quorumlab.player.end()")
        shown.append(len(reader.texts(".wire:not(.fault, .follows)")))
    assert shown == [0, 1], "n1 follows n3, and its only other link leads to n5"


def test_saving_an_unfinished_exercise_says_so_on_its_card(reader):
    begin(reader, "kill-leader")
    reader.click(".question button")
    hand_in(reader)
    file = "kill-leader-Ada.sub.gz"
    notice = wording("tab.ex.saved.unfinished", file=file, names="Ada")
    assert notice in shown_text(reader, "#card")
    assert is_inside(reader, "#ex-saved", "#exercises")


@pytest.mark.full
def test_step_that_went_wrong_can_be_started_again_with_a_button(reader):
    begin(reader, "kill-leader")
    reader.click(".question button")
    reader.run("#ex-run")
    reader.type("kill leader")  # before the write
    reader.skip_playback()
    assert says(shown_text(reader, "#card"), "tab.ex.obstacle")
    assert "labctl ex" not in shown_text(reader, "#card")
    reader.reload()
    assert is_inside(reader, "#ex-obstacle", "#exercises")
    reader.click("#ex-retry")
    assert reader.texts("#card .printout, #ex-obstacle") == []
    assert len(run_commands(reader)) == 3
    reader.click("#ex-next")
    assert says(reader.texts("#card h2")[0], "tab.ex.step", step=2)


def test_verdicts_wait_for_the_picture_and_the_reader_may_skip_ahead(reader):
    # Paused, the playback goes on only as the test moves it.
    pause_js = (
        "quorumlab.lab.addEventListener('change', () => quorumlab.player.pause())"
    )
    begin(reader, "first-quorum")
    reader.page.evaluate(pause_js)
    reader.click(".question button")
    reader.click("#ex-run")
    while not reader.texts(".server[data-state=LEADING]"):
        reader.click("#forward")
    assert says(reader.texts("#card h2")[0], "tab.ex.step", score=0)
    assert reader.texts(".score, #ex-explanation") == [], "n4 has yet to start"
    reader.click("#ex-skip")
    assert reader.texts("#ex-explanation")


@pytest.mark.full
def test_finished_exercise_leads_on_and_the_name_is_asked_once(reader):
    open_chapter(reader, "three-config-files", "exercise")
    place = address(reader)
    reader.click("#chapter [name=exercise]")
    reader.fill("#student", "Ada")
    reader.click("#ex-begin")
    reader.click(".question button")
    answer(reader, "0")
    reader.run("#ex-run")
    result = wording("tab.ex.finished", score=1, most=7)
    result += wording("tab.ex.signed", names="Ada")
    assert reader.texts("#ex-result") == [result]
    assert reader.texts("#card .primary") == [wording("tab.do.ex.submit")]
    reader.click("#card .primary")
    assert reader.texts("#card .primary") == [wording("tab.ex.to-course")]
    reader.click("#card .primary")
    assert address(reader) == place

    reader.reload()
    reader.click("#to-exercises")
    for line in ("down --yes", "up --nodes 2"):  # playing on changes no mark
        reader.type(line)
    reader.skip_playback()
    assert reader.texts("#ex-result") == [result]
    reader.click("#terminal summary")
    follow(reader, "#ex-all", ".exercise[data-finished]")
    points = wording("ex.points", score=1, most=7)
    assert reader.texts(".exercise[data-finished] small") == [f"✓ {points}"]
    follow(reader, ".exercise[data-id=stale-read]", "#ex-begin")
    reader.click("#ex-begin")
    assert hand_in(reader) == "held-commit-Ada.sub.gz"
    reader.click("#to-code")
    assert working(reader) == "Ada"


def test_no_server_stays_selected_when_the_lab_is_gone(reader):
    reader.click("[data-key=n1]")
    assert reader.texts("#moves .subject") == ["n1"]
    reader.type("down --yes")
    assert reader.texts("#moves .subject") == []


def test_wrong_prediction_and_the_buttons_of_an_exercise_stay_in_view(reader):
    begin(reader, "first-quorum")
    assert wording("tab.empty.up") not in shown_text(reader, "#stage")
    assert len(reader.texts(".server[data-state=UNSTARTED]")) == 4
    assert reader.texts("#card .primary, .move") == []
    reader.click(".question button")
    assert reader.texts("#card .primary code") == ["labctl up --nodes 4"]
    reader.run("#ex-run")
    assert "✕" in shown_text(reader, ".score[data-wrong]")
    assert "Starting first is no advantage" in shown_text(reader, ".score[data-wrong]")
    assert is_inside(reader, ".score[data-wrong]", "#exercises")
    assert "majority" in reader.texts("#ex-explanation")[0]
    assert reader.texts("#terminal[open]") == []
    assert reader.texts("#card .primary") == [wording("page.do.ex.next")]
    assert is_inside(reader, "#ex-next", "#exercises")


def test_status_lists_no_ports(reader):
    assert "2181" not in reader.type("status")
    assert "FOLLOWING" in reader.output


def test_refused_write_is_one_sentence(reader):
    reader.type("partition 1 / rest")
    reader.click("#terminal summary")
    reader.click("[data-key=n1]")
    reader.click("[data-move=write]")
    assert reader.texts("#notice") == [wording("page.refused.node", node=1)]


@pytest.mark.full(in_system=["size0"])
@pytest.mark.parametrize("size", [LAPTOP_SIZES[0], VIEWPORT_SIZES["phone"]])
def test_moves_keep_their_places_as_others_come_and_go(reader, size):
    reader.page.set_size(*size)
    places = {}
    for line in ("status", "cut 1-3", "kill 1", "heal --all", "kill 3", "start down"):
        reader.type(line)
        bar = box_of(reader.page, "#moves")
        for name in reader.page.evaluate(
            "[...document.querySelectorAll('.move')].map((one) => one.dataset.move)"
        ):
            box = box_of(reader.page, f"[data-move={name}]")
            place = (box["x"], round(box["y"] - bar["y"]), box["width"])
            assert places.setdefault(name, place) == place, (line, name)
    assert len(set(places.values())) == 5


def test_moves_hold_their_labels_on_a_narrow_phone(reader):
    reader.type("cut 1-3")
    reader.type("kill 1")
    for width in (320, 360):
        reader.page.set_size(width, 640)
        overflows = reader.page.evaluate(
            "[...document.querySelectorAll('.move')]"
            ".map((move) => move.scrollWidth - move.clientWidth)"
        )
        assert overflows == [0] * 5, width


def test_open_terminal_does_not_cover_the_servers_on_a_phone(reader):
    reader.page.set_size(*VIEWPORT_SIZES["phone"])
    reader.type("why")
    reader.page.evaluate("document.querySelector('#picture').scrollIntoView(false)")
    picture = box_of(reader.page, "#picture")
    assert box_of(reader.page, "#terminal")["top"] >= picture["bottom"]


def test_moves_of_a_tapped_server_are_in_sight_on_a_short_phone(reader):
    reader.page.set_size(390, 560)
    reader.click("[data-key=n2]")
    bottom = box_of(reader.page, "[data-move=pause]")["bottom"]
    assert bottom <= min(560, box_of(reader.page, "#terminal")["top"])


@pytest.mark.full
def test_lab_opens_on_its_picture_and_shows_a_refused_undo_on_a_phone(reader):
    reader.page.set_size(390, 560)
    assert box_of(reader.page, "#picture")["top"] < 200
    assert box_of(reader.page, "#exercises")["height"] == 0
    reader.type("ex start kill-leader")
    reader.page.until("Boolean(document.querySelector('.question'))")
    reader.click("#undo")
    assert says(shown_text(reader, "#notice"), "undo.exercise")
    notice = box_of(reader.page, "#notice")
    assert 0 <= notice["top"] < notice["bottom"] <= 561


@pytest.mark.full
def test_lab_and_exercises_keep_their_own_servers(reader):
    reader.type("kill 2")
    reader.type("ex start kill-leader --student Ada")
    reader.page.until("Boolean(document.querySelector('#ex-submit'))")
    reader.click("#to-lab")
    assert reader.commands == ["up", "kill 2"]
    assert reader.texts("#screens [aria-pressed=true]") == [wording("tab.screen.lab")]
    reader.type("kill 1")
    reader.click("#to-exercises")
    assert "The leader dies" in shown_text(reader, "#card")
    assert reader.commands == []
