"""The course's chapters, as a student with only a browser reads them."""

import gzip
import json
import re
from ast import literal_eval
from contextlib import closing
from functools import cache, reduce
from html import unescape
from itertools import pairwise

import pytest

from labctl.base.errors import LabError
from labctl.classroom.assignments.check import TRACKS
from labctl.classroom.exercises import folders
from labctl.classroom.exercises.names import public_name
from labctl.site import chapter_markdown
from labctl.site.chapter_blocks import Command
from labctl.site.chapter_recording import record_chapter
from labctl.site.chapter_transcripts import commands_in
from labctl.site.chapters import chapter, chapters
from labctl.site.recorder import Recorder
from labctl.site.tab import Tab
from labctl.web.pictures.frames import apply_changes
from labctl.web.pictures.page import read

every_language = pytest.mark.parametrize("lang", ["en", "zh"])
# Browsers store these. A chapter may get another number, but not another name.
CHAPTER_IDS = """
why-zookeeper three-config-files election a-write recovery partitions why-correct
sessions watches-and-locks guarantees client-faults observers membership simulation
write-the-rules write-recipes write-the-election write-zab
""".split()
TERMINAL_TALK = re.compile(
    r"\$|\bmake (play|up)|\bpip\b|install(?!_snapshot)|安装|\.venv|Docker"
    r"|\.py\b|\.svg|--lab|--watch"
    r"|--json|--student|Ctrl-C|exit code|\(exit|退出码|labctl (down|export|code)"
    r"|[Ii]n the browser|在浏览器里|own screen|自己屏幕|down before|先写下|<!--",
    re.IGNORECASE,
)


course = cache(chapters)


def blocks(lang, *kinds):
    every_block = [block for item in course(lang) for block in item.blocks]
    return [block for block in every_block if block.kind in kinds]


def prose(lang):
    return "".join(block.html for block in blocks(lang, "prose"))


@every_language
def test_no_page_speaks_of_what_only_a_terminal_has(lang):
    """This also finds a transcript that lacks its `action` comment."""
    steps = blocks(lang, "step")
    lines = [
        f"labctl {item.line}" for step in steps for item in step.setup + step.commands
    ]
    captions = [figure.caption for figure in blocks(lang, "figure")]
    text = " ".join([prose(lang), *lines, *captions])
    assert [match[0] for match in TERMINAL_TALK.finditer(text)] == []


@every_language
def test_pages_refer_only_to_what_the_site_can_open(lang, monkeypatch):
    html = prose(lang)
    links = []
    monkeypatch.setattr(
        chapter_markdown, "_rewrite_link", lambda link, _: links.append(link[1])
    )
    chapters(lang)
    assert [
        link for link in links if not re.match(r"\d\d-|why-correct|https://", link)
    ] == []
    assert "#course=recovery&amp;section=the-three-phases" in html
    exercises = set(map(public_name, folders.ids()))
    assert (
        {"herd-effect"}
        < set(re.findall(r'"exercise" value="(.*?)"', html))
        <= exercises
    )
    assert set(re.findall(r"<code>(.*?)</code>", html)).isdisjoint(exercises)
    linked_tracks = set(re.findall(r'#code=(.*?)"', html))
    assert {"rules", "lock", "server-election"} <= linked_tracks <= set(TRACKS)
    levels = set(re.findall(r'href="#level=(.*?)"', html))
    assert {"crown-the-smallest", "longer-log-loses", "scissors"} <= levels


@every_language
def test_chapters_keep_the_ids_under_which_browsers_have_stored_them(lang):
    assert [item.id for item in course(lang)] == CHAPTER_IDS
    numbered = [item for item in course(lang) if item.id != "why-correct"]
    numbers = [int(item.title.partition(".")[0]) for item in numbered]
    assert numbers == [item.number for item in numbered]
    assert numbers == list(range(1, len(numbers) + 1))


def test_every_section_and_step_that_a_release_stored_still_exists():
    source = re.search(r"(?s)SECTIONS = (.*?);", read("site/course-released.js"))[1]
    for name, sections in literal_eval(source).items():
        today = course("en")[CHAPTER_IDS.index(name)].blocks
        for section, _, _, *steps in sections:
            kinds = [block.kind for block in today if block.section == section]
            assert (kinds[:1], kinds.count("step")) == (["heading"], len(steps)), (
                section
            )


