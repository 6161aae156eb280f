"""The client login exchange, and what happens to clients that skip it.

If some schemes are enforced, a client gets no other answers until it has authenticated
with one of them. Based on ZooKeeperServer.processPacket and AuthenticationHelper.
"""

from collections.abc import Callable

from node.clients.auth import AuthSettings, authenticate, log_in
from node.clients.connection import Connection, Pending
from node.clients.state import ClientState
from node.events.login_events import ClientLoggedIn, ClientLoginRefused
from node.sasl.digest_md5 import DigestServer, LoginRefused
from node.wire.client import AuthPacket, Err, Op, reply
from node.wire.jute import MalformedRecord, buffer_bytes, read, read_buffer

SASL_URI = ("zookeeper", "zk-sasl-md5")  # every ZooKeeper client expects these
OPS_WITHOUT_LOGIN = frozenset((Op.AUTH, Op.SASL))


class Logins:
    """Authenticates the clients of one server."""

    def __init__(
        self, state: ClientState, settings: AuthSettings, nonce: Callable[[], str]
    ) -> None:
        """`nonce` is a function that returns a fresh, unguessable string."""
        self.state = state
        self.settings = settings
        self.nonce = nonce

    def may_forward(self, conn: Connection) -> bool:
        """Return whether this client is authenticated enough to be served."""
        schemes = self.settings.enforced_schemes
        return not schemes or any(identity.scheme in schemes for identity in conn.ids)

    def reject_unauthenticated(self, conn: Connection, request: Pending) -> None:
        """Reply that a login is required, and close the connection."""
        required_schemes = ",".join(sorted(self.settings.enforced_schemes))
        self._report_refusal(conn, required_schemes, "", "not-logged-in")
        self.state.put(conn, reply(request.xid, 0, Err.LOGIN_REQUIRED))
        self.state.close(conn, "login-refused")

    def answer(self, conn: Connection, request: Pending) -> None:
        """Check the client's credentials at once, ahead of its pending requests."""
        if request.op == Op.SASL:
            self._answer_sasl(conn, request)
        else:
            self._authenticate(conn, request)

    # --- the request `auth` -----------------------------------------------------

    def _authenticate(self, conn: Connection, request: Pending) -> None:
        """Handle an `auth` request, adding the identities that it proves."""
        try:
            packet = read(AuthPacket, request.body, 0)[0]
        except MalformedRecord:
            self.state.close(conn, "malformed")
            return
        scheme = packet.scheme or ""
        if scheme == "ensemble" and not self._is_our_ensemble(packet.auth):
            # No reply: the client should try another server.
            self._report_refusal(conn, scheme, "", "other-ensemble")
            self.state.close(conn, "login-refused")
        elif scheme in self.state.tree.acls.rules.schemes and (
            scheme == "ensemble"
            or authenticate(conn, scheme, packet.auth, self.settings)
        ):
            self.state.put(conn, reply(request.xid, 0, Err.OK))
        else:
            shown = scheme.partition(":")[0]  # `user:password` in the wrong argument
            self._report_refusal(conn, shown, "", "unknown-scheme")
            self.state.put(conn, reply(request.xid, 0, Err.AUTH_FAILED))
            self.state.close(conn, "login-refused")

    def _is_our_ensemble(self, name: bytes | None) -> bool:
        known = self.settings.ensemble_names
        return not name or not known or name.decode("utf-8", "replace") in known

    # --- SASL ---------------------------------------------------------------------

    def _answer_sasl(self, conn: Connection, request: Pending) -> None:
        """Handle the next SASL token; with no users configured, replies are empty."""
        settings = self.settings
        try:
            token = read_buffer(request.body, 0)[0]
            if token is None:
                raise MalformedRecord("no token")
        except MalformedRecord:
            self.state.close(conn, "malformed")
            return
        if settings.users is None:
            self.state.put(conn, reply(request.xid, 0, Err.OK, buffer_bytes(None)))
            return
        if conn.login is None:
            conn.login = DigestServer(settings.users, self.nonce(), SASL_URI)
        try:
            answer = conn.login.answer(token)
        except LoginRefused as refused:
            self._refuse(conn, request, refused)
            return
        if conn.login.user:
            user = log_in(conn, conn.login.user, settings)
            event = ClientLoggedIn(conn.session, conn.address, "sasl", user)
            self.state.notes.append(event)
        self.state.put(conn, reply(request.xid, 0, Err.OK, buffer_bytes(answer)))

    def _refuse(
        self, conn: Connection, request: Pending, refused: LoginRefused
    ) -> None:
        self._report_refusal(conn, "sasl", refused.user, refused.why)
        required = "sasl" in self.settings.enforced_schemes
        empty_token = buffer_bytes(None)
        if self.settings.allow_failed_sasl and not required:
            self.state.put(conn, reply(request.xid, 0, Err.OK, empty_token))
            return
        err = Err.LOGIN_REQUIRED if required else Err.AUTH_FAILED
        self.state.put(conn, reply(request.xid, 0, err, empty_token))
        self.state.close(conn, "login-refused")

    def _report_refusal(
        self, conn: Connection, scheme: str, user: str, why: str
    ) -> None:
        self.state.measures.counters["auth_failed_count"] += 1
        event = ClientLoginRefused(conn.session, conn.address, scheme, user, why)
        self.state.notes.append(event)
