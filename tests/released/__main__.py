"""`python -m tests.released COMMIT` stores test data written by that commit's code."""

import sys

from tests.released.making import make_entry

for commit in sys.argv[1:]:
    entry = make_entry(commit)
    sizes = {path.name: path.stat().st_size for path in sorted(entry.iterdir())}
    sys.stdout.write(f"{entry}: {sizes}\n")
