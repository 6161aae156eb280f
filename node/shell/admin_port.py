"""The AdminServer: the node's status as JSON over HTTP, at GET /commands/NAME.

After ZooKeeper's JettyAdminServer and Commands.  In a lab it also accepts fault
commands: GET, POST and DELETE of /commands/quorumlab/KIND (see `node.faults.commands`);
/commands/quorumlab/active covers all kinds.  A fault command must come from a loopback
address or carry the lab's token.  The token is needed for containers, where requests
through a published port never appear to be local.

A web page can point its own host name at this machine and then send requests to it (DNS
rebinding).  Status may be read under any host name, because services, proxies and
scrapers have their own.  Everything else needs a Host header that no web page can have.
"""

import asyncio
import json
import re
from collections.abc import Mapping
from typing import TYPE_CHECKING, Protocol
from urllib.parse import parse_qsl

from node.admin.commands import Commands
from node.admin.restore import NAMES as RESTORE
from node.admin.restore import IncomingTree
from node.admin.shed import NAMES as SHED
from node.admin.snapshot import NAMES as SNAPSHOT
from node.config.config import ADMIN_PORT, Config
from node.effects import Note, note
from node.events.events import AdminUnavailable, ListenerOpened, TlsRefused
from node.faults.commands import AllCommands, CommandHandler, CommandRefused
from node.shell.descriptors import AdmissionControl
from node.shell.eventlog import EventLog
from node.shell.http import (
    EVENTS_PATH,
    KEEPER_PATH,
    LAB_PATH,
    BodyConsumer,
    BufferedBody,
    HttpConnection,
    Outcome,
    Response,
    is_address,
)
from node.shell.secure import Sockets, TlsListener, credentials_of
from node.tls.settings import admin_tls

if TYPE_CHECKING:
    from node.faults.program_gate import ProgramGate

FAULT_PATH_SEGMENT = "quorumlab"  # /commands/quorumlab/link-faults, …
_PROGRAM_NAME = re.compile(r"[A-Za-z0-9]{1,20}")


class AdminPortOwner(Protocol):
    """The node's interface to the AdminServer."""

    @property
    def fault_commands(self) -> Mapping[str, CommandHandler]:
        """The handler of each kind of fault command; empty outside a lab."""

    @property
    def token(self) -> str:
        """The lab's access token; empty if there is none."""

    @property
    def events(self) -> EventLog:
        """The node's event stream."""

    @property
    def program_gate(self) -> "ProgramGate":
        """What names the connections of a lab's programs."""

    def publish(self, published: Note, /) -> object:
        """Publish an event."""


