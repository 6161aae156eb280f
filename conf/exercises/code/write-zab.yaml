apiVersion: labctl/v2
kind: Exercise
id: write-zab
title: {en: "Write Zab", zh: "编写 Zab"}
level: 4
minutes: 720
concepts: [quorum, epoch, zxid, durability]
requires: [lone-write]
runtimes: [sim]
steps:
  - id: replication
    say:
      en: "In the starter file a follower sends the first message, and nobody answers. Write the leader and the follower, stage by stage. Chapter 17 describes the classes, and what must hold."
      zh: "起始文件里 follower 发出了第一条消息，却没有人回答。请一关一关地写出 leader 和 follower。这两个类的说明和要求见第 17 章。"
    do: [labctl code new server-replication, labctl code check server_replication.py]
    expect:
      - id: shake-hands
        points: 4
        say: {en: "Shake hands", zh: "握手"}
        code: {track: server-replication, stage: shake-hands}
      - id: broadcast
        points: 5
        say: {en: "Broadcast", zh: "广播"}
        code: {track: server-replication, stage: broadcast}
      - id: catch-up
        points: 5
        say: {en: "Catch up", zh: "追赶"}
        code: {track: server-replication, stage: catch-up}
      - id: change-leaders
        points: 6
        say: {en: "Change leaders", zh: "更换 leader"}
        code: {track: server-replication, stage: change-leaders}
    hints:
      - cost: 0.5
        en: "Keep each connected follower's step in a dict, and three sets that begin with lab.me: who has reported, promised, and acknowledged NEWLEADER. After each message, move on every follower whose next step has its majority."
        zh: "用字典记下每个已连接的 follower 走到了哪一步，再用三个集合记下谁已报告、谁已承诺、谁已确认 NEWLEADER，集合里一开始就放入 lab.me。每收到一条消息，就让下一步已凑够过半的 follower 都往前走。"
      - cost: 0.5
        en: "Keep a queue of txns in flight, and the last zxid on each server's disk. Treat your own on_logged as an ACK. Commit from the front of the queue while a majority has that txn."
        zh: "把尚未提交的事务放进队列，并记下每台服务器已落盘的最后一个 zxid。自己的 on_logged 也当作一条 ACK。只要队首的事务已在过半服务器上落盘，就提交它。"
      - cost: 0.5
        en: "Synchronize a follower in one call: step 4, the txns that it lacks, NEWLEADER, and your queue. From then on it gets every PROPOSAL and COMMIT. The follower notes lab.last_zxid at NEWLEADER, and acknowledges nothing until its disk has reached that zxid."
        zh: "在一次调用里完成同步：依次发送第 4 步的消息、对方缺少的事务、NEWLEADER 和队列里的提案。此后每条 PROPOSAL 和 COMMIT 都要发给它。follower 收到 NEWLEADER 时记下 lab.last_zxid，落盘到那里之前不作任何确认。"
    explain:
      en: "A committed write is on a majority of disks, and a new leader is at least as new as a majority. The two majorities share a server, so the write survives."
      zh: "已提交的写入在过半服务器的磁盘上，而新 leader 的历史不比过半服务器的旧。两个多数派必有交集，所以写入不会丢。"
