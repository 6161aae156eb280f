"""The lab in a browser tab, built by `labctl site` and used in three browsers."""

import base64
import json
import shutil
import zlib

import pytest

from labctl.base.errors import BUG, ENVIRONMENT
from labctl.core.execution.declaration import subcommands
from labctl.core.execution.sandbox import Sandbox
from labctl.site import build
from tests.browser.axe import axe_violations, load_axe
from tests.browser.course import STEP_BUTTON, choose_view, open_chapter
from tests.browser.exercises import answer as answer_question
from tests.browser.exercises import begin, follow, hand_in, run_commands
from tests.browser.storage import saved_files
from tests.browser.students import credited_by, working
from tests.browser.test_exported_page import VIEWPORT_SIZES, screenshot_path
from tests.released.test_browser import STORAGE, STORED_RECORD_JSON
from tests.support.messages import says, wording
from tools.harness.browser.site import (
    ALL_BROWSERS,
    BROWSERS,
    IS_IDLE_JS,
    Reader,
    open_reader,
    serve_site,
)
from tools.harness.labs import labs
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.browser, pytest.mark.site, pytest.mark.slow]

FIND_OVERFLOW_JS = """[document.documentElement].flatMap((all) =>
  [all.scrollWidth > innerWidth, all.scrollHeight > innerHeight])"""


@pytest.fixture(params=BROWSERS)
def any_reader(request, tmp_path):
    if request.param == "chromium":
        yield request.getfixturevalue("still_reader")
    else:
        with open_reader(request.param, tmp_path) as reader:
            yield reader


@pytest.fixture
def reader(any_reader, url):
    any_reader.visit(url)
    return any_reader


def answer(reader: Reader, choice: int) -> list[str]:
    """Answer a lesson's question and click through it; return the captions shown."""
    reader.click(".choice", choice)
    reader.click("#play")
    reader.page.evaluate("quorumlab.player.seek(0)")
    captions = []
    while not reader.page.evaluate("quorumlab.player.atEnd"):
        reader.click("#forward")
        captions += reader.texts("#caption h2")
    return list(dict.fromkeys(captions))


@pytest.mark.full
@pytest.mark.long(in_full=["chromium*"])
def test_clicked_step_of_a_lesson_stays_in_view(any_reader, url):
    reader = any_reader
    reader.visit(f"{url}#story=return", (1440, 700))
    reader.click(".choice")
    reader.click("#last")
    reader.click("#steps button")
    assert reader.texts("#steps [aria-current=true]") == [
        wording("caption.several-down", nodes=(1, 2, 3))
    ]
    assert reader.page.evaluate("document.querySelector('#steps').scrollTop") == 0


@pytest.mark.full(in_system=["chromium*"])
@pytest.mark.long
def test_lesson_opens_in_the_lab_view_and_the_back_button_returns_to_it(
    any_reader, url
):
    reader = any_reader
    reader.visit(f"{url}#story=1")  # as a released site wrote it
    assert answer(reader, 1) == [
        wording("caption.leader-down", node=2),
        wording("caption.election"),
        wording("caption.vote.id", node=1, new=3),
        wording("caption.elected", node=3),
        wording("caption.epoch", node=3, epoch=2),
        wording("caption.ready", node=3, epoch=2),
    ]
    recorded_events = [(entry["ms"], entry.get("caption")) for entry in reader.events]
    reader.click("#story-explore")
    live_events = [(entry["ms"], entry.get("caption")) for entry in reader.events]
    assert live_events[-len(recorded_events) :] == recorded_events, (
        "the live servers take over"
    )
    reader.page.evaluate("history.back()")
    reader.page.until("document.body.dataset.screen === 'stories'")
    assert reader.texts("#telling h2") == [wording("tour.crash.question")]


