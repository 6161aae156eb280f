"""What the slides show, judged by the grader's evidence and the servers' events."""

import asyncio
import json
import re
from collections import Counter
from functools import cache, reduce

import pytest

from labctl.base.errors import LabError
from labctl.base.i18n.text import Text, translations
from labctl.classroom.exercises import library
from labctl.classroom.projector import show
from labctl.classroom.projector.polls import Polls
from labctl.classroom.projector.slides import Slide, slides_of
from labctl.classroom.projector.talk import prepare_talk
from labctl.classroom.projector.tally import OTHER
from labctl.core.events.lab_events import RecipeDone
from labctl.core.execution.sandbox import Sandbox
from labctl.web.live.http import HttpRequest
from labctl.web.live.served_site import announcing
from labctl.web.pictures.frames import apply_changes
from tests.labctl.classroom.test_present import ONE_SHOT, all_variants
from tests.support.messages import says, wording


@cache
def lesson():
    return show.prepare("lesson", "", None)


def scene_of(shot):
    entries = shot.recording["entries"][: shot.rest]
    changes = [*(entry.get("changes", {}) for entry in entries), shot.keeps]
    return reduce(apply_changes, changes, {})


def leaders(shot):
    servers = scene_of(shot).get("servers", {})
    return [str(sid) for sid, server in servers.items() if server["leader"] == sid]


def spoiled(talk, slides):
    """Return the questions whose picture has passed all events that prove the answer.

    Earlier steps are the situation. So is `up`, of which only the leader is drawn.
    """
    shots = {x.poll: x.shot for x in slides if x.kind == "ask" and x.shot}
    names = []
    for step in talk.exercise.steps:
        for question in step.questions:
            name = f"{step.id}/{question.id}"
            shot = shots.get(f"{talk.exercise.id}/{name}")
            if not shot or "leader" in shot.hides:
                continue
            seen = [
                record
                for cue in talk.cues[step.id]
                if cue.verb != "up" or question.kind == "node"
                for position, record in enumerate(cue.records, cue.start + 1)
                if position <= shot.rest
            ]
            basis = f"{step.id}/{question.basis}"
            proof = talk.evidence.get(name) or talk.evidence.get(basis)
            if proof and all(record in seen for record in proof):
                names.append(name)
    return names


def misplaced(talk, slides):
    """Return the answers whose picture does not rest on the last cited event."""
    asked = {x.poll: x.shot for x in slides if x.kind == "ask"}
    shots = {x.poll: x.shot for x in slides if x.kind == "answer" and x.shot}
    names = []
    for step, question in ((s, q) for s in talk.exercise.steps for q in s.questions):
        name = f"{step.id}/{question.id}"
        poll = f"{talk.exercise.id}/{name}"
        evidence = [
            *talk.evidence.get(name, ()),
            *talk.evidence.get(f"{step.id}/{question.basis}", ()),
        ]
        played = [
            position
            for cue in talk.cues[step.id]
            for position, record in enumerate(cue.records, cue.start + 1)
            if asked.get(poll) and position > asked[poll].rest and record in evidence
            if not isinstance(record.event, RecipeDone)  # the summary of a whole run
        ]
        if played and shots[poll].rest != played[-1]:
            names.append(name)
    return names


def changed_step(name, **fields):
    exercise = library.find(name)
    step = exercise.steps[0]._replace(**fields)
    return prepare_talk(exercise._replace(steps=(step,)), None)


@pytest.mark.system(in_quick=["kill-leader-"])
@pytest.mark.parametrize(("name", "variant"), all_variants())
def test_questions_come_before_their_proof_and_have_one_answer(name, variant):
    talk = prepare_talk(library.find(name, variant), None)
    slides = slides_of(talk)
    assert spoiled(talk, slides) == misplaced(talk, slides) == []
    is_watchable = talk.exercise.can_be_simulated and not talk.exercise.tracks
    for slide in slides:
        assert slide.shot or slide.sheets or not is_watchable
        if is_watchable and slide.kind != "answer":
            assert not re.search(
                r"`labctl ex|…/|marks", "".join((*slide.say, *slide.rule))
            )
        if slide.kind == "ask":
            assert not slide.right
            assert all(row[0] != "marked" for sheet in slide.sheets for row in sheet)
        elif slide.poll and is_watchable:
            assert len(slide.right) == 1, slide.poll
            assert slide.right != [OTHER]
            if slide.shot and slide.title[0] == f"n{slide.right[0]}":
                assert slide.right[0] in leaders(slide.shot), slide.poll


@pytest.mark.parametrize(
    ("old", "new", "key"),
    [
        ("labctl kill 1", "labctl kill 7", "stage.refused"),
        ("labctl kill 1", "labctl kil 1", "stage.no-verb"),
        ("{event: WatchFired, path: /cfg}", "{event: NodeEnded}", "present.unproven"),
    ],
)
def test_an_exercise_that_fails_is_not_presented(tmp_path, old, new, key):
    file, slides = tmp_path / ONE_SHOT.name, tmp_path / "slides.html"
    file.write_text(ONE_SHOT.read_text("utf-8").replace(old, new), "utf-8")
    with Sandbox() as box:
        result = box.run(["ex", "present", str(file), "-o", str(slides)])
    assert result.error.message.key == key
    assert result.code != 0
    assert not slides.exists()


