apiVersion: labctl/v2
kind: Exercise
id: write-election
title: {en: "Write the election", zh: "编写选举"}
level: 4
minutes: 240
concepts: [quorum, epoch, zxid]
requires: [kill-leader]
runtimes: [sim]
steps:
  - id: election
    say:
      en: "In the starter file every server elects itself: check it to see what happens. Then write the election, stage by stage. Chapter 16 describes the class, and what must hold."
      zh: "起始文件里每台服务器都选自己：先检查一次，看看结果。然后一关一关地写出选举。这个类的说明和要求见第 16 章。"
    do: [labctl code new server-election, labctl code check server_election.py]
    expect:
      - id: agree
        points: 6
        say: {en: "Agree", zh: "达成一致"}
        code: {track: server-election, stage: agree}
      - id: arrive-late
        points: 4
        say: {en: "Arrive late", zh: "迟到"}
        code: {track: server-election, stage: arrive-late}
      - id: elect-again
        points: 6
        say: {en: "Elect again", zh: "重新选举"}
        code: {track: server-election, stage: elect-again}
      - id: lose-votes
        points: 2
        say: {en: "Lose votes", zh: "丢失选票"}
        code: {track: server-election, stage: lose-votes}
      - id: meet-zookeeper
        points: 2
        say: {en: "Meet ZooKeeper", zh: "与 ZooKeeper 同台"}
        code: {track: server-election, stage: meet-zookeeper}
    hints:
      - cost: 0.5
        en: "Keep your current vote, and a dict of each sender's latest one. Adopt and broadcast a vote whose (peer_epoch, zxid, leader) is greater. Decide once, when more than half hold yours."
        zh: "保存自己当前的选票，再用字典记下每个发送方最新的选票。遇到 (peer_epoch, zxid, leader) 更大的就改投并广播。过半服务器与你一致时作出决定，只决定一次。"
      - cost: 0.5
        en: "After deciding, answer each LOOKING sender with your decision. While LOOKING, keep such answers apart from the votes, and join a leader that says LEADING."
        zh: "作出决定之后，把决定告诉每个 LOOKING 的发送方。自己还在 LOOKING 时，把这类回答和选票分开记，并跟随自称 LEADING 的服务器。"
      - cost: 0.5
        en: "In on_start, raise the round and forget everything else. On a newer round, clear your votes and begin again from `mine`. Answer a sender whose round is older or whose vote is worse."
        zh: "在 on_start 里把轮次加一，其余全部清空。见到更新的一轮，就清空选票，从 `mine` 重新开始。对方的轮次更旧或选票更差时，要回答它。"
    explain:
      en: "Two programs can share an election if they agree on the order of votes and on rounds. The rest is each one's own choice."
      zh: "两个程序只要在选票的排序和轮次上一致，就能一起选举，其余可以各有各的做法。"
