"""Translates a Config into the settings that each state machine needs."""

from contextlib import suppress
from math import isfinite

from node.broadcast.limits import Limits
from node.clients.cleaner import CleanerLimits
from node.clients.state import OUTSTANDING_MAX, ClientSettings
from node.clients.throttle import ThrottleLimits
from node.config.config import ADMIN_PORT, Config, ConfigError
from node.election.machine import ElectionTimeouts
from node.events.events import NodeStarted
from node.identity import acl_rules, audit_user, auth_settings
from node.members.membership import Membership
from node.members.quorum import Ensemble, Majority
from node.peer import Member
from node.storage.log_reader import SNAPSHOT_SIZE_FACTOR
from node.storage.purge import RETAIN_MIN
from node.wire.limits import COMMIT_LOG_COUNT

READ_ONLY_MIN_MS = 2000  # how long to look for a leader before reads are answered
SID_MAX = 254  # with extendedTypesEnabled


def started_event(config: Config, pid: int) -> NodeStarted:
    """Return the event that reports the server process's start."""
    return NodeStarted(
        config.role,
        tuple(sorted(config.voters)),
        tuple(sorted(config.observers)),
        config.client_port,
        port(config, "admin.serverPort", ADMIN_PORT),
        config.tick_ms,
        config.init_limit,
        config.sync_limit,
        pid,
        config.flag("reconfigEnabled"),
    )


def apply_reconfig(config: Config, committed: Ensemble) -> Config:
    """Return the config after a reconfig: new members and client address."""
    config = config._replace(
        servers={server.sid: server for server in committed.servers},
        version=committed.version,
        groups=committed.quorum.groups,
    )
    own_server = committed.server(config.my_id)
    if own_server is None or not own_server.client_port:
        return config
    return config._replace(
        client_host=own_server.client_host, client_port=own_server.client_port
    )


def config_warnings(config: Config) -> tuple[str, ...]:
    """Return one warning for each setting that is ignored or cannot be honoured."""
    warnings = list(config.warnings)
    key = "autopurge.snapRetainCount"
    count = config.number(key, RETAIN_MIN)
    if count < RETAIN_MIN:
        warnings.append(
            f"{config.where(key)}: Invalid {key}: {count}. Defaulting to {RETAIN_MIN}"
        )
    key = "db.autocreate"
    if config.extra.get(key, "true").lower() not in ("true", "false"):
        warnings.append(
            f"{config.where(key)}: {key} must be true or false. Defaulting to true"
        )
    return tuple(warnings)


def member(config: Config) -> Member:
    """Return the peer's membership, limits and timeouts."""
    limits = Limits(
        config.tick_ms, max(config.init_limit, 1), max(config.sync_limit, 1)
    )
    read_only_after_ms = 0
    if config.servers and config.flag("readonlymode.enabled"):
        read_only_after_ms = max(READ_ONLY_MIN_MS, config.tick_ms)
    reconnect_spread_ms = config.number("observer.reconnectDelayMs", 0, minimum=0)
    return Member(
        membership(config),
        limits,
        _election_timeouts(config),
        read_only_after_ms,
        reconnect_spread_ms,
    )


def _election_timeouts(config: Config) -> ElectionTimeouts:
    default = ElectionTimeouts()
    return ElectionTimeouts(
        config.number("quorumlab.finalizeWaitMs", default.finalize_ms, minimum=0),
        config.number(
            "fastleader.minNotificationInterval", default.resend_min_ms, minimum=1
        ),
        config.number(
            "fastleader.maxNotificationInterval", default.resend_max_ms, minimum=1
        ),
    )


def membership(config: Config) -> Membership:
    """Return the configured membership; a standalone server is its own majority."""
    if not config.servers:
        alone = Ensemble(Majority([config.my_id]))
        return Membership(config.my_id, alone)
    members = Membership(
        config.my_id,
        config.ensemble(),
        config.next_ensemble,
        dynamic=config.flag("reconfigEnabled"),
        observer_masters=observers_port(config) > 0,
    )
    if config.extra.get("oraclePath"):
        members.set_oracle_answer(may_lead_alone=False)
    return members


