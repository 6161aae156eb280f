"""Figures of runs in which servers elect, write and recover."""

from labctl.core.events.lab_events import FaultSet, NodeEnded
from labctl.web.pictures.spacetime import Point, ends_of
from node.events import events
from tools.figures.canvas import BAD, GOLD, GOOD, KEY, SERVER, SOFT
from tools.figures.recorded import RecordedTimeline
from tools.figures.timeline import CLIENT_ROLE, Lane, Timeline


def votes() -> Timeline:
    run = RecordedTimeline(
        [
            Lane("n2", 40, "leader", (2,)),
            Lane("n1", 126, "", (1,)),
            Lane("n3", 304, "", (3,)),
        ],
        setup=["up", "do --client A 'create -e /master A'"],
        shown=["kill leader"],
    )
    run.keep("NOTIFICATION")
    run.omit(*run.find("NOTIFICATION", target="n2"))
    run.note(run.before(run.number(NodeEnded), "n2"), ("crashes", "宕机"), BAD)
    looking = min(run.number(events.StateChanged, sid, new="LOOKING") for sid in (1, 3))
    for name in ("n1", "n3"):
        run.note(run.before(looking, name), "LOOKING")
    own_vote, _ = run.find("NOTIFICATION", "n1")
    (better_vote,) = run.find("NOTIFICATION", "n3")
    own_vote.along = better_vote.along = 0.23
    # Neither first vote depends on the other, so both are drawn arriving together.
    own_vote.arrow = own_vote.arrow._replace(received=better_vote.arrow.received)
    run.gaps[ends_of(better_vote.arrow)[1]] = 64
    better_vote.is_key = True
    changed = run.number(events.VoteChanged, 1, new_leader=3, because="higher id")
    run.note(
        run.at(changed, "n1"),
        (
            "same data, higher id:\nchanges its vote",
            "数据一样，id 更大：\n改投 n3",
        ),
        KEY,
    )
    agreed = run.number(events.QuorumAgreed, 3, votes=(1, 3))
    run.note(run.after(agreed, "n3"), ("2 of 3 votes", "3 票中得 2 票"))
    decided = max(
        run.number(events.StateChanged, 3, new="LEADING"),
        run.number(events.StateChanged, 1, new="FOLLOWING"),
    )
    run.note(run.after(decided, "n1"), "FOLLOWING", SERVER)
    run.note(run.after(decided, "n3"), "LEADING", GOLD)
    return run


def write() -> Timeline:
    run = RecordedTimeline(
        [
            Lane("A", 30, CLIENT_ROLE),
            Lane("n1", 110, "follower", (1,)),
            Lane("n2", 220, "leader", (2,)),
            Lane("n3", 326, "follower", (3,)),
        ],
        setup=["up", "do --client A --node 1 'create /x 0'", "delay leader->3 20ms"],
        shown=["do --client A 'set /x 1'"],
    )
    for sid in (1, 2, 3):
        logged = run.at(run.number(events.TxnsLogged, sid), f"n{sid}")
        run.disks[logged] = "" if sid == 2 else ("on disk", "已落盘")
    (ack,) = run.find("ACK", "n1")
    ack.is_key = True
    (slow,) = run.find("PROPOSAL", target="n3")
    slow.label = ("PROPOSAL (slow)", "PROPOSAL（很慢）")
    run.omit(*run.find("COMMIT", target="n3"))
    committed = run.at(run.number(events.TxnsCommitted, 2), "n2")
    run.note(committed, ("on 2 of 3 disks", "已有两份落盘"), KEY, 204)
    run.gaps[ends_of(slow.arrow)[1]] = 14
    return run


