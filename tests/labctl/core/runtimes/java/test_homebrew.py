"""`--impl java` finds Homebrew's ZooKeeper and its JDK, which is not on PATH."""

import sys

import pytest

from labctl.core.runtimes.java import distribution

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="no Homebrew")


def program(path):
    path.parent.mkdir(parents=True)
    path.touch(0o755)
    return path


@pytest.fixture
def homebrew(tmp_path, monkeypatch):
    """Redirect the Homebrew prefixes to a temporary folder; return the Intel one."""
    moved_roots = [f"{tmp_path}{root}" for root in distribution._HOMEBREW]
    monkeypatch.setattr(distribution, "_HOMEBREW", moved_roots)
    monkeypatch.setattr(distribution, "DEBIAN", tmp_path / "none")
    monkeypatch.setenv("PATH", str(tmp_path / "bin"))
    monkeypatch.delenv("JAVA_HOME", raising=False)
    monkeypatch.delenv("ZOOKEEPER_HOME", raising=False)
    return tmp_path.resolve() / "usr/local/opt"


def test_zookeeper_and_jdk_of_an_intel_mac_are_found(homebrew):
    java = program(homebrew / "openjdk/bin/java")
    jar = program(homebrew / "zookeeper/libexec/zookeeper-3.9.5.jar")
    assert distribution.locate("") == str(jar.parent)
    assert distribution.find_jvm() == java


def test_homebrew_jdk_is_used_instead_of_the_macos_java_stub(
    homebrew, tmp_path, monkeypatch
):
    java = program(homebrew / "openjdk@17/bin/java")
    java_on_path = program(tmp_path / "bin/java")
    assert distribution.find_jvm() == java_on_path.resolve()
    monkeypatch.setattr(distribution.platform, "system", lambda: "Darwin")
    monkeypatch.setattr(distribution, "_MACOS_LAUNCHER", ("Darwin", str(java_on_path)))
    assert distribution.find_jvm() == java
