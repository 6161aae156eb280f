"""Drives debugpy over the Debug Adapter Protocol, as VS Code does."""

import json
import subprocess
import sys
from threading import Thread

from tools.harness.waiting import wait_for


class DebugSession:
    """One launch configuration, with the terminal that its program runs in."""

    def __init__(self, environment, output_path):
        self.environment = environment
        self.output_path = output_path
        self.output_path.touch()
        self.messages = []
        self.seq = 0
        self.launcher = None
        self.adapter = subprocess.Popen(
            [sys.executable, "-m", "debugpy.adapter"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env=environment,
        )
        self.reader = Thread(target=self._read, daemon=True)
        self.reader.start()

    def launch(self, configuration):
        """Start the program; unless it has `noDebug`, it waits for `run`."""
        self.request(
            "initialize",
            adapterID="debugpy",
            pathFormat="path",
            supportsRunInTerminalRequest=True,
        )
        self._send(type="request", command="launch", arguments=configuration)
        request = self.take(command="runInTerminal")
        arguments = request["arguments"]
        with self.output_path.open("ab") as output:
            self.launcher = subprocess.Popen(
                arguments["args"],
                cwd=arguments["cwd"],
                env=self.environment | arguments["env"],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
            )
        self._send(
            type="response",
            command="runInTerminal",
            request_seq=request["seq"],
            success=True,
            body={},
        )
        if not configuration.get("noDebug"):
            self.take(event="initialized")

    def set_breakpoints(self, path, *lines):
        points = [{"line": line} for line in lines]
        self.request("setBreakpoints", source={"path": path}, breakpoints=points)

    def run(self):
        self.request("configurationDone")

    def wait_for_stop(self):
        self.thread = self.take(event="stopped")["body"]["threadId"]

    def evaluate(self, expression, depth=0):
        frame = self.request("stackTrace", threadId=self.thread)["stackFrames"][depth]
        return self.request("evaluate", expression=expression, frameId=frame["id"])[
            "result"
        ]

    def resume(self):
        self.request("continue", threadId=self.thread)

    def output(self):
        return self.output_path.read_text("utf-8", "replace")

    def request(self, command, **arguments):
        self._send(type="request", command=command, arguments=arguments)
        response = self.take(request_seq=self.seq)
        assert response["success"], response
        return response.get("body")

    def take(self, **fields):
        """Wait for a message with these fields, and remove it from the queue."""

        def find():
            return next((m for m in self.messages if fields.items() <= m.items()), None)

        message = wait_for(find, str(fields), lambda: (self.output(), self.messages))
        self.messages.remove(message)
        return message

    def close(self):
        """Disconnect, which ends the adapter and the program."""
        self.adapter.stdin.close()
        self.adapter.wait()
        self.reader.join()
        self.adapter.stdout.close()
        if self.launcher:
            self.launcher.wait()

    def _send(self, **message):
        self.seq += 1
        body = json.dumps({"seq": self.seq, **message}).encode()
        self.adapter.stdin.write(b"Content-Length: %d\r\n\r\n%b" % (len(body), body))
        self.adapter.stdin.flush()

    def _read(self):
        stream = self.adapter.stdout
        while header := stream.readline():
            stream.readline()
            self.messages.append(json.loads(stream.read(int(header.split()[1]))))
