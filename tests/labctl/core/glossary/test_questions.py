"""`why` and `explain` accept questions in natural language."""

import json
import re
import subprocess
import sys
from collections import Counter
from pathlib import Path

import pytest

from labctl.base.errors import NO_MATCH
from labctl.base.i18n.text import CATALOG
from labctl.core.execution.sandbox import Sandbox
from labctl.core.glossary.questions import matches
from labctl.core.glossary.stories import likelihoods
from labctl.core.glossary.terms import EXPERIMENTS, TERMS


def table(name):
    lines = Path(__file__).with_name(name).read_text(encoding="utf-8").splitlines()
    return dict(line.split("\t") for line in lines[1:])


@pytest.fixture
def sandbox():
    with Sandbox(seed=1) as sandbox:
        yield sandbox


@pytest.mark.slow
@pytest.mark.parametrize("command_name", ["why", "explain"])
def test_questions_are_answered_without_a_lab(sandbox, command_name):
    terms = table("answered.tsv")
    assert set(table("beginner.tsv")) <= set(terms)
    for question, term in terms.items():
        answer = sandbox.run([command_name, *question.split(), "-o", "json"])
        assert json.loads(answer.out)["term"] == term, question


def test_a_question_about_a_server_is_answered_from_the_lab(sandbox):
    sandbox.run("up")
    sandbox.run("kill leader")
    for line in ("why did n3 win", "why 为什么n3赢了", "explain why did n3 win?"):
        assert sandbox.run(line).out == sandbox.run("why 3").out
    assert "2 of 3 voters" in sandbox.run("why is 2 enough").out
    assert "failover" in sandbox.run("why what if n1 dies").out
    assert "leader" in sandbox.run("why leadr").err


@pytest.mark.parametrize("question", ["how to bake bread", "今天吃什么", "? ?", ""])
def test_off_topic_question_gets_no_answer(sandbox, question):
    assert "no answer found" in sandbox.run(["explain", question]).err


def outcomes(sandbox, name):
    """Count right and wrong answers; "no match" and fallback passages are neither.

    A table names an answer of the course's page by the beginning of its question.
    """
    counts = Counter()
    for question, entries in table(name).items():
        reply = sandbox.run(["explain", question, "-o", "json"])
        if reply.code == 0:
            answer = json.loads(reply.out)
            if entry := answer.get("term") or answer.get("key"):
                counts["right" if entry in entries.split(",") else "wrong"] += 1
            elif title := answer.get("question"):
                is_right = title.startswith(tuple(entries.split(",")))
                counts["right" if is_right else "wrong"] += 1
    return counts


@pytest.mark.system
@pytest.mark.parametrize(
    ("name", "right", "wrong"),
    [("sloppy.tsv", 49, 0), ("held-out.tsv", 42, 6), ("ordinary.tsv", 36, 0)],
)
def test_explain_rarely_gives_wrong_answers_to_sloppy_questions(
    sandbox, name, right, wrong
):
    counts = outcomes(sandbox, name)
    assert counts["right"] >= right
    assert counts["wrong"] <= wrong


@pytest.mark.slow
def test_most_questions_told_as_a_story_get_their_entry(sandbox):
    counts = outcomes(sandbox, "told.tsv")
    assert counts["right"] >= 47
    assert counts["wrong"] <= 3


@pytest.mark.slow
def test_stories_in_everyday_words_get_no_wrong_entry(sandbox):
    counts = outcomes(sandbox, "everyday.tsv")
    assert counts["right"] >= 20
    assert counts["wrong"] == 0


def test_an_unclear_story_gets_three_short_answers_and_no_experiment(sandbox):
    story = "two of my five nodes both claimed to lead on Monday, is my data at risk?"
    answer = sandbox.run(["explain", story]).out
    assert "no sure answer" in answer
    assert answer.count(" labctl explain ") == 3
    assert "labctl explain split-brain" in answer
    assert "Try it" not in answer


def test_a_story_about_servers_is_never_about_the_exercises():
    story = "I am stuck: where do I start to look if my server hangs, and what next?"
    story += " It has been slow since the disk filled up on Monday."
    assert "exercise" not in likelihoods(story)


def test_a_servers_number_is_not_taken_for_a_count():
    story = "The status page on my laptop says that server {} is the leader today."
    assert likelihoods(story.format(2)) == likelihoods(story.format(9))


def test_every_situation_and_gist_belongs_to_a_term():
    assert {*CATALOG.below("told."), *CATALOG.below("gist.")} <= set(TERMS)


def test_a_likely_answer_to_a_story_is_the_whole_entry(sandbox):
    story = (
        "A client read a new value, lost its connection and moved to a server that"
        " lags. Could it now see older data than before?"
    )
    answer = sandbox.run(["explain", story]).out
    assert answer.startswith(sandbox.run("explain single-system-image").out)
    assert "only the best match" in answer


def test_a_nearest_entry_offers_its_experiment(sandbox):
    question = "Who owns an ephemeral node after a leader change?"
    answer = sandbox.run(["explain", question]).out
    assert "only the nearest" in answer
    assert "Try it labctl ex start kill-leader" in " ".join(answer.split())


@pytest.mark.parametrize(
    ("question", "is_security"),
    [("how do I log in", True), ("what do the logs in my cluster hold", False)],
)
def test_logs_are_not_mistaken_for_a_login(question, is_security):
    assert (matches(question)[0].term == "security") == is_security


def test_an_answer_has_a_readable_title(sandbox):
    answer = sandbox.run("explain can I run two servers").out
    assert answer.splitlines()[0].strip() == "How many servers you need"
    assert set(CATALOG.below("heading.")) == set(TERMS)


