"""Figures of runs that show what a client sees."""

from labctl.core.events.lab_events import FaultHealed, FaultSet
from labctl.web.pictures.messages import SYNC, Arrow
from labctl.web.pictures.spacetime import ends_of
from node.events import events
from node.events.client_events import ClientDid
from tools.figures.canvas import BAD, CLIENT, GOOD, KEY
from tools.figures.recorded import RecordedTimeline
from tools.figures.timeline import CLIENT_ROLE, Lane, Message, Timeline

_ALL = (1, 2, 3)
_TWO_CLIENTS = [
    Lane("A", 34, CLIENT_ROLE),
    Lane("ZooKeeper", 180, "", _ALL),
    Lane("B", 326, CLIENT_ROLE),
]
_LAGGING_SERVER = [
    Lane("A", 30, CLIENT_ROLE),
    Lane("n1", 124, "follower", (1,)),
    Lane("n2, n3", 232, ("the majority", "多数派"), (2, 3)),
    Lane("B", 330, CLIENT_ROLE),
]


def takeover() -> Timeline:
    run = RecordedTimeline(
        _TWO_CLIENTS,
        setup=["up"],
        shown=[
            "do --client A --node 1 'create -e /master A'",
            "cut client:A",
            "wait 15s",
            "do --client B --node 3 'create -e /master B'",
            "heal --all",
            "wait 5s",
        ],
    )
    to_a, refusal = run.find("REPLY", target="A")
    (to_b,) = run.find("REPLY", target="B")
    assert refusal.label == "SESSION_EXPIRED"
    a_begins = run.note(run.after(to_a.arrow.received, "A"), "master", GOOD)
    cut = run.note(
        run.before(run.number(FaultSet), "A"), ("A is cut off", "A 断网"), BAD, 100
    )
    lost = run.after(run.number(events.ClientLost), "A")
    run.note(lost, ("connection\nloss", "连接丢失"), CLIENT)
    healed = run.before(run.number(FaultHealed), "A")
    run.cuts.append((100, cut, healed))
    run.note(
        run.after(run.number(events.SessionClosed), "ZooKeeper"),
        ("A's session expires:\n/master is deleted", "A 的会话过期：\n/master 被删除"),
    )
    b_begins = run.note(run.after(to_b.arrow.received, "B"), "master", GOOD)
    run.note(
        b_begins._replace(step=3, lane=1),
        (
            "B is the master, and\nA has not been told",
            "B 已是 master，\nA 却还不知道",
        ),
        KEY,
        206,
    )
    a_ends = run.note(
        run.after(refusal.arrow.received, "A"), ("A finds out", "A 这才知道")
    )
    run.band(b_begins, a_ends, KEY)
    run.bar(a_begins, a_ends, GOOD)
    run.bar(b_begins, None, GOOD)
    return run


def watch() -> Timeline:
    run = RecordedTimeline(
        _TWO_CLIENTS,
        setup=["up", "do --client A --node 1 'create -e /master A'"],
        shown=[
            "do --client B --node 3 'exists -w /master'",
            "do --client A 'delete /master'",
            "do --client B 'create -e /master B'",
        ],
    )
    asks, _ = run.find("REQUEST", "B")
    asks.label = ("watch /master", "监听 /master")
    answer, created = run.find("REPLY", target="B")
    answer.label = ("it exists", "它存在")
    (event,) = run.find("EVENT")
    event.is_key = True
    run.bar(ends_of(asks.arrow)[1], ends_of(event.arrow)[0], KEY)
    run.note(run.after(answer.arrow.received, "B"), ("waits", "等待"))
    last = max(event.arrow.received, run.find("REPLY", target="A")[0].arrow.received)
    run.note(run.after(last, "ZooKeeper"), ("the watch is used up", "watch 已经用掉"))
    run.note(run.after(created.arrow.received, "B"), "master", GOOD)
    return run


def _keep_late_commit(run: RecordedTimeline) -> Message:
    run.keep("REQUEST", "REPLY", "COMMIT")
    (commit,) = run.find("COMMIT")
    commit.label = ("COMMIT (late)", "COMMIT（迟到）")
    run.note(run.before(run.first, "n1"), "x=old")
    run.note(run.before(run.first, "n2, n3"), "x=old")
    return commit