def test_a_link_outlasts_a_restart_and_then_says_that_it_has_expired(tmp_path):
    def start():
        return Polls([Slide("tell", ("", ""))], "en", tmp_path / "votes.json", Counter)

    def get(polls, secret):
        return asyncio.run(polls.respond(HttpRequest("GET", f"/{secret}", {}, b"")))

    first = start()
    first.keep_secret()
    second = start()
    assert get(second, first.secret).status == 200
    second.forget()
    refusal = get(second, first.secret)
    assert refusal.status == 404
    assert says(refusal.body.decode(), "slides.expired")


def test_a_question_that_is_asked_too_late_is_noticed():
    talk = changed_step("stale-read", ask_after=5)
    assert spoiled(talk, slides_of(talk)) == ["held/acked", "held/shown"]


def test_an_answer_that_stops_before_its_evidence_is_noticed():
    talk = prepare_talk(library.find("stale-read"), None)
    *slides, last = slides_of(talk)
    early = last._replace(shot=last.shot._replace(rest=last.shot.rest - 1))
    assert misplaced(talk, [*slides, early]) == ["slow/read"]


@pytest.mark.system
def test_answers_without_a_request_show_two_leaders_and_no_old_tick():
    slides = slides_of(prepare_talk(library.find("paused-leader"), None))
    assert leaders(slides[6].shot) == ["3", "4"]
    slides = slides_of(prepare_talk(library.find("no-majority"), None))
    assert [len(scene_of(x.shot)["receipts"]) for x in slides[1:4]] == [1, 0, 0]


def test_a_teacher_s_explanation_gets_a_slide(tmp_path):
    talk = changed_step("kill-leader")
    own = talk._replace(exercise=talk.exercise._replace(folder=tmp_path))
    *same, last = slides_of(own)
    assert same == slides_of(talk)
    assert last.rule[0].startswith("The survivors had the same data")


def test_the_right_option_is_not_always_in_one_place():
    steps = library.find("broken-ensemble").steps
    choices = [x for step in steps for x in step.questions if x.kind == "choice"]
    assert {x.options.index(x.answer) for x in choices} == {0, 1, 2}


def test_a_leader_that_is_asked_for_after_its_election_is_hidden():
    talk = changed_step("first-quorum", do=("labctl up", 'labctl do "create /a 1"'))
    question, answer = slides_of(talk)
    assert leaders(question.shot) == answer.right == ["2"]
    assert "leader" in question.shot.hides
    assert "leader" not in answer.shot.hides


def test_a_crash_is_announced_but_a_level_s_move_is_not():
    question = slides_of(changed_step("no-majority"))[0]
    assert question.shot.pins == {1: translations(Text("slides.pin.crash"))}
    assert scene_of(question.shot)["servers"][1]["state"] == "FOLLOWING"
    goal, solution = slides_of(changed_step("next-leader"))
    assert (goal.shot.pins, goal.shot.command, leaders(goal.shot)) == ({}, "", ["2"])
    assert (solution.shot.command, leaders(solution.shot)) == ("labctl kill 2", ["3"])


def test_only_a_server_that_has_never_run_is_unstarted():
    talk = changed_step("first-quorum", do=("labctl up", "labctl kill 1"))
    up, kill = talk.cues["in-order"]
    first_start = scene_of(up.shot(up.positions("NodeStarted")[0]))["servers"]
    assert [sid for sid in first_start if "unstarted" in first_start[sid]] == [2, 3]
    killed = scene_of(kill.shot())["servers"][1]
    assert killed["state"] == "DOWN"
    assert "unstarted" not in killed


REASONED = """
apiVersion: labctl/v3
id: twice
title: Twice
steps:
  - id: create
    say: Two clients create the same znode.
    predict:
      - {id: n, type: number, ask: How many succeed, answer: 1, basis: reasoning}
    do: [labctl up, labctl do --client A "create /x", labctl do --client B "create %s"]
    expect:
      - {id: refused, say: B fails, eventually: {event: ClientDid, result: NODE_EXISTS}}
"""


def test_a_reasoned_answer_says_so_and_needs_the_checks_of_its_step(tmp_path):
    file = tmp_path / "twice.yaml"
    file.write_text(REASONED % "/x")
    slides = slides_of(prepare_talk(library.find(str(file)), None))
    (answer,) = (slide for slide in slides if slide.kind == "answer")
    assert answer.evidence[-1].what[0] == wording("slides.reasoned")
    file = tmp_path / "typo.yaml"
    file.write_text(REASONED % "/y")
    with pytest.raises(LabError) as refusal:
        prepare_talk(library.find(str(file)), None)
    assert refusal.value.message.key == "present.unproven"


