"""The catalog key of every log line that `labctl read` recognizes by a pattern."""

from labctl.diagnosis.logs.client_templates import CLASSES
from labctl.diagnosis.logs.templates import _TEMPLATES

KEYS = frozenset(key for table in (_TEMPLATES, *CLASSES.values()) for key, _ in table)
KEYS |= {
    "banner",
    "setting",
    "ending",
    "exception",
    "script",
    "jetty",
    "cl.unconnected",
}
