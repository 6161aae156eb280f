"""A distribution of Apache ZooKeeper: where it is, and the command that runs it.

It is named by an absolute path or by an image.  Nothing in it is changed: the lab
only chooses the JVM's options and the layout of the log.
"""

import os
import platform
import re
import shutil
from pathlib import Path

from labctl.base.errors import ENVIRONMENT, LabError
from labctl.base.system.atomic import write_atomically
from labctl.base.system.processes.local import JAVA_NODE_ARGS
from labctl.core.config.lab_configs import config_bytes
from labctl.core.files.layout import SERVER_DATA
from node.config.config_keys import JVM_PROPERTIES
from node.config.properties import decode_settings, parse_properties

DEBIAN = Path("/usr/share/java")
# Debian keeps all packages' jars in one folder; zookeeper.jar names most of its own.
_DEBIAN_JARS = "zookeeper slf4j-simple jetty9-util-ajax servlet-api netty-codec".split()
# Homebrew's packages on Apple silicon, on Intel Macs and on Linux.
_HOMEBREW = ("/opt/homebrew/opt", "/usr/local/opt", "/home/linuxbrew/.linuxbrew/opt")
_MACOS_LAUNCHER = ("Darwin", "/usr/bin/java")  # present even without a JDK

_TIME_FORMAT = "yyyy-MM-dd'T'HH:mm:ss.SSSZ"
# One layout for each logger that a distribution may come with.
LOG_CONFS = {
    "simplelogger.properties": f"""\
org.slf4j.simpleLogger.logFile=System.out
org.slf4j.simpleLogger.showDateTime=true
org.slf4j.simpleLogger.dateTimeFormat={_TIME_FORMAT}
""",
    "logback.xml": f"""\
<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{{"{_TIME_FORMAT}"}} [%t] %p %c - %m%n</pattern></encoder>
  </appender>
  <root level="INFO"><appender-ref ref="out"/></root>
</configuration>
""",
    "log4j.properties": f"""\
log4j.rootLogger=INFO, out
log4j.appender.out=org.apache.log4j.ConsoleAppender
log4j.appender.out.layout=org.apache.log4j.PatternLayout
log4j.appender.out.layout.ConversionPattern=%d{{{_TIME_FORMAT}}} [%t] %p %c - %m%n
""",
}


def locate(name: str) -> str:
    """Find the named ZooKeeper distribution; "" means the locally installed one."""
    if not name:
        places = [DEBIAN, Path("/opt/zookeeper"), *_homebrew_paths("zookeeper/libexec")]
        default_paths = (str(place) for place in places if _jars_in(place))
        name = os.environ.get("ZOOKEEPER_HOME") or next(default_paths, "")
    if not name:
        raise LabError.of("java.missing", ENVIRONMENT)
    folder = Path(os.path.expanduser(name))  # noqa: PTH111  (Path's raises on ~nobody)
    if is_image(name) and name[0] not in ".~" and not folder.is_dir():
        return name
    jars(str(folder))
    find_jvm()
    return str(folder.resolve())


def is_image(distribution: str) -> bool:
    """Return whether a distribution is a container image rather than a folder."""
    return bool(distribution) and not Path(distribution).is_absolute()


def jars(distribution: str) -> list[str]:
    """Return the class path of the distribution in a folder."""
    if paths := _jars_in(Path(distribution)):
        return [str(path) for path in paths]
    raise LabError.of("java.no-jars", ENVIRONMENT, folder=distribution)


def debian_jars(folder: Path = DEBIAN) -> list[Path]:
    """Return the class path of Debian's package."""
    return [folder / f"{name}.jar" for name in _DEBIAN_JARS]


def _jars_in(folder: Path) -> list[Path]:
    if (folder / "zookeeper.jar").exists():
        return debian_jars(folder)
    paths = sorted([*folder.glob("*.jar"), *folder.glob("lib/*.jar")])
    return paths if any(path.match("zookeeper-[0-9]*") for path in paths) else []


def find_jvm() -> Path:
    """Return the `java` of JAVA_HOME, or else of PATH or Homebrew."""
    if home := os.environ.get("JAVA_HOME"):
        program = shutil.which("java", path=Path(home, "bin"))
    else:
        program = shutil.which("java")
        # Homebrew keeps its JDK off PATH, and macOS's launcher does not find it.
        if program is None or (platform.system(), program) == _MACOS_LAUNCHER:
            folders = os.pathsep.join(map(str, _homebrew_paths("openjdk*/bin")))
            program = shutil.which("java", path=folders) or program
    if program is None:
        raise LabError.of("java.no-jvm", ENVIRONMENT)
    return Path(program).resolve()


def _homebrew_paths(pattern: str) -> list[Path]:
    return [path for root in _HOMEBREW for path in sorted(Path(root).glob(pattern))]


def jvm_arguments(config: Path) -> list[str]:
    """Return the JVM arguments that go between the class path and zoo.cfg.

    Our node reads some keys from zoo.cfg that Java reads only from its command line.
    """
    try:
        settings = parse_properties(decode_settings(config_bytes(config)))
    except ValueError as error:
        params = {"path": config, "why": error}
        hint = "lab.unreadable.cfg"
        raise LabError.of("lab.unreadable", ENVIRONMENT, hint, **params) from error
    properties = [setting for setting in settings if setting.key in JVM_PROPERTIES]
    return [
        "-Xmx1000m",  # as zkServer.sh; the next three make it start small and quickly
        "-Xms32m",
        "-XX:+UseSerialGC",
        "-XX:TieredStopAtLevel=1",
        "-XX:-UsePerfData",  # a killed JVM would leave its file in /tmp
        "-Dzookeeper.jmx.log4j.disable=true",
        *(f"-D{setting.key}={setting.value}" for setting in properties),
        *JAVA_NODE_ARGS.split(),
    ]


def prepare(folder: Path) -> Path:
    """Write the logging configuration into a node's folder; return its location."""
    java_dir = folder / "java"
    java_dir.mkdir(parents=True, exist_ok=True)
    for name, content in LOG_CONFS.items():
        write_atomically(java_dir / name, content.encode("ascii"))
    return java_dir


def command(distribution: str, folder: Path) -> list[str]:
    """Return the command for the node in this folder, without its zoo.cfg."""
    path = os.pathsep.join([str(prepare(folder)), *jars(distribution)])
    return [str(find_jvm()), "-cp", path, *jvm_arguments(folder / "zoo.cfg")]


def remove_empty_logs(folder: Path) -> None:
    """Delete empty txn logs, which keep Java from starting (ZOOKEEPER-2332)."""
    for path in folder.glob("version-2/log.*"):
        if re.fullmatch(SERVER_DATA, path.name) and not path.stat().st_size:
            path.unlink()
