"""Every command and Python example for users is assigned to a test."""

import re

from tests.docs import examples
from tests.docs.examples import EXAMPLE_PLAN, PAGE_BY_SCRIPT
from tools.harness import pages

PAGE_BY_LINE = {
    line: page for script, page in PAGE_BY_SCRIPT.items() for line in script
}
# Blocks in these languages are file contents or output.
DATA_LANGUAGES = {"text", "yaml", "properties", "jaas", "json", "dockerfile"}


def test_every_documented_command_is_assigned_to_a_test():
    unassigned_lines = [
        f"{page}: {script[-1]}"
        for script, page in PAGE_BY_SCRIPT.items()
        if not examples.group_of(script[-1])
    ]
    assert not unassigned_lines, "add these to tests/docs/examples.yaml"


def test_every_pattern_in_the_test_plan_matches_a_documented_command():
    group_patterns = [
        pattern for group in EXAMPLE_PLAN["groups"].values() for pattern in group
    ]
    unmatched_patterns = [
        pattern
        for pattern in (*EXAMPLE_PLAN["simulated"], *group_patterns)
        if not any(examples.matches(line, pattern) for line in PAGE_BY_LINE)
    ]
    assert not unmatched_patterns


def test_every_group_of_documented_commands_is_used_by_a_test():
    tests = [*pages.ROOT.glob("tests/**/test_*.py"), pages.ROOT / "tests/systems/wine"]
    sources = "".join(path.read_text("utf-8") for path in tests)
    call = r'\b(?:documented_command|documented_lines|scripts_of)\("(\w+)"\)'
    groups = {"simulated", *EXAMPLE_PLAN["groups"]} - {"developer"}
    assert set(re.findall(call, sources)) == groups


def test_every_python_example_is_on_a_page_that_a_test_reads():
    shown_pages = {
        page.replace(".zh.md", ".md")
        for page in examples.PAGES
        if examples.blocks(page, "python")
    }
    assert shown_pages == set(EXAMPLE_PLAN["python"])
    for page, test in EXAMPLE_PLAN["python"].items():
        name = page.rpartition("/")[2].removesuffix(".md")
        assert name in pages.read(test), f"{test} does not read {page}"


def test_no_command_appears_in_an_unchecked_kind_of_code_block():
    for page in examples.PAGES:
        tested_languages = {
            "sh",
            "python",
            "console" if page in pages.PAGES else "diff",
        }
        assert examples.block_languages(page) <= DATA_LANGUAGES | tested_languages, page
        lines = "".join(examples.blocks(page, "text")).splitlines()
        assert not [line for line in lines if examples.looks_like_a_command(line)], page
