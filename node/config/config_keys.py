"""Every key that ZooKeeper 3.9 knows in zoo.cfg, and what this server does with it.

A key that controls membership or access is either applied or rejected at startup. Any
other key that has no effect here triggers a warning, unless it is set to the default
listed with it.

Sources: Apache ZooKeeper's QuorumPeerConfig, and the system properties
`zookeeper.KEY` that its other classes read; `labctl config explain KEY` says what
each one means.
"""

import heapq
import re
from collections.abc import Mapping
from functools import lru_cache
from itertools import pairwise
from typing import NamedTuple

from node.config.properties import parse_properties
from node.members.groups import KEYS as GROUP_KEYS

MEMBERSHIP_PREFIXES = ("server.", *GROUP_KEYS)
MASK_TEXT = "***"  # shown in place of a secret
OBEYED, IGNORED, JVM_ONLY = "obeyed", "ignored", "jvm-only"


class ConfigKey(NamedTuple):
    """One key, or a family of keys whose name ends with `.*`."""

    name: str
    fate: str
    default: str  # the value if the key is unset; "": none, or the key is required


# One key per line, followed by its default.
_OBEYED_KEYS = """
tickTime 3000
initLimit
syncLimit
connectToLearnerMasterLimit
dataDir
dataLogDir
datadir.autocreate true
db.autocreate true
clientPort
clientPortAddress 0.0.0.0
maxClientCnxns 60
maxCnxns 0
leaderServes yes
minSessionTimeout -1
maxSessionTimeout -1
electionAlg 3
peerType participant
quorumListenOnAllIPs false
multiAddress.enabled false
oraclePath
electionPortBindRetry 3
cnxTimeout 5000
tcpKeepAlive false
clientTcpKeepAlive false
server.*
group.*
weight.*
dynamicConfigFile
reconfigEnabled false
standaloneEnabled true
snapCount 100000
snapSizeLimitInKb 4194304
forceSync yes
fsync.warningthresholdms 1000
commitLogCount 500
forceSnapshotSync false
snapshot.trust.empty false
observerMasterPort 0
observer.reconnectDelayMs 0
snapshotSizeFactor 0.33
autopurge.snapRetainCount 3
autopurge.purgeInterval 0
preAllocSize 65536
globalOutstandingLimit 1000
extendedTypesEnabled false
enforceQuota false
digest.enabled true
localSessionsEnabled false
localSessionsUpgradingEnabled false
readonlymode.enabled false
request_throttle_max_requests 0
connection_throttle_tokens 0
connection_throttle_fill_time 1
connection_throttle_fill_count 1
connection_throttle_weight_enabled false
connection_throttle_global_session_weight 3
connection_throttle_local_session_weight 1
connection_throttle_renew_session_weight 2
znode.container.checkIntervalMs 60000
znode.container.maxPerMinute 10000
znode.container.maxNeverUsedIntervalMs 0
4lw.commands.whitelist srvr
admin.enableServer true
admin.serverAddress 0.0.0.0
admin.serverPort 8080
admin.commandURL /commands
admin.portUnification false
admin.forceHttps false
admin.needClientAuth false
admin.snapshot.enabled true
admin.restore.enabled true
admin.rateLimiterIntervalInMS 300000
metricsProvider.className org.apache.zookeeper.metrics.impl.DefaultMetricsProvider
metricsProvider.httpHost 0.0.0.0
metricsProvider.httpPort 7000
metricsProvider.httpsPort
metricsProvider.ssl.keyStore.location
metricsProvider.ssl.keyStore.password
metricsProvider.ssl.keyStore.type
metricsProvider.ssl.trustStore.location
metricsProvider.ssl.trustStore.password
metricsProvider.ssl.trustStore.type
metricsProvider.ssl.need.client.auth true
metricsProvider.ssl.want.client.auth true
metricsProvider.ssl.enabledProtocols
metricsProvider.ssl.ciphersuites
fastleader.minNotificationInterval 200
fastleader.maxNotificationInterval 60000
DigestAuthenticationProvider.superDigest
DigestAuthenticationProvider.enabled true
DigestAuthenticationProvider.digestAlg SHA1
java.security.auth.login.config
sasl.serverconfig Server
authProvider.*
superUser
superUser.*
SASLAuthenticationProvider.superPassword
sessionRequireClientSASLAuth false
enforce.auth.enabled false
enforce.auth.schemes
allowSaslFailedClients false
letAnySaslUserDoX
kerberos.removeHostFromPrincipal false
kerberos.removeRealmFromPrincipal false
skipACL no
ensembleAuthName
ssl.authProvider x509
audit.enable false
audit.impl.class org.apache.zookeeper.audit.Slf4jAuditLogger
quorum.auth.enableSasl false
quorum.auth.serverRequireSasl false
quorum.auth.learnerRequireSasl false
quorum.auth.learner.saslLoginContext QuorumLearner
quorum.auth.server.saslLoginContext QuorumServer
secureClientPort
secureClientPortAddress
client.portUnification false
client.certReload false
sslQuorum false
portUnification false
sslQuorumReloadCertFiles false
X509AuthenticationProvider.superUser
ssl.keyStore.location
ssl.keyStore.password
ssl.keyStore.passwordPath
ssl.keyStore.type
ssl.trustStore.location
ssl.trustStore.password
ssl.trustStore.passwordPath
ssl.trustStore.type
ssl.clientAuth need
ssl.hostnameVerification true
ssl.clientHostnameVerification false
ssl.allowReverseDnsLookup true
ssl.protocol
ssl.enabledProtocols
ssl.ciphersuites
ssl.handshakeDetectionTimeoutMillis 5000
ssl.crl false
ssl.ocsp false
ssl.context.supplier.class
ssl.quorum.keyStore.location
ssl.quorum.keyStore.password
ssl.quorum.keyStore.passwordPath
ssl.quorum.keyStore.type
ssl.quorum.trustStore.location
ssl.quorum.trustStore.password
ssl.quorum.trustStore.passwordPath
ssl.quorum.trustStore.type
ssl.quorum.clientAuth need
ssl.quorum.hostnameVerification true
ssl.quorum.clientHostnameVerification true
ssl.quorum.allowReverseDnsLookup true
ssl.quorum.protocol
ssl.quorum.enabledProtocols
ssl.quorum.ciphersuites
ssl.quorum.handshakeDetectionTimeoutMillis 5000
ssl.quorum.crl false
ssl.quorum.ocsp false
ssl.quorum.context.supplier.class
quorumlab.finalizeWaitMs 200
quorumlab.events
quorumlab.lab
jute.maxbuffer 1048575
"""

