"""The JAAS login file: sections of modules and their options.

    Server {
        org.apache.zookeeper.server.auth.DigestLoginModule required
        user_ada="what she alone knows";
    };

After javax.security.auth.login.Configuration, but `${…}` is not expanded.
"""

import re
from collections.abc import Mapping
from typing import NamedTuple

_TOKEN_PATTERN = re.compile(
    r"""(?P<blank>\s+|//[^\n]*|/\*.*?\*/)
    |"(?P<quoted>(?:\\.|[^"\\\n])*)"
    |(?P<word>[\w.$*-]+)
    |(?P<sign>[{};=])""",
    re.DOTALL | re.VERBOSE,
)
_CONTROL_FLAGS = ("required", "requisite", "sufficient", "optional")


class JaasError(ValueError):
    """A JAAS file is malformed at `line`; the message never quotes a secret."""

    def __init__(self, message: str, line: int) -> None:
        super().__init__(message)
        self.line = line


class Login(NamedTuple):
    """One JAAS section: its login module and that module's options."""

    module: str
    options: Mapping[str, str]


class _Token(NamedTuple):
    text: str
    line: int
    is_punctuation: bool


def read_jaas(text: str) -> dict[str, Login]:
    """Return the sections by name, merging the options of a section's modules."""
    tokens = _tokenize(text)
    sections = {}
    while tokens[0].text:
        name = _expect_word(tokens, "a section's name")
        _expect_punctuation(tokens, "{")
        module = ""
        options = dict[str, str]()
        while tokens[0] != ("}", tokens[0].line, True):
            next_module = _expect_word(tokens, "a module")
            module = module or next_module
            flag = _expect_word(tokens, "required")
            if flag.lower() not in _CONTROL_FLAGS:
                raise JaasError(
                    f"the flag is not one of {', '.join(_CONTROL_FLAGS)}",
                    tokens[0].line,
                )
            while not tokens[0].is_punctuation:
                key = _expect_word(tokens, "an option")
                _expect_punctuation(tokens, "=")
                options[key] = _expect_word(tokens, "the value of an option")
            _expect_punctuation(tokens, ";")
        _expect_punctuation(tokens, "}")
        _expect_punctuation(tokens, ";")
        sections[name] = Login(module, options)
    return sections


def _tokenize(text: str) -> list[_Token]:
    tokens = []
    at = 0
    while at < len(text):
        line = text.count("\n", 0, at) + 1
        match = _TOKEN_PATTERN.match(text, at)
        if match is None:
            raise JaasError("unexpected character: put values in double quotes", line)
        at = match.end()
        if match["quoted"] is not None:
            tokens.append(
                _Token(
                    re.sub(r"\\(.)", r"\1", match["quoted"]), line, is_punctuation=False
                )
            )
        elif match["blank"] is None:
            tokens.append(_Token(match[0], line, match["sign"] is not None))
    end = text.count("\n") + 1
    return [*tokens, _Token("", end, is_punctuation=True)]


def _expect_word(tokens: list[_Token], expected: str) -> str:
    token = tokens.pop(0) if len(tokens) > 1 else tokens[0]
    if token.is_punctuation:
        raise JaasError(
            f"{expected} is missing before {token.text or 'the end'}", token.line
        )
    return token.text


def _expect_punctuation(tokens: list[_Token], symbol: str) -> None:
    token = tokens.pop(0) if len(tokens) > 1 else tokens[0]
    if not token.is_punctuation or token.text != symbol:
        description = token.text if token.is_punctuation else "what follows"
        raise JaasError(
            f"{symbol} is missing before {description or 'the end'}", token.line
        )
