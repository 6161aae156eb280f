"""Read the doctor's input files and folders, recognising each by its content."""

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import islice
from os.path import realpath
from pathlib import Path, PurePosixPath

from labctl.base.errors import NO_MATCH, LabError
from labctl.base.i18n.text import Text
from labctl.base.system.yaml_lines import YamlError
from labctl.core.config.own_files import SIZE_MAX
from labctl.diagnosis.archives.in_memory import AnyPath, LoadedArchive, children_of
from labctl.diagnosis.archives.members import is_archive
from labctl.diagnosis.doctor import data_folder, located, monitor
from labctl.diagnosis.doctor.checks.syntax import lookalike
from labctl.diagnosis.doctor.finding import NO_SETTINGS, Finding, fix, unread
from labctl.diagnosis.doctor.forms import helm, kubernetes, systemd, zoo_cfg
from labctl.diagnosis.doctor.forms.compose import Project
from labctl.diagnosis.doctor.forms.container import configure, is_zookeeper, set_config
from labctl.diagnosis.doctor.forms.environment import Variables, parse_dotenv
from labctl.diagnosis.doctor.located import Located, documents, first_file
from labctl.diagnosis.doctor.model import PLACEHOLDER, Config, Server

_FILES_MAX = 500  # of one folder
_SERVERS_MAX = 500
_CONFIG_FILE_NAME = re.compile(
    r"\.(?:(?:cfg|conf|properties|dynamic)(?:\.\w+)?|ya?ml|env|service)$"
)
_YAML = (".yml", ".yaml")
_YAML_TEXT = re.compile(
    r'^(?:services|apiVersion|kind|version|replicaCount)\s*:|^ +"?image"?\s*:',
    re.MULTILINE,
)
_ENV_LINE = re.compile(r"^(?:export\s+)?(?:ZOO|ZOOKEEPER|ZK)_\w+=", re.MULTILINE)
_CFG_LINE = re.compile(r"dataDir|clientPort|tickTime|^server\.\d", re.MULTILINE)
_RUN_LINE = re.compile(r"^[^#\n]{0,120}\b(?:docker|podman) run\b", re.MULTILINE)
_LOG_LINE = re.compile(
    r"^[^#=\n]{0,120}(?:\d\d:\d\d:\d\d.{0,200}\b(?:INFO|WARN|ERROR)\b|\.java:\d+\))",
    re.MULTILINE,
)


