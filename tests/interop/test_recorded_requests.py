"""A lab's recording has what kazoo and Java's client were told, or shows a gap.

Each client keeps its own journal. A run has rounds of random requests, most of them
with a fault of a server or of the clients. A client ends each round with a mark.
"""

import json
from collections import Counter
from contextlib import ExitStack, redirect_stdout
from io import StringIO
from itertools import takewhile
from random import Random

import pytest

from labctl.testing.lab import ZooKeeperLab
from tests.interop.journaling_clients import JournalingClient
from tests.support.seeds import fresh_seeds
from tools.harness.waiting import wait_for

ERROR_CODES = {"NO_NODE": -101, "BAD_VERSION": -103, "NODE_EXISTS": -110}
EVENT_TYPES = ("NODE_CREATED", "NODE_DELETED", "NODE_DATA_CHANGED")
EVENT_TYPES += ("NODE_CHILDREN_CHANGED",)
FLOOD = 7000  # more requests than a server records
LIBRARIES = ("kazoo", "java", "kazoo")
FAULTS = {
    "kill-leader": lambda lab: lab.kill("leader"),
    "kill-follower": lambda lab: lab.kill("follower:1"),
    "stop": lambda lab: lab.stop("follower:1"),
    "partition": lambda lab: lab.partition("leader / rest"),
    "disconnect": lambda lab: lab.disconnect(),
    "expire": lambda lab: lab.expire(),
    "lose-reply": lambda lab: lab.lose_reply(count=2),
    "lose-request": lambda lab: lab.lose_request(count=2),
    "delay": lambda lab: lab.delay("clients", "5ms", messages="replies"),
}


def random_request(rng):
    leaf = f"/app/{rng.choice('abcd')}"
    watch = rng.choice(["watch", "-"])
    value = f"v{rng.randrange(10**12)}"
    return rng.choice(
        [
            f"create {leaf} {value} {rng.choice([0, 1])}",
            f"create /queue/q- {value} 3",
            f"set {leaf} {value} {rng.choice([-1, -1, 0])}",
            f"delete {leaf} -",
            f"get {leaf} {watch}",
            f"exists {leaf} {watch}",
            f"children /app {watch}",
        ]
    )


def end_round(clients):
    """Mark twice: one client may still be writing when another makes its first."""
    for path in ("/marks/busy-", "/marks/end-"):
        for client in clients:
            client.send([f"mark {path}"])
        for client in clients:
            client.await_mark()


def recording_of(lab):
    with redirect_stdout(StringIO()):  # it would bury the report of a failure
        text = lab.run("export", format="jsonl").text
    return [*map(json.loads, text.splitlines())]


def play(seed, lab, clients):
    """Play the rounds; return the numbers of those without a fault."""
    rng = Random(seed)
    lab.do("create /app", "create /queue", "create /marks")
    faults = [None, *rng.sample(sorted(FAULTS), 5), None]
    for name in faults:
        for client in clients:
            client.send(random_request(rng) for _ in range(150))
        if name:
            FAULTS[name](lab)
            for client in clients:
                client.send(
                    [*(random_request(rng) for _ in range(20)), "mark /marks/f-"]
                )
            for client in clients:
                client.await_mark()
            lab.heal()
            lab.run("start", "all")
        end_round(clients)
    for client in clients:
        client.send(["get /app -", "children /app -", "exists /absent -"] * 100)
    end_round(clients)
    clients[1].send([f"flood /absent- {FLOOD}"])
    return {number for number, name in enumerate(faults) if name is None}


def reply_of(event):
    """Return a recorded reply as a client's journal has it."""
    op, result = event["op"], event["result"]
    if not result.startswith("ok"):
        return op, event["path"], str(ERROR_CODES[result]), ""
    answers = {
        "create": event["created"],
        "set": str(event["zxid"]),
        "get": event["value"],
        "children": event["children"].replace(" ", ","),
    }
    return op, event["path"], "0", answers.get(op, "")


def is_subsequence(part, whole):
    rest = iter(whole)
    return all(item in rest for item in part)


def by_round(items):
    """Split replies and notifications at the marks that end a round."""
    rounds = [[]]
    for item in items:
        if item[:2] == ("create", "/marks/end-"):
            rounds.append([])
        elif len(item) == 2:
            rounds[-1].append(item)
    return rounds


