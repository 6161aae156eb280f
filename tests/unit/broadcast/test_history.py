"""`History`: a server's last zxid and its window of committed transactions."""

from node.broadcast.history import WINDOW, History

ENTRY = b"x"


def history(*zxids: int) -> History:
    return History(zxids[-1], 1, 1, [(zxid, ENTRY) for zxid in zxids])


def test_recovery_takes_the_whole_log_as_committed() -> None:
    it = history(3, 4, 5)
    assert (it.last_zxid, it.committed_zxid, it.window) == (5, 5, (3, 5))
    assert History(9).window == (9, 9)
    assert not it.needs_tree


def test_commit_window_keeps_500_transactions() -> None:
    it = History()
    for zxid in range(1, 503):
        it.committed([(zxid, ENTRY)])
    assert WINDOW == 500
    assert it.window == (3, 502)


def test_commit_window_size_is_configurable() -> None:
    it = History(window=2)
    for zxid in range(1, 6):
        it.committed([(zxid, ENTRY)])
    assert it.window == (4, 5)


def test_transactions_after_a_zxid_are_returned_oldest_first() -> None:
    it = history(3, 4, 5)
    assert [zxid for zxid, _ in it.after(3)] == [4, 5]
    assert [zxid for zxid, _ in it.after(2)] == [3, 4, 5]
    assert it.after(5) == ()


def test_failed_truncation_can_be_undone() -> None:
    it = history(3, 4, 5, 6)
    it.last_zxid = 7  # logged, not committed
    tail = it.cut(4)
    assert (it.last_zxid, it.committed_zxid, it.window) == (4, 4, (3, 4))
    it.undo_cut(tail)
    assert (it.last_zxid, it.committed_zxid, it.window) == (7, 6, (3, 6))
    assert [zxid for zxid, _ in it.recent] == [3, 4, 5, 6]


def test_snapshot_replacement_empties_the_commit_window() -> None:
    it = history(3, 4)
    it.needs_tree = True
    it.replace(9)
    assert (it.last_zxid, it.committed_zxid, it.window) == (9, 9, (9, 9))
    assert not it.needs_tree
    assert it.after(0) == ()
