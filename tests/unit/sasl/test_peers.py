"""The SASL handshake between servers, with valid and invalid input."""

import pytest

from node.sasl.digest_md5 import DigestClient, DigestServer, LoginRefused
from node.sasl.peers import DONE, IN_PROGRESS, REFUSED, URI, PeerLogin, packet


def accepting() -> PeerLogin:
    return PeerLogin(DigestServer({"zk": "secret"}, "n", URI))


def calling(password: str = "secret") -> PeerLogin:
    return PeerLogin(DigestClient("zk", password, "c", URI))


@pytest.mark.parametrize("piece", [1, 7, 1000])
def test_handshake_completes_and_preserves_trailing_bytes(piece: int) -> None:
    there, here = accepting(), calling()
    to_there, to_here = packet(IN_PROGRESS, b""), b""
    while not (there.done and here.done):
        while to_there:
            to_here += there.feed(to_there[:piece])
            to_there = to_there[piece:]
        if there.done:
            to_here += b"more"
        while to_here:
            to_there += here.feed(to_here[:piece])
            to_here = to_here[piece:]
    assert here.rest + here.feed(b"") == b"more"


def test_wrong_password_is_rejected_on_both_sides() -> None:
    there, here = accepting(), calling("guess")
    answer = here.feed(there.feed(packet(IN_PROGRESS, b"")))
    with pytest.raises(LoginRefused, match="wrong-password"):
        there.feed(answer)
    with pytest.raises(LoginRefused, match="refused"):
        here.feed(packet(REFUSED, b""))


def test_success_without_a_valid_server_proof_is_rejected() -> None:
    here = calling()
    with pytest.raises(LoginRefused):
        here.feed(packet(DONE, b""))
    here = calling()
    here.feed(accepting().feed(packet(IN_PROGRESS, b"")))
    with pytest.raises(LoginRefused, match="stranger"):
        here.feed(packet(DONE, b"rspauth=0"))


@pytest.mark.parametrize(
    ("data", "why"),
    [
        (b"\0\0\0\x0b", "no-login"),  # FOLLOWERINFO
        (packet(IN_PROGRESS, b"")[:-4] + b"\x7f\0\0\0", "malformed"),
        (packet(7, b""), "malformed"),
    ],
)
def test_non_sasl_data_is_rejected_immediately(data: bytes, why: str) -> None:
    with pytest.raises(LoginRefused, match=why):
        accepting().feed(data)
