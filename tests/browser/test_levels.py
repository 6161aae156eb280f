"""Browser tests of puzzle levels: undo, hints, progress, links and submission."""

import json

import pytest

from labctl.classroom.levels.level_map import level_ids
from labctl.core.execution.sandbox import Sandbox
from tests.browser.axe import axe_violations, load_axe
from tests.browser.levels import click_move, solve_level, wait_until_settled
from tests.support.messages import says, wording
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.browser, pytest.mark.site, pytest.mark.slow]


def move_count(moves):
    return wording("tab.level.count.no-par", moves=moves)


def shared_link(page):
    page.until("Boolean(document.querySelector('dialog[open] input'))")
    return page.evaluate("document.querySelector('dialog[open] input').value")


def handed_in_score(reader, level):
    reader.page.until("Boolean(document.querySelector('#level-hand-in'))")
    reader.click("#level-hand-in")
    if reader.texts("dialog[open] #student-name"):
        reader.fill("#student-name", "Ada")
        reader.click("#student-save")
    file = reader.downloads / f"{level}-Ada.sub.gz"
    wait_for(lambda: file.exists() and file.stat().st_size, "the download")
    with Sandbox() as box:
        report = box.run(["grade", str(file), "--json", "--rerun"]).out
    return json.loads(report)["submissions"][0]["score"]


@pytest.mark.full
def test_level_screen_supports_undo_hints_claims_and_challenge_links(
    animated_reader, url
):
    reader, browser = animated_reader, animated_reader.page
    reader.visit(f"{url}#level=next-leader&beat=3")
    wait_until_settled(reader)
    assert browser.evaluate("document.title") == "The next leader · quorumlab"
    goal = wording("tab.level.goal") + "Make n3 the leader."
    assert reader.texts(".levels .goal") == [goal]
    challenge = wording("tab.level.beat", moves=3)
    assert reader.texts(".levels .count") == [f"{move_count(0)} · {challenge}"]
    reader.click("#level-hint")
    reader.click("#level-impossible")
    assert reader.texts(".reasons")[0].startswith(wording("tab.level.try-first"))
    click_move(reader, "labctl kill 1")
    assert reader.texts(".reasons") == []
    click_move(reader, "labctl start 1")
    reader.reload()
    assert reader.texts(".played li") == ["labctl kill 1", "labctl start 1"]
    reader.click("#level-undo")
    reader.click("#level-undo")
    reader.click("#level-impossible")
    reader.click("#level-reason-0")
    assert says(reader.texts(".levels .hint")[1], "level.claim.possible")
    solve_level(reader, "next-leader")
    reader.click("#level-share")
    link = shared_link(browser)
    assert link.endswith("#level=next-leader&beat=1")
    browser.press("Escape")
    load_axe(browser)
    assert not axe_violations(browser)
    reader.click("#level-again")
    assert reader.texts(".levels .count") == [
        wording("tab.level.count", moves=0, par=1)
    ]
    reader.click("#to-levels")
    reader.reload()
    assert reader.texts(".tile[data-solved]") == [
        f"2The next leadernext-leader★ {wording('tab.level.at-par')}"
    ]


@pytest.mark.full
def test_level_page_shows_exhausted_moves_and_the_reply_to_a_claim(
    animated_reader, url
):
    reader, browser = animated_reader, animated_reader.page
    reader.visit(f"{url}#level=any-one-crash&beat=1", (1440, 700))
    wait_until_settled(reader)
    assert reader.texts(".levels .count") == [move_count(0)]
    click_move(reader, "labctl kill 2")
    crash, start = wording("tab.level.move.kill"), wording("tab.level.move.start")
    assert says(reader.texts(".allowed")[0], "tab.level.used-up", move=crash)
    assert reader.texts("#moves .subject") == [
        wording("page.moves.choose", parts="n2 or n3")
    ]
    click_move(reader, "labctl start 3")
    reader.click("#level-impossible")
    reader.click("#level-reason-0")
    reply = "document.querySelector('.reasons .hint').getBoundingClientRect()"
    assert browser.evaluate(f"{reply}.bottom") <= 700
    reader.reload()  # it does not win back the first try
    reader.click("#level-impossible")
    reader.click("#level-reason-1")
    assert reader.texts(".success h3") == [f"✓ {wording('tab.level.right')}"]
    assert browser.evaluate("document.querySelector('#moves').hidden")
    reader.click("#level-share")
    assert shared_link(browser).endswith("#level=any-one-crash")
    browser.press("Escape")

    # Refused writes are attempts too.
    browser.evaluate("quorumlab.app.navigate('level=minority-report')")
    wait_until_settled(reader)
    client = wording("page.client.unnamed")
    for server in ("n1", "n3"):
        reader.click(f"[data-key={server}]")
        reader.click("#moves [data-move=write]")
        assert reader.texts(".receipt small")[-1] == f"{client} · {server}"
    reader.click("#level-impossible")
    assert reader.texts(".reasons h3") == [wording("tab.level.why")]

    browser.evaluate("quorumlab.app.navigate('level=empty-promise&beat=1')")
    wait_until_settled(reader)
    click_move(reader, "labctl start 3")
    assert reader.texts(".tally > *") == [move_count(1), "start 3"]
    assert f"{crash} ×3 · {start} ×2" in reader.texts(".allowed")[0]
    assert reader.texts("[data-key=n3] [data-unlogged]") == [
        f"x=B {wording('page.block.memory')} "
    ]
    assert says(reader.texts("#legend")[0], "page.legend.unlogged")

    # Its setup ends with a timeout, which the player has not seen.
    browser.evaluate("quorumlab.app.navigate('level=go-between')")
    wait_until_settled(reader)
    assert reader.texts(".silence") == []