def test_first_screen_plays_a_write_and_lets_the_visitor_lose_it(url, tmp_path):
    with open_reader("chromium", tmp_path) as reader:
        reader.visit(url)
        reader.page.until("Boolean(document.querySelector('.receipt[data-status=ok]'))")
        assert reader.texts(".choice") == [wording("tour.dare.choice")]
        assert reader.texts("#onward a")[0] == wording("tab.story.to-three")
        reader.click("[data-key=n1]")
        reader.click("#last")
        client = wording("page.client.named", client=1)
        assert reader.texts(".receipt[data-status=lost]") == [
            f"{client} · n1 x=1 ✕ {wording('page.receipt.lost')}"
        ]
        assert reader.texts("#telling h2") == [wording("tour.alone.rule")]


def test_caption_waits_for_the_timer_that_it_describes(animated_reader, url):
    reader = animated_reader
    reader.visit(f"{url}#story=silence")
    assert reader.texts(".heartbeat") == ["♥", "♥"], "one for each follower"
    reader.click(".choice")
    assert reader.texts(".heartbeat") == []
    caption, timer, state = reader.page.evaluate("""(() => {
      const { player } = quorumlab;
      player.seek(player.timeline.stops(0)[0]);
      player.forward();
      const text = (selector) => document.querySelector(selector).textContent;
      return [text("#caption h2"), text(".silence"), text("#verdict")];
    })()""")
    assert caption == wording("caption.partition")
    assert timer == wording("page.silence", peer=2)
    assert state == wording("page.verdict.stalled"), "nobody has timed out yet"
    wait_for(
        lambda: says(reader.texts("#caption")[0], "caption.leader-silent", peer=2),
        "the caption of the timeout",
    )


def test_follower_only_tries_to_join_until_its_leader_answers(animated_reader, url):
    reader, browser = animated_reader, animated_reader.page
    reader.visit(f"{url}#story=crash")
    reader.click(".choice")
    roles = browser.evaluate("""quorumlab.player.timeline.entries.map((_, index) => {
      quorumlab.player.seek(quorumlab.player.timeline.first + index + 1);
      return document.querySelector("[data-key=n1] .role").textContent;
    })""")
    *_, vote, attempt, outcome = dict.fromkeys(roles)
    assert (vote, attempt, outcome) == (
        wording("page.node.vote", vote=3),
        wording("page.role.trying", leader=3),
        wording("page.role.FOLLOWING", leader=3),
    )


def test_a_double_click_answers_no_second_question_and_makes_one_move(
    still_reader, url
):
    reader = still_reader
    reader.visit(f"{url}#story=survive")
    second_click_js = "dispatchEvent(new MouseEvent('click', {detail: 2}))"
    reader.page.evaluate(f"document.querySelector('.choice').{second_click_js}")
    assert reader.texts(".choice") == [
        wording("tour.survives.choice"),
        wording("tour.survives.choice.none"),
    ]
    reader.click("#to-lab")
    reader.click("[data-move=write]")
    write_js = "document.querySelector('[data-move=write]')"
    reader.page.evaluate(f"{write_js}.{second_click_js}")
    reader.page.evaluate("quorumlab.session.idle.then(() => quorumlab.player.end())")
    assert reader.texts(".receipt b") == ["x=1"]


@pytest.mark.full(in_system=["chromium"])
def test_explain_finds_the_courses_answers(reader):
    reader.click("#to-lab")
    assert "connect string" in reader.type("explain what is a chroot")


@pytest.mark.full(in_system=["chromium*"])
@pytest.mark.long
def test_browser_submissions_get_the_same_grade_from_the_cli(reader):
    reader.click("#to-exercises")
    assert reader.texts(".exercise[data-id=ours]"), "the teacher's own"
    for name in ("first-quorum", "no-majority"):  # test_exercises.py has kill-leader
        follow(reader, f".exercise[data-id={name}]", "#ex-begin")
        if name == "first-quorum":
            reader.page.evaluate("document.querySelector('#student').value = 'Ada 李'")
        reader.click("#ex-begin")
        reader.click("#ex-hint")
        assert reader.texts("#card blockquote")
        while True:
            while reader.texts(".question"):
                reader.click(".question button:last-child")
                assert reader.code == 0, reader.output
            run_commands(reader)
            if reader.texts("#ex-result"):
                break
            reader.click("#ex-next")
        file = reader.downloads / hand_in(reader)
        wait_for(lambda f=file: f.exists() and f.stat().st_size, "the download")
        with Sandbox() as box:
            result = box.run(["grade", str(file), "--format", "json", "--rerun"])
        assert result.code == 0, result
        (graded_submission,) = json.loads(result.out)["submissions"]
        assert graded_submission["student"] == "Ada 李"
        assert graded_submission["score"] > 0
        score = f"{graded_submission['score']:g}"
        assert says(reader.texts("#card h2")[0], "tab.ex.step", score=score)
        follow(reader, "#ex-all", "#ex-list")


