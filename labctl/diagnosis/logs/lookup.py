"""Backs `labctl explain` for pasted errors, log lines, config keys and ports.

The glossary is searched first; this module handles all other input. Each answer says
how it was matched.
"""

import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from labctl.base.i18n.settings import meaning_of
from labctl.base.i18n.text import CATALOG, Text
from labctl.diagnosis.logs.causes import cause_of, length_cause
from labctl.diagnosis.logs.layout import parse
from labctl.diagnosis.logs.sanitize import clean
from labctl.diagnosis.logs.templates import recognise
from node.config.config_keys import KEYS, find_key
from node.image.dialects import BITNAMI, CONFLUENT, OFFICIAL

_PORT_PATTERN = re.compile(r"(?:port\s*|:)?(\d{2,5})", re.IGNORECASE)
_QUESTION_CHARS_MAX = 200  # characters: a longer text is not a question
# Also names of an error or a metric, but not in a sentence.
_COMMON_WORDS = ("system", "followers", "learners", "version")
_STATE_QUESTION = re.compile(r"(?!PeerState)[\w ']+(?:LOOKING|FOLLOWING|LEADING)")
_LONG_NUMBER = re.compile(r"-?\d{7,20}")
_SUMMARY_SUFFIX = re.compile(r"_(?:avg|min|max|cnt|sum|count|total|p\d+)$")
_KEY_LINE = re.compile(r"(?:-D)?(?:zookeeper\.)?([\w.]+)\s*(?:=.*)?")

ERROR_BY_CODE: Mapping[str, str] = {
    "0": "OK",
    "-1": "SystemError",
    "-2": "RuntimeInconsistency",
    "-3": "DataInconsistency",
    "-4": "ConnectionLoss",
    "-5": "MarshallingError",
    "-6": "Unimplemented",
    "-7": "OperationTimeout",
    "-8": "BadArguments",
    "-9": "InvalidState",
    "-12": "UnknownSession",
    "-13": "NewConfigNoQuorum",
    "-14": "ReconfigInProgress",
    "-100": "APIError",
    "-101": "NoNode",
    "-102": "NoAuth",
    "-103": "BadVersion",
    "-108": "NoChildrenForEphemerals",
    "-110": "NodeExists",
    "-111": "NotEmpty",
    "-112": "SessionExpired",
    "-113": "InvalidCallback",
    "-114": "InvalidACL",
    "-115": "AuthFailed",
    "-118": "SessionMoved",
    "-119": "NotReadOnly",
    "-121": "NoWatcher",
    "-120": "EphemeralOnLocalSession",
    "-122": "RequestTimeout",
    "-123": "ReconfigDisabled",
    "-124": "SessionClosedRequireSaslAuth",
    "-125": "QuotaExceeded",
    "-127": "ThrottledOp",
}


class Answer(NamedTuple):
    """An explanation of pasted text, with advice and how it was matched."""

    title: Text
    what: Text
    because: Text
    keep: Text | None = None
    repair: Text | None = None


def answer(text: str) -> Answer | None:
    """Explain pasted text; None if it is not recognized."""
    query = "\n".join(clean(line) for line in text.strip().splitlines())
    return next(filter(None, (explain(query) for explain in _EXPLAINERS)), None)


def known_names() -> Iterator[str]:
    """Yield every name that can be looked up, for spelling suggestions."""
    yield from KEYS
    for kind in ("error", "word", "metric", "property"):
        yield from CATALOG.below(f"ask.{kind}.")


def _normalize_error(name: str) -> str:
    """Reduce an error name such as NodeExistsError to its bare lowercase form."""
    short_name = re.sub(r"^(?:.*[.$])?", "", name.strip())
    short_name = re.sub(r"(?:Exception|Error)$", "", short_name)
    return re.sub(r"[^a-z]", "", short_name.lower())


