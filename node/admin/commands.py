"""The AdminServer's commands: each maps a name and a query to a JSON document.

Names, fields and their types are ZooKeeper's (class Commands of 3.8.0); the extra
fields of `dump` and `quorumlab` are ours. This module contains no HTTP handling.
"""

from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from node.admin import holdings, restore, shed, snapshot
from node.admin.connections import brief_info, full_info
from node.admin.view import NOT_SERVING, View
from node.broadcast.leader import Leader
from node.broadcast.learner import Learner
from node.clients.connection import Connection
from node.config.config_keys import MASK_TEXT, is_secret, without_secrets
from node.storage.snapshot import snapshot_names, zxid_in
from node.wire.txn import DIGEST_VERSION
from node.zxid import counter_of, epoch_of, show

Document = dict[str, Any]
Query = Mapping[str, str]
NOT_INITIALIZED = "server is not initialized"

_ALWAYS_AVAILABLE_COMMANDS = frozenset(
    "configuration environment get_trace_mask initial_configuration last_snapshot"
    " quorumlab set_trace_mask system_properties voting_view zabstate".split()
)
# These change state or reveal zoo.cfg, so they need a trusted Host header.
_TRUSTED_HOST_COMMANDS = frozenset(
    "connection_stat_reset initial_configuration observer_connection_stat_reset"
    " set_trace_mask stat_reset system_properties".split()
)


class CommandError(Exception):
    """A command failed; the message becomes the response's `error` field."""