@pytest.mark.full
@pytest.mark.long(in_full=["firefox"])
def test_terminal_runs_every_command_with_completion_colour_and_prompts(reader):
    reader.click("#to-lab")
    reader.type("labctl kill l", "Tab")
    reader.page.press("Enter")
    reader.page.until(f"{IS_IDLE_JS} && !quorumlab.player.playing")
    last_caption = wording("caption.ready", node=3, epoch=2)
    assert reader.texts("#caption h2") == [last_caption], "it plays to the end"
    assert reader.leader == 3
    assert wording("ElectionStarted") in reader.texts("#screen .yellow")
    reader.click("#undo")
    assert reader.leader == 2
    reader.click(".server[data-key=n1]")
    reader.click("[data-move=kill]")
    assert reader.output.startswith("$ labctl kill 1")
    assert reader.type("down").endswith("[y/N] ")
    reader.type("y")
    reader.click("#up")
    examples = {name: command.example for name, command in subcommands().items()}
    play_example = examples.pop("play")
    for line in (*examples.values(), "doctor", "ex present kill-leader", play_example):
        reader.type(line)
        assert reader.code != BUG, reader.output
        if reader.page.evaluate("Boolean(quorumlab.lab.waiting)"):
            reader.page.evaluate("quorumlab.lab.terminal.actions.endInput()")
    assert reader.texts("#telling h2") == [wording("tour.crash.question")]


@pytest.mark.full
@pytest.mark.long(in_full=["chromium-firefox"])
@pytest.mark.parametrize("browsers", [BROWSERS, BROWSERS[::-1]], ids="-".join)
def test_shared_link_reproduces_the_run_in_another_browser(browsers, url, tmp_path):
    with open_reader(browsers[0], tmp_path) as reader:
        reader.visit(f"{url}#seed=11&do=up+--nodes+5")
        for line in ('do "create /a <img/src=x>&é"', "chaos --seed 3 --for 10s"):
            reader.type(line)
            assert reader.code == 0, reader.output
        reader.click("#copy")
        link = reader.page.evaluate("document.querySelector('#dialog input').value")
        events = reader.events
    with open_reader(browsers[1], tmp_path) as reader:
        reader.visit(link)
        assert len(events) > 300
        assert reader.events == events
        assert "<img/src=x>&é" in reader.type('do "get /a"')
        assert reader.texts("img[src=x]") == []


@pytest.mark.full
@pytest.mark.parametrize("browser", BROWSERS)
def test_reopened_tab_restores_its_lab_offline(browser, site, tmp_path):
    with open_reader(browser, tmp_path) as reader:
        with serve_site(site) as url:
            reader.visit(url)
            reader.click("#to-lab")
            reader.type('do "create /kept mine"')
            reader.type("kill leader")
            events = reader.events
            reader.page.until("Boolean(navigator.serviceWorker.controller)")
        reader.visit(f"{url}#seed=1&do=up&do=wipe+all+--yes")  # somebody else's
        reader.visit(url)
        assert reader.events == events
        assert "mine" in reader.type('do "get /kept"')
        reader.visit(f"{url}#course=election&section=how-they-vote")
        assert reader.texts("#caption h2") == [
            wording("caption.vote.id", node=1, new=3)
        ]


