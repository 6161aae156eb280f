"""Reading PEM, PKCS #12 and JKS key stores, and reporting invalid ones."""

import hashlib
import shutil
import ssl
import struct
import subprocess
from pathlib import Path

import pytest

from node.config.config import ConfigError, read_config
from node.shell.secure import Credentials
from node.tls.jks import MAGIC, KeyStoreError
from node.tls.settings import client_tls
from node.tls.stores import KeyStoreFile, read_store
from tests.support.certificates import PASSWORD, CertificateAuthority


@pytest.fixture(scope="module")
def authority() -> CertificateAuthority:
    return CertificateAuthority()


def test_pem_store_is_used_unchanged(
    authority: CertificateAuthority, tmp_path: Path
) -> None:
    path = authority.sign("ada").pem(tmp_path / "ada.pem")
    store = read_store(KeyStoreFile(str(path)))
    assert store.identity == path.read_bytes()


def test_pkcs12_gives_key_and_certificate(
    authority: CertificateAuthority, tmp_path: Path
) -> None:
    ada_identity = authority.sign("ada")
    store = read_store(
        KeyStoreFile(str(ada_identity.pkcs12(tmp_path / "ada.p12")), PASSWORD)
    )
    pem_text = ada_identity.pem(tmp_path / "ada.pem").read_text()
    certificate = pem_text[pem_text.index("-----BEGIN CERTIFICATE") :].split()
    assert store.identity.decode().split()[-len(certificate) :] == certificate
    assert store.identity.startswith(b"-----BEGIN PRIVATE KEY-----")


def test_wrong_store_password_is_reported(
    authority: CertificateAuthority, tmp_path: Path
) -> None:
    path = authority.sign("ada").pkcs12(tmp_path / "ada.p12")
    with pytest.raises(KeyStoreError, match="the password is wrong"):
        read_store(KeyStoreFile(str(path), "guess"))


def test_file_of_another_format_is_reported(tmp_path: Path) -> None:
    path = tmp_path / "notes.p12"
    path.write_text("not a key store")
    with pytest.raises(KeyStoreError, match="neither PEM, JKS nor PKCS #12"):
        read_store(KeyStoreFile(str(path), PASSWORD))


@pytest.mark.parametrize("kind", ["pkcs12", "encrypted_pem"])
@pytest.mark.parametrize(
    ("line", "complaint"),
    [
        ("ssl.keyStore.password=guess", r"cfg:5: .*ssl\.keyStore\.password is wrong"),
        ("", r"cfg:3: .*ssl\.keyStore\.password is not set$"),
        (
            "ssl.keyStore.pasword=guess",
            r"not set; zoo\.cfg:5 has ssl\.keyStore\.pasword: did you mean",
        ),
    ],
)
def test_password_error_names_the_setting(
    authority: CertificateAuthority,
    tmp_path: Path,
    kind: str,
    line: str,
    complaint: str,
) -> None:
    store = getattr(authority.sign("ada"), kind)(tmp_path / "ada").as_posix()
    trust_store_path = authority.trust_store(tmp_path / "ca.pem").as_posix()
    lines = ["dataDir=/d", "secureClientPort=2182", f"ssl.keyStore.location={store}"]
    lines += [f"ssl.trustStore.location={trust_store_path}", line]
    settings = client_tls(read_config("zoo.cfg", "\n".join(lines)))
    assert settings is not None
    with pytest.raises(ConfigError, match=complaint) as error:
        Credentials(settings)
    assert "guess" not in str(error.value)


@pytest.fixture(scope="module")
def jks(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A key store made by Java's keytool, with one key and one certificate."""
    if shutil.which("keytool") is None:
        pytest.skip("no keytool in PATH (Debian: apt install default-jre-headless)")
    folder = tmp_path_factory.mktemp("jks")
    path = folder / "me.jks"
    ca_pem = CertificateAuthority().trust_store(folder / "ca.pem")
    keystore_args = [
        "-keystore",
        str(path),
        "-storepass",
        PASSWORD,
        "-storetype",
        "JKS",
    ]
    generate_args = ["-genkeypair", "-alias", "me", "-keyalg", "EC", "-dname", "CN=ada"]
    import_args = ["-importcert", "-noprompt", "-alias", "ca", "-file", str(ca_pem)]
    for command in (generate_args, import_args):
        subprocess.run(
            ["keytool", *command, *keystore_args], check=True, capture_output=True
        )
    return path


def test_jks_provides_the_key_and_trusted_certificates(jks: Path) -> None:
    store = read_store(KeyStoreFile(str(jks), PASSWORD))
    combined_pem = jks.with_name("both.pem")
    combined_pem.write_bytes(store.identity)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(combined_pem)  # refuses a key that is not the certificate's
    context.load_verify_locations(cadata=store.trusted)
    (authority,) = context.get_ca_certs()
    assert "the tests" in str(authority["subject"])


@pytest.mark.parametrize("at", [5, 40, 200, -1])
def test_a_damaged_jks_is_refused(jks: Path, at: int, tmp_path: Path) -> None:
    data = bytearray(jks.read_bytes())
    data[at] ^= 1
    broken = tmp_path / "broken.jks"
    broken.write_bytes(data)
    with pytest.raises(KeyStoreError, match="wrong, or the file is damaged"):
        read_store(KeyStoreFile(str(broken), PASSWORD))


def test_jks_with_an_empty_key_entry_is_rejected(tmp_path: Path) -> None:
    entry = struct.pack(">iH", 1, 0) + bytes(8) + struct.pack(">ii", 0, 0)
    body = struct.pack(">4sii", MAGIC, 2, 1) + entry
    secret = PASSWORD.encode("utf-16-be")
    digest = hashlib.sha1(secret + b"Mighty Aphrodite" + body, usedforsecurity=False)
    path = tmp_path / "empty.jks"
    path.write_bytes(body + digest.digest())
    with pytest.raises(KeyStoreError, match="the file is damaged"):
        read_store(KeyStoreFile(str(path), PASSWORD))


def test_changed_key_store_is_reloaded_unless_half_written(
    authority: CertificateAuthority, tmp_path: Path
) -> None:
    keystore = authority.sign("ada").pem(tmp_path / "me.pem")
    trust_store = authority.trust_store(tmp_path / "ca.pem")
    lines = ["dataDir=/d", "secureClientPort=2182", "client.certReload=true"]
    lines += [
        f"ssl.keyStore.location={keystore}",
        f"ssl.trustStore.location={trust_store}",
    ]
    settings = client_tls(read_config("zoo.cfg", "\n".join(lines)))
    assert settings is not None
    credentials = Credentials(settings)
    first = credentials.server()
    assert credentials.server() is first, "nothing has changed"
    keystore.write_bytes(b"half of it")
    assert credentials.server() is first
    authority.sign("bob").pem(keystore)
    second = credentials.server()
    assert second is not first
    assert credentials.server() is second
