"""Waiting tests are spread over the workers, and none is lost."""

from itertools import product

from tests.support.ordering import deal


def test_all_workers_but_the_last_begin_with_waiting_tests():
    assert "".join(deal(["AB", "XY"], "abcdefgh", 3)) == "AXgh" + "BYef" + "abcd"


def test_each_test_is_dealt_once():
    for waiting, busy, workers in product(range(9), range(9), range(1, 6)):
        tests = list(range(waiting + busy))
        groups = [tests[:waiting:2], tests[1:waiting:2]]
        assert sorted(deal(groups, tests[waiting:], workers)) == tests