@pytest.mark.system
def test_the_herd_s_answer_shows_as_many_notified_clients_as_it_says():
    slides = slides_of(prepare_talk(library.find("herd-effect"), None))
    question, answer = slides[0], slides[2]
    assert answer.shot.recording["subject"] == "clients"
    assert not scene_of(question.shot)["clients"]["watches"]
    clients = scene_of(answer.shot)["clients"]["clients"]
    assert [str(sum(bool(client["notice"]) for client in clients))] == answer.right
    numbers = [choice for choice, _ in question.choices]
    assert numbers == ["1", "5", "6", "7", "8", "9", OTHER]


def test_a_log_is_shown_and_the_answer_marks_its_line():
    slides = slides_of(prepare_talk(library.find("read-the-log"), None))
    answer = next(slide for slide in slides if slide.kind == "answer")
    (sheet,) = answer.sheets
    assert len(sheet) == 27
    assert [row[1:] for row in sheet if row[0] == "marked"] == [("16 n2", ["LEADING"])]
    vote = "Notification: 2 (n.leader), 0x0 (n.zxid), LOOKING (n.state), 2 (n.sid)"
    assert sheet[16][2] == [vote]


def test_an_unproven_answer_is_not_explained_by_the_other_answers():
    exercise = library.find("read-the-log")

    def first_step_s_rules(exercise):
        slides = slides_of(prepare_talk(exercise, None))
        return ["".join(x.rule[:1]) for x in slides if x.kind == "answer"][:3]

    _, warning, way = first_step_s_rules(exercise)
    assert "n3's port" in warning
    assert "n3 was empty" in way
    _, warning, way = first_step_s_rules(exercise._replace(misconceptions=()))
    assert (warning, way) == ("", exercise.steps[0].explanation({}).render("en", {}))


@pytest.mark.system
def test_the_class_is_asked_before_it_does_the_exercise():
    slides = lesson().slides
    for number, slide in enumerate(slides):
        for command in slide.commands:
            name = command.removeprefix("labctl ex start ")
            assert not [x for x in slides[number:] if x.poll.startswith(f"{name}/")]


@pytest.mark.system
def test_the_lesson_s_pictures_show_what_its_words_say():
    slides = dict(enumerate(lesson().slides, 1))
    for talk in lesson().talks:
        assert spoiled(talk, slides.values()) == []

    def disks(number):
        blocks = scene_of(slides[number].shot)["blocks"]
        return [[block["label"] for block in blocks[sid]] for sid in sorted(blocks)]

    ann, bo = ["seat=Ann"], ["seat=Bo"]
    assert disks(5) == [ann, bo, bo]
    assert disks(7) == disks(8) == disks(9) == [ann, ann, []]
    assert [x["status"] for x in scene_of(slides[7].shot)["receipts"]] == ["ok"]
    assert disks(39) == [ann, ann, ann]
    assert [len(disk) for disk in disks(17)] == [2, 2, 1]
    assert [len(disk) for disk in disks(19)] == [2, 2, 1]
    assert [len(disk) for disk in disks(33)] == [0, 1, 0, 1, 1]
    crowns = {12: "2", 14: "3", 16: "3", 18: "1", 26: "", 28: "", 30: "2", 32: "35"}
    crowns |= {33: "5", 35: "5", 37: "4"}
    assert {x: "".join(leaders(slides[x].shot)) for x in crowns} == crowns
    for slide in slides.values():
        if slide.kind == "answer" and slide.poll:
            assert slide.right[0] in dict(slide.choices)


@pytest.mark.system
def test_votes_that_a_release_stored_are_counted(tmp_path):
    stored = {
        "copies": {"a": "2", "b": "3"},
        "six": {"a": "4"},
        "first-quorum/in-order/leader": {"a": "3", "b": "3"},
        "even-numbers/four/failures": {"a": "0", "b": OTHER},
        "even-numbers/observer/writes": {"a": "no"},
        "split-brain-impossible/cut/side": {"a": "larger"},
    }
    file = tmp_path / "lesson.votes.json"
    file.write_text(json.dumps(stored))
    polls = Polls(lesson().slides, "en", file, lesson().count_predictions)
    for poll, votes in stored.items():
        request = HttpRequest("POST", f"/{polls.secret}", {}, f"poll={poll}".encode())
        counts = json.loads(asyncio.run(polls.respond(request)).body)
        assert counts["votes"] == Counter(votes.values())


def test_a_rule_that_two_answers_share_explains_neither():
    slides = slides_of(prepare_talk(library.find("rolling-restart"), None))
    changes, leader, _ = (x.rule[0] for x in slides if x.kind == "answer")
    assert "causes no election" in changes
    assert "the highest id won: n3" in leader


def test_the_lesson_links_to_its_exercise_while_the_site_is_served(tmp_path):
    polls = Polls(lesson().slides, "en", tmp_path / "votes", lesson().count_predictions)

    def page():
        request = HttpRequest("GET", f"/{polls.secret}", {}, b"")
        return asyncio.run(polls.respond(request)).body.decode()

    address = "192.0.2.7:8180/#exercise=kill-leader"
    with announcing("http://192.0.2.7:8180"):
        assert page().count(address) == 2  # in each language
    assert address not in page()
