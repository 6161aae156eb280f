"""The column beside the picture: predict, run, then explain, all of it in view."""

import pytest

from tests.browser.test_exported_page import VIEWPORT_SIZES
from tests.browser.test_small_screens import LAPTOP_SIZES, box_of
from tools.harness.browser.site import open_reader

pytestmark = [pytest.mark.browser, pytest.mark.site, pytest.mark.slow]

VERDICT = "You predicted “None”. The answer is “One”."
EXPLANATION = "So one leader remains."
COMMAND = "#chapter > .run"
# The headings of the cards with commands in the chapter on partitions.
CUT, CLIENTS, HEAL = "Cut the leader off", "What the clients see", "Heal"


@pytest.fixture
def reader(url, tmp_path):
    with open_reader("chromium", tmp_path) as reader:
        reader.visit(f"{url}#course", LAPTOP_SIZES[0])
        yield reader


def shown_text(reader, selector="#chapter"):
    return reader.page.evaluate(f"document.querySelector('{selector}').innerText")


def is_inside(reader, selector, container):
    inner, outer = box_of(reader.page, selector), box_of(reader.page, container)
    fits = outer["top"] - 1 <= inner["top"] and inner["bottom"] <= outer["bottom"] + 1
    return fits and inner["height"] > 0


def open_chapter(reader, name):
    reader.page.evaluate(
        f"chapters.value = '{name}', chapters.dispatchEvent(new Event('change'))"
    )


def turn_to(reader, heading, direction="next"):
    while reader.texts("#chapter h2") != [heading] or not reader.texts(COMMAND):
        reader.click(f"#card-{direction}")


def predict_the_partition(reader):
    """Predict wrongly in the chapter on partitions, and turn to its commands."""
    open_chapter(reader, "partitions")
    for selector in ("#card-next", ".prediction button", "#card-next"):
        reader.click(selector)


def test_card_explains_and_marks_only_after_its_commands(reader):
    predict_the_partition(reader)
    for index in range(2):
        assert VERDICT not in shown_text(reader)
        assert EXPLANATION not in shown_text(reader)
        reader.run("#chapter > .run", index)
    assert VERDICT in shown_text(reader)
    assert EXPLANATION in shown_text(reader)
    assert is_inside(reader, ".outcome", "#chapter")
    (narration,) = reader.texts(".printout")  # the card explains it; that of `up` not
    assert "t+10." in narration
    assert "labctl" not in narration, "advice for a terminal"

    turn_to(reader, CLIENTS)
    reader.run("#chapter > .run", 1)
    assert "n2 is running" not in shown_text(reader), "the write was skipped"
    assert reader.texts(".printout")[0] in shown_text(reader)
    for index in range(2):
        reader.run("#chapter > .run", index)
    assert "n2 is running" in shown_text(reader)
    assert "/master = B" in reader.texts(".printout")[-1]
    assert is_inside(reader, ".printout:last-of-type", "#chapter")
    assert reader.texts("#terminal[open]") == []

    turn_to(reader, CUT, "back")
    reader.reload()
    assert VERDICT in shown_text(reader)


def test_card_keeps_its_results_and_offers_its_own_lab_on_return(reader):
    def ticks():
        return len(reader.texts("#chapter > .run[data-outcome=done]"))

    predict_the_partition(reader)
    for next_heading in (CLIENTS, HEAL):
        for index in range(2):
            reader.run("#chapter > .run", index)
        printouts = reader.texts(".printout")
        turn_to(reader, next_heading)
    turn_to(reader, CLIENTS, "back")
    assert (ticks(), reader.texts(".printout")) == (2, printouts)
    assert reader.texts(".skipped") == [], "no later command has run"

    turn_to(reader, HEAL)
    reader.run("#chapter > .run")  # ends the partition
    reader.reload()
    turn_to(reader, CLIENTS, "back")
    assert (ticks(), reader.texts(".printout")) == (2, printouts)
    assert "other commands" in reader.texts(".skipped")[0]
    reader.click(".skipped button")
    assert ticks() == 0
    for index in range(2):
        reader.run("#chapter > .run", index)
    assert reader.texts(".printout") == printouts
    turn_to(reader, HEAL)
    assert ticks() == 0, "the partition has not ended in this lab"


def test_command_shows_that_it_runs_and_is_explained_if_the_page_turns(reader):
    predict_the_partition(reader)
    reader.run(COMMAND)
    was_busy = reader.page.evaluate(f"""(() => {{
        const command = () => document.querySelectorAll('{COMMAND}')[1];
        command().click();
        document.querySelector('#card-back').click();
        document.querySelector('#card-next').click();
        return command().ariaBusy;
    }})()""")
    assert was_busy == "true"
    reader.page.until("Boolean(document.querySelector('#chapter > .printout'))")
    assert EXPLANATION in shown_text(reader)
    reader.page.until("!document.querySelector('.run[aria-busy]')")


