"""`explain` finds the answers of the course's page of questions."""

import json
import re

import pytest

from labctl.base.shipped import SHIPPED
from labctl.core.execution.sandbox import Sandbox
from labctl.core.glossary.answers import PAGES, answers


@pytest.fixture
def sandbox():
    with Sandbox(seed=1) as sandbox:
        yield sandbox


@pytest.mark.system
@pytest.mark.parametrize("lang", PAGES)
def test_every_wording_on_the_page_finds_its_own_answer(sandbox, lang):
    for answer in answers(lang):
        for wording in (answer.question, *answer.other_wordings):
            reply = sandbox.run(["explain", wording, "--json", "--lang", lang])
            found = json.loads(reply.out)
            name = found.get("question") or found.get("term")
            assert name == (answer.term or answer.question), wording


def test_both_pages_have_the_same_entries_and_each_ends_with_its_references():
    def outline(lang):
        page = (SHIPPED / PAGES[lang]).read_text(encoding="utf-8")
        entries = page.split("\n### ")[1:]
        assert len(entries) == len(answers(lang))
        links = [re.findall(r"\]\(([^)#]*?)(?:\.zh)?\.md", text) for text in entries]
        return links, [(it.term, len(it.paragraphs)) for it in answers(lang)]

    assert outline("en") == outline("zh")


@pytest.mark.parametrize(
    ("question", "words"),
    [
        ("Can an ephemeral node have children?", "cannot have children"),
        ("zookeeper vs redis for locking", "needs a fencing token"),
        ("what happens if zxid overflows", "the leader steps down"),
        ("what roles can a server have", "An observer does neither"),
        ("zookeeper有哪些角色", "observer 两样都不参加"),
        ("what are the states of a zookeeper node", "LEADING, FOLLOWING or OBSERVING"),
        ("zookeeper节点有哪几种状态", "LEADING、FOLLOWING 或 OBSERVING"),
        ("为什么第二台启动后才有leader", "三台的多数是两台"),
        ("nacos", "Eureka chooses availability"),
        ("Zookeeper有几种部署模式", "伪集群是在一台机器上"),
        ("说说 ZAB 和 Paxos 算法的联系与区别", "主备复制"),
    ],
)
def test_question_in_other_words_gets_the_whole_answer_as_plain_text(
    sandbox, question, words
):
    output = sandbox.run(["explain", question]).out
    assert words in output
    assert "docs/course/questions." in output.splitlines()[-1]
    assert not re.search(r"<!--|[*`]|\]\(", output)


@pytest.mark.parametrize(
    ("question", "term"),
    [
        ("what is a watch", "watch"),
        ("what is a znode", "znode"),
        ("四台服务器", "even"),
    ],
)
def test_question_about_a_term_is_left_to_the_glossary(sandbox, question, term):
    assert json.loads(sandbox.run(["explain", question, "--json"]).out)["term"] == term
