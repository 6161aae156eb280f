"""Converts Java key stores (JKS), `keytool`'s format before Java 9, to PEM.

    int magic 0xfeedfeed, int version, int count, then `count` entries, then SHA-1
    1 private key: UTF alias, long date, int length, key, int count, certificates
    2 certificate: UTF alias, long date, certificate
    a certificate: UTF "X.509", int length, DER

The SHA-1 at the end is over the password, a fixed phrase and everything before it.  A
key is encrypted with a stream of SHA-1 blocks derived from password and salt; the
plaintext is PKCS #8.  After sun.security.provider.JavaKeyStore and KeyProtector.
"""

import struct
from collections.abc import Iterator
from typing import NamedTuple

MAGIC = b"\xfe\xed\xfe\xed"
_FILE_HEADER = struct.Struct(">4sii")
_INT = struct.Struct(">i")
_DATE_BYTES = 8
_DIGEST_BYTES = 20
_DIGEST_SALT = b"Mighty Aphrodite"
_KEY_TAG, _CERTIFICATE_TAG = 1, 2


class KeyStoreError(Exception):
    """A key store that cannot be read; the text is one clear line."""


class PasswordError(KeyStoreError):
    """A key store that the password does not open."""

    def __init__(self) -> None:
        super().__init__("the password is wrong, or the file is damaged")


class Entries(NamedTuple):
    """A key store's contents as DER: the first key, its chain, trusted certificates."""

    key: bytes  # PKCS #8; empty if there is none
    chain: tuple[bytes, ...]
    trusted: tuple[bytes, ...]


def read_jks(data: bytes, password: str) -> Entries:
    """Parse a key store; KeyStoreError for a wrong password or a truncated file."""
    import hmac

    body, digest = data[:-_DIGEST_BYTES], data[-_DIGEST_BYTES:]
    secret = password.encode("utf-16-be")
    if not hmac.compare_digest(_sha1(secret, _DIGEST_SALT, body), digest):
        raise PasswordError
    try:
        return _read_entries(body, secret)
    except (struct.error, IndexError, ValueError, StopIteration) as error:
        raise KeyStoreError(f"the file is damaged: {error}") from None


def _read_entries(body: bytes, secret: bytes) -> Entries:
    _, version, count = _FILE_HEADER.unpack_from(body)
    at = _FILE_HEADER.size
    key = b""
    chain: tuple[bytes, ...] = ()
    trusted: list[bytes] = []
    for _ in range(count):
        (kind,) = _INT.unpack_from(body, at)
        _alias, at = _read_utf(body, at + _INT.size)
        at += _DATE_BYTES
        if kind == _CERTIFICATE_TAG:
            certificate, at = _read_certificate(body, at, version)
            trusted.append(certificate)
        elif kind == _KEY_TAG:
            encrypted, at = _read_block(body, at)
            (chain_length,) = _INT.unpack_from(body, at)
            at += _INT.size
            certificates = []
            for _ in range(chain_length):
                certificate, at = _read_certificate(body, at, version)
                certificates.append(certificate)
            if not key:
                key = _decrypt_key(encrypted, secret)
                chain = tuple(certificates)
        else:
            raise KeyStoreError(f"an entry of an unknown kind: {kind}")
    return Entries(key, chain, tuple(trusted))


def _read_utf(body: bytes, at: int) -> tuple[str, int]:
    end = at + 2 + int.from_bytes(body[at : at + 2])
    return body[at + 2 : end].decode("utf-8", "replace"), end


def _read_block(body: bytes, at: int) -> tuple[bytes, int]:
    (length,) = _INT.unpack_from(body, at)
    end = at + _INT.size + length
    if length < 0 or end > len(body):
        raise KeyStoreError("the file is damaged: an entry is longer than the file")
    return body[at + _INT.size : end], end


def _read_certificate(body: bytes, at: int, version: int) -> tuple[bytes, int]:
    if version > 1:  # version 1 has no certificate type
        _kind, at = _read_utf(body, at)
    return _read_block(body, at)


def _decrypt_key(encrypted: bytes, secret: bytes) -> bytes:
    """Return the private key; `encrypted` is an EncryptedPrivateKeyInfo in DER."""
    import hmac

    _algorithm, encrypted_key = (
        content for _, content in _der_elements(next(_der_elements(encrypted))[1])
    )
    salt = encrypted_key[:_DIGEST_BYTES]
    digest = encrypted_key[-_DIGEST_BYTES:]
    ciphertext = encrypted_key[_DIGEST_BYTES:-_DIGEST_BYTES]
    keystream = b""
    block = salt
    while len(keystream) < len(ciphertext):
        block = _sha1(secret, block)
        keystream += block
    key = bytes(a ^ b for a, b in zip(ciphertext, keystream, strict=False))
    if not hmac.compare_digest(_sha1(secret, key), digest):
        raise KeyStoreError("the key's password differs from the store's")
    return key


def _der_elements(data: bytes) -> Iterator[tuple[int, bytes]]:
    """Yield tag and content of each element of a DER sequence's content."""
    at = 0
    while at < len(data):
        tag = data[at]
        length = data[at + 1]
        at += 2
        if length & 0x80:
            size = length & 0x7F
            length = int.from_bytes(data[at : at + size])
            at += size
        yield tag, data[at : at + length]
        at += length


def _sha1(*parts: bytes) -> bytes:
    import hashlib

    return hashlib.sha1(b"".join(parts), usedforsecurity=False).digest()