def test_browser_storage_from_an_earlier_release_is_restored(still_reader, url):
    reader = still_reader
    reader.visit(url)
    import_storage_js = "import('quorumlab/site/saved-labs.js')"
    reader.page.evaluate(
        f"{import_storage_js}.then((it) => it.saveLab({STORED_RECORD_JSON}, null))"
    )
    reader.visit(url)
    reader.click("#to-exercises")
    assert reader.leader == 3
    assert says(reader.texts("#card h2")[0], "tab.ex.step", score=6, most=12)
    reader.click("#ex-next")
    reader.click("#card form button[value=n1]")
    reader.run("#ex-run")
    assert reader.code == 0, reader.output
    assert says(reader.texts("#card h2")[0], "tab.ex.step", score=6, most=12)


@pytest.mark.full(in_system=["eb7b50e3a", "afb028c83"])
@pytest.mark.long(in_full=["f3567cf8"])
@pytest.mark.parametrize("entry", STORAGE)
def test_progress_stored_by_a_released_site_is_shown(entry, still_reader, url):
    reader = still_reader
    reader.visit(url)
    settings = json.dumps(STORAGE[entry]["settings"])
    reader.page.evaluate(f"void Object.assign(localStorage, {settings})")
    for lab in STORAGE[entry]["labs"]:
        save = f"(it) => it.saveLab({json.dumps(lab)}, null)"
        reader.page.evaluate(f"import('quorumlab/site/saved-labs.js').then({save})")
    reader.visit(f"{url}#lab")
    assert reader.leader == 5
    reader.click("#to-exercises")
    # An attempt keeps the scale on which it was begun.
    score, most = (6, 12) if entry in ("f3567cf8", "6bcbc3a2", "1ccadfda") else (3, 6)
    assert says(reader.texts("#card h2")[0], "tab.ex.step", score=score, most=most)
    reader.visit(f"{url}#levels")
    assert reader.texts(".tile[data-solved]") == [
        f"1Two of threetwo-of-three★ {wording('tab.level.at-par')}"
    ]
    reader.visit(f"{url}#story=1")
    assert len(reader.texts("#progress [data-right=true]")) == 1
    reader.visit(f"{url}#code=counter")
    assert f"{wording('tab.code.track.counter')} ✓" in reader.texts("#tracks option")
    (heading,) = reader.texts("#code-exercise summary")
    assert says(heading, "tab.ex.step", score=2.5, most=15)
    assert [working(reader)] == credited_by(reader, "#code-submit") == ["Ann"]
    if any(lab["id"] == "attempt start-order" for lab in STORAGE[entry]["labs"]):
        reader.visit(f"{url}#exercise=start-order")  # stored since 0.10.0
        signature = wording("tab.ex.signed", names="Ann")
        assert reader.texts("#ex-result small") == [signature]
        assert credited_by(reader, "#ex-submit") == ["Ann"]


@pytest.mark.full
@pytest.mark.long(in_full=["chromium"])
def test_a_command_or_a_link_that_takes_too_long_is_stopped(reader):
    endless_command = "load --clients 20 --for 50m"
    reader.click("#to-lab")
    reader.type("kill leader")
    reader.page.evaluate(f"void quorumlab.lab.run('{endless_command}')")
    reader.click("#stop")
    assert says(reader.output, "tab.stopped")
    assert says(reader.type("status"), "verdict.yes", leader=3)
    reader.page.evaluate(
        f"quorumlab.lab.linkLimitMs = 50, location.hash = 'do=up&do={endless_command}'"
    )
    wait_for(lambda: says(reader.texts("#screen")[0], "tab.link.slow"), "the notice")
    # The next command first opens an empty link, which can take 50 ms as well.
    reader.page.evaluate("quorumlab.lab.linkLimitMs = 60_000")
    assert says(reader.type("up"), "verdict.yes", leader=2)


