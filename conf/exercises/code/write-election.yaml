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
  - id: agree
    say:
      en: "In the starter file every server elects itself: check it to see what happens. Then make the first majority agree on one leader. Chapter 16 describes the class."
      zh: "起始文件里每台服务器都选自己：先检查一次，看看结果。然后让最先启动的过半服务器选出同一个 leader。这个类的说明见第 16 章。"
    do: [labctl code new server-election, labctl code check server_election.py]
    expect:
      - id: stage
        points: 6
        say: {en: "Agree", zh: "达成一致"}
        code: {track: server-election, stage: agree}
    hints:
      - cost: 1
        en: "Keep your current vote, and a dict of each sender's latest one. Adopt and broadcast a vote whose (peer_epoch, zxid, leader) is greater. Decide once, when more than half hold yours."
        zh: "保存自己当前的选票，再用字典记下每个发送方最新的选票。遇到 (peer_epoch, zxid, leader) 更大的就改投并广播。过半服务器与你一致时作出决定，只决定一次。"
    explain:
      en: "All servers rank votes in the same way, so the best vote spreads until a majority holds it."
      zh: "所有服务器按同样的规则给选票排序，所以最好的选票会传开，直到过半服务器都投它。"
  - id: arrive-late
    say:
      en: "A server starts after the others have decided. Let it find their leader."
      zh: "别人都已作出决定，才有一台服务器启动。让它找到现有的 leader。"
    do: [labctl code check server_election.py]
    expect:
      - id: stage
        points: 4
        say: {en: "Arrive late", zh: "迟到"}
        code: {track: server-election, stage: arrive-late}
    hints:
      - cost: 1
        en: "After deciding, answer each LOOKING sender with your decision. While LOOKING, keep such answers apart from the votes, and join a leader that says LEADING."
        zh: "作出决定之后，把决定告诉每个 LOOKING 的发送方。自己还在 LOOKING 时，把这类回答和选票分开记，并跟随自称 LEADING 的服务器。"
    explain:
      en: "A working leader is worth more than the best candidate: replacing it would stop the service."
      zh: "正在工作的 leader 比最优的候选者更有价值：换掉它会中断服务。"
  - id: elect-again
    say:
      en: "Leaders die, and servers return with old data. Make every later election work too."
      zh: "leader 会宕机，服务器会带着旧数据回来。让之后的每一次选举都能成功。"
    do: [labctl code check server_election.py]
    expect:
      - id: stage
        points: 6
        say: {en: "Elect again", zh: "重新选举"}
        code: {track: server-election, stage: elect-again}
    hints:
      - cost: 1
        en: "In on_start, raise the round and forget everything else. On a newer round, clear your votes and begin again from `mine`. Answer a sender whose round is older or whose vote is worse."
        zh: "在 on_start 里把轮次加一，其余全部清空。见到更新的一轮，就清空选票，从 `mine` 重新开始。对方的轮次更旧或选票更差时，要回答它。"
    explain:
      en: "Rounds keep the votes of one election out of the next. Ranking by history picks a leader that Zab will accept."
      zh: "轮次让上一次选举的选票不会混进下一次。按历史排序，选出的 leader 才过得了 Zab 这一关。"
  - id: lose-votes
    say:
      en: "Votes are now lost or delayed. Elect a leader all the same."
      zh: "现在选票会丢失或迟到，但仍然要选出 leader。"
    do: [labctl code check server_election.py]
    expect:
      - id: stage
        points: 2
        say: {en: "Lose votes", zh: "丢失选票"}
        code: {track: server-election, stage: lose-votes}
    hints:
      - cost: 1
        en: "Set a timer in on_start. When it fires, send your vote to all and set it again."
        zh: "在 on_start 里设置定时器。到时就把选票发给所有服务器，并再次设置。"
    explain:
      en: "A sender cannot tell a lost vote from a slow one. Repeating is harmless, because each server counts only once."
      zh: "发送方分不清选票是丢了还是慢了。重复发送没有害处，因为每台服务器只算一票。"
  - id: meet-zookeeper
    say:
      en: "Some servers now run ZooKeeper's election. Vote with them."
      zh: "现在有一部分服务器运行 ZooKeeper 的选举，请和它们一起投票。"
    do: [labctl code check server_election.py]
    expect:
      - id: stage
        points: 2
        say: {en: "Meet ZooKeeper", zh: "与 ZooKeeper 同台"}
        code: {track: server-election, stage: meet-zookeeper}
    hints:
      - cost: 1
        en: "Let the higher id win a tie, move up to any newer round, and let followers answer as well as leaders."
        zh: "平局时让 id 更大的获胜；见到更新的一轮就跟上；follower 和 leader 都要回答。"
    explain:
      en: "Two programs can share an election if they agree on the order of votes and on rounds. The rest is each one's own choice."
      zh: "两个程序只要在选票的排序和轮次上一致，就能一起选举，其余可以各有各的做法。"