@every_language
def test_every_figure_has_a_caption_and_a_text_alternative(lang):
    assert "<img" not in prose(lang)
    for item in course(lang):
        for figure in (block for block in item.blocks if block.kind == "figure"):
            assert figure.caption.startswith("<p><em>")
            assert item.pictures[figure.picture].alt not in figure.caption


@every_language
def test_every_question_in_bold_has_buttons_and_is_marked_once(lang):
    for block, following in pairwise(blocks(lang, "prose", "prediction")):
        asks = block.kind == "prose" and re.search(r"[?\uff1f]</strong>", block.html)
        assert bool(asks) == (following.kind == "prediction"), block
    marked = [outcome.prediction for outcome in blocks(lang, "outcome")]
    assert marked == [prediction.key for prediction in blocks(lang, "prediction")]


def test_both_languages_have_the_same_sections_answers_and_steps():
    def outline(lang):
        sections = [heading.section for heading in blocks(lang, "heading")]
        answers = [(item.key, item.right) for item in blocks(lang, "prediction")]
        steps = [
            (
                step.key,
                step.link,
                step.prediction,
                step.is_discussed,
                [item.line for item in step.commands],
            )
            for step in blocks(lang, "step")
        ]
        pictures = [picture for item in course(lang) for picture in item.pictures]
        labs = [picture for picture in pictures if picture.kind == "lab"]
        return sections, answers, steps, labs

    assert outline("en") == outline("zh")


@every_language
def test_first_chapter_draws_no_session_before_it_explains_one(lang):
    first = course(lang)[0]
    drawn = [
        getattr(first.pictures[block.picture], "link", "") for block in first.blocks
    ]
    index = ["--client" in link for link in drawn].index(True)
    term = {"en": "session", "zh": "会话"}[lang]
    assert first.terms[term] == first.blocks[index].section


@every_language
def test_first_step_takes_no_write_out_of_the_opening_picture(lang):
    for item in course(lang):
        steps = [block for block in item.blocks if block.kind == "step" and block.link]
        if steps and item.blocks[0].picture is not None:
            opening = item.pictures[item.blocks[0].picture].link
            start = item.pictures[steps[0].picture].link
            assert not opening.startswith(f"{start}&do=do+"), item.id


@every_language
def test_index_has_the_protocols_words(lang):
    terms = {term for item in course(lang) for term in item.terms}
    assert {"sync", "DIFF", "TRUNC", "SNAP", "LOOKING", "COMMIT"} <= terms


@pytest.fixture(scope="module")
def recorder():
    with Recorder() as shared:
        yield shared


def unwrapped(text):
    """Remove white space, and the sign that begins each line of a comment."""
    return re.sub(r"[\s#]", "", text)


def check_output(step, spans):
    """Assert that the output has the book's lines, wherever it wraps them."""
    output = "".join(text for text, _ in spans)
    printed = unwrapped(output)
    for command in step.setup + step.commands:
        for line in command.shown:
            assert unwrapped(line) in printed, command.line


def narration(entries):
    return [entry.get("line") for entry in entries]


# Long simulations need no lab, and the test of their transcript runs them.
@pytest.mark.slow
@pytest.mark.full(in_system=["why-zookeeper", "election", "watches-and-locks"])
@pytest.mark.parametrize("name", CHAPTER_IDS[: CHAPTER_IDS.index("simulation")])
def test_pictures_show_the_run_that_prints_the_books_lines(name, recorder, tmp_path):
    item = course("en")[CHAPTER_IDS.index(name)]
    recording = json.loads(gzip.decompress(record_chapter(item, recorder).packed()))
    with closing(Tab(tmp_path)) as tab:

        def ask(target, **body):
            return json.loads(tab.ask(target, json.dumps(body)))

        for block in item.blocks:
            if block.kind == "step" and block.link:
                check_output(block, recording["outputs"][block.key]["en"])
                # An experiment starts from the link, and must find the recorded lab.
                link = item.pictures[block.result].link
                assert ask("follow", link=link)["code"] == 0
                ask("events")  # as the page does
                lab, window = recording["labs"][link], ask("window")
                assert lab["voters"] == window["voters"]
                assert lab["observers"] == window["observers"]
                entries = recording["runs"][lab["run"]][window["before"] : lab["end"]]
                # A link draws added servers from the start.
                if "do=add" in link:
                    assert narration(entries) == narration(window["entries"])
                else:
                    assert entries == window["entries"]
            elif block.kind == "prose":
                for line in re.findall(r'"command" value="(.*?)"', block.html):
                    assert ask("do", line=unescape(line))["code"] == 0


