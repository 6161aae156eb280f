"""The lab behind the page, in the browser's own Python.

It answers what `labctl.web.site` answers over HTTP (window, events, rows, diagram, do),
and what a terminal, the course and a link need besides.  Requests and answers are JSON.
"""

import base64
import json
import shutil
import zlib
from collections.abc import Callable, Iterator
from contextlib import chdir, redirect_stderr
from importlib import import_module
from pathlib import Path
from pkgutil import iter_modules
from typing import TYPE_CHECKING, Any, NamedTuple

from labctl.browser import link, terminal
from labctl.browser.command import load
from labctl.browser.link import Command, Link
from labctl.browser.terminal import Keyboard
from labctl.cluster.lab import open_lab
from labctl.console.console import Console
from labctl.console.spans import SpanStream
from labctl.errors import DONE, NO_MATCH, USAGE, LabError
from labctl.events.recording import parse
from labctl.execution import parser
from labctl.execution.sandbox import Sandbox, environment
from labctl.faults import stepping
from labctl.i18n.quoting import join_command
from labctl.i18n.text import ENGLISH, Text, text
from labctl.runtimes.sim_script import Script, read_script, simulated
from labctl.shipped import at_hand
from labctl.simulation.checkpoint import KEPT, KEPT_IN_MEMORY
from labctl.web.feed import Feed
from labctl.web.guard import target_parts

if TYPE_CHECKING:
    from labctl.browser.levels import Game

Json = dict[str, Any]
Files = dict[str, bytes]
_LAB = "default"
_PREPARED = (
    "labctl.faults",
    "labctl.clients",
    "labctl.lifecycle",
    "labctl.reports",
    "labctl.classroom",
)


class _Bookmark(NamedTuple):
    """The feed as a script left it, for `undo` to return to."""

    script: Script
    feed: Feed
    offsets: dict[Path, int]


