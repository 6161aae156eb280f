"""Checks of one server's settings."""

import re
from collections.abc import Iterator
from pathlib import PurePosixPath, PureWindowsPath

from labctl.base.i18n.text import Text
from labctl.diagnosis.doctor import repairs
from labctl.diagnosis.doctor.finding import EMPTY_VALUE, Finding, consider, fix
from labctl.diagnosis.doctor.model import Member, Server
from node.config import config_keys
from node.config.config_keys import JVM_ONLY, JVM_PREFIX, MASK_TEXT, find_key, is_secret
from node.config.java_rules import BOOLEAN_KEYS, INTEGER_KEYS, is_integer
from node.image.dialects import BITNAMI, CONFLUENT, OFFICIAL

_INT_KEYS = ("admin.serverPort", "snapCount")  # Java ignores what is not a number
_REQUIRED_KEYS = "dataDir clientPort initLimit syncLimit dynamicConfigFile".split()
_TRAILING_COMMENT = re.compile(r"(?:^|\s+)(#|//(?=\s|$))")
_SANE_TICK_MS = range(100, 60_001)
_PURGE, _RETAIN_KEY = "autopurge.purgeInterval", "autopurge.snapRetainCount"
WHITELIST_KEY = "4lw.commands.whitelist"


def _is_essential(key: str, value: str) -> bool:
    """Return whether a server that ignores this line fails, or runs unprotected."""
    is_required = key in _REQUIRED_KEYS or key.startswith("server.")
    is_security = config_keys.is_ignored_security_setting(key, value)
    return is_required or is_security or key.startswith("ssl.")


def _check_file(server: Server) -> Iterator[Finding]:
    file = server.config.file
    if file.utf16:
        yield fix("utf-16", file.where)
    elif file.text.startswith("\ufeff"):
        hidden = [s for s in server.config.settings if s.where == file.at(1)]
        hides_key = any(_is_essential(s.key, s.value) for s in hidden)
        known = [s.key for s in hidden if find_key(s.key) or Member.of(s)]
        lost = Text("doctor.bom-hides", {"key": known[0]}) if known else ""
        yield (fix if hides_key else consider)("bom", file.at(1), lost=lost)
    drive = PureWindowsPath(server.config.value("dataDir")).drive  # no zkServer.sh
    if "\r\n" in file.text and not drive:
        yield consider("crlf", file.where)
    for number, line in enumerate(file.text.splitlines(), 1):
        key, _, raw = (part.strip() for part in line.partition("="))
        if key in ("dataDir", "dataLogDir", "dynamicConfigFile"):
            value = server.config.value(key)
            # A server creates its log folder under any name, but must find the others.
            report = consider if key == "dataLogDir" else fix
            fixed = re.sub(r"\\+", "/", raw.replace("\\:", ":"))
            if re.search(r"\\[^:= ]", re.sub(r"\\\\|\\u[0-9a-fA-F]{4}", "", raw)):
                at = file.at(number)
                yield report(
                    "backslash", at, key=key, raw=raw, folder=value, right=fixed
                )
            elif re.match(r"[A-Za-z]:[^\\/]", value):
                yield report("backslash-lost", file.at(number), key=key, folder=value)


def _check_keys(server: Server) -> Iterator[Finding]:
    seen: dict[str, str] = {}
    values = {s.key: s.value for s in reversed(server.config.settings)}  # first
    lacks_secret = False  # the previous line: its password may have slipped to this one
    for key, value, location in server.config.settings:
        if mark := config_keys.false_comment_mark(key):
            yield consider("disabled", location, mark=mark)
            continue
        shown_key = MASK_TEXT if lacks_secret else config_keys.printable_key(key, value)
        lacks_secret = not value and find_key(key) is not None and is_secret(key)
        if key in seen and key.startswith("server.") and values[key] != value:
            # On one machine, other checks notice if a server has lost its line.
            is_spare = server.shares_machine and len(server.config.voters) >= 3
            report = consider if is_spare else fix
            yield report("id-twice", location, key=key, first=seen[key])
        elif key in seen and server.config.file:
            yield consider("key-twice", location, key=key, first=seen[key])
        seen[key] = location.rpartition(":")[2]
        known_key = None if key.startswith(JVM_PREFIX) else find_key(key)
        suggest = config_keys.intended_key if known_key else config_keys.nearest_key
        if suggestion := suggest(key):
            advice = repairs.spelling(suggestion, value, suggestion, values)
            is_missed = _is_essential(suggestion, value) and suggestion not in values
            report = fix if is_missed else consider
            yield report(
                "typo", location, key=shown_key, near=suggestion, advice=advice
            )
        elif known_key is None:
            yield consider("unknown", location, key=shown_key)
        elif known_key.fate == JVM_ONLY:
            yield consider("jvm-only", location, key=key, note="")
        elif known_key.name in config_keys.JVM_PROPERTIES:
            yield consider("jvm-only", location, key=key, note=Text("doctor.obeyed"))
        if config_keys.has_joined_secret(key, value):
            yield fix("joined", location, key=key)
        elif value == server.config.value(key):  # otherwise a later line wins
            yield from _check_type(key, value, location)
            if known_key or key.startswith(config_keys.MEMBERSHIP_PREFIXES):
                yield from _check_comment(key, value, location)


