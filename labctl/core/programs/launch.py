"""Starts a program's first process, and is its parent."""

import os
import re
import subprocess
import sys
from collections.abc import Mapping, Sequence

from labctl.base.system.relay import LOOPBACK
from labctl.core.files.program_files import ProgramFile
from labctl.core.programs.command_line import executable_of, filled

# Gradle would hand the program to a daemon that other copies share.
_NO_GRADLE_DAEMON = "-Dorg.gradle.daemon=false"
_BATCH_SUFFIXES = (".bat", ".cmd")
_SPECIAL_IN_BATCH = re.compile(r'[\s,;=&|<>^()"]|^$')

Process = subprocess.Popen[bytes]


def launch(
    program: ProgramFile, ports: Sequence[int], environment: Mapping[str, str]
) -> Process:
    """Start a program, with pipes for its streams and these ports for the servers."""
    connect = ",".join(f"{LOOPBACK}:{port}" for port in ports)
    values = {
        "connect": connect,
        "name": program.name,
        "host": LOOPBACK,
        "port": str(ports[0]),
    }
    gradle_options = environment.get("GRADLE_OPTS", "")
    variables = {
        "PYTHONUNBUFFERED": "1",
        "PYTHONIOENCODING": "utf-8",
        **environment,
        "GRADLE_OPTS": f"{gradle_options} {_NO_GRADLE_DAEMON}".lstrip(),
        "ZK_CONNECT": connect,
        "ZK_CLIENT_NAME": program.name,
    }
    first, *arguments = filled(program.command, values)
    words = [executable_of(first, program.cwd, environment) or first, *arguments]
    return subprocess.Popen(  # noqa: S603 (the user's own command)
        windows_command_line(words) if sys.platform == "win32" else words,
        bufsize=0,
        cwd=program.cwd,
        env=variables,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        process_group=0,  # or its `kill 0` would reach the keeper
        creationflags=getattr(subprocess, "CREATE_NO_WINDOW", 0),
    )


def windows_command_line(words: Sequence[str]) -> str:
    """Join the words so that cmd keeps each whole; it splits at commas, too."""
    if not words[0].lower().endswith(_BATCH_SUFFIXES):
        return " ".join(map(_quoted_for_executable, words))  # it may be `cmd /c`
    line = " ".join(map(_quoted_for_batch, words))
    return f'cmd.exe /d /s /c "{line}"'


def _quoted_for_executable(word: str) -> str:
    quoted = subprocess.list2cmdline([word])
    if "," in word and not quoted.startswith('"'):
        return _in_quotes(quoted)
    return quoted


def _quoted_for_batch(word: str) -> str:
    if _SPECIAL_IN_BATCH.search(word):
        return _in_quotes(word.replace('"', '""'))
    return word


def _in_quotes(word: str) -> str:
    """A backslash before the closing quote would escape it, unless it is doubled."""
    backslashes = word[len(word.rstrip("\\")) :]
    return f'"{word}{backslashes}"'


def has_children(first: Process) -> bool:
    """Collect the children that have exited, orphans too; return whether any remain."""
    if sys.platform == "win32":
        return first.poll() is None
    try:
        while True:
            pid, status = os.waitpid(-1, os.WNOHANG)
            if not pid:
                return True
            if pid == first.pid:
                first.returncode = os.waitstatus_to_exitcode(status)
    except ChildProcessError:
        return False