_ERROR_NAMES = {_normalize_error(n) or "ok": n for n in CATALOG.below("ask.error.")}
_ERROR_NAMES |= {
    "systemerror": "SystemError",
    "connectionclosed": "ConnectionLoss",
    "directorynotempty": "NotEmpty",  # as KeeperException words them
    "notareadonlycall": "NotReadOnly",
    "ephemeralnodeonlocalsession": "EphemeralOnLocalSession",
    "nosuchwatcher": "NoWatcher",
    "reconfigisdisabled": "ReconfigDisabled",
    "quotahasexceeded": "QuotaExceeded",
    "opwasthrottledduetohighload": "ThrottledOp",
}
_KEEPER_ERROR = re.compile(r"KeeperErrorCode = (.+?)(?: for (\S+))?\s*$", re.MULTILINE)


def _explain_error(query: str) -> Answer | None:
    if name := ERROR_BY_CODE.get(query):
        return _error_answer(name, Text("ask.code", {"code": query}))
    normalized = _normalize_error(query)
    for form in (normalized, normalized.removeprefix("z")):
        if form != "ok" and (name := _ERROR_NAMES.get(form)):
            return _error_answer(name, Text("ask.exact"))
    return None


def _explain_keeper_error(query: str) -> Answer | None:
    match = _KEEPER_ERROR.search(query)
    if match and (name := _ERROR_NAMES.get(_normalize_error(match[1]))):
        return _error_answer(name, Text("ask.inside", {"word": match[1]}))
    return None


def _error_answer(name: str, because: Text) -> Answer:
    code = next(code for code, code_name in ERROR_BY_CODE.items() if code_name == name)
    title = Text("ask.error", {"name": name, "code": code})
    return Answer(title, Text(f"ask.error.{name}"), because)


def _explain_key(query: str) -> Answer | None:
    match = _KEY_LINE.fullmatch(query)
    key_info = find_key(match[1]) if match else None
    if key_info is None and match:
        keys_by_lowercase = {name.lower(): name for name in KEYS}
        key_info = KEYS.get(keys_by_lowercase.get(match[1].lower(), ""))
    if key_info is None:
        return None
    title = Text("ask.key", {"name": key_info.name})
    params = {"what": meaning_of(key_info.name), "default": key_info.default or "-"}
    return Answer(title, Text("ask.key.what", params), Text("ask.exact"))


def _explain_variable(query: str) -> Answer | None:
    """Explain an image's variable, such as ZOO_TICK_TIME."""
    name = query.partition("=")[0].strip()
    for image in (OFFICIAL, BITNAMI, CONFLUENT):
        reason = Text("ask.variable.of", {"image": image.name})
        title = Text("ask.variable", {"name": name})
        if name in (image.my_id, image.servers):
            part = "my-id" if name == image.my_id else "servers"
            return Answer(title, Text(f"ask.variable.{part}"), reason)
        key = "clientPort" if name == image.client_port else image.keys.get(name)
        if key is not None and (setting := _explain_key(key)) is not None:
            return setting._replace(title=title, because=reason)
    return None


def _explain_property(query: str) -> Answer | None:
    """Explain a system property, such as -Dzookeeper.sasl.client=false."""
    match = _KEY_LINE.fullmatch(query)
    return _look_up("property", match[1]) if match else None


def _explain_refusal(query: str) -> Answer | None:
    match = re.search("connection refused|econnrefused", query, re.IGNORECASE)
    if match is None:
        return None
    title = Text("ask.cause", {"what": query.splitlines()[0][:200]})
    reason = Text("ask.inside", {"word": match[0]})
    repair = Text("ask.refused.repair")
    return Answer(title, Text("ask.refused"), reason, None, repair)


def _explain_command(query: str) -> Answer | None:
    return _look_up("word", query.lower())


def _explain_metric(query: str) -> Answer | None:
    name = re.split(r"[{\s]", query.lower(), maxsplit=1)[0]
    if name in _COMMON_WORDS and re.search(r"\s[^\W\d]", query):  # a sentence begins so
        return None
    name = "zk_" + name.removeprefix("zookeeper_").removeprefix("zk_")
    return _look_up("metric", name) or _look_up("metric", _SUMMARY_SUFFIX.sub("", name))