class Commands:
    """The AdminServer's commands, by name and alias."""

    def __init__(self, view: View) -> None:
        """Register the commands, which read the node's state through `view`."""
        self.view = view
        self.snapshot = snapshot.SnapshotCommand(view)
        self.restore = restore.RestoreCommand(view)
        self.shed = shed.ShedCommand(view)
        self.by_name: dict[str, Callable[[Query], Document]] = {}
        self.primary_names: dict[str, str] = {}  # by every name
        for names, command in (
            ("configuration conf config", self._configuration),
            ("connection_stat_reset crst", self._connection_stat_reset),
            ("connections cons", self._connections),
            ("dirs", self._dirs),
            ("dump", self._dump),
            ("environment env envi", lambda _: view.environment()),
            ("get_trace_mask gtmk", lambda _: {"tracemask": view.trace_mask}),
            ("hash", self._digest_history),
            ("initial_configuration icfg", self._initial_configuration),
            (
                "is_read_only isro",
                lambda _: {"read_only": view.node.service.read_only},
            ),
            ("last_snapshot lsnp", self._last_snapshot),
            ("leader lead", self._leader),
            ("monitor mntr", lambda _: view.monitor()),
            ("observer_connection_stat_reset orst", lambda _: {}),
            ("observers obsr", self._observers),
            ("quorumlab", lambda _: view.identity()),
            ("ruok", lambda _: {}),
            ("server_stats srvr", self._server_stats),
            ("set_trace_mask stmk", self._set_trace_mask),
            ("stat_reset srst", self._stat_reset),
            ("stats stat", self._stats),
            ("system_properties sysp", self._system_properties),
            ("voting_view", self._voting_view),
            ("watch_summary wchs", self._watch_summary),
            ("watches wchc", self._watches),
            ("watches_by_path wchp", self._watches_by_path),
            ("zabstate", self._zab_state),
        ):
            self.primary_names |= dict.fromkeys(names.split(), names.split()[0])
            self.by_name.update(dict.fromkeys(names.split(), command))

    def names(self) -> list[str]:
        """Return each command's primary name, in alphabetical order."""
        others = [module.NAMES[0] for module in (snapshot, restore, shed)]
        return sorted({*self.primary_names.values(), *others})

    def is_read_only(self, name: str) -> bool:
        """Return whether a command is read-only and reveals no data or secrets."""
        others = (*snapshot.NAMES, *restore.NAMES, *shed.NAMES)
        return (
            name not in others
            and self.primary_names.get(name) not in _TRUSTED_HOST_COMMANDS
        )

    def run(self, name: str, query: Query) -> Document:
        """Run a command; return its fields, then `command` and `error`.

        `command` is the primary name, or the name as given if the command was not run.
        """
        primary_name = self.primary_names.get(name)
        if primary_name is None:
            return {"command": name, "error": f"Unknown command: {name}"}
        is_serving = self.view.node.service.is_answering
        if not is_serving and primary_name not in _ALWAYS_AVAILABLE_COMMANDS:
            return {"command": name, "error": NOT_SERVING}
        try:
            document, error = self.by_name[name](query), None
        except CommandError as refused:
            document, error = {}, str(refused)
        return document | {"command": primary_name, "error": error}

    # --- configuration ----------------------------------------------------------

    def _configuration(self, _: Query) -> Document:
        config = self.view.node.config
        return {
            "client_port": config.client_port,
            "data_dir": f"{config.data_dir}/version-2",
            "data_log_dir": f"{config.data_log_dir}/version-2",
            "tick_time": config.tick_ms,
            "max_client_cnxns": config.max_client_cnxns,
            "min_session_timeout": config.min_session_ms,
            "max_session_timeout": config.max_session_ms,
            "server_id": config.my_id,
            "client_port_listen_backlog": -1,
        }

    def _initial_configuration(self, _: Query) -> Document:
        """Return zoo.cfg; as in ZooKeeper, null for a member of an ensemble."""
        config = self.view.node.config
        text = None if config.servers else without_secrets(config.text)
        return {"initial_configuration": text}

    def _system_properties(self, _: Query) -> Document:
        """Return the keys of zoo.cfg that Java would have as system properties."""
        extra = self.view.node.config.extra
        return {
            f"zookeeper.{key}": MASK_TEXT if is_secret(key) else value
            for key, value in sorted(extra.items())
            if value or not is_secret(key)
        }

    def _voting_view(self, _: Query) -> Document:
        config = self.view.node.config
        return {
            "current_config": {
                str(sid): {
                    "server_addresses": [
                        f"{host}:{port}" for host, port in s.quorum_addresses
                    ],
                    "election_addresses": [
                        f"{host}:{port}" for host, port in s.election_addresses
                    ],
                    "client_address": f"{s.client_host or '0.0.0.0'}:{s.client_port}",
                    "learner_type": s.role.upper(),
                }
                for sid, s in config.servers.items()
                if sid in config.voters
            }
        }

    def _digest_history(self, _: Query) -> Document:
        """Return the history of tree digests, taken every 128 transactions."""
        digest_history = self.view.node.service.tree.digest.history
        return {
            "digests": [
                {"zxid": zxid, "digestVersion": DIGEST_VERSION, "digest": digest}
                for zxid, digest in digest_history
            ]
        }

    def _set_trace_mask(self, query: Query) -> Document:
        text = query.get("traceMask")
        message = "setTraceMask requires long traceMask argument"
        if text is None:
            raise CommandError(message)
        try:
            self.view.trace_mask = int(text)
        except ValueError:
            raise CommandError(f"{message}, got {text}") from None
        return {"tracemask": self.view.trace_mask}

    # --- status -----------------------------------------------------------------

    def _server_stats(self, _: Query) -> Document:
        view, service = self.view, self.view.node.service
        data_bytes, log_bytes = view.disk_bytes()
        # Sizes of answers are not kept: -1 is "none yet" in ZooKeeper.
        sizes = {f"{statistic}_buffer_size": -1 for statistic in ("last", "min", "max")}
        stats: Document = {
            "version": view.version(),
            "read_only": service.read_only,
            "server_stats": {
                "packets_sent": service.sent,
                "packets_received": service.recved,
                "fsync_threshold_exceed_count": view.node.metrics.slow_syncs,
                "client_response_stats": sizes,
                "data_dir_size": data_bytes,
                "log_dir_size": log_bytes,
                "provider_null": False,
                "server_state": view.mode,
                "last_processed_zxid": service.tree.processed_zxid,
                "outstanding_requests": service.outstanding,
                "avg_latency": service.latency.average_ms(),
                "max_latency": service.latency.max_ms,
                "min_latency": service.latency.min_ms,
                "num_alive_client_connections": len(service.connections),
                "uptime": view.node.now_ms() - view.node.started_ms,
                "auth_failed_count": service.state.measures.counters[
                    "auth_failed_count"
                ],
                "non_mtlsremote_conn_count": 0,
                "non_mtlslocal_conn_count": 0,
            },
            "client_response": sizes,
        }
        if view.mode == "leader":
            stats["proposal_stats"] = {
                f"{statistic}_buffer_size": size
                for statistic, size in view.proposal_sizes().items()
            }
        return stats | {"node_count": len(service.tree.nodes)}

    def _stats(self, query: Query) -> Document:
        return self._server_stats(query) | self._connections_by_tls(brief_info)

    def _connections_by_tls(
        self, describe: Callable[[Connection], Document]
    ) -> Document:
        """Return the connections without TLS and those with it."""
        groups: dict[bool, list[Document]] = {False: [], True: []}
        for conn in self.view.node.service.connections:
            groups[conn.secure].append(describe(conn))
        return {"connections": groups[False], "secure_connections": groups[True]}

    def _stat_reset(self, _: Query) -> Document:
        self.view.node.service.reset_counters()
        return {}

    def _dirs(self, _: Query) -> Document:
        data_bytes, log_bytes = self.view.disk_bytes()
        return {"datadir_size": data_bytes, "logdir_size": log_bytes}

    def _last_snapshot(self, _: Query) -> Document:
        """Return the newest snapshot's zxid (hex) and when it was written (s)."""
        disk, _log = self.view.node.disks
        names = snapshot_names(disk.names())
        if not names:
            return {"zxid": "-1", "timestamp": 0}
        file = Path(self.view.node.config.data_dir, "version-2", names[0])
        zxid = zxid_in(names[0]) or 0
        return {"zxid": f"{zxid:x}", "timestamp": int(file.stat().st_mtime)}

    def _leader(self, _: Query) -> Document:
        node = self.view.node
        leader = node.peer.leader
        server = None if leader is None else node.config.servers.get(leader)
        if server is None:  # standalone
            raise CommandError(NOT_INITIALIZED)
        return {
            "is_leader": leader == node.config.my_id,
            "leader_id": leader,
            "leader_ip": server.host,
        }

    def _zab_state(self, _: Query) -> Document:
        node = self.view.node
        own_server = node.config.servers.get(node.config.my_id)
        if own_server is None:
            return {"voting": False, "zabstate": ""}
        last = node.service.tree.processed_zxid
        return {
            "myid": node.config.my_id,
            "is_leader": node.peer.leader == node.config.my_id,
            "quorum_address": _addresses_to_json(own_server.quorum_addresses),
            "election_address": _addresses_to_json(own_server.election_addresses),
            "client_address": f"{node.config.client_host or '0.0.0.0'}:"
            f"{node.config.client_port}",
            "voting": node.config.my_id in node.config.voters,
            "last_zxid": show(last),
            "zab_epoch": epoch_of(last),
            "zab_counter": counter_of(last),
            "zabstate": node.peer.phase,
        }

    # --- connections ------------------------------------------------------------

    def _connections(self, _: Query) -> Document:
        node = self.view.node
        now_ms, wall_ms = node.now_ms(), node.wall_ms()
        return self._connections_by_tls(lambda conn: full_info(conn, now_ms, wall_ms))

    def _connection_stat_reset(self, _: Query) -> Document:
        for conn in self.view.node.service.connections:
            conn.reset_counters()
        return {}

    def _observers(self, _: Query) -> Document:
        """Return the observers that this leader or follower serves."""
        role, config = self.view.node.peer.role, self.view.node.config
        if isinstance(role, Leader):
            links, learners = set(role.agreement.observers), role.learners
        elif isinstance(role, Learner):
            links, learners = set(role.observers.recipients), role.observers.handlers
        else:
            return {"synced_observers": 0, "observers": []}
        observers = [
            {
                "remote_socket_address": config.servers[learner.sid].host,
                "sid": learner.sid,
                "last_zxid": show(max(learner.acked, learner.synced_zxid, 0)),
            }
            for learner in learners.values()
            if learner.link in links and learner.sid in config.servers
        ]
        return {"synced_observers": len(links), "observers": observers}

    def _dump(self, _: Query) -> Document:
        service = self.view.node.service
        expiries = self.view.session_expiries() or {}
        return {
            "expiry_time_to_session_ids": {
                str(expiry_ms): sessions for expiry_ms, sessions in expiries.items()
            },
            "session_id_to_ephemeral_paths": _with_decimal_keys(
                holdings.ephemerals(service)
            ),
            "session_id_to_timeout_ms": _with_decimal_keys(service.tree.sessions),
        }

    def _watches(self, _: Query) -> Document:
        paths = holdings.paths_by_session(self.view.node.service)
        return {"session_id_to_watched_paths": _with_decimal_keys(paths)}

    def _watches_by_path(self, _: Query) -> Document:
        sessions = holdings.sessions_by_path(self.view.node.service)
        return {"path_to_session_ids": sessions}

    def _watch_summary(self, _: Query) -> Document:
        return {**holdings.watch_summary(self.view.node.service)}


def _with_decimal_keys(table: Mapping[int, Any]) -> Document:
    """Convert a table's session id keys to decimal strings, as in ZooKeeper's JSON."""
    return {str(session): value for session, value in table.items()}


def _addresses_to_json(host_ports: Sequence[tuple[str, int]]) -> Document:
    """Format addresses with the JSON fields of ZooKeeper's MultipleAddresses."""
    addresses = [f"{host}:{port}" for host, port in host_ports]
    ports = list(dict.fromkeys(port for _, port in host_ports))
    return {
        "empty": False,
        "all_addresses": addresses,
        "all_reachable_addresses": addresses,
        "one": addresses[0],
        "reachable_address": addresses[0],
        "wildcard_addresses": [f"0.0.0.0:{port}" for port in ports],
        "all_ports": ports,
        "all_host_strings": [host for host, _ in host_ports],
        "all_reachable_addresses_or_all": addresses,
        "reachable_or_one": addresses[0],
    }