_IGNORED_KEYS = """
clientPortListenBacklog -1
syncEnabled true
quorum.auth.kerberos.servicePrincipal zkquorum/localhost
quorum.cnxn.threads.size 20
multiAddress.reachabilityCheckEnabled true
multiAddress.reachabilityCheckTimeoutMs 1000
metricsProvider.*
jvm.pause.monitor false
jvm.pause.warn-threshold.ms 10000
jvm.pause.info-threshold.ms 1000
jvm.pause.sleep.time.ms 500
admin.idleTimeout 30000
admin.httpVersion 11
txnLogSizeLimitInKb -1
flushDelay 0
maxWriteQueuePollTime
maxBatchSize 1000
enableEagerACLCheck false
closeSessionTxn.enabled true
serializeLastProcessedZxid.enabled true
snapshot.compression.method
emulate353TTLNodes false
maxResponseCacheSize 400
maxGetChildrenResponseCacheSize 400
intBufferStartingSizeBytes 1024
serverCnxnFactory
nio.*
netty.advancedFlowControl.enabled false
netty.server.earlyDropSecureConnectionHandshakes false
netty.server.outstandingHandshake.limit -1
commitProcessor.*
quorumCnxnTimeoutMs -1
leader.maxTimeToWaitForEpoch -1
leader.maxConcurrentSnapSyncs 10
leader.maxConcurrentDiffSyncs 100
leader.ackLoggingFrequency 1000
leader.closeSocketAsync false
learner.closeSocketAsync false
learner.asyncSending false
leaderConnectDelayDuringRetryMs 100
observer.election.DelayMs 200
observer.syncEnabled true
observerMaster.sizeLimit 33554432
follower.skipLearnerRequestToNextProcessor false
forward_learner_requests_to_commit_processor_disabled false
request_throttle_stall_time 100
request_throttle_drop_stale true
request_stale_connection_check true
request_stale_latency_check false
request_throttler.shutdownTimeout 10000
throttled_op_wait_time 0
connection_throttle_freeze_time -1
connection_throttle_drop_increase 0.02
connection_throttle_drop_decrease 0.002
connection_throttle_decrease_ratio 0
largeRequestMaxBytes 104857600
largeRequestThreshold -1
watchManagerName
watcherCleanThreadsNum 2
watcherCleanThreshold 1000
watcherCleanIntervalInSeconds 600
maxInProcessingDeadWatchers -1
bitHashCacheSize 10
IPAuthenticationProvider.usexforwardedfor false
ssl.*
kerberos.*
security.auth_to_local DEFAULT
messageTracker.BufferSize 10
messageTracker.Enabled false
pathStats.*
testingonly.initialZxid
fips-mode true
jute.maxbuffer.extrasize
"""

