"""Runs a command beside a registry and a package index that accept and never answer.

The command fails as soon as anything connects to either. The ports are fixed, so this
needs a network namespace of its own, such as that of tests/docker/current-engine.
"""

import os
import select
import socket
import subprocess
import sys

PORTS = (5000, 5001)
REGISTRY = f"127.0.0.1:{PORTS[0]}"
INDEX = f"http://127.0.0.1:{PORTS[1]}/simple"


def main(command):
    listeners = [socket.create_server(("127.0.0.1", port)) for port in PORTS]
    environment = {
        name: value
        for name, value in os.environ.items()
        if not name.startswith(("PIP_", "UV_", "PYTHONPATH"))
    }
    environment |= {"PIP_CONFIG_FILE": os.devnull, "PIP_INDEX_URL": INDEX}
    environment |= {"UV_NO_CACHE": "1", "UV_NO_CONFIG": "1", "UV_DEFAULT_INDEX": INDEX}
    process = subprocess.Popen(command, env=environment)
    while process.poll() is None:
        if called := select.select(listeners, [], [], 0.1)[0]:
            process.kill()
            return f"the command is waiting for {called[0].getsockname()}"
    return process.returncode


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