def _check_comment(key: str, value: str, location: str) -> Iterator[Finding]:
    """Report a comment after a value; `_check_type` does so for numbers and flags."""
    is_typed = key in BOOLEAN_KEYS or key in INTEGER_KEYS or key in _INT_KEYS
    comment = _TRAILING_COMMENT.search(value)
    if comment and not is_typed:
        is_hidden = is_secret(key)  # a password may really contain the mark
        right = f"{key}={MASK_TEXT if is_hidden else value[: comment.start()]}"
        report = consider if is_hidden or key == "dataLogDir" else fix
        yield report("comment", location, key=key, mark=comment[1], right=right)


def _check_type(key: str, value: str, location: str) -> Iterator[Finding]:
    shown = value or EMPTY_VALUE
    if key in BOOLEAN_KEYS and value.lower() not in ("true", "false"):
        yield fix("not-a-flag", location, key=key, value=shown)
    elif key in _INT_KEYS and not is_integer(value):
        yield consider("ignored", location, key=key, value=shown)
    elif key in INTEGER_KEYS and not is_integer(value):
        has_unit = key == _PURGE and re.fullmatch(r"(?i)\d+(?:ms|[smhd])", value)
        note = Text("doctor.purge-unit") if has_unit else ""
        yield fix("not-a-number", location, key=key, value=shown, note=note)


def _check_values(server: Server) -> Iterator[Finding]:
    config = server.config
    if not 0 <= (port := config.number("clientPort", 0)) <= 65535:
        yield fix("port-range", config.at("clientPort"), key="clientPort", port=port)
    if config.value("electionAlg") not in ("", "3"):
        yield fix("election-alg", config.at("electionAlg"))
    if config.value("forceSync").lower() == "no":
        yield consider("no-fsync", config.at("forceSync"))
    folder = config.value("dataDir")
    if repairs.is_temporary(folder) and not server.volume(folder):
        params = {"right": repairs.lasting_folder(folder), "log": _log_in_tmp(server)}
        yield consider("in-tmp", config.at("dataDir"), folder=folder, **params)
    elif folder and not PureWindowsPath(folder).anchor:
        yield consider("relative", config.at("dataDir"), folder=folder)
    if config.number(_PURGE, 1) <= 0:
        yield consider("no-purge", config.at(_PURGE))
    if (retain_count := config.number(_RETAIN_KEY, 3)) < 3:
        yield consider("retain", config.at(_RETAIN_KEY), retain=retain_count)
    if "*" in config.value(WHITELIST_KEY) and not config.value("quorumlab.lab"):
        yield consider("words-all", config.at(WHITELIST_KEY))


def _log_in_tmp(server: Server) -> Text | str:
    folder = server.config.value("dataLogDir")
    if not repairs.is_temporary(folder) or server.volume(folder):
        return ""
    return Text("doctor.log-in-tmp", {"right": repairs.lasting_folder(folder)})


