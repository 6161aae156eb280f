"""SASL and enforced client authentication; the errors match Java 3.8.0."""

from typing import Any

import pytest

from node.clients.auth import AuthSettings
from node.clients.connection import Connection
from node.clients.logins import SASL_URI
from node.events.login_events import ClientLoggedIn, ClientLoginRefused
from node.sasl.digest_md5 import DigestClient
from node.tree.acl import AclRules
from node.wire.client import AuthPacket, Err, Id, Op
from node.wire.jute import buffer_bytes, pack, read_buffer, ustring_bytes
from tools.harness.standalone import (
    SETTINGS,
    Standalone,
    take_frames,
    take_headers,
)

USERS = {"ada": "secret"}
ROOT = ustring_bytes("/") + b"\0"
ALL_SCHEMES = AclRules(frozenset(("digest", "ensemble", "ip", "sasl", "world")))
IP_ID = Id("ip", "127.0.0.1")


class LoginHarness(Standalone):
    """A server with these auth settings, and one connected client."""

    def __init__(self, rules: AclRules = ALL_SCHEMES, **settings: Any) -> None:
        super().__init__(
            SETTINGS._replace(auth=AuthSettings(**settings), acl_rules=rules)
        )
        self.conn = self.connect()
        take_frames(self.conn)
        self.notes = self.service.notes
        self.notes.clear()

    def errors(self, op: int, body: bytes) -> list[int]:
        """Send a request, and return the error code of each reply."""
        self.ask(self.conn, op, body)
        return [head[2] for head in take_headers(self.conn)]

    def log_in(self, user: str, password: str) -> tuple[list[int], bytes | None]:
        """Log in by SASL; return the errors and the last token."""
        digest_client, token, errors = (
            DigestClient(user, password, "c", SASL_URI),
            b"",
            [],
        )
        for _ in range(2):
            self.ask(self.conn, Op.SASL, buffer_bytes(token))
            answer = take_frames(self.conn)[0]
            errors.append(int.from_bytes(answer[16:20], signed=True))
            challenge = read_buffer(answer, 20)[0]
            if challenge is None:
                return errors, None
            token = digest_client.answer(challenge)
        return errors, token


@pytest.fixture(autouse=True)
def _fixed_random(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        "node.clients.service._missing_nonce_source.__code__", (lambda: "n").__code__
    )


def test_successful_sasl_login_adds_the_user_id() -> None:
    login = LoginHarness(users=USERS)
    assert login.log_in("ada", "secret") == ([0, 0], b"")
    assert login.conn.ids == (IP_ID, Id("sasl", "ada"))
    login_event = ClientLoggedIn(login.conn.session, login.conn.address, "sasl", "ada")
    assert login.notes == [login_event]


@pytest.mark.parametrize(
    ("user", "password", "reason"),
    [("ada", "guess", "wrong-password"), ("eve", "secret", "unknown-user")],
)
def test_failed_sasl_login_closes_the_connection(
    user: str, password: str, reason: str
) -> None:
    login = LoginHarness(users=USERS)
    assert login.log_in(user, password) == ([0, Err.AUTH_FAILED], None)
    assert login.conn.closing
    assert login.conn.ids == (IP_ID,)
    refusal = ClientLoginRefused(
        login.conn.session, login.conn.address, "sasl", user, reason
    )
    assert login.notes == [refusal]


def test_failed_login_continues_anonymously_if_configured() -> None:
    login = LoginHarness(users=USERS, allow_failed_sasl=True)
    assert login.log_in("ada", "guess") == ([0, 0], None)
    assert login.errors(Op.EXISTS, ROOT) == [0]
    login = LoginHarness(
        users=USERS, allow_failed_sasl=True, enforced_schemes=frozenset(["sasl"])
    )
    assert login.log_in("ada", "guess") == ([0, Err.LOGIN_REQUIRED], None)
    assert login.conn.closing


def test_sasl_returns_a_null_token_when_no_users_are_configured() -> None:
    login = LoginHarness()
    login.ask(login.conn, Op.SASL, buffer_bytes(b""))
    assert take_frames(login.conn)[0][-8:] == b"\0\0\0\0" + buffer_bytes(None)
    assert login.errors(Op.EXISTS, ROOT) == [0]


def test_enforced_auth_rejects_requests_before_login() -> None:
    for op, body in ((Op.EXISTS, ROOT), (Op.PING, b""), (Op.CLOSE_SESSION, b"")):
        login = LoginHarness(users=USERS, enforced_schemes=frozenset(["sasl"]))
        assert login.errors(op, body) == [Err.LOGIN_REQUIRED]
        assert login.conn.closing
        assert login.notes[-1].why == "not-logged-in"
    login = LoginHarness(users=USERS, enforced_schemes=frozenset(["sasl"]))
    assert login.log_in("ada", "secret")[0] == [0, 0]
    assert login.errors(Op.EXISTS, ROOT) == [0]


def test_one_of_the_enforced_schemes_is_enough() -> None:
    login = LoginHarness(users=USERS, enforced_schemes=frozenset(["sasl", "digest"]))
    packet = pack(AuthPacket(0, "digest", b"x:y"))
    assert login.errors(Op.AUTH, packet) == [0]
    assert login.errors(Op.EXISTS, ROOT) == [0]


def test_wrong_ensemble_name_closes_the_connection() -> None:
    login = LoginHarness(ensemble_names=frozenset(["one", "two"]))
    for name in (b"one", b""):
        assert login.errors(Op.AUTH, pack(AuthPacket(0, "ensemble", name))) == [0]
    assert login.conn.ids == (IP_ID,)
    assert login.errors(Op.AUTH, pack(AuthPacket(0, "ensemble", b"three"))) == []
    assert login.conn.closing


@pytest.mark.parametrize("scheme", ["digest", "sasl", "ensemble"])
def test_disabled_auth_scheme_fails(scheme: str) -> None:
    login = LoginHarness(AclRules(frozenset(("ip", "world"))))
    packet = pack(AuthPacket(0, scheme, b"x:y"))
    assert login.errors(Op.AUTH, packet) == [Err.AUTH_FAILED]
    assert login.conn.closing


def test_malformed_auth_or_sasl_request_closes_the_connection() -> None:
    for op, body in ((Op.AUTH, b"\0"), (Op.SASL, b"\0"), (Op.SASL, buffer_bytes(None))):
        login = LoginHarness(users=USERS)
        conn: Connection = login.conn
        assert login.errors(op, body) == []
        assert conn.closing
