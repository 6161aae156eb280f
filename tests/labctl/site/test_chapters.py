"""The course's cards, as a student with only a browser reads them."""

import json
import re
from contextlib import closing
from functools import cache
from html import unescape
from urllib.parse import parse_qs

import pytest

from labctl.assignments.check import TRACKS
from labctl.classroom.exercises import folders
from labctl.classroom.exercises.names import public_name
from labctl.site import chapters as course
from labctl.site.chapters import chapter, chapters
from labctl.site.tab import Tab

every_language = pytest.mark.parametrize("lang", ["en", "zh"])
# Browsers store these. A chapter may get another number, but not another name.
CHAPTER_IDS = """
why-zookeeper three-config-files election a-write recovery partitions sessions
watches-and-locks guarantees client-faults observers membership simulation
write-the-rules write-recipes write-the-election
""".split()
PREDICTION = '<div class="prediction">'
TERMINAL_TALK = re.compile(
    r"\$|\bmake (play|up)|\bpip\b|install|安装|\.venv|Docker|\.py\b|\.svg|--lab|--watch"
    r"|--json|--student|Ctrl-C|exit code|\(exit|退出码|labctl (down|export|code)"
    r"|[Ii]n the browser|在浏览器里|own screen|自己屏幕|down before|先写下|<!--",
    re.IGNORECASE,
)


@cache
def cards_by_chapter(lang):
    return [[card["html"] for card in item["cards"]] for item in chapters(lang)]


def all_cards(lang):
    return [card for cards in cards_by_chapter(lang) for card in cards]


def commands_on(card):
    """Return each command's button, as its attributes and its line."""
    buttons = re.findall(r'<button type="button" (class="run[^>]*)>(.*?)<', card)
    return [
        (attributes, unescape(line))
        for attributes, line in buttons
        if "data-exercise" not in attributes
    ]


@every_language
def test_no_card_speaks_of_what_only_a_terminal_has(lang):
    assert [word for card in all_cards(lang) for word in talk_of_terminal(card)] == []


def talk_of_terminal(card):
    without_pictures = re.sub(r"<img [^>]*>", "", card)
    return [match[0] for match in TERMINAL_TALK.finditer(without_pictures)]


@every_language
def test_cards_refer_only_to_what_the_page_can_open(lang, monkeypatch):
    links = []
    monkeypatch.setattr(course, "_rewrite_link", lambda link: links.append(link[1]))
    chapters(lang)
    assert [link for link in links if not re.match(r"\d\d-|https://", link)] == []
    monkeypatch.undo()
    html = "".join(all_cards(lang))
    exercises = set(map(public_name, folders.ids()))
    assert set(re.findall(r'data-exercise="(.*?)"', html)) <= exercises
    assert set(re.findall(r"<code>(.*?)</code>", html)).isdisjoint(exercises)
    linked_tracks = set(re.findall(r'#code=(.*?)"', html))
    assert {"rules", "lock", "server-election"} <= linked_tracks <= set(TRACKS)


@every_language
def test_chapters_keep_the_ids_under_which_browsers_have_stored_them(lang):
    assert [item["id"] for item in chapters(lang)] == CHAPTER_IDS
    numbers = [int(item["title"].partition(".")[0]) for item in chapters(lang)]
    assert numbers == list(range(1, len(numbers) + 1))


@every_language
def test_levels_are_links_to_their_screen(lang):
    levels = re.findall(r'href="#level=(.*?)"', "".join(all_cards(lang)))
    assert {"crown-the-smallest", "longer-log-loses", "scissors"} <= set(levels)


@every_language
def test_every_picture_on_a_card_has_a_caption_and_a_text_alternative(lang):
    html = "".join(all_cards(lang))
    figures = re.findall(r'alt="([^"]+)"></button><figcaption>(.+?)</figcaption>', html)
    assert len(figures) == html.count("<img") > 0
    assert [alt for alt, caption in figures if alt == caption] == []


