"""Figures of concepts. Each draws on a canvas, and returns the figure's height."""

from labctl.web.pictures.client_lanes import CLIENT as CLIENT_PURPOSE
from labctl.web.pictures.messages import Arrow
from labctl.web.pictures.spacetime import Point
from tools.figures.canvas import (
    BAD,
    CLIENT,
    GOOD,
    INK,
    KEY,
    SERVER,
    SOFT,
    XY,
    Canvas,
    Words,
)
from tools.figures.timeline import CLIENT_ROLE, Lane, Message, Timeline


def ensemble(c: Canvas) -> int:
    c.rect((10, 128), (340, 168), f"{SOFT} area", 10)
    c.text(
        (180, 280),
        ("the ensemble: one tree, three copies", "集群：同一棵树，三份副本"),
        SOFT,
    )
    for sid, x in enumerate((68, 180, 292), start=1):
        c.rect((x - 51, 140), (102, 122), f"{SERVER} box", 8)
        c.text((x, 158), f"n{sid}", f"{SERVER} b big")
        c.rect((x - 45, 174), (90, 82), f"{SERVER} paper", 5)
        c.line((x, 200), (x, 216), SOFT)
        c.box((x, 191), (22, 22), f"{SOFT} box", 11)
        c.text((x, 191), "/", f"{INK} b")
        c.box((x, 233), (72, 36), f"{KEY} box")
        c.text((x, 233), '/master\n"A"', KEY)
    c.crown((208, 157))
    for x in (119, 231):
        c.line((x, 200), (x + 10, 200), f"{SERVER} thick")
    for name, x, side, answer, tone in (
        ("A", 82, 1, "OK", GOOD),
        ("B", 278, -1, "NODE_EXISTS", BAD),
    ):
        c.client((x, 32), name)
        inner = "start" if side > 0 else "end"
        c.text((x + side * 24, 32), ("client", "客户端"), f"{SOFT} small {inner}")
        c.arrow((x - side * 8, 52), (x - side * 8, 138), CLIENT)
        c.arrow((x + side * 8, 138), (x + side * 8, 52), tone)
        c.text((x - side * 40, 88), "create\n/master", CLIENT)
        c.text((x + side * 16, 88), answer, f"{tone} b {inner}")
    return 306


def ports(c: Canvas) -> int:
    columns = (62, 180, 298)
    for sid, x in enumerate(columns, start=1):
        c.rect((x - 38, 92), (76, 234), f"{SERVER} box", 8)
        c.text((x, 144), f"n{sid}", f"{SERVER} b big")
        c.client((x, 30), "ABC"[sid - 1])
        c.arrow((x, 47), (x, 96), CLIENT)
        _port(c, (x, 110), 2180 + sid, CLIENT)
        _port(c, (x, 210), 2887 + sid, KEY if sid == 2 else SOFT)
        _port(c, (x, 298), 3887 + sid, GOOD)
    c.crown((205, 143))
    c.note((121, 70), ("clients", "客户端"), CLIENT)
    c.arrow((100, 210), (152, 210), KEY)
    c.arrow((260, 210), (208, 210), KEY)
    c.note((180, 180), ("to the leader", "连接 leader"), KEY)
    c.arrow((142, 298), (90, 298), GOOD)
    c.arrow((260, 298), (208, 298), GOOD)
    c.arrow((290, 326), (66, 312), GOOD, (150, 384))
    c.note((180, 268), ("votes, between every pair", "选票：两两相连"), GOOD)
    return 364


def _port(c: Canvas, at: XY, port: int, tone: str) -> None:
    c.box(at, (54, 24), f"{tone} box" + (" dash" if tone == SOFT else ""), 12)
    c.text(at, str(port), tone)


def majorities(c: Canvas) -> int:
    c.rect((22, 48), (206, 84), f"{GOOD} box", 24)
    c.rect((132, 64), (206, 84), f"{CLIENT} box", 24)
    c.rect((22, 48), (206, 84), f"{GOOD} line", 24)
    c.text(
        (26, 28),
        ("a majority has the change on disk", "一个多数派已把修改写入磁盘"),
        f"{GOOD} b start",
    )
    c.text(
        (334, 168),
        ("a majority elects the next leader", "一个多数派选出下一任 leader"),
        f"{CLIENT} b end",
    )
    for sid, x in ((3, 76), (1, 180), (2, 298)):  # as in chapter 3's run
        c.server((x, 98), f"n{sid}", KEY if sid == 1 else SERVER)
    c.note(
        (180, 206),
        (
            "n1 is in both: it has the change, and\nvotes for nobody with older data",
            "n1 同属两者：它有这次修改，\n不会投给数据更旧的服务器",
        ),
        KEY,
    )
    return 240