def test_weak_match_is_shown_as_a_suggestion_not_an_answer(sandbox):
    reply = sandbox.run("explain who won the world cup")
    assert (reply.code, reply.out) == (NO_MATCH, "")
    assert "labctl explain rule: Who wins an election" in reply.err


@pytest.mark.parametrize(
    ("question", "words"),
    [
        ("how do I run it on kubernetes", "docs/guides/kubernetes.md"),
        ("how do I grade a class", "docs/teaching/grading.md"),
    ],
)
def test_without_an_exact_answer_the_two_nearest_passages_are_shown(
    sandbox, question, words
):
    heading, *lines = sandbox.run(["explain", question]).out.splitlines()
    assert "only the nearest" in heading
    first, _second = (line for line in lines if line.split()[:1] == ["more"])
    assert words in first


@pytest.mark.parametrize(
    ("question", "words"),
    [
        ("what becomes of ephemeral nodes after a disconnect?", "session times out"),
        ("after a notification do I have to subscribe again?", "notified once"),
        ("为什么正好一半不够", "超过全部投票服务器的一半"),
        ("ZooKeeper的临时节点是什么？", "随会话结束而删除"),
        ("临时 znode 是什么？", "随会话结束而删除"),
    ],
)
def test_the_answer_is_in_the_language_of_the_question(sandbox, question, words):
    assert words in sandbox.run(["explain", question]).out


def test_explicit_language_overrides_the_language_of_the_question(sandbox, monkeypatch):
    question = ["explain", "临时节点是什么"]
    assert "Ephemeral nodes" in sandbox.run([*question, "--lang", "en"]).out
    monkeypatch.setenv("LABCTL_LANG", "en")
    assert "Ephemeral nodes" in sandbox.run(question).out


def test_question_is_not_mistaken_for_a_metric_name(sandbox):
    assert "catches up" in sandbox.run("explain followers are behind").out
    assert "a metric" in sandbox.run("explain followers 2").out


@pytest.mark.slow
@pytest.mark.parametrize("commands", sorted({*EXPERIMENTS.values()} - {("play",)}))
def test_commands_of_every_suggested_experiment_succeed(sandbox, commands):
    for command in commands if commands[0].startswith("ex ") else ("up", *commands):
        assert sandbox.run(command).code == 0, command


def test_explaining_a_term_does_not_import_the_diagnosis_package():
    words = [sys.executable, "-X", "importtime", "-m", "labctl", "explain", "zxid"]
    import_log = subprocess.run(
        words, capture_output=True, text=True, check=True
    ).stderr
    assert "labctl.core.glossary.explain" in import_log
    assert "labctl.diagnosis" not in import_log


@pytest.mark.parametrize(
    ("question", "terms"),
    [
        ("What is the difference between an ensemble and a quorum?", "ensemble quorum"),
        ("how do quorums differ from ensembles", "quorum ensemble"),
        ("集群和法定人数有什么区别？", "ensemble quorum"),
        ("difference between leader and follower", "leader follower synchronization"),
        ("compare zxid, epoch and snapshot", "zxid epoch snapshot"),
    ],
)
def test_the_terms_that_a_question_names_come_first(sandbox, question, terms):
    output = sandbox.run(["explain", question]).out
    assert re.findall(r"labctl explain (\S+)", output) == terms.split()


@pytest.mark.parametrize(
    ("message", "key"),
    [
        ("Have smaller server identifier, so dropping the connection", "log.yields"),
        ("Received connection request", "log.caller"),
        ("Unable to find proposals from txnlog for zxid", "log.memory-short"),
    ],
)
def test_a_log_message_is_known_without_its_last_values(sandbox, message, key):
    assert json.loads(sandbox.run(["explain", message, "--json"]).out)["key"] == key


@pytest.mark.parametrize(
    ("term", "english", "chinese"),
    [
        ("Zab", "Zab", "Zab 协议"),
        ("discovery", "discovery phase", "发现阶段"),
        ("synchronization", "synchronization phase", "同步阶段"),
        ("broadcast", "broadcast phase", "广播阶段"),
        ("election", "Fast Leader Election", "快速选举"),
        ("two-phase-commit", "two-phase commit", "两阶段提交"),
        ("CAP", "CAP theorem", "CAP 定理"),
        ("linearizable", "linearizability", "线性一致性"),
        ("sequential-consistency", "sequential consistency", "顺序一致性"),
        ("client-order", "FIFO client order", "客户端 FIFO 顺序"),
        ("snapshot", "fuzzy snapshot", "模糊快照"),
        ("fencing", "fencing token", "防护令牌"),
        ("persistent-watch", "persistent watch", "持久 watch"),
        ("container-znode", "container znode", "容器节点"),
        ("TTL-znode", "TTL znode", "TTL 节点"),
        ("service-discovery", "service discovery", "服务发现"),
    ],
)
def test_names_that_the_course_uses_are_explained(sandbox, term, english, chinese):
    for name in (english, chinese):
        assert json.loads(sandbox.run(["explain", name, "--json"]).out)["term"] == term


@pytest.mark.parametrize(
    "question",
    [
        "FLP",
        "safety",
        "what is liveness?",
        "state machine replication",
        "Why is ZooKeeper's protocol correct?",
        "Why can there not be two leaders in one epoch?",
        "How does ZooKeeper get around FLP?",
        "安全性和活性有什么区别？",
    ],
)
def test_question_on_correctness_leads_to_its_page(sandbox, question):
    assert "docs/course/why-correct." in sandbox.run(["explain", question]).out