def differences(journal, recording, calm_rounds):
    """Yield each way in which a recording disagrees with one client's journal."""
    sessions = {int(line[1]) for line in journal if line[0] == "session"}
    events = [event for event in recording if event.get("session") in sessions]
    told = [tuple(line[1:]) for line in journal if line[0] in ("reply", "event")]
    lost = Counter(tuple(line[1:]) for line in journal if line[0] == "lost")
    recorded, unanswered, missed = [], Counter(), 0
    for event in events:
        if event["event"] == "WatchFired":
            kind = EVENT_TYPES.index(event["change"]) + 1
            recorded.append((str(kind), event["path"]))
        elif event["event"] == "ClientUnrecorded" and event["is_over"]:
            missed += event["missed"]
        elif event["event"] == "ClientDid" and event["result"] == "unknown":
            unanswered[event["op"], event["path"]] += 1
        elif event["event"] == "ClientDid":
            recorded += [reply_of(event)] * event["times"]

    def replies(items):
        return Counter(item for item in items if len(item) == 4)

    def writes(items):
        succeeded = (item for item in items if item[2:3] == ("0",))
        return [item for item in succeeded if item[0] in ("create", "set", "delete")]

    absent = replies(told) - replies(recorded)
    in_gap = sum(n for reply, n in absent.items() if reply[1].startswith("/absent-"))
    if absent.total() != in_gap or in_gap != missed:
        yield f"{missed} counted, but not recorded: {absent.most_common(3)}"
    # A reply can be on its way when a connection breaks.
    for reply, count in (replies(recorded) - replies(told)).items():
        unanswered[reply[:2]] += count
    if invented := unanswered - lost:
        yield f"recorded, but neither received nor lost: {invented}"
    if not is_subsequence(writes(told), writes(recorded)):
        yield "the writes are in another order"
    before_faults = [
        [*takewhile(lambda write: write[1] != "/marks/end-", writes(items))]
        for items in (told, recorded)
    ]
    if before_faults[0] != before_faults[1]:
        yield "other writes in round 0, which has no fault"
    yield from _other_notifications(journal, told, recorded, calm_rounds)


def _other_notifications(journal, told, recorded, calm_rounds):
    heard, sent = ([it for it in items if len(it) == 2] for items in (told, recorded))
    if not is_subsequence(heard, sent):
        yield "a notification is not recorded, or in another order"
    heard_rounds = by_round(_with_marks_last(journal))
    for number, notifications in enumerate(by_round(recorded)):
        if number in calm_rounds and notifications != heard_rounds[number]:
            yield f"other notifications in round {number}, which has no fault"


def _with_marks_last(journal):
    """Yield notifications and marks; a callback may run after a later reply."""
    mark = None
    for kind, *words in journal:
        if kind == "event":
            yield tuple(words)
        elif kind == "reply" and words[1].startswith("/marks/"):
            mark = tuple(words)
        elif kind == "marked":
            yield mark


def planted_mistakes(recording, sessions):
    """Yield the recording with one mistake of each kind."""

    def first(**fields):
        own = (e for e in recording if e.get("session") in sessions)
        return next(e for e in own if fields.items() <= e.items())

    def first_write(op):
        own = (e for e in recording if e.get("session") in sessions)
        return next(e for e in own if e.get("op") == op and e["result"][:2] == "ok")

    folded = next(
        e for e in recording if e.get("times", 1) > 1 and e["session"] in sessions
    )
    for event, replacement in [
        (first_write("delete"), []),
        (it := first(event="ClientDid", op="children"), [it | {"children": "x"}]),
        (it := first_write("create"), [it, it]),
        (folded, [folded | {"times": 1}]),
        (first(event="WatchFired"), []),
        (it := first(event="WatchFired"), [it, it]),
        (first(event="ClientUnrecorded", is_over=True), []),
    ]:
        index = recording.index(event)
        yield [*recording[:index], *replacement, *recording[index + 1 :]]


@pytest.mark.interop
@pytest.mark.full(in_system=["0"])
@pytest.mark.parametrize("seed", [0, 1, *fresh_seeds(20)])
def test_recording_has_what_kazoo_and_java_were_told(seed):
    with ZooKeeperLab(runtime="process") as lab, ExitStack() as stack:
        hosts = lab.connection
        clients = [stack.enter_context(JournalingClient(it, hosts)) for it in LIBRARIES]
        calm_rounds = play(seed, lab, clients)

        def is_flood_answered():
            return ["exists", f"/absent-{FLOOD - 1}"] == clients[1].journal[-1][1:3]

        def is_gap_over():
            gaps = [it for it in recording_of(lab) if it["event"] == "ClientUnrecorded"]
            return gaps and gaps[-1]["is_over"]

        wait_for(is_flood_answered, "the flood's last reply")
        wait_for(is_gap_over, "the end of the gap")
        end_round(clients)
        recording = recording_of(lab)
    for client in clients:
        assert [*differences(client.journal, recording, calm_rounds)] == []
    java = clients[1].journal
    sessions = {int(line[1]) for line in java if line[0] == "session"}
    for wrong in planted_mistakes(recording, sessions):
        assert any(differences(java, wrong, calm_rounds))