def logs(c: Canvas) -> int:
    cases = [
        ("DIFF", ("send what is missing", "补发缺少的部分"), (1, 2, 3, 4), (1, 2)),
        (
            "TRUNC",
            ("drop what the leader lacks", "删掉 leader 没有的部分"),
            (1, 2, 3),
            (1, 2, 3, 4),
        ),
        ("SNAP", ("send the whole tree", "发送整棵树"), (8, 9), (1,)),
    ]
    for index, (mode, meaning, leaders, followers) in enumerate(cases):
        top = 10 + index * 130
        c.rect((10, top), (340, 122), f"{SOFT} area", 8)
        c.text((22, top + 18), mode, f"{KEY} b big start")
        c.text((96, top + 18), meaning, f"{INK} start")
        upper, lower = top + 48, top + 98
        c.text((22, upper), "leader", f"{SOFT} start")
        c.text((22, lower), "follower", f"{SOFT} start")
        columns = [122 + 62 * column for column in range(4)]
        for x, value in zip(
            columns[2:] if mode == "SNAP" else columns, leaders, strict=False
        ):
            _entry(c, (x, upper), f"x={value}", SERVER)
        for x, value in zip(columns, followers, strict=False):
            is_extra = value not in leaders
            _entry(c, (x, lower), f"x={value}", KEY if is_extra else SERVER)
            if is_extra:
                c.line((x - 24, lower + 9), (x + 24, lower - 9), KEY)
        if mode == "DIFF":
            for x, value in zip(columns[2:], leaders[2:], strict=True):
                c.arrow((x, upper + 14), (x, lower - 14), KEY)
                _entry(c, (x, lower), f"x={value}", KEY)
        if mode == "SNAP":
            c.box((153, upper), (118, 26), f"{SOFT} line dash")
            c.text((153, upper), ("no longer at hand", "已不在手边"), f"{SOFT} small")
            c.arrow((277, upper + 14), (277, lower - 14), KEY)
            c.box((246, lower), (180, 26), f"{KEY} box")
            c.text((246, lower), ("replaced by the tree: x=9", "换成整棵树：x=9"), KEY)
    return 402


def _entry(c: Canvas, at: XY, words: Words, tone: str) -> None:
    c.box(at, (56, 26), f"{tone} box", 4)
    c.text(at, words, tone)


def sides(c: Canvas) -> int:
    c.rect((10, 92), (134, 190), f"{SOFT} area", 10)
    c.rect((168, 92), (182, 190), f"{GOOD} area", 10)
    c.line((156, 14), (156, 282), f"{BAD} dash thick")
    c.line((77, 140), (77, 202), SOFT)
    c.line((259, 140), (212, 202), SERVER)
    c.line((259, 140), (306, 202), SERVER)
    c.server((77, 140), "n1", SOFT)
    c.server((77, 202), "n2", SOFT)
    c.server((259, 140), "n3", leads=True)
    c.server((212, 202), "n4")
    c.server((306, 202), "n5")
    c.text((77, 252), ("2 of 5:\nno leader", "5 台中的 2 台：\n没有 leader"), INK)
    c.note(
        (259, 252),
        (
            "3 of 5: a majority,\nso it can commit",
            "5 台中的 3 台：\n是多数派，可以提交",
        ),
        KEY,
    )
    c.client((77, 30), "A")
    c.line((77, 47), (77, 76), CLIENT)
    c.cross((77, 78))
    c.text((67, 66), ("refused", "被拒绝"), f"{BAD} end")
    c.client((259, 30), "B")
    c.arrow((251, 47), (251, 91), CLIENT)
    c.arrow((267, 91), (267, 47), GOOD)
    c.text((243, 68), "set x=1", f"{CLIENT} end")
    c.text((276, 68), "OK", f"{GOOD} b start")
    return 292


def session_states(c: Canvas) -> int:
    states = [
        (
            ("connected", "已连接"),
            ("may act as the master", "可以履行 master 的职责"),
            GOOD,
        ),
        (
            ("disconnected", "连接断开"),
            (
                "the session may have expired:\nstop acting as the master",
                "会话可能已经过期：\n停止履行 master 的职责",
            ),
            KEY,
        ),
        (
            ("expired", "已过期"),
            (
                "its ephemerals are gone:\nopen a new session",
                "临时 znode 已被删除：\n需要新建会话",
            ),
            SOFT,
        ),
    ]
    for (name, rule, tone), top, height in zip(
        states, (14, 130, 262), (56, 72, 72), strict=True
    ):
        c.rect(
            (62, top),
            (236, height),
            f"{tone} box" + (" thick" if tone == KEY else ""),
            14,
        )
        c.text((180, top + 18), name, f"{tone} b big")
        c.text((180, top + 11 + height / 2), rule)
    c.arrow((156, 71), (156, 128), SOFT)
    c.text((146, 100), ("the connection\nbreaks", "连接中断"), f"{INK} end")
    c.arrow((204, 129), (204, 72), SOFT)
    c.text((214, 100), ("reconnects\nin time", "及时重连"), f"{INK} start")
    c.arrow((180, 203), (180, 260), SOFT)
    c.text(
        (190, 232),
        ("reconnects too late,\nand is told so", "重连太晚，\n被告知会话已过期"),
        f"{INK} start",
    )
    return 348