def _check_timeouts(server: Server) -> Iterator[Finding]:
    config = server.config
    tick = config.number("tickTime", 3000)
    if tick <= 0:
        yield fix("tick-zero", config.at("tickTime"))
        return
    if tick not in _SANE_TICK_MS:
        settings = repairs.usual_tick(config)
        yield consider("tick-odd", config.at("tickTime"), tick=tick, settings=settings)
    for key, right in repairs.USUAL_LIMITS.items():
        if config.members and config.number(key, 1) <= 0:
            yield fix("limit-zero", config.at(key), key=key, right=right)
    init_limit = config.number("initLimit", 10)
    sync = config.number("syncLimit", 5)
    if sync == 1 or 0 < sync * tick < 1000:
        settings = repairs.longer_sync_limit(tick, init_limit)
        location = config.at("syncLimit")
        yield consider("sync-short", location, sync=sync, tick=tick, settings=settings)
    if 0 < init_limit < sync:
        location = config.at("initLimit")
        right = max(sync, repairs.USUAL_LIMITS["initLimit"])
        yield consider("init-short", location, sync=sync, init=init_limit, right=right)
    low = config.number("minSessionTimeout", -1)
    high = config.number("maxSessionTimeout", -1)
    location = config.at("maxSessionTimeout" if low == -1 else "minSessionTimeout")
    low = 2 * tick if low == -1 else low
    high = 20 * tick if high == -1 else high
    if low > high:
        yield fix("session-range", location, low=low, high=high)


def _check_overflow(server: Server) -> Iterator[Finding]:
    """Report a timeout that is negative in Java, which multiplies 32-bit integers."""
    config = server.config
    tick = config.number("tickTime", 3000)
    ticks = {
        key: config.number(key, 0) for key in repairs.USUAL_LIMITS if config.members
    }
    if not config.value("maxSessionTimeout"):
        ticks["maxSessionTimeout"] = 20
    for key, limit in ticks.items():
        if min(limit, tick) > 0 and limit * tick % 2**32 >= 2**31:
            params = {"key": key, "limit": limit, "tick": tick}
            yield fix("tick-overflow", config.at("tickTime"), **params)


def _check_missing(server: Server) -> Iterator[Finding]:
    """Report absent settings, but only if the whole configuration was read."""
    config = server.config
    if not server.complete:
        return
    for key, right in repairs.USUAL_LIMITS.items():
        if config.members and not config.value(key):
            yield fix("no-limit", config.where, key=key, right=right)
    data = config.value("dataDir")
    log = config.value("dataLogDir") or data
    if not data:
        yield fix("no-data-dir", config.where)
    elif config.members and PurePosixPath(log) == PurePosixPath(data):
        yield consider("log-dir", config.at("dataLogDir"), folder=data)
    if not config.value(_PURGE):
        yield consider("no-purge", config.where)
    if not config.value(WHITELIST_KEY) and server.is_3_5_or_later:
        yield consider("words-few", config.where)
    yield from _check_tls(server)
    dynamic = config.value("dynamicConfigFile")
    if dynamic and not config.dynamic:
        if server.has_dynamic_file:  # otherwise it is listed as not read
            yield fix("dynamic-missing", config.at("dynamicConfigFile"), path=dynamic)
    elif dynamic and not config.members:
        yield fix("dynamic-empty", config.dynamic.where)
    else:
        yield from _check_client_port(server)
        lists_itself = server.notation.dialect is OFFICIAL
        listed = config.members or config.unreadable_members or lists_itself
        if config.value("standaloneEnabled").lower() == "false" and not listed:
            yield fix("no-standalone", config.at("standaloneEnabled"))


def _check_client_port(server: Server) -> Iterator[Finding]:
    config = server.config
    members = [server.own] if server.own else [*config.members.values()]
    if config.value("clientPort") or config.value("secureClientPort"):
        return
    if any(member.line.client_port or member.line.secure_port for member in members):
        return
    if server.notation.dialect is CONFLUENT:
        yield fix("c-client-port", server.where, name=server.name)
    elif server.notation.dialect is not OFFICIAL:
        yield fix("no-client-port", config.where)
    elif members and not server.is_ours:
        portless = [sid for sid, m in config.members.items() if not m.line.client_port]
        ids = ", ".join(f"server.{sid}" for sid in portless)
        yield fix("c-no-client-part", members[0].where, ids=ids)


def _check_tls(server: Server) -> Iterator[Finding]:
    config = server.config
    for key, prefix in (("secureClientPort", "ssl"), ("sslQuorum", "ssl.quorum")):
        store = f"{prefix}.keyStore.location"
        if config.value(key).lower() not in ("", "false") and not config.value(store):
            yield fix("no-keystore", config.at(key), key=key, store=store)
    uses_netty = config.value("serverCnxnFactory").endswith("NettyServerCnxnFactory")
    is_set_by_image = server.notation.dialect is BITNAMI
    if config.value("secureClientPort") and not uses_netty and not is_set_by_image:
        yield fix("needs-netty", config.at("secureClientPort"))


CHECKS = (
    _check_file,
    _check_keys,
    _check_timeouts,
    _check_overflow,
    _check_values,
    _check_missing,
)