class Tab:
    """One simulated lab, its files, and the feed of its events."""

    def __init__(self, root: Path) -> None:
        """Keep everything in `root`, a folder that is the tab's alone."""
        load()
        self.root = root
        self.desk = root / "files"  # where the reader's commands run
        self.desk.mkdir(parents=True)
        self.lang = ENGLISH
        self.seed = link.SEED
        self.box = Sandbox(self.seed, root / "home")
        self.feed = Feed(_LAB, (), ())
        self.script = Script(self.seed)  # as far as the feed has come
        self.offsets: dict[Path, int] = {}  # in the files of events
        self.bookmarks: list[_Bookmark] = []
        self.preparations = _preparations()
        self.game: Game | None = None
        self.before: Files = {}  # the last command, which may be run again
        self.saved: Files = {}  # as the last `save` read them; empty once they change

    def close(self) -> None:
        """End the lab; its files stay."""
        self.box.close()
        self.feed.close()

    def ask(self, target: str, body: str = "{}") -> str:
        """Answer one request."""
        name, query = target_parts(target)
        request = query | json.loads(body)
        self.lang = request.get("lang", self.lang)
        handlers: dict[str, Callable[[Json], object]] = {
            "events": self._events,
            "do": self._do,
            "complete": lambda request: terminal.complete(self.box, request["line"]),
            "follow": self._follow,
            "link": self._shareable,
            "save": self._save,
            "restore": self._restore,
            "write": self._write,
            "prepare": lambda _: next(self.preparations, None),
            "exercise": self._exercise,
            "level": self._level,
            "code": self._code,
            "submit-level": self._submit_level,
        }
        if name not in handlers:
            return self.feed.view(name, query, self.lang) or "null"
        columns = str(request.get("columns", 80))
        with (
            environment(LABCTL_LANG=self.lang, COLUMNS=columns, TERM="xterm"),
            chdir(self.desk),
        ):
            try:
                return json.dumps(handlers[name](request))
            except LabError as error:
                with redirect_stderr(SpanStream()) as display:
                    Console(self.lang).fail(error)
                return json.dumps(_shown(display, error.code))

    # --- commands ---------------------------------------------------------------

    def _do(self, request: Json) -> Json:
        """Run a line; with `input`, run the last one again with what was typed."""
        words = terminal.split(request["line"])
        if words[:1] in (["help"], ["clear"], ["cat"], ["edit"], ["ls"]):
            return self._builtin(*words)
        if words[:1] == ["labctl"]:
            del words[0]
        invocation = _parsed(words)
        if invocation and invocation.name == "play":  # the first story is that game
            return _printed("") | {"tour": True}
        command = invocation and invocation.command
        if invocation and command and command.needs_machine(invocation.values):
            raise LabError.of("site.inside", USAGE)
        lines = request.get("input", [])
        if not lines:
            self.before = self.saved or _files(self.root)
        elif self.before != _files(self.root):
            self._reset(self.seed, self.before)
        self.saved = {}
        stamps = self._stamps()
        display = SpanStream()
        keyboard = Keyboard(lines, display)
        earlier = self._stored_script()
        code = self.box.run(words, stdin=keyboard, out=display).code
        written = sorted(path for path, _ in self._stamps() - stamps)
        return _shown(display, code, keyboard.waits_at) | {
            "differs": _replays_differently(earlier, self._stored_script()),
            "waits": keyboard.waits_at is not None,
            "files": {path.name: _encoded(path.read_bytes()) for path in written},
        }

    def _stored_script(self) -> Script:
        folder = self.box.folder
        return read_script(folder) if simulated(folder) else Script(self.seed)

    def _stamps(self) -> set[tuple[Path, int]]:
        paths = filter(Path.is_file, self.desk.rglob("*"))
        return {(path, path.stat().st_mtime_ns) for path in paths}

    def _builtin(self, verb: str, *names: str) -> Json:
        """The few things besides `labctl` that the course needs of a shell."""
        paths = [at_hand(Path(name).expanduser()) for name in names]
        try:
            if verb == "ls":
                folders = paths or [self.desk]
                entries = sorted(one.name for at in folders for one in at.iterdir())
                return _printed("  ".join(entries))
            if verb == "edit" and paths:
                content = paths[0].read_text("utf-8") if paths[0].exists() else ""
                return _printed("") | {"edit": (str(paths[0]), content)}
            if verb == "cat" and paths:
                return _printed("".join(path.read_text("utf-8") for path in paths))
        except (OSError, UnicodeError) as error:
            raise _file_error(error) from None
        if verb == "clear":
            return _printed("") | {"clear": True}
        return _printed(text(Text("site.help"), self.lang))

    def _write(self, request: Json) -> Json:
        self.saved = {}
        try:
            Path(request["name"]).write_bytes(base64.b64decode(request["content"]))
        except OSError as error:
            raise _file_error(error) from None
        written = Text("picture.written", {"path": request["name"]})
        return _printed(text(written, self.lang))

    # --- events -----------------------------------------------------------------

    def _events(self, request: Json) -> Json:
        """Return what came after an entry; no entries if the page must load anew."""
        self._catch_up()
        boot, _, number = request.get("after", "").partition("-")
        entries = self.feed.since(int(number)) if boot == self.feed.boot else None
        return {
            "entries": entries and json.loads(f"[{','.join(entries)}]"),
            "voters": self.feed.voters,
            "observers": self.feed.observers,
            "waiting": self._waiting(),
            "link": str(self._link()),
        }

    def _catch_up(self) -> None:
        """Feed what the last verbs recorded; after `undo`, from a bookmark on."""
        folder = self.box.folder
        fed = self.script
        self.script = self._stored_script()
        marks = [one for one in self.bookmarks if self.script.begins_with(one.script)]
        if not marks:
            self.offsets.clear()
        elif not self.script.begins_with(fed):
            self.feed = marks[-1].feed.fork()
            self.offsets = dict(marks[-1].offsets)
        lines = []
        for path in (*folder.glob("lab.jsonl"), *folder.glob("n*/events.jsonl")):
            with path.open("rb") as stream:
                stream.seek(self.offsets.get(path, 0))
                lines += stream.read().decode().splitlines()
                self.offsets[path] = stream.tell()
        run = parse(_LAB, lines)
        if not marks:
            self.feed.close()
            self.feed = Feed(_LAB, run.voters, run.observers)
        for record in run.records:
            self.feed.take(record)
        if self.script.commands and not (marks and marks[-1].script == self.script):
            marks.append(_Bookmark(self.script, self.feed.fork(), dict(self.offsets)))
        self.bookmarks = marks[-KEPT_IN_MEMORY:]

    def _waiting(self) -> Json:
        if self.script.commands:
            with self.box.entered():
                lab = open_lab(_LAB, Console(self.lang))
                if stepping.is_step_mode(lab):
                    from labctl.web.serve import held

                    return held(lab)
        return {"stepping": False, "messages": []}

    # --- links and saved labs ---------------------------------------------------

    def _link(self) -> Link:
        commands = (Command(verb.args, verb.stdin) for verb in self.script.commands)
        return Link(self.script.seed, tuple(commands), self.script.origin_ms)

    def _shareable(self, _request: Json) -> Json:
        """Return the link, unless whoever gets it would not see this run."""
        shared = self._link()._replace(events_digest=self._events_digest())
        fragment = str(link.parse(str(shared)))
        if self._needs_own_files():
            raise LabError.of("site.link.files", USAGE)
        return {"link": fragment}

    def _events_digest(self) -> str:
        digests = " ".join(command.digest for command in self.box.commands)
        return f"{zlib.crc32(digests.encode()):08x}"

    def _needs_own_files(self) -> bool:
        """Whether `up` read one of the reader's files, or a zoo.cfg was edited."""
        for index, verb in enumerate(self.script.commands):
            if index and verb.files and verb.args[0] != "add":
                return True
            for word in () if index else verb.args:
                paths = terminal.paths(word.rpartition("=")[2])
                if any(Path(one).absolute().is_relative_to(self.root) for one in paths):
                    return True
        return False

    def _follow(self, request: Json) -> Json:
        """Start from nothing and do what a link says."""
        self._reset(link.SEED, {})
        seed, commands, origin_ms, events_digest = link.parse(request["link"])
        self._reset(seed, {})
        self.box.script = Script(seed, origin_ms=origin_ms)
        lines = []
        for index, (words, stdin) in enumerate(commands):
            if index >= len(commands) - KEPT:
                self.box.checkpoint(self.box.folder)
            result = self.box.run(words, stdin=stdin, mute=True)
            lines.append(f"$ labctl {join_command(words)}\n{result.err}")
        differs = events_digest not in ("", self._events_digest())
        notice = text(Text("site.link.differs"), self.lang) if differs else ""
        return _printed("".join(lines)) | {"notice": notice}

    def _save(self, _request: Json) -> Json:
        """Return all files.  The page asks for them once it has shown an answer."""
        self.box.work_ahead()
        self.saved = _files(self.root)
        files = self.saved.items()
        packed = {name: _encoded(zlib.compress(data, 1)) for name, data in files}
        return {"seed": str(self.seed), "files": packed}

    def _restore(self, request: Json) -> Json:
        packed = request["files"].items()
        files = {name: zlib.decompress(base64.b64decode(data)) for name, data in packed}
        self._reset(int(request["seed"]), files)
        return _printed("")

    def _reset(self, seed: int, files: Files) -> None:
        """Have these files and no others; the sandbox replays the lab among them."""
        self.box.unload()
        self.saved = {}
        for path in {*self.root.iterdir(), *self.desk.iterdir()} - {self.desk}:
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        for name, content in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_bytes(content)
        self.seed = seed
        self.box.script = Script(seed)

    # --- the course -------------------------------------------------------------

    def _level(self, request: Json) -> Json:
        """Start the level `id`, or make the move `args` in the current one."""
        from labctl.browser.levels import Game  # the classroom is not needed to start

        if "id" in request:
            self._reset(link.SEED, {})
            self.game = Game(request["id"], self.box)
        assert self.game is not None
        self.saved = {}
        error = self.game.play(request["args"], self.lang) if "args" in request else ""
        return self.game.status() | {"error": error}

    def _code(self, request: Json) -> Json | None:
        from labctl.browser.code import answer  # the checker is not needed to start

        self.saved = {}
        return answer(request, self.box)

    def _submit_level(self, request: Json) -> Json:
        """Return the current level as a file for `labctl grade`."""
        assert self.game is not None
        try:
            name, content = self.game.submission(
                request["student"], request["hints"], request["claims"]
            )
        except LabError as error:
            return {"error": text(error.message, self.lang)}
        return {"name": name, "content": _encoded(content)}

    def _exercise(self, _request: Json) -> Json | None:
        from labctl.browser.card import card  # the classroom is not needed to start

        with self.box.entered():
            return card(self.lang, self.feed.sids)