def lock_queue(c: Canvas) -> int:
    holds, waits = ("has the lock", "持有锁"), ("waits", "等待")
    watches = ("watches", "监听")
    for top, title in (
        (10, ("Each watches the znode before its own", "每个客户端只监听前一个 znode")),
        (168, ("A releases the lock: only B is woken", "A 释放锁：只有 B 被唤醒")),
    ):
        is_released = top > 10
        c.rect((10, top), (340, 150), f"{SOFT} area", 8)
        c.text((180, top + 18), title, f"{INK} b")
        for number, (name, x) in enumerate(zip("ABC", (62, 180, 298), strict=True)):
            is_gone = is_released and name == "A"
            is_holder = number == is_released
            tone = GOOD if is_holder else SERVER
            c.box(
                (x, top + 50),
                (84, 26),
                f"{SOFT} line dash" if is_gone else f"{tone} box",
                4,
            )
            c.text(
                (x, top + 50),
                ("deleted", "已删除") if is_gone else f"/lock/n-{number}",
                SOFT if is_gone else tone,
            )
            c.client((x, top + 106), name)
            if not is_gone:
                c.line((x, top + 64), (x, top + 89), f"{SOFT} faint")
                c.text(
                    (x, top + 135),
                    holds if is_holder else waits,
                    f"{GOOD} b" if is_holder else SOFT,
                )
            if is_released and name == "B":
                c.arrow((x - 88, top + 65), (x - 17, top + 100), KEY)
                c.text((x - 60, top + 94), ("notifies", "通知"), f"{KEY} b", 26)
            elif number:
                c.arrow((x - 17, top + 100), (x - 88, top + 65), CLIENT)
                c.text((x - 58, top + 94), watches, CLIENT, 26)
    return 328


def fencing() -> Timeline:
    """The lab has no database, so this timeline is not recorded."""
    a, database, b = range(3)
    timeline = Timeline(
        [
            Lane("A", 34, CLIENT_ROLE),
            Lane(("database", "数据库"), 180, "", (0,)),
            Lane("B", 326, CLIENT_ROLE),
        ]
    )

    def write(number: int, client: int, token: int, answer: Words) -> Message:
        request = Arrow(
            "REQUEST",
            CLIENT_PURPOSE,
            client,
            database,
            number,
            number,
            "",
            (),
            steps=(0, 1),
        )
        reply = request._replace(
            kind="REPLY", source=database, target=client, steps=(2, 3)
        )
        label = (f"write, token {token}", f"写入，令牌 {token}")
        timeline.messages += [
            Message(request, label),
            Message(reply, answer),
        ]
        return timeline.messages[-1]

    timeline.note(Point(1, 0, a), ("master, token 1", "master，令牌 1"), GOOD)
    write(2, a, 1, "OK")
    paused = timeline.note(
        Point(3, 0, a), ("pauses; its\nsession expires", "卡住，\n会话过期")
    )
    timeline.note(Point(4, 0, b), ("master, token 2", "master，令牌 2"), GOOD)
    write(5, b, 2, "OK")
    woken = timeline.note(Point(6, 0, a), ("wakes up", "醒来"))
    timeline.bar(paused, woken, SOFT)
    write(7, a, 1, ("refused: 1 < 2", "拒绝：1 < 2")).is_key = True
    return timeline


def reconfig(c: Canvas) -> int:
    columns = (48, 108, 192, 252, 312)
    c.text((117, 22), ("the old list: 3 voters", "旧名单：3 个投票服务器"), f"{GOOD} b")
    c.path("M18 44v-8h198v8", f"{GOOD} line")
    c.rect((18, 54), (120, 86), f"{GOOD} box", 16)
    c.rect((162, 54), (180, 86), f"{CLIENT} box", 16)
    for sid, x in enumerate(columns, start=1):
        c.server((x, 80), f"n{sid}")
    c.text((78, 118), ("2 of the old 3", "旧名单的多数派"), GOOD)
    c.text((252, 118), ("3 of the new 5", "新名单的多数派"), CLIENT)
    c.path("M18 150v8h324v-8", f"{CLIENT} line")
    c.text(
        (180, 173), ("the new list: 5 voters", "新名单：5 个投票服务器"), f"{CLIENT} b"
    )
    c.line((150, 56), (150, 138), f"{KEY} dash")
    c.note(
        (180, 206),
        (
            "two majorities, and no server in both",
            "两个多数派，却没有一台服务器同属两者",
        ),
        KEY,
    )
    return 232