class Inputs:
    """The servers parsed from the input paths, and the problems found in parsing."""

    def __init__(
        self, paths: Sequence[Path], is_on_this_host: Callable[[Config], bool]
    ) -> None:
        """Read all paths; LabError if none holds a ZooKeeper configuration."""
        self.servers: list[Server] = []
        self.findings: list[Finding] = []
        self.given_paths: set[AnyPath] = {*paths}
        self.is_on_this_host = is_on_this_host
        self.objects: list[Located] = []  # of Kubernetes, from all files
        self.included_files: set[str] = set()  # files that are part of another one
        self.any_recognized = False
        self.variables: Variables = {}
        files = {place: file for path in paths for place, file in self._files(path)}
        for path in paths:
            if ".env" in path.name and path in files:
                self.variables |= parse_dotenv(files[path])
        for place in sorted(files, key=lambda p: _sort_key(p, files[p])):
            if realpath(str(place)) not in self.included_files:
                self._read(place, files[place])
        self.servers += kubernetes.servers(self.objects)
        names = ", ".join(map(str, paths))
        if len(self.servers) > _SERVERS_MAX:
            raise LabError.of(
                "doctor.too-many", NO_MATCH, path=names, most=_SERVERS_MAX
            )
        if not self.servers and not self.any_recognized:
            script = any(_RUN_LINE.search(file.text) for file in files.values())
            key = "doctor.is-script" if script else "doctor.nothing"
            raise LabError.of(key, NO_MATCH, path=names)

    def _add_findings(self, findings: Sequence[Finding]) -> None:
        self.findings += findings
        self.any_recognized = True

    def _files(self, path: Path) -> Iterator[tuple[AnyPath, Located]]:
        """Yield the configuration files at a path, and examine its data folders."""
        if path.name == "myid":
            self._add_findings([*data_folder.check_my_id(path.parent)])
        elif path.is_dir() or is_archive(path):
            root = path if path.is_dir() else LoadedArchive(path, _bytes_needed).root
            paths_found = _walk(root, 4)
            for place in islice(paths_found, _FILES_MAX):
                if place.is_dir():
                    self._add_findings(data_folder.check_data_folder(place))
                elif file := first_file(place):
                    yield place, file
                else:
                    self.findings.append(unread(str(place)))
            self.findings += [unread(f"{rest} …") for rest in islice(paths_found, 1)]
        else:
            yield path, located.read_file(path)

    def _read(self, path: AnyPath, file: Located) -> None:
        named = path in self.given_paths
        if named and not file.text.strip() and self.given_paths == {path}:
            raise LabError.of("doctor.empty", NO_MATCH, path=file.path)
        if named and path.suffix not in _YAML and _LOG_LINE.search(file.text[:20_000]):
            raise LabError.of("doctor.is-log", NO_MATCH, path=file.path)
        if is_yaml(path, file):
            self._read_yaml(path, file)
        elif monitor.is_mntr_output(file.text):
            self._add_findings([*monitor.check_metrics(file.path, file.text)])
        elif "[Service]" in file.text:
            servers, findings = systemd.read(file)
            self.servers += servers
            if findings:
                self._add_findings(findings)
        elif _RUN_LINE.search(file.text):
            self.findings += [unread(file.path), unread(NO_SETTINGS)]
        elif ".env" in path.name or _ENV_LINE.search(file.text):
            server = Server(file.path, file.at(1), variables=parse_dotenv(file))
            if is_zookeeper(server):
                server.unread.append(Text("doctor.unread.container"))
                self.servers.append(configure(server))
        elif ".dynamic" in path.name and named and not self.servers:
            self.servers.append(Server(file.path, file.path, zoo_cfg.parse(file)))
            self.servers[-1].mark_unread("zoo.cfg")
        elif named or ".dynamic" in path.name or _CFG_LINE.search(file.text):
            self._read_zoo_cfg(path, file)

    def _read_zoo_cfg(self, path: AnyPath, file: Located) -> None:
        if ".dynamic" in path.name or not zoo_cfg.is_zoo_cfg(file.text):
            self.findings.append(unread(file.path))
            return
        is_alone = not any(
            other != path and (other.parent, other.suffix) == (path.parent, path.suffix)
            for other in self.given_paths
        )
        server = zoo_cfg.host_server(
            path, file, self.is_on_this_host, is_alone=is_alone
        )
        config = server.config
        values = [s for s in config.settings if "password" not in s.key]
        if any(PLACEHOLDER.search(f"{i.key} {i.value}") for i in values):
            set_config(server, config)
            server.unread += [Text("doctor.unread.template"), NO_SETTINGS]
        elif zoo_cfg.is_excerpt(config):
            lines = [s for s in config.settings if zoo_cfg.is_key(s.key)]
            server.config = replace(config, settings=lines)
            server.mark_unread(Text("doctor.unread.excerpt"))
        self.servers.append(server)
        self.included_files.add(realpath(config.dynamic.path))

    def _read_yaml(self, path: AnyPath, file: Located) -> None:
        named = path in self.given_paths
        try:
            yaml_documents = documents(file.text, file.path)
        except YamlError as error:
            if not named or re.search(r"\{\{-? *(?:\.Values|if |include )", file.text):
                self.findings.append(unread(file.path))
            else:
                self._add_findings([_yaml_error(file, error)])
            return
        for document in yaml_documents:
            servers = []
            kind = document.get("kind").text
            is_chart = "replicaCount" in document.entries and not document.get("image")
            if kind:
                self.objects += document.get("items").items or [document]
            elif document.get("services") or not helm.is_chart_values(document):
                project = Project(path, document, self.variables)
                servers = project.servers()
                self.included_files.update(map(realpath, project.included_files))
            if not servers and kind in ("", "Kafka", "ZookeeperCluster", "HelmRelease"):
                servers = [*helm.servers(document)]
            if not servers and is_chart:  # nothing says whose values these are
                servers = [*helm.servers(document, "zookeeper" if named else file.path)]
            if named and not servers and not kind:
                self.findings.append(unread(file.path))
            self.servers += servers


def _yaml_error(file: Located, error: YamlError) -> Finding:
    """Report invalid YAML, blaming a nearby Unicode look-alike character if any."""
    for number, line in enumerate(file.text.split("\n")[: error.line], 1):
        if number >= error.line - 2 and (sign := lookalike(line.partition("#")[0])):
            return fix("c-yaml", file.at(number), why=sign)
    return fix("c-yaml", file.at(error.line), why=error.why)


def is_yaml(path: AnyPath, file: Located) -> bool:
    """Return whether a file is YAML, by its name or its content."""
    return path.suffix in _YAML or bool(_YAML_TEXT.search(file.text))


def _sort_key(path: AnyPath, file: Located) -> tuple[bool, ...]:
    """Return a sort key that puts files that may include others first."""
    part = ".override." in path.name or ".dynamic" in path.name
    return not is_yaml(path, file), part, "extends:" not in file.text


def _bytes_needed(path: PurePosixPath) -> int:
    needs_whole_file = _CONFIG_FILE_NAME.search(path.name) or path.suffix == ".sh"
    return SIZE_MAX + 1 if needs_whole_file else data_folder.PEEK_BYTES


def _walk(folder: AnyPath, depth: int) -> Iterator[AnyPath]:
    """Yield data folders and configuration files."""
    if data_folder.is_data_folder(folder):
        yield folder
    unused = ("zoo_sample.cfg", "zoo.cfg.bak") if (folder / "zoo.cfg").is_file() else ()
    if depth < 0:
        return
    for path in children_of(folder):
        if path.is_symlink() or path.name in ("version-2", ".git", *unused):
            continue
        if path.is_dir():
            yield from _walk(path, depth - 1)
        elif _CONFIG_FILE_NAME.search(path.name):
            yield path
