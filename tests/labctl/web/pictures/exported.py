"""Extracts the embedded data from an exported HTML page."""

import base64
import json
import re
import zlib
from pathlib import Path


def data_of(page):
    return json.loads(re.search(r'id="data">(.*?)</script>', page, re.DOTALL)[1])


def entries_of(page):
    return json.loads(zlib.decompress(base64.b64decode(data_of(page)["entries"])))


def page_named_in(report):
    """Return the data of the page that a failed test's report names."""
    page = Path(re.search(r"\S+run\.html", report)[0])
    return data_of(page.read_text(encoding="utf-8"))
