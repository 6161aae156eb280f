"""`labctl read` knows every ZooKeeper log template, and classifies each warning."""

import re
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

import pytest

from labctl.base.i18n.text import CATALOG
from labctl.diagnosis.logs.client_templates import CLIENT_CLASSES
from labctl.diagnosis.logs.explain import explain_log
from labctl.diagnosis.logs.layout import parse, read_lines
from labctl.diagnosis.logs.merge import attribute_lines
from labctl.diagnosis.logs.rare_templates import templates
from labctl.diagnosis.logs.templates import _RULES, recognise
from labctl.diagnosis.logs.verdicts import VERDICT_KINDS
from tests.labctl.diagnosis.template_keys import KEYS

TEMPLATES_PATH = Path(__file__).parents[2] / "vectors" / "logs" / "templates.tsv"
LEVELS = {"I": "INFO", "W": "WARN", "E": "ERROR"}
_PLACEHOLDER_PATTERN = re.compile(r'<(?=[A-Za-z("])(?:[^<>]|<[^<>]*>)*>')
LAYOUTS = {
    "log4j": "2021-05-04 08:00:00,100 [myid:1] - {level:<5} [main:{cls}@1] - {text}",
    "logback": "2025-05-04 08:00:00,100 [myid:] - {level:<5}"
    " [main:o.a.z.s.q.{cls}$Inner@1] - {text}",
    "full": "[main] {level} org.apache.zookeeper.server.{cls} - {text}",
}
KEYS_WITHOUT_ADVICE = set(  # their text alone supports no verdict
    """
    ack.old audit auth client.password cnx.listener cnx.queue container.failed
    controller dynamic embedded epoch.old fle.malformed kerberos log.read nio om.behind
    oracle packet.odd peer.failed quota.nodes request.path request.unknown responder
    session.validate thread.exit throttled.log tls.watch txnlog.empty txnlog.io
    upgrade.session word.failed master.none
    """.split()
)


class Row(NamedTuple):
    """One ZooKeeper log message template."""

    level: str
    cls: str
    releases: str
    text: str


def rows() -> list[Row]:
    lines = TEMPLATES_PATH.read_text(encoding="utf-8").splitlines()
    return [Row(*line.split("\t")) for line in lines if not line.startswith("#")]


def fill_placeholders(text: str) -> str:
    """Return the template with a plausible value for each placeholder."""

    def fill(placeholder: re.Match[str]) -> str:
        name = placeholder[0].lower()
        if "zxid" in name or "hex" in name:
            return "1000000ab"
        if "file" in name or "path" in name:
            return "/data/version-2/snapshot.100000000"
        if "addr" in name or "host" in name or "sock" in name:
            return "/127.0.0.1:2888"
        return "3"

    return _PLACEHOLDER_PATTERN.sub(fill, text)


@pytest.mark.parametrize("layout", LAYOUTS)
def test_every_log_template_of_zookeeper_3_5_and_3_9_is_recognized(layout: str) -> None:
    unknown = []
    for row in rows():
        text = fill_placeholders(row.text)
        message = LAYOUTS[layout].format(
            level=LEVELS[row.level], cls=row.cls, text=text
        )
        if recognise(parse(message)) is None:
            unknown.append((row.cls, text))
    assert len(rows()) > 650
    assert unknown == []


def test_every_warning_and_error_template_gets_a_verdict() -> None:
    lines = [
        LAYOUTS["log4j"].format(
            level=LEVELS[r.level], cls=r.cls, text=fill_placeholders(r.text)
        )
        for r in rows()
        if r.level != "I"
    ]
    lines = [item for line in lines for item in (line, "java.io.EOFException")]
    entries = explain_log(attribute_lines(read_lines(lines)))
    assert len(entries) > 350
    assert all(entry.verdict for entry in entries)
    keys = {entry.key for entry in entries if entry.verdict.how.key == "read.look"}
    assert keys == KEYS_WITHOUT_ADVICE | {"client.io"}  # its reason is made up here
    assert {entry.verdict.kind for entry in entries if entry.verdict} == set(
        VERDICT_KINDS
    )


def test_log_template_themes_and_catalog_texts_match_each_other() -> None:
    used_themes = {template.theme for template in templates()}
    assert {theme for theme in used_themes if f"log.{theme}" not in CATALOG} == set()
    unused_themes = set(CATALOG.below("log.")) - used_themes - KEYS
    assert unused_themes == {"none", "sessions", "head", "clash"}, (
        "those of `labctl log`"
    )
    kinds = [set(CATALOG.below(f"{kind}.")) for kind in ("expected", "act", "depends")]
    shared = [a & b for n, a in enumerate(kinds) for b in kinds[n + 1 :]]
    assert shared[0] | shared[2] == set(), "a thing is not expected and to be acted on"
    assert shared[1] == {"retry"}, "what comes later decides"


@pytest.mark.parametrize(
    "text",
    [
        "2024-01-01 00:00:00,000 INFO  [main:kafka.server.KafkaServer@1] - LOOKING",
        "2024-01-01 00:00:00,000 INFO  [main:o.a.h.hbase.Master@1] - Shutting down",
        "[main:kafka.zk.KafkaZkClient@1] - Setting -D a=b",
        "[main:o.a.z.s.q.QuorumPeer@1] - the quick brown fox jumps over the lazy dog",
        "[main:o.a.z.s.q.Leader@1] - Sending a postcard",
        "[main:o.a.z.s.ZooKeeperServer@1] - is set to fail",
        "LOOKING for trouble",
        "Exception in thread main java.lang.Error",
    ],
)
def test_non_zookeeper_message_is_not_recognized(text: str) -> None:
    assert recognise(parse(text)) is None


def test_templates_per_java_class_are_limited_in_number() -> None:
    """A log line is matched against its class's templates, so they must be few."""
    from labctl.diagnosis.logs import rare_templates

    maximum = max(
        len(patterns) for patterns in rare_templates._templates_by_class().values()
    )
    assert maximum < 120


def test_quota_warning_is_classified_as_a_quota_message() -> None:
    text = "Quota exceeded: /a bytes=30 limit=20"
    line = LAYOUTS["log4j"].format(level="WARN", cls="DataTree", text=text)
    recognized_line = recognise(parse(line))
    assert recognized_line is not None
    assert recognized_line.key == "quota"


def _missing_params(
    rules: Iterable[tuple[str, re.Pattern[str]]],
) -> list[tuple[str, set[str]]]:
    """Return the patterns that lack a parameter which their explanation needs."""
    found = []
    for key, pattern in rules:
        sentences = [f"{kind}.{key}" for kind in ("log", *VERDICT_KINDS)]
        needed_params = set(
            re.findall(r"\{(\w+)\}", str([CATALOG.get(s) for s in sentences]))
        )
        if missing := needed_params - set(pattern.groupindex):
            found.append((key, missing))
    return found


def test_every_log_pattern_captures_the_parameters_of_its_explanation() -> None:
    assert _missing_params(_RULES) == []
    assert [
        problem
        for rules in CLIENT_CLASSES.values()
        for problem in _missing_params(rules)
    ] == []
    assert _missing_params([("cl.fails", re.compile(".*errno=104.*"))]) == [
        ("cl.fails", {"server"})
    ]