def observers_port(config: Config) -> int:
    """Return the observer master port; 0 if observers connect to the leader."""
    return port(config, "observerMasterPort", 0)


def port(config: Config, key: str, default: int) -> int:
    """Return the value of a port setting; ConfigError if it is out of range."""
    number = config.number(key, default)
    if not 0 <= number <= 65535:
        message = f"{key} {number} is out of range 0..65535"
        raise ConfigError(f"{config.where(key)}: {message}")
    return number


def commit_log_count(config: Config) -> int:
    """Return how many committed transactions are kept in memory for DIFF syncs."""
    return config.number("commitLogCount", COMMIT_LOG_COUNT, minimum=1)


def snapshot_size_factor(config: Config) -> float:
    """Return the largest DIFF from the log, as a fraction of the snapshot's size."""
    key = "snapshotSizeFactor"
    text = config.extra.get(key, str(SNAPSHOT_SIZE_FACTOR))
    with suppress(ValueError):
        if isfinite(factor := float(text)):
            return factor
    raise ConfigError(f"{config.where(key)}: {key} must be a number, not {text!r}")


def client_settings(config: Config) -> ClientSettings:
    """Return the settings of the client service."""
    return ClientSettings(
        config.my_id,
        config.tick_ms,
        config.min_session_ms,
        config.max_session_ms,
        max(config.max_client_cnxns, 0),  # negative means no limit, as in Java
        config.number("globalOutstandingLimit", OUTSTANDING_MAX, minimum=0),
        _cleaner_limits(config),
        config.flag("standaloneEnabled", default=True),
        config.flag("enforceQuota"),
        config.flag("localSessionsEnabled") and bool(config.servers),  # as in Java
        config.flag("localSessionsUpgradingEnabled"),
        _throttle_limits(config),
        config.number("request_throttle_max_requests", 0, minimum=0),
        config.extra.get("leaderServes", "yes") != "no",
        config.number("maxCnxns", 0, minimum=0),
        auth_settings(config),
        acl_rules(config),
        audit_user(config),
        config.flag("multiAddress.enabled"),
        config.flag("digest.enabled", default=True),
        config.flag("reconfigEnabled"),
    )


def _cleaner_limits(config: Config) -> CleanerLimits:
    """Return the limits for deleting containers and TTL nodes."""
    key = "znode.container."
    default = CleanerLimits()
    return CleanerLimits(
        config.number(f"{key}checkIntervalMs", default.interval_ms, minimum=1),
        config.number(f"{key}maxPerMinute", default.max_per_minute, minimum=1),
        config.number(f"{key}maxNeverUsedIntervalMs", default.never_used_ms, minimum=0),
        ttl_nodes=_extended_types_enabled(config),
    )


def _throttle_limits(config: Config) -> ThrottleLimits:
    """Return the rate limits for handshakes."""
    key = "connection_throttle_"
    default = ThrottleLimits()
    local = config.number(f"{key}local_session_weight", default.local_weight, minimum=1)
    global_weight = max(local, default.global_weight)
    renew_weight = max(local, default.renew_weight)
    return ThrottleLimits(
        config.number(f"{key}tokens", default.tokens, minimum=0),
        config.number(f"{key}fill_time", default.fill_ms, minimum=1),
        config.number(f"{key}fill_count", default.fill_count, minimum=1),
        config.flag(f"{key}weight_enabled"),
        config.number(f"{key}global_session_weight", global_weight, minimum=local),
        local,
        config.number(f"{key}renew_session_weight", renew_weight, minimum=local),
    )


def _extended_types_enabled(config: Config) -> bool:
    """Return whether nodes may have a time to live.

    If so, an ephemeralOwner whose highest byte is 0xff marks a TTL node.  Session ids
    begin with the server id, so server 255 must not create sessions.
    """
    key = "extendedTypesEnabled"
    is_enabled = config.flag(key)
    if is_enabled and config.my_id > SID_MAX:
        raise ConfigError(
            f"{config.where(key)}: {key} is true but server id {config.my_id} is too"
            f" large: it cannot be larger than {SID_MAX}"
        )
    return is_enabled