@pytest.mark.full
def test_attempt_survives_the_map_and_the_solution_costs_the_star(still_reader, url):
    reader = still_reader
    page = reader.page
    reader.visit(f"{url}#level=next-leader")
    page.press("+")
    click_move(reader, "labctl kill 1")
    assert page.evaluate("document.activeElement.matches('#stage *')")
    while not reader.texts("#level-solution"):
        reader.click("#level-hint")
        assert page.evaluate("document.activeElement.matches('#panel *')")
    reader.click("#to-levels")
    reader.reload()
    assert page.evaluate("quorumlab.player.pace") == "fast"
    page.evaluate("quorumlab.app.navigate('level=next-leader')")
    wait_until_settled(reader)
    assert reader.texts(".played li") == ["labctl kill 1"]
    page.evaluate("window.confirm = (warning) => { window.warning = warning; }")
    reader.click("#level-solution")  # and decline
    assert says(page.evaluate("window.warning"), "tab.level.solution.sure")
    assert reader.texts(".played li, .forfeited") == ["labctl kill 1"]
    page.evaluate("window.confirm = () => true")
    reader.click("#level-solution")
    page.until("Boolean(document.querySelector('.success'))")
    headline = f"✓ {wording('tab.level.solved')}"
    assert reader.texts(".success :is(h3, code)") == [headline, "kill 2"]
    reader.click("#level-again")
    assert says(reader.texts(".forfeited")[0], "tab.level.forfeited")
    click_move(reader, "labctl kill 2")
    assert handed_in_score(reader, "next-leader") == 0
    reader.click("#to-levels")
    assert reader.texts(".tile[data-solved] small") == [
        f"✓ {wording('tab.level.done')}"
    ]


def test_attempt_of_an_earlier_release_keeps_its_goal_after_the_solution(
    still_reader, url
):
    reader = still_reader
    reader.visit(f"{url}#levels")
    reader.page.evaluate("""quorumlab.app.screen.progress.keepAttempt(
      {id: "next-leader"}, {played: [], claims: [], hints: 1, tried: 0})""")
    reader.page.evaluate("quorumlab.app.navigate('level=next-leader')")
    wait_until_settled(reader)
    reader.click("#level-solution")
    reader.page.until("Boolean(document.querySelector('.success'))")
    assert reader.texts(".forfeited") == []
    assert says(reader.texts("#level-points")[0], "tab.level.points", score=3.5, most=5)
    assert handed_in_score(reader, "next-leader") == 3.5


@pytest.mark.full
def test_solved_level_is_handed_in_later_with_its_moves_and_all_hints(
    still_reader, url
):
    reader = still_reader
    reader.visit(f"{url}#level=two-of-three")
    assert reader.texts("#level-hint") == [wording("tab.ex.hint", cost=0.5)]
    assert reader.texts("#level-hand-in") == []
    reader.click("#level-hint")
    solve_level(reader, "two-of-three")
    reader.click("#level-again")
    assert len(reader.texts(".levels .hint")) == 1
    solve_level(reader, "two-of-three")
    reader.click("#to-levels")
    reader.reload()
    reader.click('.tile[href="#level=two-of-three"]')
    assert reader.texts(".played li") == []
    assert handed_in_score(reader, "two-of-three") == 4.5
    reader.page.evaluate(
        "quorumlab.app.screen.progress.noteSolution({id: 'two-of-three'})"
    )
    reader.click("#to-levels")
    assert "★" not in reader.texts(".tile[data-solved]")[0]


