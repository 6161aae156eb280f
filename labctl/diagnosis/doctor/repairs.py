"""Repairs that depend on the rest of the configuration.

A fixed value can harm a server that works: `syncLimit=5` shortens a limit of 9, and a
corrected spelling switches on a line that had no effect until now.
"""

import math
from collections.abc import Collection
from pathlib import PurePosixPath

from labctl.base.i18n.text import Text
from labctl.diagnosis.doctor.model import Config
from node.config import java_rules

USUAL_LIMITS = {"initLimit": 10, "syncLimit": 5}
_USUAL_TICK_MS = 2000
_SYNC_MIN_MS = 2000
_FOLDER_KINDS = {"dataDir": "folder", "dataLogDir": "log-folder"}
_UNSAFE_SETTINGS = {
    ("forceSync", "no"),
    ("skipACL", "yes"),
    ("snapshot.trust.empty", "true"),
    ("ssl.hostnameVerification", "false"),
    ("ssl.quorum.hostnameVerification", "false"),
}


def spelling(key: str, value: str, right: str, others: Collection[str] = ()) -> Text:
    """Advise on a misspelled name, which sets `key` once it is spelled `right`.

    `others` are the keys that are set already.
    """
    if key in others:
        kind = "duplicate"
    elif (key, value.lower()) in _UNSAFE_SETTINGS:
        kind = "unsafe"
    elif any(java_rules.bad_lines({key: value})):
        kind = "invalid"
    else:
        kind = _FOLDER_KINDS.get(key, "safe")
    return Text(f"doctor.spelling.{kind}.repair", {"key": key, "right": right})


def is_temporary(folder: str) -> bool:
    """Return whether a folder is below /tmp."""
    return PurePosixPath(folder).parts[:2] == ("/", "tmp")


def lasting_folder(folder: str) -> str:
    """Return a place outside /tmp; different folders get different places."""
    below_tmp = PurePosixPath(folder).parts[2:] or ("zookeeper",)
    return str(PurePosixPath("/var/lib", *below_tmp))


def usual_tick(config: Config) -> str:
    """Return the usual tickTime, with the session limit that must change with it."""
    settings = [f"tickTime={_USUAL_TICK_MS}"]
    low = config.number("minSessionTimeout", -1)
    high = config.number("maxSessionTimeout", -1)
    # A limit that is not set follows the tick, and Java refuses limits that cross.
    if low == -1 and 0 < high < 2 * _USUAL_TICK_MS:
        settings.append(f"minSessionTimeout={high}")
    elif high == -1 and low > 20 * _USUAL_TICK_MS:
        settings.append(f"maxSessionTimeout={low}")
    return ", ".join(settings)


def longer_sync_limit(tick_ms: int, init_limit: int) -> str:
    """Return a syncLimit that outlasts a pause, and an initLimit that is no shorter."""
    sync_limit = max(USUAL_LIMITS["syncLimit"], math.ceil(_SYNC_MIN_MS / tick_ms))
    if init_limit < sync_limit:
        return f"syncLimit={sync_limit}, initLimit={2 * sync_limit}"
    return f"syncLimit={sync_limit}"
