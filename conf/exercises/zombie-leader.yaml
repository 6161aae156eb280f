apiVersion: labctl/v3
kind: Exercise
id: zombie-leader
title: {en: "The leader falls silent", zh: "leader 没有了动静"}
level: 3
minutes: 15
concepts: [syncLimit, epoch, quorum]
requires: [kill-leader]
runtimes: [sim, process, docker]
predict: correctness
# Exactly a majority is left, so the winner does not depend on who times out first.
cases:
  - {size: 5, first: 3, dead: [5], winner: 4}
  - {size: 5, first: 3, dead: [1], winner: 5}
  - {size: 6, first: 4, dead: [2], winner: 6}
  - {size: 7, first: 4, dead: [1, 6], winner: 7}
steps:
  - id: paused
    say:
      en: |
        Start {size} servers and kill {dead}. Then the leader, n{first}, is paused, as if by a
        long garbage collection. Its connections stay open, but it sends nothing.
        Afterwards, a client creates /agreed.
      zh: |
        启动 {size} 台服务器，杀掉 {dead} 号。随后 leader n{first} 被暂停，
        就像一次很长的垃圾回收。它的连接还在，只是不再响应。之后客户端创建 /agreed。
    predict:
      - id: slower
        type: choice
        ask: {en: "Does a new leader take over faster or slower than after a kill?", zh: "与杀掉 leader 相比，换 leader 更快还是更慢？"}
        options:
          - {id: faster, en: "faster", zh: "更快"}
          - {id: slower, en: "slower", zh: "更慢"}
          - {id: same, en: "the same", zh: "一样"}
        answer: slower
        basis: silent
        points: 1
      - id: next
        type: node
        ask: {en: "Who leads next?", zh: "接下来谁是 leader？"}
        answer: "{new}"
        points: 1
    ask-after: 3
    do:
      - "labctl up --nodes {size}"
      - "labctl kill {dead}"
      - "labctl pause leader"
      - 'labctl do "create /agreed 1"'
    capture:
      old: {match: {event: LeaderEstablished, epoch: 1}, take: node, which: first}
      new: {match: {event: LeaderEstablished, epoch: ">1"}, take: node, which: first}
    expect:
      - id: silent
        say: {en: "The followers gave up on the silent leader", zh: "follower 与没有响应的 leader 断开"}
        rule:
          en: "A closed connection is noticed at once, silence only after syncLimit."
          zh: "连接关闭能立刻发现；没有响应则要等 syncLimit 超时。"
        sequence:
          - {event: NodePaused, sid: "{old}"}
          - {event: LeaderLost, leader: "{old}", why: silent}
      - id: elected
        needs: [silent]
        points: 1
        say: {en: "They elected a new leader, which can commit", zh: "它们选出了新 leader，并能提交写入"}
        rule:
          en: "The others are a majority without the one that is paused."
          zh: "除去被暂停的那台，剩下的仍是多数派。"
        sequence:
          - {event: LeaderEstablished, epoch: ">1", node: "{winner}"}
          - {event: ClientDid, op: create, path: /agreed}
    hints:
      - cost: 0.5
        en: "Type `labctl explain syncLimit`."
        zh: "输入 `labctl explain syncLimit`。"
    explain:
      en: |
        No connection closed, so the followers had to wait for the timeout: tickTime
        times syncLimit, which the lab sets to 2 s × 5 = 10 s.
      zh: |
        连接没有关闭，follower 只能等超时：tickTime 乘以 syncLimit，实验环境里配的是 2 秒 × 5 = 10 秒。
  - id: resumed
    say:
      en: |
        Resume the old leader. It carries on where it stopped.
      zh: |
        恢复旧的 leader。它从暂停的地方继续运行。
    predict:
      - id: two-say
        type: choice
        ask: {en: "Can two servers briefly both claim to be the leader?", zh: "会不会有两台服务器短暂地同时自称 leader？"}
        options: [{id: "yes", en: "yes", zh: "是"}, {id: "no", en: "no", zh: "否"}]
        answer: "yes"
        basis: reasoning
        points: 1
      - id: two-commit
        type: choice
        ask: {en: "Can the old leader commit a new write in its old epoch?", zh: "旧 leader 还能在旧 epoch 里提交新的写入吗？"}
        options: [{id: "yes", en: "yes", zh: "是"}, {id: "no", en: "no", zh: "否"}]
        answer: "no"
        basis: no-commit
        points: 2
    do: ["labctl resume {old}", 'labctl call "get /agreed"']
    expect:
      - id: resumed
        say: {en: "The old leader was resumed", zh: "旧 leader 恢复了运行"}
        rule:
          en: "A resumed server picks up where it left off."
          zh: "恢复的服务器从停下的地方继续。"
        eventually: {event: NodeResumed, sid: "{old}"}
      - id: no-commit
        needs: [resumed]
        points: 2
        say: {en: "It committed nothing more in its old epoch", zh: "它在旧 epoch 里没有再提交任何内容"}
        rule:
          en: "A commit needs a majority, and a majority has promised to follow no older epoch."
          zh: "提交需要多数派，而过半的服务器已承诺不再跟随旧的 epoch。"
        never: {event: TxnsCommitted, node: "{old}", first: "<0x200000000"}
      - id: follows
        needs: [resumed]
        points: 2
        say: {en: "It stepped down and follows n{new}", zh: "它退位并跟随 n{new}"}
        rule:
          en: "A leader steps down if it has not heard from a majority within syncLimit."
          zh: "leader 在 syncLimit 内收不到多数派的消息，就会退位。"
        state: {node: "{old}", word: FOLLOWING, leader: "{new}"}
    hints:
      - cost: 0.5
        en: "Who would acknowledge a proposal of the old epoch?"
        zh: "谁会确认旧 epoch 的提案？"
    explain:
      en: |
        For a moment two servers claimed to lead. Only one could commit new writes,
        because the others had promised never to follow an older epoch. That is what
        epochs are for.
      zh: |
        有一瞬间两台都自称 leader，但只有一台能提交新的写入，因为其他服务器已承诺不再跟随旧的 epoch。
        这正是 epoch 的作用。
misconceptions:
  - step: paused
    question: next
    answer: "{first}"
    en: "The others do not wait for a silent leader: their data is the same, so they elect the highest of their ids."
    zh: "其他服务器不会一直等待没有响应的 leader：它们的数据相同，于是选出其中编号最大的。"
  - step: paused
    question: slower
    answer: same
    en: "Silence looks the same as a slow network, so they must wait for syncLimit."
    zh: "收不到消息，可能是对方停住了，也可能只是网络慢，只能等 syncLimit 超时来判断。"
  - step: resumed
    question: two-say
    answer: "no"
    en: "A server knows only what it has been told, and the old leader has not heard of the new one yet."
    zh: "服务器只能根据收到的消息来判断，而旧 leader 还不知道已经有了新 leader。"
  - step: resumed
    question: two-commit
    answer: "yes"
    en: "Claiming to lead is not enough: a commit needs a majority, and the others have moved on to a newer epoch."
    zh: "光自称 leader 没有用：提交需要过半的服务器确认，而其他服务器已进入新的 epoch。"
