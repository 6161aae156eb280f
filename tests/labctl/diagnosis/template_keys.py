"""The catalog key of every log line that `labctl read` recognizes by a pattern."""

from labctl.diagnosis.logs.client_templates import CLIENT_CLASSES
from labctl.diagnosis.logs.templates import _TEMPLATES

KEYS = frozenset(
    key for table in (_TEMPLATES, *CLIENT_CLASSES.values()) for key, _ in table
)
KEYS |= {
    "banner",
    "setting",
    "ending",
    "exception",
    "script",
    "config-note",
    "jetty",
    "cl.unconnected",
}
