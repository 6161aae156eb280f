"""Formats a client connection for `stat`, `cons` and the AdminServer.

Based on ZooKeeper's ServerCnxn (dumpConnectionInfo, getConnectionInfo).
"""

from typing import Any

from node.clients.connection import Connection
from node.zxid import show

_UINT32_MASK = 0xFFFFFFFF


def stat_line(conn: Connection) -> str:
    """Return a connection's line in the output of `stat`."""
    counts = f"queued={len(conn.pending)},recved={conn.recved},sent={conn.sent}"
    return f"/{conn.address}[{1 if conn.session else 0}]({counts})"


def cons_line(conn: Connection, now_ms: int, wall_ms: int) -> str:
    """Return a connection's line in `cons`; without a session, as in `stat`."""
    if not conn.session:
        return stat_line(conn)
    latency = conn.latency
    last = f"lcxid=0x{conn.last_cxid & _UINT32_MASK:x}," if conn.last_cxid >= 0 else ""
    return (
        f"{stat_line(conn)[:-1]},"
        f"sid={show(conn.session)},lop={conn.last_op_name()},"
        f"est={_established_wall_ms(conn, now_ms, wall_ms)},to={conn.timeout_ms},{last}"
        f"lzxid={show(conn.last_zxid)},lresp={conn.last_response_ms},"
        f"llat={latency.last_ms},minlat={latency.min_ms},"
        f"avglat={latency.average_ms():.0f},maxlat={latency.max_ms})"
    )


def brief_info(conn: Connection) -> dict[str, Any]:
    """Return a connection's entry in the AdminServer's `stats`."""
    return {
        "remote_socket_address": conn.address,
        "interest_ops": 0 if conn.paused else 1,
        "outstanding_requests": len(conn.pending),
        "packets_received": conn.recved,
        "packets_sent": conn.sent,
    }


def full_info(conn: Connection, now_ms: int, wall_ms: int) -> dict[str, Any]:
    """Return a connection's entry in the AdminServer's `connections`."""
    description = brief_info(conn)
    if not conn.session:
        return description
    latency = conn.latency
    return description | {
        "session_id": conn.session,
        "last_operation": conn.last_op_name(),
        "established": _established_wall_ms(conn, now_ms, wall_ms),
        "session_timeout": conn.timeout_ms,
        "last_cxid": conn.last_cxid,
        "last_zxid": conn.last_zxid,
        "last_response_time": conn.last_response_ms,
        "last_latency": latency.last_ms,
        "min_latency": latency.min_ms,
        "avg_latency": int(latency.average_ms()),
        "max_latency": latency.max_ms,
    }


def _established_wall_ms(conn: Connection, now_ms: int, wall_ms: int) -> int:
    """Return when the connection was opened, in milliseconds since 1970."""
    return wall_ms - (now_ms - conn.established_ms)