@pytest.mark.full
@pytest.mark.long(in_full=["chromium"])
@pytest.mark.parametrize("browser", BROWSERS)
def test_single_file_build_runs_without_a_web_server(browser, site, tmp_path):
    file = tmp_path / "lab.html"
    file.write_bytes(
        build.single_file_site(
            next(site.glob("*.bin")).read_bytes(), build.course_contents(None), "en"
        )
    )
    assert file.stat().st_size < 20e6
    with open_reader(browser, tmp_path) as reader:
        reader.visit(f"{file.as_uri()}#course=election&section=how-they-vote")
        assert reader.texts("#caption h2") == [
            wording("caption.vote.id", node=1, new=3)
        ]
        reader.click("#to-lab")
        assert says(reader.type("kill leader"), "verdict.yes", leader=3)


@pytest.mark.long
def test_site_serve_option_hosts_a_working_lab(tmp_path):
    for cli in labs(tmp_path / "home"):
        process = cli.popen("site", "--serve", "--port", str(cli.base_port + 390))
        try:
            link = next(line for line in process.stdout if "http" in line).split()[-1]
            with open_reader("chromium", tmp_path) as reader:
                reader.visit(link)
                reader.click("#to-lab")
                assert says(reader.type("kill leader"), "verdict.yes", leader=3)
        finally:
            process.terminate()
            process.communicate()


def test_site_is_smaller_than_15_mb(site):
    assert sum(path.stat().st_size for path in site.iterdir()) < 15e6


def test_shared_links_have_a_preview_image(site):
    tag = '<meta property="og:image" content="preview.png">'
    assert tag in (site / "index.html").read_text("utf-8")
    assert (site / "preview.png").read_bytes().startswith(b"\x89PNG")


@pytest.mark.full
def test_site_is_not_written_if_its_commands_fail_to_run(tmp_path, monkeypatch):
    broken = tmp_path / "broken.py"
    broken.write_text("raise ImportError('too old for this Python')")
    files = build.portable.files() | {"cloudpickle/__init__.py": broken}
    monkeypatch.setattr(build.portable, "files", lambda: files)
    monkeypatch.setattr(build, "chapters", lambda _: [])  # slow to record
    with Sandbox() as box:
        result = box.run(["site", str(tmp_path / "lab")])
    assert result.code == ENVIRONMENT
    assert "too old for this Python" in " ".join(result.err.split())
    assert not (tmp_path / "lab").exists()


def test_page_prompts_for_a_name_and_confirms_before_forfeiting_points(
    still_reader, url
):
    reader = still_reader
    reader.visit(f"{url}#do=up")
    reader.click("#to-exercises")
    follow(reader, ".exercise[data-id=kill-leader]", "#student")
    reader.click("#ex-begin")
    assert reader.page.evaluate("document.activeElement.id") == "student"
    assert not reader.texts(".question")
    assert not reader.texts(".exercise"), "only the chosen one is offered"
    reader.fill("#student", "Ada")
    reader.click("#ex-begin")
    reader.type("up")
    assert says(reader.output, "ex.forfeit.sure", points=2, id="kill-leader")
    reader.type("n")
    assert (
        reader.code,
        reader.page.evaluate("quorumlab.player.timeline.last"),
    ) == (5, 0)
    reader.click(".question button")
    assert says(reader.output, "ex.locked")


def test_failed_command_is_offered_again_with_its_error(still_reader, url):
    reader = still_reader
    reader.visit(url)
    begin(reader, "broken-ensemble")
    for _ in range(2):
        answer_question(reader)
    offered = reader.texts("#ex-run code")
    reader.run("#ex-run")
    assert "myid" in reader.texts("#card .printout")[0]
    assert reader.texts("#ex-run code") == offered


