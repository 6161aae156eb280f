"""Line wrapping in English and Chinese."""

from rich.cells import cell_len

from labctl.base.console.wrap import fold

ENGLISH_TEXT = "its connection closed; without a leader nobody may answer: clients wait"
CHINESE_TEXT = "连接断开；没有 leader 谁都不能应答：客户端等待，开始投票"


def test_english_text_wraps_at_spaces() -> None:
    lines = fold(ENGLISH_TEXT, 40)
    assert lines[0] == "its connection closed; without a leader"
    assert " ".join(lines) == ENGLISH_TEXT


def test_chinese_text_wraps_at_full_width_without_losing_characters() -> None:
    lines = fold(CHINESE_TEXT, 40)
    assert lines == ["连接断开；没有 leader 谁都不能应答：客户", "端等待，开始投票"]


def test_wrapped_lines_fit_and_never_start_with_closing_punctuation() -> None:
    for width in range(10, 60):
        for line in fold(CHINESE_TEXT, width):
            assert cell_len(line) <= width
            assert line[0] not in "，；：）"


def test_word_longer_than_the_line_width_is_not_split() -> None:
    assert fold("see 127.0.0.1:27401,127.0.0.1:27402 now", 10)[1].startswith(
        "127.0.0.1"
    )
    assert fold("", 10) == [""]


def test_wrapping_keeps_a_number_with_its_unit() -> None:
    text = "需要 2；200 ms 内没有更好的选票"
    assert fold(text, 12) == ["需要 2；", "200 ms 内没", "有更好的选票"]


def test_punctuation_stays_with_a_quantity():
    assert fold("answered in 7 ms, after all", 16) == ["answered in", "7 ms, after all"]