@every_language
def test_every_chapter_and_later_question_sets_up_its_lab(lang):
    for first, *others in cards_by_chapter(lang):
        assert "data-start" in first
        for card in others:
            ups = [
                line for attributes, line in commands_on(card) if "afresh" in attributes
            ]
            if PREDICTION not in card or not ups:
                continue
            (start,) = re.findall(r'data-start="(.*?)"', card)
            up_is_the_answer = len(commands_on(card)) == 1
            assert f"labctl {start}" == ("labctl down" if up_is_the_answer else ups[0])


@every_language
def test_every_question_in_bold_has_buttons_and_is_marked_in_its_chapter(lang):
    for cards in cards_by_chapter(lang):
        for card in cards:
            asks = re.search(r"[?\uff1f]</strong>", card)
            assert bool(asks) == (PREDICTION in card), card
        for part in "".join(cards).split(PREDICTION)[1:]:
            assert (part.count("data-right"), part.count('class="outcome"')) == (1, 1)


def test_both_languages_have_the_same_right_answers_labs_and_commands():
    def outline(lang):
        html = "".join(all_cards(lang))
        parts = html.split(PREDICTION)[1:]
        right = [part.partition("data-right")[0].count("<button") for part in parts]
        commands = [line for kind, line in commands_on(html) if "inline" not in kind]
        return right, re.findall(r'data-start="(.*?)"', html), commands

    assert outline("en") == outline("zh")


# Long simulations need no lab, and their transcript checks their exit codes.
@pytest.mark.slow
@pytest.mark.parametrize("name", CHAPTER_IDS[: CHAPTER_IDS.index("simulation")])
def test_every_button_of_a_chapter_ends_as_its_card_expects(name, tmp_path):
    with closing(Tab(tmp_path)) as tab:

        def run(line):
            return json.loads(tab.ask("do", json.dumps({"line": line})))

        def commands_in_link():
            return parse_qs(json.loads(tab.ask("events?after=-0", "{}"))["link"])["do"]

        for item in chapters("en")[CHAPTER_IDS.index(name)]["cards"]:
            card = item["html"]
            if item["needs"]:
                assert commands_in_link() == item["needs"]
            for start in re.findall(r'data-start="(.*?)"', card):
                run("down --yes")
                assert start == "down" or run(start)["code"] == 0
            steps = iter(item["steps"])
            for attributes, line in commands_on(card):
                if "afresh" in attributes:
                    run("down --yes")
                code = re.search(r'data-code="(\d+)"', attributes)
                result = run(line)
                assert result["code"] == (int(code[1]) if code else 0), (line, result)
                if "inline" not in attributes and (step := next(steps)):
                    assert commands_in_link() == item["leaves"][:step]
            if item["needs"]:
                assert commands_in_link() == item["leaves"]


@pytest.mark.parametrize("lang", ["en", "zh"])
def test_card_that_continues_a_lab_does_not_also_start_another(lang):
    """The page would warn its reader that the lab has run other commands."""
    for item in chapters(lang):
        for card in item["cards"]:
            needs = card["needs"]
            assert card["leaves"][: len(needs)] == needs, (item["id"], card["heading"])


def test_chapter_commands_are_rendered_as_buttons(tmp_path):
    path = tmp_path / "09-new.md"
    path.write_text(
        '# 9. New\n\n```console\n$ labctl cut "1->2"\n sample\n```\n\n'
        "`labctl why`, `labctl ex predict N`, [a](03-election.md), [b](../why.md)"
    )
    assert chapter(path)["cards"][0]["html"].splitlines() == [
        '<button type="button" class="run">labctl cut &quot;1-&gt;2&quot;</button>',
        '<p><button type="button" class="run inline">labctl why</button>, '
        "<code>labctl ex predict N</code>, "
        '<a href="#" data-chapter="election">a</a>, b</p>',
    ]