def test_level_says_when_no_move_is_left(animated_reader, url):
    reader = animated_reader
    reader.visit(f"{url}#level=grand-coalition")
    wait_until_settled(reader)
    for move in ("kill 4", "start 5", "start 3", "kill 1", "start 1"):
        click_move(reader, f"labctl {move}")
    assert not says("".join(reader.texts("#notice")), "tab.level.no-moves")
    click_move(reader, "labctl start 4")
    assert says(reader.texts("#notice")[0], "tab.level.no-moves")


def test_last_unsolved_level_ends_the_game_and_leads_into_code(animated_reader, url):
    reader, browser = animated_reader, animated_reader.page
    reader.visit(f"{url}#story=crash")
    reader.click(".choice")
    browser.until("Boolean(quorumlab.player.caption?.routine)")
    reader.click("#to-levels")
    reader.click(f'.tile[href="#level={level_ids()[-1]}"]')
    solve_level(reader, level_ids()[-1])
    assert browser.evaluate("quorumlab.player.hurries"), "it has seen an election"
    reader.click('#panel a[href="#levels"]')
    assert reader.texts(".ending") == []
    browser.evaluate("""quorumlab.app.screen.levels.slice(1).forEach(
      (level) => quorumlab.app.screen.progress.finish(level, 99, {}))""")
    reader.click(".tile")
    solve_level(reader, level_ids()[0])
    reader.click("#level-next")
    assert says(reader.texts(".ending h3")[0], "tab.level.ending")
    reader.click(".ending .to-code")
    browser.until("document.body.dataset.screen === 'code'")
    assert not browser.evaluate("quorumlab.player.hurries")


def test_puzzle_level_solved_in_the_browser_is_submitted_and_graded(still_reader, url):
    reader = still_reader
    reader.visit(f"{url}#level=two-of-three")
    reader.click("#level-hint")
    solve_level(reader, "two-of-three")
    assert says(reader.texts("#level-points")[0], "tab.level.points", score=4.5, most=5)
    reader.click("#level-hand-in")
    reader.fill("#student-name", "Ada")
    reader.fill("#student-name-partners", "Bo; Cy")
    reader.click("#student-save")
    file = reader.downloads / "two-of-three-Ada.sub.gz"
    assert file.name in reader.texts("#level-saved")[0]
    wait_for(lambda: file.exists() and file.stat().st_size, "the download")
    with Sandbox() as box:
        result = box.run(["grade", str(file), "--format", "json", "--rerun"])
    assert result.code == 0, result
    assert json.loads(result.out)["submissions"][0]["partners"] == ["Bo", "Cy"]
    (marks,) = json.loads(result.out)["submissions"]
    assert (marks["student"], marks["score"]) == ("Ada", 4.5)
    reader.click("#level-again")
    (points,) = reader.texts("#level-points")
    assert says(points, "tab.level.points", score=4.5, most=5)
    assert says(points, "tab.ex.signed", names="Ada; Bo; Cy")


def test_lost_write_and_diverged_logs_are_visible_in_the_picture(animated_reader, url):
    reader, browser = animated_reader, animated_reader.page
    reader.visit(f"{url}#level=amnesia")
    solve_level(reader, "amnesia")
    assert reader.texts(".receipt[data-status=lost] > :not(small)") == [
        "x=B",
        f"✕ {wording('page.receipt.lost')}",
    ]
    assert reader.texts("[data-key=n3] .block.missing b") == ["x=B"]
    assert says(reader.texts("#legend")[0], "page.legend.missing")
    banner, receipt = browser.evaluate(
        """[...document.querySelectorAll("#verdict, [data-status=lost]")].map(
          (part) => getComputedStyle(part).backgroundColor)"""
    )
    assert banner == receipt
    assert reader.texts("#verdict b") == [wording("caption.lost.saved", write="x=B")]

    browser.evaluate("quorumlab.app.navigate('level=two-truths')")
    solve_level(reader, "two-truths")
    assert reader.texts(".receipt[data-status=diverged] > :not(small)") == [
        "x=B",
        f"≠ {wording('page.receipt.diverged')}",
    ]
    assert reader.texts(".server [data-conflict] b") == ["x=C", "x=C", "x=B"]
    assert reader.texts(".block.missing") == []


def test_level_added_by_a_teacher_appears_on_the_level_map(still_reader, url):
    reader = still_reader
    reader.visit(f"{url}#levels")
    assert reader.texts(".map h3")[-1] == wording("tab.level.own")
    reader.click('.tile[href="#level=our-level"]')
    wait_until_settled(reader)
    click_move(reader, "labctl kill 2")
    assert reader.texts(".success h3") == [f"★ {wording('tab.level.solved')}"]
