"""An exercise is one link: it opens at once, resumes its attempt, and is listed."""

import json

import pytest

from labctl.core.execution.sandbox import Sandbox
from tests.browser.axe import axe_violations, load_axe
from tests.browser.course import address
from tests.browser.exercises import answer, begin, follow, hand_in, run_commands
from tests.browser.students import change, working
from tests.browser.test_small_screens import box_of
from tests.support.messages import says, wording
from tools.harness.browser.site import IS_IDLE_JS, open_reader
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.browser, pytest.mark.site, pytest.mark.slow]

PHONE = (390, 750)
# A third of Python arrives, and the rest when the test says so.
SLOW_DOWNLOAD_JS = """{
  const real = fetch;
  const rest = new Promise((resolve) => { window.deliverRest = resolve; });
  window.fetch = async (name) => {
    const response = await real(name);
    if (!name.endsWith(".bin")) return response;
    const bytes = new Uint8Array(await response.arrayBuffer());
    const third = Math.floor(bytes.length / 3);
    return new Response(new ReadableStream({ async start(stream) {
      stream.enqueue(bytes.subarray(0, third));
      await rest;
      stream.enqueue(bytes.subarray(third));
      stream.close();
    } }), response);
  };
}"""


def is_on_screen(reader, selector):
    box = box_of(reader.page, selector)
    return 0 <= box["top"] < box["bottom"] <= PHONE[1]


def test_pair_on_a_phone_begins_during_the_download_and_hands_in(url, tmp_path):
    with open_reader("chromium", tmp_path) as reader:
        page = reader.page
        page.set_size(*PHONE)
        page.ask("Page.addScriptToEvaluateOnNewDocument", source=SLOW_DOWNLOAD_JS)
        page.open(f"{url}#exercise=kill-leader")
        page.until("document.querySelector('#ex-loading progress')?.value > 0")
        share = page.evaluate("document.querySelector('#ex-loading progress').position")
        assert share == pytest.approx(1 / 3, abs=0.01)
        for part in ("#card h2", "#card > p", "#student", "#ex-loading"):
            assert is_on_screen(reader, part), part
        page.evaluate("document.querySelector('#student').value = 'Ada'")
        page.evaluate("document.querySelector('#student-partners').value = 'Bo'")
        page.evaluate("document.querySelector('#ex-begin').click(), deliverRest()")
        page.until("Boolean(document.querySelector('.question'))")
        load_axe(page)
        for last_button in ("#ex-next", "#ex-submit"):
            assert is_on_screen(reader, ".question")
            answer(reader)
            assert is_on_screen(reader, "#ex-run")
            run_commands(reader)
            assert is_on_screen(reader, ".score")
            assert axe_violations(page) == []
            reader.click(last_button)
        file = reader.downloads / "kill-leader-Ada.sub.gz"
        wait_for(lambda: file.exists() and file.stat().st_size, "the download")
        follow(reader, "#ex-onward", "#ex-begin")
        assert working(reader) == "Ada; Bo"
        reader.click("#ex-begin")
        reader.page.evaluate("quorumlab.app.navigate('exercise=kill-leader')")
        page.until("Boolean(document.querySelector('#ex-result'))")
        assert box_of(page, "#stage")["height"] > 0, "it keeps its own servers"
    with Sandbox() as box:
        (work,) = json.loads(box.run(["grade", str(file), "--json"]).out)["submissions"]
    assert (work["student"], work["partners"], work["score"]) == ("Ada", ["Bo"], 2)


def test_saved_notice_names_everyone_in_the_file(still_reader, url):
    reader = still_reader
    reader.visit(f"{url}#exercises=all")
    begin(reader, "kill-leader", "Ada，Bo")
    answer(reader)
    file = "kill-leader-Ada_Bo.sub.gz"
    assert hand_in(reader) == file
    notice = wording("tab.ex.saved.unfinished", file=file, names="Ada，Bo")
    assert reader.texts("#ex-saved") == [notice]
    change(reader, partners="Cy")
    assert reader.texts("#ex-saved") == [], "that file has the former names"
    hand_in(reader)
    assert reader.texts("#ex-saved") == [notice.replace("，Bo", "，Bo; Cy")]


def test_link_resumes_its_attempt_whatever_was_done_since(still_reader, url):
    reader = still_reader
    reader.visit(f"{url}#lab")
    reader.type("kill 1")
    begin(reader, "network-split")
    answer(reader)
    reader.run("#ex-run")
    before = reader.texts("#card > *"), reader.leader
    begin(reader, "ours")  # the teacher's own
    assert address(reader) == "#exercise=ours"
    answer(reader)
    reader.run("#ex-run")

    reader.visit(f"{url}#exercise=split-brain-impossible")  # its id
    assert (reader.texts("#card > *"), reader.leader) == before
    assert address(reader) == "#exercise=network-split"
    reader.click("#to-lab")
    assert reader.commands == ["up", "kill 1"]


def test_list_leads_to_each_exercise_and_back(still_reader, url):
    reader = still_reader
    reader.visit(f"{url}#exercise=<b>typo")
    assert reader.texts("#card blockquote") == [
        wording("tab.ex.unknown", name="<b>typo")
    ]
    assert reader.texts("[aria-current=true] code") == ["start-order"]
    sections = reader.texts("#ex-list section")
    assert sections[5].startswith("7. Sessions")
    assert "session-expiry" in sections[5]
    assert says(sections[-1], "tab.ex.own")
    follow(reader, ".exercise[data-id=kill-leader]", "#student")
    reader.fill("#student", "Ada")
    reader.fill("#student-partners", "Bo")
    reader.click("#ex-begin")
    assert hand_in(reader) == "kill-leader-Ada.sub.gz"
    reader.page.evaluate("history.back()")
    reader.page.until(f"Boolean(document.querySelector('#ex-list')) && {IS_IDLE_JS}")
    assert reader.texts("[data-id=kill-leader] small") == [wording("ex.ls.begun")]
    follow(reader, ".exercise[data-id=write-zab]", "#code-check")
    assert address(reader) == "#code=server-replication"
    reader.click("#code-start")
    assert working(reader) == "Ada; Bo"


@pytest.mark.full
def test_invalid_answer_on_a_phone_is_explained_beside_its_question(still_reader, url):
    reader = still_reader
    reader.visit(f"{url}#exercises=all", PHONE)
    begin(reader, "herd-effect")
    answer(reader, "-many")
    assert reader.texts("#ex-invalid") == [wording("tab.ex.format.number")]
    for part in (".question", "#ex-invalid", ".working"):
        assert is_on_screen(reader, part), part
    reader.paste(".question input", "2")
    reader.click(".question button")
    assert (reader.code, reader.texts("#ex-invalid")) == (0, [])