def test_server_with_few_links_left_shows_them(reader):
    reader.type("down --yes")
    reader.type("up --nodes 5 --patient")
    reader.click("#subject-servers")
    shown = []
    for link in ("1-2", "1-4"):
        reader.type(f"cut {link}")
        reader.page.evaluate("quorumlab.player.end()")
        shown.append(len(reader.texts(".wire:not(.fault, .follows)")))
    assert shown == [0, 1], "n1 follows n3, and its only other link leads to n5"


def test_card_notices_the_readers_own_move_also_after_a_reload(reader):
    predict_the_partition(reader)
    for index in range(2):
        reader.run("#chapter > .run", index)
    turn_to(reader, CLIENTS)
    assert reader.texts(".skipped") == []
    reader.click("[data-move=kill-leader]")
    assert "other commands" in reader.texts(".skipped")[0]
    reader.reload()
    assert "other commands" in reader.texts(".skipped")[0]
    reader.click("#undo")
    assert reader.texts(".skipped") == []


def test_card_ticks_what_was_typed_or_caught_up_and_notices_an_undo(reader):
    predict_the_partition(reader)
    first, second = reader.texts("#chapter > .run")
    reader.run("#chapter > .run")
    reader.type(second.removeprefix("labctl "))
    reader.skip_playback()
    assert reader.texts(".run[data-outcome=done]") == [first, second]
    assert VERDICT in shown_text(reader)
    assert is_inside(reader, ".outcome", "#chapter")
    assert reader.texts(".skipped") == []
    reader.click("#undo")
    assert "other commands" in reader.texts(".skipped")[0]
    reader.click(".skipped button")
    assert len(reader.texts(".server")) == 3

    turn_to(reader, HEAL)
    reader.click(".skipped button")
    turn_to(reader, CLIENTS, "back")
    write = reader.texts("#chapter > .run")[0]
    assert "create" in write
    assert write in reader.texts(".run[data-outcome=done]")


def test_answer_unfolds_after_its_commands_and_an_earlier_card_warns(reader):
    open_chapter(reader, "election")
    turn_to(reader, "Kill the leader")
    for index in range(2):
        reader.run("#chapter > .run", index)
    while reader.texts("#chapter h2") != ["A new case"]:
        reader.click("#card-next")
    reader.click(".prediction button")
    for index in range(3):
        assert reader.texts("#chapter details[open]") == []
        reader.run("#chapter > .run", index)
    assert "The answer is “n4”." in shown_text(reader)
    assert "Go on to find out" not in shown_text(reader)
    assert is_inside(reader, ".outcome", "#chapter")

    turn_to(reader, "How they vote", "back")
    assert "other commands" in reader.texts(".skipped")[0], "five servers are shown"
    reader.run("#chapter > .run")  # its long output scrolls the card
    assert is_inside(reader, ".skipped", ".panes")
    assert (
        box_of(reader.page, ".skipped")["top"] > box_of(reader.page, "#chapters")["top"]
    )


def test_saving_an_unfinished_exercise_says_so_on_its_card(reader):
    reader.click("#tab-exercises")
    reader.fill("#student", "Ada")
    reader.click(".exercise[data-id=kill-leader]")
    reader.click(".question button")
    reader.click("#ex-submit")
    assert "kill-leader-Ada.sub.gz" in shown_text(reader, "#card")
    assert "not finished" in shown_text(reader, "#card")
    assert is_inside(reader, "#ex-result", "#view-exercises")


def test_step_that_went_wrong_can_be_started_again_with_a_button(reader):
    reader.click("#tab-exercises")
    reader.fill("#student", "Ada")
    reader.click(".exercise[data-id=kill-leader]")
    reader.click(".question button")
    for index in (0, 2, 1):
        reader.run("#card .run", index)
    assert "gone off course" in shown_text(reader, "#card")
    assert "labctl ex" not in shown_text(reader, "#card")
    reader.reload()
    reader.click("#ex-retry")
    assert reader.texts("#card .printout, #card .run[data-outcome=done]") == []
    for index in range(3):
        reader.run("#card .run", index)
    reader.click("#ex-next")
    assert "Step 2" in reader.texts("#card h2")[0]
    reader.click("#ex-all")
    assert reader.page.evaluate("document.querySelector('#student').value") == "Ada"


def test_verdicts_wait_for_the_picture_and_the_reader_may_skip_ahead(reader):
    # Paused, the playback goes on only as the test moves it.
    pause_js = (
        "quorumlab.lab.addEventListener('change', () => quorumlab.player.pause())"
    )
    predict_the_partition(reader)
    reader.run(COMMAND)
    reader.page.evaluate(pause_js)
    reader.click(COMMAND, 1)
    assert VERDICT not in shown_text(reader)
    assert "t+10." not in shown_text(reader)
    assert reader.texts(".skip") == ["Skip to the result"]
    reader.click(".skip")
    assert VERDICT in shown_text(reader)

    reader.click("#tab-exercises")
    reader.page.evaluate(pause_js)
    reader.fill("#student", "Ada")
    reader.click(".exercise[data-id=first-quorum]")
    reader.click(".question button")
    reader.click("#card .run")
    assert " 0 of " in reader.texts("#card h2")[0]
    while not reader.texts(".score[data-wrong]"):
        assert not reader.page.evaluate("quorumlab.player.atEnd")
        reader.click("#forward")
    assert reader.texts(".server[data-state=LEADING] .heading b") == ["n3"]
    assert reader.texts("#ex-explanation") == [], "n4 has yet to start"
    reader.click("#ex-skip")
    assert reader.texts("#ex-explanation")