def test_page_warns_of_data_loss_unless_browser_storage_is_persistent(url, tmp_path):
    def notices() -> list[str]:
        visible_paragraphs_js = (
            "[...document.querySelectorAll('p')].filter((p) => p.checkVisibility())"
        )
        texts = page.evaluate(f"{visible_paragraphs_js}.map((p) => p.textContent)")
        return [text for text in texts if says(text, "tab.storage")]

    with open_reader("chromium", tmp_path) as reader:
        page = reader.page
        reader.visit(f"{url}#do=up")
        begin(reader, "kill-leader")
        page.until("'persistent' in document.body.dataset")
        reader.click("#ex-menu summary")
        assert len(notices()) == 1
        reader.click("#labs")
        page.until("document.querySelector('dialog').open")
        assert len(notices()) == 2
        page.ask("Browser.grantPermissions", permissions=["durableStorage"])
        reader.reload()
        page.until("'persistent' in document.body.dataset")
        reader.click("#ex-menu summary")
        assert notices() == []


@pytest.mark.full(in_system=["chromium*"])
@pytest.mark.parametrize("browser", ALL_BROWSERS)
def test_browser_console_errors_fail_the_test(browser, tmp_path):
    script = "console.error('logged'); throw Error('thrown')"
    (tmp_path / "noisy").mkdir()
    (tmp_path / "noisy/index.html").write_text(f"<script>{script}</script>")
    with (
        pytest.raises(AssertionError, match="(?s)(?=.*logged)(?=.*thrown)"),
        serve_site(tmp_path / "noisy") as url,
        open_reader(browser, tmp_path) as reader,
    ):
        reader.page.open(url)


def test_lessons_play_when_the_python_runtime_fails_to_load(site, tmp_path):
    shutil.copytree(site, tmp_path / "lab", ignore=shutil.ignore_patterns("*.bin"))
    with (
        serve_site(tmp_path / "lab") as url,
        open_reader("chromium", tmp_path) as reader,
    ):
        reader.page.open(url)
        reader.page.until("document.body.dataset.status === 'failed'")
        assert answer(reader, 0)[-1] == wording("caption.missing", node=1, write="x")
        assert "404" in reader.page.console_errors.pop()


@pytest.mark.full
@pytest.mark.long(in_full=["chromium-light", "firefox-dark"])
@pytest.mark.chinese
@pytest.mark.parametrize("scheme", ["light", "dark"])
@pytest.mark.parametrize("browser", BROWSERS)
def test_site_is_accessible_and_fits_every_window_size_in_screenshots(
    browser, scheme, url, tmp_path
):
    def check_layout(stage_name: str, command: str = "") -> None:
        for suffix in ("", ".zh"):
            if command:
                reader.type(command)
                reader.click("#terminal summary")
                reader.click("#last")
            for size, (width, height) in VIEWPORT_SIZES.items():
                page.set_size(width, height)
                page.until(f"innerWidth === {width}")
                name = f"site-{stage_name}-{size}-{scheme}"
                assert axe_violations(page) == [], name
                if browser == "chromium":
                    page.picture(screenshot_path(tmp_path, f"{name}{suffix}.png"))
                may_scroll = size == "phone"
                assert page.evaluate(FIND_OVERFLOW_JS) in ([0, 0], [0, may_scroll]), (
                    name
                )
            page.set_size(*VIEWPORT_SIZES["wide"])
            reader.click("#language")

    with open_reader(browser, tmp_path, scheme) as reader:
        page = reader.page
        reader.visit(url, VIEWPORT_SIZES["wide"])
        assert page.evaluate(f"matchMedia('(prefers-color-scheme: {scheme})').matches")
        load_axe(page)
        reader.click("#progress button", 5)
        check_layout("question")
        reader.click("#progress button", 4)
        answer(reader, 1)
        check_layout("rule")
        open_chapter(reader, "partitions", "cut-the-leader-off")
        reader.run(STEP_BUTTON)
        check_layout("course")
        reader.click("#to-lab")
        reader.click("[data-move=write]")
        reader.click("[data-move=kill-leader]")
        check_layout("lab", "labctl do 'set /x 2'")
        check_exercise(reader, check_layout)


def check_exercise(reader, check_layout):
    reader.click("#to-exercises")
    check_layout("exercises")
    follow(reader, ".exercise[data-id=kill-leader]", "#student")
    check_layout("introduction")
    begin(reader, "kill-leader")
    check_layout("prediction")
    reader.click(".question button")
    reader.run("#ex-run")
    choose_view(reader, "servers-1")
    check_layout("exercise")