def _explain_port(query: str) -> Answer | None:
    match = _PORT_PATTERN.fullmatch(query)
    return _look_up("port", match[1]) if match else None


def _explain_ports(query: str) -> Answer | None:
    port_numbers = re.findall(r"(?<!\d)\d{4}(?!\d)", query)
    port_numbers = [port for port in port_numbers if f"ask.port.{port}" in CATALOG]
    if not port_numbers or len(query) > _QUESTION_CHARS_MAX:
        return None
    meanings = [Text(f"ask.port.{port}") for port in dict.fromkeys(port_numbers)]
    description = meanings.pop()
    while meanings:
        description = Text("ask.ports", {"one": meanings.pop(), "others": description})
    known_names = " · ".join(dict.fromkeys(port_numbers))
    reason = Text("ask.inside", {"word": known_names})
    return Answer(Text("ask.port", {"name": known_names}), description, reason)


def _look_up(kind: str, name: str) -> Answer | None:
    if f"ask.{kind}.{name}" not in CATALOG:
        return None
    title = Text(f"ask.{kind}", {"name": name})
    return Answer(title, Text(f"ask.{kind}.{name}"), Text("ask.exact"))


def _explain_log_line(query: str) -> Answer | None:
    """Explain a log line, or an exception and its message."""
    first, *extra_lines = query.splitlines() or [""]
    line = parse(first)._replace(more=tuple(extra_lines))
    if not line.level and _STATE_QUESTION.fullmatch(query):
        return None
    # People often leave out the ids or addresses at the end of a message.
    completions = (line._replace(message=line.message + end) for end in ("", " ", ": "))
    recognized = next(filter(None, map(recognise, completions)), None)
    cause = cause_of(line)
    if recognized is not None and recognized.key == "exception":
        recognized = None
    title = Text("ask.line") if recognized else Text("ask.cause", {"what": first[:200]})
    if cause is not None and not (line.level == "INFO" and recognized):
        return _cause_answer(cause.how, title, Text("ask.template"))
    if recognized is None:
        return None
    advice = [f"{kind}.{recognized.key}" for kind in ("act", "depends", "expected")]
    verdict = next((key for key in advice if key in CATALOG), "")
    repair = Text(verdict, recognized.params) if verdict else None
    description = Text(f"log.{recognized.key}", recognized.params)
    return Answer(title, description, Text("ask.template"), None, repair)


def _explain_mention(query: str) -> Answer | None:
    """Explain an error, metric or key that a longer text mentions."""
    words = re.findall(r"[A-Za-z][\w.]{4,80}", query)
    words = [word for word in words if word.lower() not in _COMMON_WORDS]
    for word in words:
        if reply := _explain_error(word):
            return reply._replace(because=Text("ask.inside", {"word": word}))
    for word in words:
        if len(query.split()) < 8 and (
            reply := _explain_metric(word) or _explain_key(word)
        ):
            return reply._replace(because=Text("ask.inside", {"word": word}))
    return None


def _explain_length(query: str) -> Answer | None:
    """Explain a packet length that is really ASCII text, such as 1195725856."""
    if not _LONG_NUMBER.fullmatch(query):
        return None
    title = Text("ask.number", {"name": query})
    return _cause_answer(length_cause(int(query)).how, title, Text("ask.bytes"))


def _cause_answer(cause: Text, title: Text, because: Text) -> Answer:
    keep, repair = cause.variant("{}.keep"), cause.variant("{}.repair")
    return Answer(title, cause, because, keep, repair)


_BY_NAME = (_explain_error, _explain_keeper_error, _explain_key, _explain_variable)
_BY_SYNTAX = (_explain_property, _explain_command, _explain_metric, _explain_port)
_BY_CONTENT = (_explain_log_line, _explain_refusal, _explain_mention, _explain_length)
_EXPLAINERS = (*_BY_NAME, *_BY_SYNTAX, *_BY_CONTENT, _explain_ports)  # tried in order