def test_finished_chapter_gets_its_result_and_a_tick_that_stays(reader):
    predict_the_partition(reader)
    while not reader.texts("#card-next[data-last=true]"):
        assert reader.texts("#chapter-finished:not([hidden])") == []
        reader.click("#card-next")
    assert "predictions right: 0 of 1" in shown_text(reader, "#chapter-finished")
    reader.reload()
    ticked = [title for title in reader.texts("#chapters option") if "✓" in title]
    assert [title.partition(".")[0] for title in ticked] == ["6"]


def test_finished_exercise_leads_on_and_the_name_is_asked_once(reader):
    open_chapter(reader, "three-config-files")
    while not reader.texts("#chapter [data-exercise]"):
        reader.click("#card-next")
    place = reader.texts(".pager .note")
    reader.click("#chapter [data-exercise]")
    reader.fill("#student", "Ada")
    reader.click("#ex-begin")
    reader.click(".question button")
    reader.fill(".question input", "0")
    reader.click(".question button")
    reader.run("#card .run")
    assert reader.texts("#ex-result") == ["✓ Finished: 1 of 7 points"]
    assert reader.texts("#card .primary") == ["Save submission"]
    reader.click("#card .primary")
    assert reader.texts("#card .primary") == ["Back to the course"]
    reader.click("#card .primary")
    assert reader.texts(".pager .note") == place

    reader.reload()
    reader.click("#tab-exercises")
    for line in ("down --yes", "up --nodes 2"):  # playing on changes no mark
        reader.type(line)
    reader.skip_playback()
    assert reader.texts("#ex-result") == ["✓ Finished: 1 of 7 points"]
    reader.click("#terminal summary")
    reader.click("#ex-all")
    assert reader.texts(".exercise[data-finished] small") == ["✓ 1/7"]
    reader.click(".exercise[data-id=stale-read]")
    reader.click("#ex-submit")
    assert reader.texts(".file")[-1] == "↓ held-commit-Ada.sub.gz"
    reader.click("#to-code")
    assert (
        reader.page.evaluate("document.querySelector('#code-student').value") == "Ada"
    )


def test_no_server_stays_selected_when_the_lab_is_gone(reader):
    reader.click("#strip-n1")
    assert reader.texts("#moves .subject") == ["n1"]
    reader.type("down --yes")
    assert reader.texts("#moves .subject") == []


def test_reader_may_read_on_without_running(reader):
    predict_the_partition(reader)
    reader.click(".skip")
    assert VERDICT in shown_text(reader)
    assert reader.leader == 2


def test_wrong_prediction_and_the_buttons_of_an_exercise_stay_in_view(reader):
    reader.click("#tab-exercises")
    reader.fill("#student", "Ada")
    reader.click(".exercise[data-id=first-quorum]")
    assert "Start three servers" not in shown_text(reader, "#stage")
    assert reader.texts("#card .run:disabled") == ["labctl up --nodes 4"]
    reader.click(".question button")
    reader.run("#card .run")
    assert "✕" in shown_text(reader, ".score[data-wrong]")
    assert "Starting first is no advantage" in shown_text(reader, ".score[data-wrong]")
    assert is_inside(reader, ".score[data-wrong]", "#view-exercises")
    assert "majority" in reader.texts("#ex-explanation")[0]
    assert reader.texts("#terminal[open]") == []
    assert reader.texts("#card .primary") == ["Next step"]
    assert is_inside(reader, "#ex-next", "#view-exercises")


def test_status_lists_no_ports(reader):
    assert "2181" not in reader.type("status")
    assert "FOLLOWING" in reader.output


def test_refused_write_is_one_sentence(reader):
    reader.type("partition 1 / rest")
    reader.click("#terminal summary")
    reader.click("#strip-n1")
    reader.click("[data-move=write]")
    assert reader.texts("#notice") == [
        "n1 refuses the client, because it has no leader."
    ]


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


def test_open_terminal_does_not_cover_the_servers_on_a_phone(reader):
    reader.page.set_size(*VIEWPORT_SIZES["phone"])
    reader.click("#subject-servers")
    reader.type("why")
    reader.page.evaluate("document.querySelector('#picture').scrollIntoView(false)")
    picture = box_of(reader.page, "#picture")
    assert box_of(reader.page, "#terminal")["top"] >= picture["bottom"]
