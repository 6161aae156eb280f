"""`says` finds a message by its key, and no other text."""

import pytest

from tests.support.messages import says, wording

STEP = {"number": 1, "score": 2, "most": 3}


@pytest.mark.parametrize("lang", ["en", "zh"])
def test_wrapped_message_is_found_with_its_own_parameters_only(lang):
    output = wording("ex.sum.step", lang, **STEP).replace(" ", "\n  ")
    assert says(output, "ex.sum.step", lang)
    assert says(output, "ex.sum.step", lang, score=2)
    assert not says(output, "ex.sum.step", lang, score=3)
    assert not says(output, "verdict.yes", lang)


def test_number_does_not_match_a_part_of_a_longer_one():
    output = wording("verdict.yes", have=3, voters=3, leader=1, epoch=12)
    assert says(output, "verdict.yes", epoch=12)
    assert not says(output, "verdict.yes", epoch=1)


@pytest.mark.parametrize(("txns", "size"), [(1, 1), (1, 61), (2, 61)])
def test_each_count_that_is_not_given_may_be_singular_or_plural(txns, size):
    assert says(wording("PowerLost.txns", txns=txns, bytes=size), "PowerLost.txns")


def test_check_that_could_never_fail_is_refused():
    with pytest.raises(KeyError):
        says("", "no.such.message")
    with pytest.raises(AssertionError, match="has only the parameters"):
        says("", "ex.sum.step", points=2)
    with pytest.raises(AssertionError, match="no words of its own"):
        says("", "as-is")