class AdminPort:
    """The HTTP listener of one node."""

    def __init__(
        self, config: Config, commands: Commands, owner: AdminPortOwner
    ) -> None:
        servers = config.servers.values()
        hosts = [address.host for server in servers for address in server.addresses]
        hosts.append(config.extra.get("admin.serverAddress", "localhost"))
        self.names = {"localhost", *map(str.lower, hosts)}
        self.config = config
        self.commands = commands
        self.owner = owner
        self.host = config.extra.get("admin.serverAddress", "0.0.0.0")
        self.port = config.number("admin.serverPort", ADMIN_PORT)
        self.prefix = config.extra.get("admin.commandURL", "/commands")
        self.enabled = config.flag("admin.enableServer", default=True)
        self.server: asyncio.Server | TlsListener | None = None

    @property
    def token(self) -> str:
        """The lab's access token; empty if there is none."""
        return self.owner.token

    def _on_tls_refused(self, address: str, why: str) -> None:
        self.owner.publish(note(TlsRefused("admin", address, why)))

    async def open(self) -> None:
        """Listen; if the port is taken, warn and run without an AdminServer."""
        if not self.enabled or not self.port:
            return
        sockets = Sockets(
            credentials_of(admin_tls(self.config)),
            self._on_tls_refused,
            accepts_plaintext=not self.config.flag("admin.forceHttps"),
            admission=AdmissionControl("admin", self.owner.publish),
        )
        try:
            self.server = await sockets.listen(
                lambda: HttpConnection(self), self.host, self.port
            )
        except OSError as error:
            why = error.strerror or str(error)
            self.owner.publish(note(AdminUnavailable(self.port, why)))
            return
        self.owner.publish(note(ListenerOpened("admin", self.host, self.port)))

    async def open_local(self, address: str) -> None:
        """Listen on a Unix socket instead of the configured port."""
        loop = asyncio.get_running_loop()
        self.server = await loop.create_unix_server(
            lambda: HttpConnection(self), address
        )

    def close(self) -> None:
        """Stop listening."""
        if self.server is not None:
            self.server.close()

    def allows_request(self, method: str, target: str, host: bytes) -> bool:
        """Return whether this request is allowed with this Host header."""
        is_read_request = method in ("GET", "HEAD") and self.handler(target) is None
        is_public = is_read_request and not target.startswith(LAB_PATH)
        if is_public and self.commands.is_read_only(
            self._command_name(target.partition("?")[0])
        ):
            return True
        name = host.decode("latin-1").lower()
        is_bracketed = name.startswith("[")
        name = name[1:].partition("]")[0] if is_bracketed else name.partition(":")[0]
        return name.rstrip(".") in self.names or is_address(name)

    def _command_name(self, path: str) -> str:
        """Return which command a path names."""
        return path.removeprefix(self.prefix).strip("/")

    def respond(
        self, method: str, target: str, authorization: str | None = None
    ) -> Outcome:
        """Return the response, or what takes the request's body or its connection."""
        path, _, query = target.partition("?")
        name = self._command_name(path)
        if name in (*RESTORE, *SHED) and path.startswith(self.prefix):
            return self._handle_post(method, name, authorization)
        if method not in ("GET", "HEAD"):
            return 405, "text/plain", b"only GET is understood here\n"
        if path == EVENTS_PATH and self.owner.fault_commands:
            from node.shell import event_feed  # only a lab in containers asks

            return event_feed.respond(self.owner.events, query)
        takes_faults = "client-faults" in self.owner.fault_commands
        if path == KEEPER_PATH and takes_faults and _PROGRAM_NAME.fullmatch(query):
            return self.owner.program_gate.link(query)
        if not path.startswith(self.prefix):
            return 404, "text/plain", f"try {self.prefix}\n".encode()
        if not name:
            names = self.commands.names()
            links = [f'<a href="{self.prefix}/{n}">{n}</a>' for n in names]
            return 200, "text/html", "<br/>\n".join(links).encode()
        if name in SNAPSHOT:
            return self.commands.snapshot.answer(authorization, dict(parse_qsl(query)))
        document = self.commands.run(name, dict(parse_qsl(query)))
        text = json.dumps(document, indent=2, separators=(",", " : "))
        return 200, "application/json", text.encode()

    def _handle_post(
        self, method: str, name: str, authorization: str | None
    ) -> Response | BodyConsumer:
        """Return the body consumer for a state-changing POST command, or an error."""
        if method != "POST":
            return 405, "text/plain", f"{name} wants a POST\n".encode()
        if name in SHED:
            shed_command = self.commands.shed
            return shed_command.refused(authorization) or BufferedBody(
                shed_command.execute
            )
        restore = self.commands.restore
        return restore.refused(authorization) or IncomingTree(restore.view)

    def handler(self, target: str) -> CommandHandler | None:
        """Return the fault command handler at this URL, if there is one."""
        base, _, kind = target.partition("?")[0].rpartition("/")
        handlers = self.owner.fault_commands
        if not handlers or base != f"{self.prefix}/{FAULT_PATH_SEGMENT}":
            return None
        return AllCommands(handlers) if kind == "active" else handlers.get(kind)

    def command(self, method: str, handler: CommandHandler, body: bytes) -> Response:
        """Inject, clear or list faults; the response lists the active ones."""
        try:
            if method == "POST":
                result = handler.handle(body)
                return 200, "application/json", json.dumps(result).encode()
            if method == "DELETE" and not body:
                handler.clear()
            elif method == "DELETE":
                handler.handle(body)
            elif method not in ("GET", "HEAD"):
                return 405, "text/plain", b"GET, POST or DELETE\n"
        except CommandRefused as refused:
            return 400, "text/plain", f"{refused}\n".encode()
        return 200, "application/json", json.dumps(handler.list_active()).encode()