def phases() -> Timeline:
    run = RecordedTimeline(
        [Lane("n1", 166, "follower", (1,)), Lane("n3", 326, "leader", (3,))],
        setup=["up", "do --client A --node 1 'create /x 0'"],
        shown=["kill leader", "do --client A 'set /x 1'"],
    )
    run.omit(*run.find("NOTIFICATION"), *run.find("FORWARD"))
    assert run.number(events.EpochProposed, epoch=2)
    labels = {
        "FOLLOWERINFO": ("my epoch is 1", "我的 epoch 是 1"),
        "LEADERINFO": ("the new epoch is 2", "新的 epoch 是 2"),
        "ACKEPOCH": ("promised", "我承诺"),
        "UPTODATE": ("you may serve", "可以服务了"),
        "PROPOSAL": "PROPOSAL x=1",
    }
    ack, _ = run.find("ACK", "n1")  # of NEWLEADER, and of the write
    ack.is_key = True
    ack.label = ("ACK: it is on disk", "ACK：已全部落盘")
    # Each message gets a row of its own, in the order in which they were sent.
    run.messages.sort(key=lambda message: message.arrow.sent)
    starts = {}
    for row, message in enumerate(run.messages, start=1):
        message.label = labels.get(message.arrow.kind, message.label)
        message.arrow = message.arrow._replace(sent=row, received=row, steps=(0, 1))
        starts.setdefault(message.arrow.kind, row)
    stages = [
        (
            "FOLLOWERINFO",
            ("1 Discovery\nagree on\na new epoch", "1 发现\n商定新的 epoch"),
            SOFT,
        ),
        (
            "DIFF",
            (
                "2 Synchronization\ncopy the\nleader's log",
                "2 同步\n复制 leader 的日志",
            ),
            GOLD,
        ),
        ("PROPOSAL", ("3 Broadcast\ntake new writes", "3 广播\n处理新的写入"), GOOD),
    ]
    tops = [Point(starts[kind], -1, len(run.lanes)) for kind, _, _ in stages]
    for top, bottom, (_, words, tone) in zip(
        tops, [*tops[1:], None], stages, strict=True
    ):
        run.band(top, bottom, tone, words)
        run.gaps[top] = 14
        run.gaps[ends_of(run.messages[top.number - 1].arrow)[0]] = 26
    return run


def two_leaders() -> Timeline:
    run = RecordedTimeline(
        [
            Lane("A", 28, CLIENT_ROLE),
            Lane("n2", 104, "leader", (2,)),
            Lane("n1", 228, "follower", (1,)),
            Lane("n3", 322, "follower", (3,)),
        ],
        setup=[
            "up",
            "do --async --after 1s --hold 60m --session-timeout 40s 'create /x 1'",
        ],
        shown=["partition leader / rest"],
    )
    run.messages = [
        *run.find("REQUEST")[:1],
        *run.find("PROPOSAL", "n2", "n1"),
        run.find("NOTIFICATION", "n1", "n3")[-1],
    ]
    request, proposal, _ = run.messages
    request.label = ("a write", "写入")
    assert not proposal.arrow.received
    proposal.reach, proposal.along = 0.68, 0.47
    cut = run.note(
        run.before(run.number(FaultSet), "n2"), ("partition", "网络分区"), BAD, 198
    )
    run.cuts.append((198, cut, None))
    noticed = run.number(events.LeaderLost)
    run.note(
        run.before(noticed, "n1"),
        ("10 s of silence:\nan election", "10 秒没有消息：\n开始选举"),
        x=278,
    )
    elected = run.after(run.number(events.LeaderEstablished, 3), "n3")
    deposed = run.before(run.number(events.LeadershipLost, 2), "n2")
    assert elected < deposed, "in this run the two leaders do not overlap"
    crowned = elected._replace(step=3)
    run.note(crowned._replace(lane=0), ("two leaders", "两个 leader"), KEY, 198)
    run.crowns += [
        crowned._replace(lane=run.lane("n2")),
        crowned._replace(lane=run.lane("n3")),
    ]
    counted = elected._replace(step=4)
    run.note(
        counted._replace(lane=run.lane("n2")),
        ("1 of 3:\ncannot commit", "只有 1 台：\n无法提交"),
        BAD,
    )
    run.note(counted, ("2 of 3:\ncan commit", "有 2 台：\n可以提交"), GOOD)
    run.note(deposed._replace(step=0), ("n2 steps down", "n2 卸任"))
    run.gaps[elected] = 14
    run.gaps[counted._replace(lane=run.lane("n2"))] = 6
    run.band(elected, deposed, KEY)
    run.bar(cut, deposed._replace(step=0), GOLD)
    run.bar(elected, None, GOLD)
    return run


def inform() -> Timeline:
    run = RecordedTimeline(
        [
            Lane("A", 30, CLIENT_ROLE),
            Lane("n4", 110, "observer", (4,)),
            Lane("n2", 208, "leader", (2,)),
            Lane("n1, n3", 316, ("followers", "follower"), (1, 3)),
        ],
        setup=["up --observers 1", "do --client A --node 4 'create /x 0'"],
        shown=["do --client A 'set /x 1'"],
    )
    for kind in ("PROPOSAL", "ACK", "COMMIT"):
        run.omit(*run.find(kind)[1:])
    (message,) = run.find("INFORM")
    message.is_key = True
    return run
