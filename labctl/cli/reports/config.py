"""`labctl config`: the files that the servers read, with comments, or one key."""

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from labctl.base.console.content import Content, Styled
from labctl.base.console.theme import ATTENTION, NAME, NOTE
from labctl.base.console.wrap import fold
from labctl.base.errors import NO_MATCH, LabError
from labctl.base.i18n.markup import STRONG
from labctl.base.i18n.settings import meaning_of
from labctl.base.i18n.text import CATALOG, Text
from labctl.core.config.capabilities import LocalServers, has
from labctl.core.config.config_files import CONTAINER_ADMIN
from labctl.core.config.lab_configs import config_text
from labctl.core.config.selectors import unknown_id_error
from labctl.core.config.server_files import ServerFile, ServerFiles
from labctl.core.config.topology import Node
from labctl.core.lab.open_lab import OpenLab
from labctl.core.operations.edits import pending_edits
from node.config.config_keys import find_key, hide_secret, nearest_key
from node.members.members import parse_server

_WIDTH_MAX = 80


def explain_key(name: str) -> Iterator[Text]:
    """Yield a zoo.cfg key's meaning, its default, and how our server treats it."""
    key = find_key(name)
    if key is None:
        suggestion = nearest_key(name)
        hint = "key.near" if suggestion else "key.unknown.hint"
        raise LabError.of("key.unknown", NO_MATCH, hint, key=name, near=suggestion)
    yield meaning_of(key.name)
    yield Text("key.default" if key.default else "key.none", {"value": key.default})
    yield Text(f"key.{key.fate}")


