"""Repair advice never loses data: it modifies data only after a backup step."""

import re
from pathlib import Path

import pytest

from labctl import diagnosis
from labctl.base.i18n.catalog import parse_catalog
from labctl.base.i18n.text import CATALOG

ADVICE_TEXTS = {
    key: sentences
    for path in (Path(diagnosis.__file__).parent / "i18n").glob("*.txt")
    for key, sentences in parse_catalog(
        path.read_text(encoding="utf-8"), path.name
    ).items()
}
DESTRUCTIVE_WORDS = (
    r"\b(?:delet|remov|eras|wip|discard|truncat|overwrit|reinstall)(?:e|ing)?\b"
    r"|\b(?:rm|del|drop|clear|clean|prune|empty it|may go)\b|down -v|formatZK"
    r"|forceSync=no|删|清空|清除|清理|丢弃|覆盖"
)
MOVES_DATA_PATTERN = (
    r"\b(?:move|mv|aside|restore|backup|come back)\b"
    r"|(?:empty|new|fresh) (?:volume|folder)"
    r"|trust\.empty|移[开走出到]|还原|空卷"
)
DATA_DIR_CHANGE_PATTERN = (
    r"data(?:Log)?Dir(?:=| on)|(?:one|a|named|persistent) volume for|replace the disk"
)
HARMLESS_PHRASES = (  # a warning, or about something other than data
    r"(?:never|[Dd]o not|no) (?:delete|drop|down -v)|不要 ?(?:删|down -v)"
    r"|(?:delete|remove) (?:the (?:line|setting|switch)|skipACL)|drop require"
    r"|删掉这行|删掉 clientPort|删除该设置|delete statefulset \S+ --cascade=orphan"
    r"|prune --dry-run|formatZK -nonInteractive|it is clear"
)


def destructive_words(advice):
    filtered_advice = re.sub(rf"{HARMLESS_PHRASES}|\{{@[^}}]*\}}", "", advice)
    has_safe_procedure = re.search(r"@step\.(?:relocate|evacuate|rejoin)", advice)
    data_dir_changes = (
        []
        if has_safe_procedure
        else re.findall(DATA_DIR_CHANGE_PATTERN, filtered_advice)
    )
    return (
        re.findall(f"{DESTRUCTIVE_WORDS}|{MOVES_DATA_PATTERN}", filtered_advice)
        + data_dir_changes
    )


def test_repair_advice_has_destructive_steps_only_in_safe_procedures():
    advice = [
        key
        for key in ADVICE_TEXTS
        if re.search(r"\.(repair|keep)$|^(act|depends)\.", key)
    ]
    assert len(advice) > 300
    assert [
        (key, destructive_words(item))
        for key in advice
        for item in ADVICE_TEXTS[key]
        if destructive_words(item)
    ] == []


def test_every_data_repair_step_copies_first_and_deletes_nothing():
    steps = [key for key in ADVICE_TEXTS if key.startswith("step.")]
    assert steps
    for key in steps:
        for sentence, word in zip(CATALOG[key], ("copy", "复制"), strict=True):
            before, copies, _ = sentence.partition(word)
            assert copies, key
            assert not re.search(MOVES_DATA_PATTERN, before), key
            assert not re.search(DESTRUCTIVE_WORDS, sentence), key


@pytest.mark.parametrize(
    "advice",
    [
        "delete version-2",
        "{@step.copy}; then rm -rf /data",
        "give this server an empty volume",
        "Removing the file helps; removing meta.properties too",
        "dataDir=/var/lib/zookeeper",
        "docker compose down -v",
        "清空数据目录",
    ],
)
def test_destructive_repair_advice_is_detected(advice):
    assert destructive_words(advice)


def test_every_error_cause_with_a_log_pattern_has_repair_advice():
    from labctl.diagnosis.logs.causes import patterns

    for key, kind, _ in patterns():
        assert kind in ("act", "depends")
        assert f"cause.{key}.repair" in ADVICE_TEXTS
