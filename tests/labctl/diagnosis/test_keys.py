"""Every key that the log analysis names exists in the table that defines it."""

from labctl.base.i18n.text import CATALOG
from labctl.diagnosis.logs import keys, rare_templates
from labctl.diagnosis.logs.causes import catalog_rows
from labctl.diagnosis.logs.failure import FAILURE_KINDS
from tests.labctl.diagnosis.template_keys import KEYS


def candidate_column(index):
    cells = (row.split("|")[index] for _, row in catalog_rows("candidate"))
    return {word.lstrip("+-") for cell in cells for word in cell.split()}


def test_line_keys_are_templates():
    themes = {template.theme for template in rare_templates.templates()}
    assert set(keys.LineKey) - KEYS - themes == set()


def test_finding_keys_have_a_text():
    named = {*keys.Cause, *keys.ROOT_CAUSES, *keys.CONSEQUENCES, *keys.REFUSALS}
    of_connections = {f"client-{kind}" for kind in keys.FailureKind}
    assert {
        key for key in named - of_connections if f"cause.{key}" not in CATALOG
    } == set()


def test_failure_kinds_are_those_that_are_recognized_and_explained():
    assert set(keys.FailureKind) == {*FAILURE_KINDS, keys.FailureKind.LATE}
    assert set(keys.FailureKind) == candidate_column(0)


def test_phases_and_evidence_select_candidates():
    assert set(keys.Phase) <= candidate_column(1)
    assert set(keys.Evidence) <= candidate_column(2)


def test_blocking_lines_need_action():
    advice = {key.replace("log.", "act.", 1) for key in keys.BLOCKING_LINES}
    assert {key for key in advice if key not in CATALOG} == set()