@pytest.mark.full
def test_page_reload_during_a_command_restores_the_last_saved_exercise(url, tmp_path):
    with open_reader("chromium", tmp_path) as reader:
        reader.visit(f"{url}#do=up")
        reader.type("kill 1")
        begin(reader, "kill-leader")
        reader.click(".question button")
        reader.run("#ex-run")
        card_texts = reader.texts("#card > *")
        reader.page.evaluate("void (quorumlab.lab.save = () => {})")
        reader.run("#ex-run")
        assert reader.texts("#card > *") != card_texts
        reader.reload()
        assert reader.texts("#card > *") == card_texts
        (interrupted_command,) = reader.texts("#ex-run code")
        assert reader.texts("#notice") == [
            wording("tab.interrupted", line=interrupted_command)
        ]
        reader.reload()
        assert reader.texts("#notice") == [""]
        reader.click("#labs")
        reader.page.until("document.querySelector('dialog').open")
        assert reader.texts(".saved-lab code") == ["The leader dies", "kill 1"]


@pytest.mark.full
def test_the_page_says_when_a_link_or_a_saved_lab_replays_differently(url, tmp_path):
    with open_reader("chromium", tmp_path) as reader:
        reader.visit(f"{url}#do=up&events=00000000")
        assert says(reader.texts("#notice")[0], "site.link.differs")
        record = json.loads(STORED_RECORD_JSON)
        name = "home/labs/default/sim/script.json"
        script = json.loads(saved_files(record["state"])[name])
        script["verbs"][0]["digest"] = "0" * 16
        compressed_script = zlib.compress(json.dumps(script).encode())
        record["state"]["files"][name] = base64.b64encode(compressed_script).decode()
        import_storage_js = "import('quorumlab/site/saved-labs.js')"
        save = f"(it) => it.saveLab({json.dumps(record)}, null)"
        reader.page.evaluate(f"{import_storage_js}.then({save})")
        reader.visit(f"{url}#lab")
        assert says(reader.texts("dialog[open]")[0], "sim.upgraded")
        reader.visit(f"{url}#{record['link']}")  # a bookmark from before the upgrade
        assert not reader.texts("dialog[open]")
        assert says(reader.type("undo"), "undo.upgraded")
        assert says(
            reader.type('do "get /pear"'), "data.done.get", path="/pear", value=1
        )


@pytest.mark.full
@pytest.mark.long(in_full=["chromium*", "webkit"])
@pytest.mark.parametrize("browser", ALL_BROWSERS)
def test_second_visit_loads_python_from_a_memory_snapshot(browser, url, tmp_path):
    link = f"{url}#do=up&do=kill+leader"
    with open_reader(browser, tmp_path) as reader:
        reader.visit(link)
        events = reader.events
        reader.page.until("caches.match('memory').then(Boolean)")
        reader.visit(link)
        assert reader.page.evaluate("quorumlab.session.python.restored")
        assert reader.events == events
        assert says(reader.type("start 2"), "verdict.yes", leader=3)


CUT_CACHED_FILES_JS = """(async () => {
  const cache = await caches.open((await caches.keys())[0]);
  for (const request of await cache.keys()) {
    if (request.url.endsWith("index.html")) continue;
    const response = await cache.match(request);
    const part = (await response.arrayBuffer()).slice(0, 1 << 20);
    await cache.put(request, new Response(part, { headers: response.headers }));
  }
})()"""


@pytest.mark.full
def test_site_starts_although_its_cached_files_were_cut_short(url, tmp_path):
    with open_reader("chromium", tmp_path) as reader:
        reader.visit(url)
        reader.page.until("caches.match('memory').then(Boolean)")
        reader.page.evaluate(CUT_CACHED_FILES_JS)
        reader.reload()
        assert reader.page.evaluate("document.body.dataset.status") == "ready"
