"""The four-letter words: four-byte commands that are answered with text.

Based on ZooKeeper's FourLetterCommands; the texts were compared with 3.8.0's.
"""

import time
from collections.abc import Callable

from node.admin import holdings
from node.admin.connections import cons_line, stat_line
from node.admin.view import NOT_SERVING, View
from node.zxid import show

# Answered even while the server is not serving clients.
ALWAYS_ANSWERED_WORDS = frozenset(("envi", "gtmk", "ruok", "stmk"))


class FourLetterWords:
    """Answers the four-letter words that `4lw.commands.whitelist` allows."""

    def __init__(self, view: View) -> None:
        """Read the whitelist; the commands read the node's state through `view`."""
        self.view = view
        config = view.node.config
        allowed = config.extra.get("4lw.commands.whitelist", "")
        self.allowed = {word.strip() for word in allowed.split(",")}
        self.allowed.add("srvr")  # zkServer.sh asks it for the status
        if config.flag("readonlymode.enabled"):
            self.allowed.add("isro")  # clients look for a majority with it
        self._handlers: dict[str, Callable[[], str]] = {
            "conf": self._conf,
            "cons": self._cons,
            "crst": self._crst,
            "dirs": self._dirs,
            "dump": self._dump,
            "envi": self._envi,
            "gtmk": lambda: str(view.trace_mask),
            "hash": self._hash,
            "isro": lambda: "ro" if view.node.service.read_only else "rw",
            "mntr": self._mntr,
            "ruok": lambda: "imok",
            "srst": self._srst,
            "srvr": self._srvr,
            "stat": self._stat,
            "stmk": lambda: str(view.trace_mask),
            "wchc": self._wchc,
            "wchp": self._wchp,
            "wchs": self._wchs,
        }

    def answer(self, word: str, argument: int | None = None) -> bytes:
        """Return the answer as ZooKeeper would give it; `stmk` has an argument."""
        if not self.allowed & {"*", word}:
            return (
                f"{word} is not executed because it is not in the whitelist.\n".encode()
            )
        if (
            not self.view.node.service.is_answering
            and word not in ALWAYS_ANSWERED_WORDS
        ):
            not_serving_replies = {"isro": b"null", "hash": NOT_SERVING.encode()}
            return not_serving_replies.get(word, f"{NOT_SERVING}\n".encode())
        if word == "stmk" and argument is not None:
            self.view.trace_mask = argument
        return self._handlers[word]().encode()

    # --- status -----------------------------------------------------------------

    def _srvr(self) -> str:
        return self._server_lines([])

    def _stat(self) -> str:
        clients = [f" {stat_line(conn)}" for conn in self.view.node.service.connections]
        return self._server_lines(["Clients:", *clients, ""])

    def _server_lines(self, clients: list[str]) -> str:
        view, service = self.view, self.view.node.service
        latency = service.latency
        average_text = f"{latency.average_ms():.4f}".rstrip("0")
        average_text += "0" if average_text.endswith(".") else ""
        read_only_notice = ["READ-ONLY mode; serving only read-only clients"]
        lines = [
            f"Zookeeper version: {view.version()}",
            *(read_only_notice if service.read_only else ()),
            *clients,
            f"Latency min/avg/max: {latency.min_ms}/{average_text}/{latency.max_ms}",
            f"Received: {service.recved}",
            f"Sent: {service.sent}",
            f"Connections: {len(service.connections)}",
            f"Outstanding: {service.outstanding}",
            f"Zxid: {show(service.tree.processed_zxid)}",
            f"Mode: {view.mode}",
            f"Node count: {len(service.tree.nodes)}",
        ]
        if view.mode == "leader":
            sizes = "/".join(map(str, self.view.proposal_sizes().values()))
            lines.append(f"Proposal sizes last/min/max: {sizes}")
        return "\n".join(lines) + "\n"

    def _mntr(self) -> str:
        monitor = self.view.monitor()
        return "".join(f"zk_{key}\t{value}\n" for key, value in monitor.items())

    def _srst(self) -> str:
        self.view.node.service.reset_counters()
        return "Server stats reset.\n"

    def _envi(self) -> str:
        return f"Environment:\n{_format_settings(self.view.environment())}"

    # --- configuration ----------------------------------------------------------

    def _conf(self) -> str:
        view, config = self.view, self.view.node.config
        data_bytes, log_bytes = view.disk_bytes()
        text = _format_settings(
            {
                "clientPort": config.client_port,
                "secureClientPort": config.number("secureClientPort", -1),
                "dataDir": f"{config.data_dir}/version-2",
                "dataDirSize": data_bytes,
                "dataLogDir": f"{config.data_log_dir}/version-2",
                "dataLogSize": log_bytes,
                "tickTime": config.tick_ms,
                "maxClientCnxns": config.max_client_cnxns,
                "minSessionTimeout": config.min_session_ms,
                "maxSessionTimeout": config.max_session_ms,
                "clientPortListenBacklog": -1,
                "serverId": config.my_id,
            }
        )
        own_server = config.servers.get(config.my_id)
        if own_server is None:
            return text
        text += _format_settings(
            {
                "initLimit": config.init_limit,
                "syncLimit": config.sync_limit,
                "electionAlg": 3,
                "electionPort": own_server.election_port,
                "quorumPort": own_server.quorum_port,
                "peerType": 1 if config.role == "observer" else 0,
            }
        )
        return f"{text}membership: \n{config.membership()}"

    def _hash(self) -> str:
        digest_history = self.view.node.service.tree.digest.history
        return "".join(f"{zxid:x}: {digest}\n" for zxid, digest in digest_history)

    def _dirs(self) -> str:
        data_bytes, log_bytes = self.view.disk_bytes()
        return f"datadir_size: {data_bytes}\nlogdir_size: {log_bytes}\n"

    # --- connections ------------------------------------------------------------

    def _cons(self) -> str:
        node = self.view.node
        now_ms, wall_ms = node.now_ms(), node.wall_ms()
        lines = [
            f" {cons_line(c, now_ms, wall_ms)}\n" for c in node.service.connections
        ]
        return "".join(lines) + "\n"

    def _crst(self) -> str:
        for conn in self.view.node.service.connections:
            conn.reset_counters()
        return "Connection stats reset.\n"

    def _dump(self) -> str:
        """Return the `dump` output: sessions, their ephemerals, and connections.

        ZooKeeper groups connections by when their idle timeout expires. This server has
        no such timeout: it closes a connection only when the session ends.
        """
        service = self.view.node.service
        ephemerals = _with_session_names(holdings.ephemerals(service))
        connections = [
            f"\tip: /{conn.address} sessionId: {show(conn.session)}\n"
            for conn in service.connections
        ]
        return (
            f"SessionTracker dump:\n{self._format_session_dump()}"
            f"ephemeral nodes dump:\nSessions with Ephemerals ({len(ephemerals)}):\n"
            f"{_format_table(ephemerals, key_suffix=':', end='')}"
            f"Connections dump:\nConnections Sets (0)/({len(connections)}):\n"
            f"{''.join(connections)}"
        )

    def _format_session_dump(self) -> str:
        """List the sessions: by expiry time on a leader, with timeouts elsewhere."""
        service = self.view.node.service
        expiries = self.view.session_expiries()
        if expiries is None:
            lines = [
                f"{show(session)}\t{timeout_ms}ms\n"
                for session, timeout_ms in service.tree.sessions.items()
            ]
            return f"Global Sessions({len(lines)}):\n{''.join(lines)}"
        text = f"Session Sets ({len(expiries)})/({sum(map(len, expiries.values()))}):\n"
        for wall_ms, sessions in expiries.items():
            date = time.strftime("%a %b %d %H:%M:%S UTC %Y", time.gmtime(wall_ms / 1e3))
            text += f"{len(sessions)} expire at {date}:\n"
            text += "".join(f"\t{show(s)}\n" for s in sessions)
        return text

    def _wchc(self) -> str:
        return _format_table(
            _with_session_names(holdings.paths_by_session(self.view.node.service))
        )

    def _wchp(self) -> str:
        sessions_by_path = holdings.sessions_by_path(self.view.node.service)
        names = {p: [*map(show, w)] for p, w in sessions_by_path.items()}
        return _format_table(names)

    def _wchs(self) -> str:
        summary = holdings.watch_summary(self.view.node.service)
        return (
            f"{summary['num_connections']} connections watching "
            f"{summary['num_paths']} paths\n"
            f"Total watches:{summary['num_total_watches']}\n"
        )


def _with_session_names(table: dict[int, list[str]]) -> dict[str, list[str]]:
    return {show(session): paths for session, paths in table.items()}


def _format_settings(pairs: dict[str, object]) -> str:
    return "".join(f"{key}={value}\n" for key, value in pairs.items())


def _format_table(
    table: dict[str, list[str]], *, key_suffix: str = "", end: str = "\n"
) -> str:
    """Format a table with each key on a line, and its values indented below."""
    text = ""
    for key, values in table.items():
        text += f"{key}{key_suffix}\n" + "".join(f"\t{value}\n" for value in values)
    return text + end