def outcome_of(tab, link):
    """Return the writes on each server's disk, and who leads in which epoch."""
    assert json.loads(tab.ask("follow", json.dumps({"link": link})))["code"] == 0
    tab.ask("events")
    changes = (x.get("changes", {}) for x in json.loads(tab.ask("window"))["entries"])
    scene = reduce(apply_changes, changes, {})
    return scene["blocks"], scene["leader"], scene["epoch"]


@pytest.mark.full
def test_time_passes_normally_in_every_experiment(tmp_path):
    labs = [x for item in course("en") for x in item.pictures if x.kind == "lab"]
    assert not [x for x in labs if "patient" in (x.experiment or x.link)]
    changed = {x.link: x.experiment for x in labs if x.experiment}
    with closing(Tab(tmp_path)) as tab:
        (cut_off,) = (link for link in changed if "partition" in link)
        for link in changed.keys() - {cut_off}:
            assert outcome_of(tab, link) == outcome_of(tab, changed[link]), link
        assert outcome_of(tab, cut_off)[0] == outcome_of(tab, changed[cut_off])[0]
        tab.box.run("wait 30s")
        assert "leader n3" in tab.box.run("status").out


SAMPLE = """# 9. New

<!-- start: up --nodes 5 -->

**Who leads?**

<!-- choices: n1 | *n3 -->

## Try it

<!-- action: kill | Crash it -->

```console
$ labctl up
$ labctl kill 2
…
 new leader
$ labctl status
(exit 1)
$ labctl down --yes
```

<!-- outcome -->

`labctl why`, `labctl ex predict N`, [a](03-election.md), [b](../why.md)
"""


def test_transcript_becomes_a_step_between_two_pictures(tmp_path):
    path = tmp_path / "09-new.md"
    path.write_text(SAMPLE, encoding="utf-8")
    item = chapter(path)
    _, prediction, _, step, _, paragraph = item.blocks
    assert (step.label, step.question) == ("Crash it", "Who leads?")
    assert step.setup == [Command("up", [])]
    assert step.commands == [Command("kill 2", [" new leader"]), Command("status", [])]
    links = [item.pictures[part.picture].link for part in (prediction, step, paragraph)]
    assert links == ["seed=1&do=up+--nodes+5", "seed=1&do=up", "seed=1&do=up&do=kill+2"]
    assert paragraph.html.endswith(
        'value="labctl why">labctl why</button>, <code>labctl ex predict N</code>, '
        '<a href="#course=election">a</a>, b</p>'
    )


def record_sample(moment, recorder, folder):
    path = folder / "09-new.md"
    path.write_text(SAMPLE.replace("Crash it", f"Crash it{moment}"), encoding="utf-8")
    return record_chapter(chapter(path), recorder)


def test_step_rests_at_its_caption_or_just_before_the_next(recorder, tmp_path):
    for field, offset, caption in (
        ("at", -1, "n3 is elected"),
        ("after", 0, "n3 begins"),
    ):
        recording = record_sample(f" | {field}: n3 is elected", recorder, tmp_path)
        entry = recording.runs[0][recording.moments["new try-it 1"] + offset]
        assert entry["caption"]["what"][0].startswith(caption)
    assert len(recording.labs["seed=1&do=up+--nodes+5"]["voters"]) == 5
    assert "过半" in str(recording.outputs["new try-it 1"]["zh"])


@pytest.mark.parametrize(
    "moment",
    ["", " | at: n1 is elected", " | at: n2 is elected"],
    ids=["unnamed", "never", "only in the set-up"],
)
def test_build_fails_if_a_step_lacks_its_key_moment(moment, recorder, tmp_path):
    with pytest.raises(LabError) as raised:
        record_sample(moment, recorder, tmp_path)
    assert raised.value.message.params["step"] == "new try-it 1"


def test_table_loses_the_padding_of_its_omitted_rows():
    (log,) = commands_in(
        "$ labctl log\n  路径        n1\n…\n  /x          -\n\n  t+0.01     n1"
    )
    assert log.shown == ["  路径  n1", "  /x    -", "  t+0.01     n1"]


def test_verdict_loses_the_states_beside_it():
    (kill,) = commands_in("$ labctl kill 2\n✓ quorum: yes    ● n1  ✕ n2  ▲ n3\n…")
    assert kill.shown == ["✓ quorum: yes"]


def test_table_of_votes_stays_under_its_headings():
    table = ["  time    round  n1", "  t+0.00  2      n1*"]
    (votes,) = commands_in("\n".join(["$ labctl votes", *table]))
    assert votes.shown == table
