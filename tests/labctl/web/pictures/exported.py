"""Extracts the embedded data from an exported HTML page."""

import base64
import json
import re
import zlib


def entries_of(page):
    data = json.loads(re.search(r'id="data">(.*?)</script>', page, re.DOTALL)[1])
    return json.loads(zlib.decompress(base64.b64decode(data["entries"])))
