"""Pull a missing image, and remember a failure so that the next `up` need not wait."""

import json
import re
import time
from collections.abc import Generator, Iterator
from contextlib import suppress

from docker import DockerClient

from labctl.base.errors import ENVIRONMENT, LabError, PullFailed
from labctl.base.i18n.progress import ProgressUpdate
from labctl.base.i18n.text import Text
from labctl.base.system.atomic import write_atomically
from labctl.core.files.home import home
from labctl.core.runtimes.docker.download import Download
from labctl.core.runtimes.docker.engine import call, find
from labctl.core.runtimes.docker.streams import error_in, messages_of

_FAILURE_FILE = "failed-pull.json"
_REMEMBERED_S = 24 * 3600
_ADVICE_AFTER_S = 10
# Our text for the engine's messages; the first match wins.
_REASONS = {
    "pull.why.limit": "toomanyrequests|too many requests|rate limit",
    "pull.why.space": "no space left",
    "pull.why.certificate": "x509|certificate",
    "pull.why.unreachable": "dial tcp|timeout|timed out|deadline|connection re|: eof",
    "pull.why.denied": "denied|unauthorized|forbidden|authoriz|basic auth",
    "pull.why.unknown": "not found|manifest unknown",
}


def pull_if_missing(
    client: DockerClient, image: str, *, is_optional: bool
) -> Iterator[Text]:
    """Yield the download's progress. An optional one is given up if it is slow.

    A sleeping Docker Desktop lists an image, but denies it by name. A pull wakes it.
    """
    if find(client.images.get, image):
        return
    has_failed = _has_failed_recently(image)
    if is_optional and has_failed and not call(client.api.images, image):
        raise PullFailed.of(
            "pull.earlier", ENVIRONMENT, "pull.failed.hint", image=image
        )
    yield Text("pull.started", {"image": image})
    failure = yield from _pull(client, image, is_optional=is_optional)
    if failure and not find(client.images.get, image):
        raise _record_failure(image, failure)
    if has_failed:
        (home() / _FAILURE_FILE).unlink(missing_ok=True)


def _pull(
    client: DockerClient, image: str, *, is_optional: bool
) -> Generator[Text, None, Text | None]:
    """Yield the download's progress; return why it failed, if it did."""
    download = Download()
    has_advised = False
    began_s = time.monotonic()
    for message in messages_of(
        lambda: client.api.pull(image, stream=True, decode=True)
    ):
        elapsed_s = time.monotonic() - began_s
        download.add(message, elapsed_s)
        params = {
            "received": f"{download.received / 1e6:.1f}",
            "size": f"{download.size / 1e6:.1f}",
            "seconds": int(elapsed_s),
        }
        if error := error_in(message):
            return _reason(error)
        if elapsed_s >= _ADVICE_AFTER_S and not has_advised:
            has_advised = True
            yield Text("pull.advice")
        if is_optional and download.is_slow:
            return Text("pull.why.slow")
        yield ProgressUpdate(
            "pull.progress" if download.size else "pull.connecting", params
        )
    return None


def _reason(error: str) -> Text:
    for key, pattern in _REASONS.items():
        if re.search(pattern, error, re.IGNORECASE):
            return Text(key)
    return Text("pull.why.other", {"error": error})


def _record_failure(image: str, why: Text) -> LabError:
    with suppress(OSError):
        home().mkdir(parents=True, exist_ok=True)
        failure = json.dumps({"image": image, "at": time.time()})
        write_atomically(home() / _FAILURE_FILE, failure.encode())
    return PullFailed.of("pull.failed", ENVIRONMENT, image=image, why=why)


def _has_failed_recently(image: str) -> bool:
    try:
        failure = json.loads((home() / _FAILURE_FILE).read_bytes())
        age_s = time.time() - failure["at"]
        return bool(failure["image"] == image and 0 <= age_s < _REMEMBERED_S)
    except (OSError, ValueError, KeyError, TypeError):
        return False
