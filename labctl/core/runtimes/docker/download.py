"""The progress of an image's download, from the engine's messages and their times."""

from collections import deque

from labctl.core.runtimes.docker.streams import Message

_WINDOW_S = 10  # the speed is measured over this time
_LONGEST_WAIT_S = 120
_LONGEST_SILENCE_S = 25  # the engine reports an unreachable registry after 15 s
_MEGABYTE = 1 << 20
_AFTER_DOWNLOAD = ("Download complete", "Extracting", "Pull complete", "Already exists")


class Download:
    """Adds up the layers. A layer's size is unknown until its download begins."""

    def __init__(self) -> None:
        self._sizes: dict[str, int] = {}
        self._received: dict[str, int] = {}
        self._samples: deque[tuple[float, int]] = deque()  # time, bytes received
        self._elapsed_s = 0.0

    @property
    def size(self) -> int:
        """The bytes to download, as far as they are known."""
        return sum(self._sizes.values())

    @property
    def received(self) -> int:
        """The bytes downloaded so far."""
        return sum(self._received.values())

    @property
    def is_slow(self) -> bool:
        """Whether the rest would take minutes, or the download does not begin."""
        if not self._samples:
            return self._elapsed_s > _LONGEST_SILENCE_S
        since_s, received_then = self._samples[0]
        if self._elapsed_s - since_s < _WINDOW_S:
            return False
        speed = (self.received - received_then) / (self._elapsed_s - since_s)
        # With containerd, a layer reports nothing until its first megabyte has arrived.
        unreported = (len(self._sizes) - len(self._received)) * _MEGABYTE
        return self.size - self.received + unreported > speed * _LONGEST_WAIT_S

    def add(self, message: Message, elapsed_s: float) -> None:
        """Take in a message that arrived this long after the pull began."""
        layer = message.get("id", "")
        detail = message.get("progressDetail") or {}
        if message.get("status") == "Downloading":
            self._received[layer] = detail.get("current", 0)
            self._sizes[layer] = max(detail.get("total", 0), self._received[layer])
        elif message.get("status") == "Pulling fs layer":
            self._sizes.setdefault(layer, 0)
        elif message.get("status") in _AFTER_DOWNLOAD:
            self._received[layer] = self._sizes.setdefault(layer, 0)
        self._elapsed_s = elapsed_s
        if self._sizes:
            self._samples.append((elapsed_s, self.received))
        while len(self._samples) > 1 and elapsed_s - self._samples[1][0] >= _WINDOW_S:
            self._samples.popleft()