class ConfigPage:
    """The text of one `labctl config`, in which each key is explained once.

    With `comments`, passwords are hidden; without, the files are shown unchanged.
    """

    def __init__(self, lab: OpenLab, *, comments: bool) -> None:
        self.lab = lab
        self.comments = comments
        self.width = min(lab.console.screen.width, _WIDTH_MAX)
        self.explained: set[str] = set()

    def files_of(self, sids: Sequence[int]) -> Content:
        """Return the files of these servers, each under its name."""
        servers = self._read(sids)
        paragraphs: list[Iterator[Content]] = []
        for files in servers.values():
            paragraphs += [
                self._config_file(file, files.myid) for file in files.configs
            ]
            paragraphs.append(self._myid_file(files.myid))
        if self.comments:
            paragraphs += [self._ports(servers), self._sources(servers)]
            paragraphs.append(self._pending(servers))
        return _join(paragraphs)

    def comparison(self) -> Content:
        """Return the settings that all servers share, and then what differs."""
        servers = self._read(self.lab.topology.sids)
        settings = {sid: files.settings for sid, files in servers.items()}
        keys = dict.fromkeys(key for own in settings.values() for key in own)
        first, *others = settings.values()
        shared = {
            key: value
            for key, value in first.items()
            if all(other.get(key) == value for other in others)
        }
        differing = [key for key in keys if key not in shared]
        paragraphs = [self._shared(shared), self._differences(servers, differing)]
        if self.comments:
            paragraphs += [self._ports(servers), self._pending(servers)]
        return _join(paragraphs)

    def _read(self, sids: Sequence[int]) -> dict[int, ServerFiles]:
        for sid in sids:
            if sid not in self.lab.topology.sids:
                raise unknown_id_error(sid, self.lab.topology.sids)
        return {sid: self.lab.runtime.server_files(sid) for sid in sids}

    def _config_file(self, file: ServerFile, myid: ServerFile) -> Iterator[Content]:
        yield Styled(f"# {file.path}", STRONG)
        if not file.text:
            yield from self._paragraph(Text("config.missing"), ATTENTION)
        for line in file.text.splitlines():
            *comments, setting = self._setting(line)
            is_own = line.startswith(f"server.{myid.text.strip()}=")
            yield from (*comments, Styled(setting, STRONG if is_own else ""))

    def _myid_file(self, file: ServerFile) -> Iterator[Content]:
        yield Styled(f"# {file.path}", STRONG)
        if file.text:
            yield from self._explain(Styled(file.text.strip(), STRONG), "myid")
        else:
            yield from self._paragraph(Text("config.missing"), ATTENTION)

    def _shared(self, settings: Mapping[str, str]) -> Iterator[Content]:
        yield from self._paragraph(Text("config.shared"), STRONG)
        for key, value in settings.items():
            yield from self._setting(f"{key}={value}")

    def _differences(
        self, servers: Mapping[int, ServerFiles], keys: Sequence[str]
    ) -> Iterator[Content]:
        heading = Text("config.differs" if keys else "config.only-id")
        yield from self._paragraph(heading, STRONG)
        settings = {sid: files.settings for sid, files in servers.items()}
        for key in keys:
            for sid, own in settings.items():
                if key in own:
                    yield from self._setting(f"{key}={own[key]}", f"n{sid}: ")
        for sid, files in servers.items():
            path, myid = files.myid
            message = "config.myid" if myid else "config.myid.missing"
            params = {"sid": sid, "path": path, "id": myid.strip()}
            yield from self._explain(Text(message, params), "myid")

    def _ports(self, servers: Mapping[int, ServerFiles]) -> Iterator[Content]:
        """Say why the ports differ between the files, or how they are published."""
        topology = self.lab.topology
        if has(topology.runtime, LocalServers):
            yield from self._paragraph(Text("config.one-machine"))
            return
        mappings = [
            mapping
            for sid, files in servers.items()
            for mapping in _published_ports(topology.node(sid), files.settings)
        ]
        if any(port.params["outside"] != port.params["inside"] for port in mappings):
            yield from self._paragraph(Text("config.containers"))
            yield from (Styled(["#   ", port], NOTE) for port in mappings)

    def _sources(self, servers: Mapping[int, ServerFiles]) -> Iterator[Content]:
        """Name the files from which containers get their zoo.cfg."""
        sources: dict[str, list[Path]] = {}
        for files in servers.values():
            if files.source:
                is_edited = config_text(files.source) != files.configs[0].text
                message = "config.source.edited" if is_edited else "config.source"
                sources.setdefault(message, []).append(files.source)
        for message, paths in sources.items():
            yield from self._paragraph(Text(message))
            yield from (Styled(f"#   {path}", NOTE) for path in paths)

    def _pending(self, servers: Mapping[int, ServerFiles]) -> Iterator[Content]:
        """Show where these files are not what the running servers have read."""
        for sid, files in servers.items():
            for line in pending_edits(self.lab, sid, files):
                yield from self._paragraph(line, ATTENTION)

    def _paragraph(self, message: Text, role: str = NOTE) -> Iterator[Content]:
        pieces = fold(self.lab.console.text(message), self.width - 2)
        return (Styled(f"# {piece}", role) for piece in pieces)

    def _setting(self, line: str, prefix: str = "") -> list[Content]:
        key = find_key(line.partition("=")[0].strip())
        line = hide_secret(line) if self.comments else line
        name, equals, value = line.partition("=")
        shown: Content = [prefix, Styled(name, NAME if key else ""), equals, value]
        return self._explain(shown, key.name) if key else [shown]

    def _explain(self, line: Content, key: str) -> list[Content]:
        """Return the line, below the key's meaning unless that was given before.

        A server would read a comment after a value as a part of the value.
        """
        if not self.comments or key in self.explained:
            return [line]
        self.explained.add(key)
        short = f"short.set.{key}"
        meaning = Text(short) if short in CATALOG else meaning_of(key)
        return [*self._paragraph(meaning), line]


def _published_ports(node: Node, settings: Mapping[str, str]) -> Iterator[Text]:
    """Yield the ports of a node's container that can be reached from outside."""
    member = parse_server(settings.get(f"server.{node.sid}", ""))
    client = settings.get("clientPort") or (member.client_port if member else 0)
    admin = settings.get("admin.serverPort", CONTAINER_ADMIN)
    ports = {"client": (node.client, client), "admin": (node.admin, admin)}
    for kind, (outside, inside) in ports.items():
        if outside:
            numbers = {"outside": str(outside), "inside": str(inside)}
            place = {"sid": node.sid, "host": node.host}
            yield Text(f"config.published.{kind}", {**place, **numbers})


def _join(paragraphs: Sequence[Iterator[Content]]) -> Content:
    """Return the lines, with an empty one between the paragraphs."""
    page: list[Content] = []
    for paragraph in paragraphs:
        if lines := [[line, "\n"] for line in paragraph]:
            page += ["\n" if page else "", *lines]
    return page