def _preparations() -> Iterator[str]:
    """Load, a little at a time, what would delay a reader's first use of a verb."""
    for package in map(import_module, _PREPARED):
        for module in iter_modules(package.__path__, f"{package.__name__}."):
            yield import_module(module.name).__name__
    from labctl.classroom.exercises import folders, library

    for name in folders.ids():
        yield library.find(name).id


def _replays_differently(old: Script, new: Script) -> bool:
    """Return whether the same commands in the same lab led to other events."""
    if (old.seed, old.origin_ms, old.rules) != (new.seed, new.origin_ms, new.rules):
        return False
    for before, after in zip(old.commands, new.commands, strict=False):
        if before.args != after.args:
            return False
        if before.digest != after.digest:
            return True
    return False


def _files(root: Path) -> Files:
    paths = filter(Path.is_file, root.rglob("*"))
    return {path.relative_to(root).as_posix(): path.read_bytes() for path in paths}


def _parsed(args: list[str]) -> parser.Invocation | None:
    """Return the invocation; None if running it only prints an error or help."""
    try:
        invocation = parser.parse(args)
    except LabError:
        return None
    return None if invocation.wants_help else invocation


def _printed(output: str) -> Json:
    display = SpanStream()
    display.write(output)
    return _shown(display, DONE)


def _shown(display: SpanStream, code: int, end: int | None = None) -> Json:
    return {"code": code, "spans": terminal.visible_spans(display, end)}


def _encoded(content: bytes) -> str:
    return base64.b64encode(content).decode()


def _file_error(error: Exception) -> LabError:
    return LabError.of("site.file", NO_MATCH, why=str(error))
