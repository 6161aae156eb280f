"""Upgrade the product's dependencies to their newest releases, whatever the limits."""

import re
import subprocess
import sys
import tomllib
from pathlib import Path

project = tomllib.loads(Path("pyproject.toml").read_text(encoding="utf-8"))["project"]
extras = project["optional-dependencies"]
requirements = project["dependencies"] + extras["containers"] + extras["test"]
names = [re.split(r"[^\w.-]", requirement)[0] for requirement in requirements]
upgrade = ["install", "--upgrade", "--upgrade-strategy", "eager", *names]
sys.exit(
    subprocess.run([sys.executable, "-m", "pip", *upgrade], check=False).returncode
)