def stale_read() -> Timeline:
    run = RecordedTimeline(
        _LAGGING_SERVER,
        setup=[
            "up --patient",
            "do --client A --node 1 'create /x old'",
            "do --client B --node 3 'get /x'",
        ],
        shown=[
            "hold leader->1 --from COMMIT",
            "do --client B 'set /x new'",
            "do --client A 'get /x'",
            "heal --all",
        ],
    )
    commit = _keep_late_commit(run)
    (done,) = run.find("REPLY", target="B")
    run.note(
        run.after(done.arrow.received, "B"),
        ("the write\nis complete", "写入已完成"),
        GOOD,
    )
    (stale,) = run.find("REPLY", target="A")
    assert stale.label == "old"
    stale.is_key = True
    run.note(run.after(commit.arrow.received, "n1"), "x=new", GOOD)
    return run


def sync() -> Timeline:
    run = RecordedTimeline(
        _LAGGING_SERVER,
        setup=[
            "up",
            "do --client A --node 1 --session-timeout 40s 'create /x old'",
            "do --client B --node 3 'get /x'",
        ],
        shown=[
            "delay leader->1 5s",
            "do --client B 'set /x new'",
            "do --client A 'get /x' 'sync /x' 'get /x'",
        ],
    )
    commit = _keep_late_commit(run)
    stale, synced, fresh = run.find("REPLY", target="A")
    assert (stale.label, fresh.label) == ("old", "new")
    _, request, _ = run.find("REQUEST", "A")
    # The servers record no packets for a sync: it lies between A's request and reply.
    n1, leader = run.lane("n1"), run.lane("n2, n3")
    asked, answered = request.arrow.received, synced.arrow.sent
    passed = run.add(
        Arrow("sync", SYNC, n1, leader, asked, asked, "", (), steps=(0, 1))
    )
    answer = run.add(
        Arrow("OK", SYNC, leader, n1, asked, answered, "", (), steps=(1, 0))
    )
    passed.is_key = answer.is_key = True
    run.bar(ends_of(request.arrow)[1], ends_of(synced.arrow)[0], KEY)
    run.gaps[ends_of(commit.arrow)[1]] = 30
    run.note(run.at(commit.arrow.received, "n1"), "x=new", GOOD)
    return run


def _retried_create(lost: str, earlier_jobs: int) -> Timeline:
    """A creates a sequential znode, loses a message, and tries again."""
    create = "do --client A 'create -s /jobs/job- a'"
    run = RecordedTimeline(
        [Lane("A", 66, CLIENT_ROLE), Lane("ZooKeeper", 276, "", _ALL)],
        setup=["up", "do --client A 'create /jobs'", *[create] * earlier_jobs],
        shown=[f"cut client:A --lose {lost}", f"{create} (exit 6)", create],
    )
    run.omit(*(m for m in run.find("REQUEST") if m.arrow.label == "reconnect"))
    (message,) = (message for message in run.messages if not message.arrow.received)
    message.is_key = True
    failed = run.after(run.number(ClientDid, result="unknown"), "A")
    run.note(failed, ("connection loss:\ntries again", "连接丢失：\n重试"), CLIENT)
    count = 0
    for number, record in enumerate(run.records, start=1):
        if number >= run.first and isinstance(record.event, events.TxnsProposed):
            (request,) = record.event.requests
            name = f"job-{int(request.split()[1].rpartition('-')[2])}"
            words = (f"creates {name}", f"创建 {name}")
            run.note(run.at(number, "ZooKeeper"), words, GOOD)
            count += 1
    outcomes = {
        1: ("the job exists once", "任务只有一份"),
        2: ("the job exists twice", "任务有了两份"),
    }
    run.note(run.after(len(run.records), "ZooKeeper"), outcomes[count], KEY)
    return run


def lost_request() -> Timeline:
    return _retried_create("request", earlier_jobs=0)


def lost_reply() -> Timeline:
    return _retried_create("reply", earlier_jobs=1)