# System properties without the prefix `zookeeper.`: in zoo.cfg they do nothing, here or
# in Java.
_JVM_ONLY_KEYS = """
follower.nodelay true
leader.nodelay true
"""


def _read(fate: str, table: str) -> dict[str, ConfigKey]:
    rows = [line.partition(" ") for line in table.strip().splitlines()]
    return {name: ConfigKey(name, fate, default) for name, _, default in rows}


KEYS: Mapping[str, ConfigKey] = {
    **_read(OBEYED, _OBEYED_KEYS),
    **_read(IGNORED, _IGNORED_KEYS),
    **_read(JVM_ONLY, _JVM_ONLY_KEYS),
}
# Java takes these only from its command line (-DKEY=VALUE); we read them from zoo.cfg.
JVM_PROPERTIES = frozenset(
    name
    for name, key in KEYS.items()
    if name.startswith(("znode.container.", "readonlymode.", "java.security.", "jute."))
    and key.fate == OBEYED
)
# A key's prefix on Java's command line: -Dzookeeper.KEY=VALUE.  In zoo.cfg a key with
# this prefix does nothing, because Java prepends the prefix again.
JVM_PREFIX = "zookeeper."
# Security settings: these must never be silently off when the user thinks they are on.
_SECURITY_KEYS = """
admin.forceHttps admin.needClientAuth audit.enable enforce.auth.enabled
sessionRequireClientSASLAuth DigestAuthenticationProvider.enabled
security.auth_to_local secureClientPort sslQuorum metricsProvider.httpsPort
quorum.auth.enableSasl quorum.auth.serverRequireSasl quorum.auth.learnerRequireSasl
ssl.crl ssl.ocsp ssl.ciphersuites ssl.enabledProtocols ssl.clientHostnameVerification
ssl.quorum.crl ssl.quorum.ocsp ssl.quorum.ciphersuites ssl.quorum.enabledProtocols
"""
_SECURITY_KEY_BY_LOWERCASE = {
    name.lower(): KEYS[name] for name in _SECURITY_KEYS.split()
}
_CANDIDATES_MAX = 6  # difflib is slow: it sees only the keys that share the most pairs
_MIN_SIMILARITY = 0.75
_MIN_SIMILARITY_SAME_PREFIX = 0.85  # the shared prefix alone makes such keys look alike
# A key that may hold a secret, with its separator.
_SECRET_KEY_PATTERN = (
    r"(?i)(?:metricsProvider\.)?ssl\.[\w.]{1,60}\s*="  # noqa: S105
    r"|(?:pas+w|secret)\w{0,20}\s*="
    r"|(?:Store\.password|superPassword|superDigest)[\s=:]"
)
_WILDCARD_KEYS = [key for key in KEYS.values() if key.name.endswith(".*")]


def find_key(name: str) -> ConfigKey | None:
    """Look up a key by either of its names; None if it is unknown."""
    plain = name.removeprefix(JVM_PREFIX)
    if plain in KEYS:
        return KEYS[plain]
    return next((k for k in _WILDCARD_KEYS if plain.startswith(k.name[:-1])), None)


def nearest_key(name: str, similarity: float = _MIN_SIMILARITY) -> str:
    """Return the known key that was probably meant; "" if there is none."""
    import difflib

    name = name.removeprefix(JVM_PREFIX)
    pairs = _bigrams(name)
    candidates = heapq.nlargest(
        _CANDIDATES_MAX, KEYS, lambda key: len(pairs & _bigrams(key))
    )
    return next(iter(difflib.get_close_matches(name, candidates, 1, similarity)), "")


