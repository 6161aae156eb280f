"""Reads short answers as people type them, with or without a Chinese input method."""

import re
import unicodedata

_YES = frozenset(
    "y yes yeah yep ok okay sure 是 是的 对 对的 好 好的 行 嗯 要 会 能 可以 在 还在 "
    "读得到 能读到".split()
)
_NO = frozenset(
    "n no nope 否 不 不是 不对 不好 不要 不用 不会 不能 不可以 不行 "
    "不在 没有 读不到".split()
)
_COURTESY = re.compile(r",? ?(thanks|thank you|please|谢谢)$")
_DIGITS_MAX = 9
_ENGLISH_NUMBERS = "zero one two three four five six seven eight nine ten".split()
_CHINESE_DIGITS = "零一二三四五六七八九"
_NUMBERS = {
    **{word: number for number, word in enumerate(_ENGLISH_NUMBERS)},
    **{word: number for number, word in enumerate(_CHINESE_DIGITS)},
    **{f"十{word}": 10 + number for number, word in enumerate(_CHINESE_DIGITS)},
    "十": 10,
    "两": 2,
}


def plain_answer(entry: str) -> str:
    """Return an answer in lower case and half width, without closing punctuation."""
    return unicodedata.normalize("NFKC", entry).strip().rstrip(".。!").lower()


def yes_or_no(entry: str) -> bool | None:
    """Return True for a yes, False for a no, and None for anything else."""
    answer = _COURTESY.sub("", plain_answer(entry))
    return answer in _YES if answer in _YES | _NO else None


def whole_number(word: str) -> int | None:
    """Return a number in digits, or a small one in words; None for anything else."""
    is_digits = word.isdecimal() and len(word) <= _DIGITS_MAX
    return int(word) if is_digits else _NUMBERS.get(word)