def false_comment_mark(name: str) -> str:
    """Return the mark with which a line was disabled as in another format, or ""."""
    return next((mark for mark in (";", "//", "--") if name.startswith(mark)), "")


@lru_cache(1)  # each line's warning and its security check both ask
def intended_key(name: str) -> str:
    """Return the key that a misspelled one stands for; "" if it is not misspelled."""
    if false_comment_mark(name):
        return ""
    key = find_key(name)
    if key is None:
        return nearest_key(name)
    if key.fate == IGNORED and key in _WILDCARD_KEYS:  # ssl.* matches its typos, too
        similar_key = nearest_key(name, _MIN_SIMILARITY_SAME_PREFIX)
        return "" if similar_key.endswith("*") else similar_key
    return ""


@lru_cache(2 * len(KEYS))
def _bigrams(name: str) -> frozenset[str]:
    """Return the pairs of adjacent characters in a name, ignoring case."""
    return frozenset(map("".join, pairwise(name.lower())))


def ignored_key_warning(name: str, value: str) -> str:
    """Return the warning for a line of zoo.cfg that is ignored; "" if it is not.

    It never holds the value, which may be a password under a mistyped key.
    """
    key = find_key(name)
    similar_key = intended_key(name)
    name = printable_key(name, value)
    plain = name.removeprefix(JVM_PREFIX)
    if similar_key:
        return f"unknown key {name}; did you mean {similar_key}?"
    if key is None:
        if not value.strip("="):  # perhaps a password that slipped to its own line
            return "an unknown key without a value has no effect here"
        return f"unknown key {name}"
    if plain != name:
        hint = f"; did you mean {plain}?" if key.fate == OBEYED else ""
        return f"{name} has no effect here{hint}"
    if key.fate == OBEYED or value.lower() == key.default.lower():
        return ""
    return f"{name} has no effect here"


def is_ignored_security_setting(name: str, value: str) -> bool:
    """Return whether an ignored setting tries to enable a security feature.

    Its key may have a typo, the wrong case, Java's prefix or a byte order mark.
    """
    plain = name.removeprefix("\ufeff").lower().removeprefix(JVM_PREFIX)
    key = _SECURITY_KEY_BY_LOWERCASE.get(plain)
    if key is None:
        key = _SECURITY_KEY_BY_LOWERCASE.get(intended_key(name).lower())
    return key is not None and value.lower() not in ("", key.default.lower())


def is_secret(name: str) -> bool:
    """Return whether the value of a key may be a secret, and so must not be shown.

    That is true of every key that we do not know: it may be a mistyped password key.
    """
    plain = name.removeprefix(JVM_PREFIX)
    if plain in KEYS:
        return "password" in plain.lower() or plain.endswith(".superDigest")
    return not plain.startswith((*MEMBERSHIP_PREFIXES, "authProvider.", "superUser."))


def hide_secret(text: str) -> str:
    """Return one line of text, cut off where the value of a secret key begins."""
    for match in re.finditer(_SECRET_KEY_PATTERN, text):
        if is_secret(match[0].rstrip("=: \t")):  # ssl.protocol, say, is not
            return text[: match.end()] + MASK_TEXT
    return text


def has_joined_secret(name: str, value: str) -> bool:
    """Return whether a missing line break has made a secret part of this value."""
    return not is_secret(name) and hide_secret(value) != value


def printable_key(name: str, value: str) -> str:
    """Return a key for display, hiding a password joined to it by a missing `=`."""
    if value or name.removeprefix(JVM_PREFIX) in KEYS:
        return name
    return re.sub(r"(?is)(password|superDigest).+", rf"\1{MASK_TEXT}", name)


def without_secrets(text: str) -> str:
    """Return the text of a zoo.cfg with secret values hidden.

    If it has any, only its settings are returned: a comment may hold an old password.
    """
    settings = parse_properties(text)
    if not any(is_secret(setting.key) for setting in settings):
        return text
    return "".join(
        f"{key}={MASK_TEXT if is_secret(key) else value}\n"
        for key, value, _ in settings
        if value
    )
