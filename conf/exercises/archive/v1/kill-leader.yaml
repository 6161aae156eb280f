apiVersion: labctl/v1
kind: Exercise
id: kill-leader
title: {en: "The leader dies", zh: "leader 宕机"}
level: 1
minutes: 12
concepts: [election, epoch, zxid]
requires: [first-quorum]
runtimes: [sim, process, docker]
predict: correctness
vars:
  path: {pick: [/apple, /pear, /plum, /fig]}
steps:
  - id: equal
    say:
      en: |
        Bring three servers up and write the value 1 under the name {path}. All three
        have the same data then. Kill the leader, and the two that are left must choose.
      zh: |
        启动三台服务器，以 {path} 为名写入值 1。此时三台的数据相同。
        杀掉 leader，剩下的两台必须选出新的。
    predict:
      - id: next
        type: node
        ask: {en: "Who leads after the leader n2 is killed?", zh: "leader n2 被杀掉后，谁成为 leader？"}
        answer: "{winner}"
        points: 2
    do: ["labctl up --nodes 3", 'labctl do "create {path} 1"', "labctl kill leader"]
    capture:
      before: {match: {event: LeaderEstablished, epoch: 1}, take: node, which: first}
      winner: {match: {event: LeaderEstablished, epoch: ">1"}, take: node, which: first}
    expect:
      - id: written
        say: {en: "{path} was written and acknowledged", zh: "{path} 已写入并得到确认"}
        rule:
          en: "A write is acknowledged once a majority has it on disk."
          zh: "写入保存到多数派的磁盘后，才会得到确认。"
        eventually: {event: ClientDid, op: create, path: "{path}"}
      - id: killed
        say: {en: "The leader was killed", zh: "leader 被杀掉了"}
        rule:
          en: "Only the loss of the leader, or of its majority, makes the others vote."
          zh: "只有失去 leader 或失去多数派，其他服务器才会投票。"
        eventually: {event: NodeEnded, sid: "{before}", how: killed}
      - id: elected
        needs: [killed]
        points: 2
        say: {en: "The others chose a leader of a newer epoch", zh: "其余服务器选出了新 epoch 的 leader"}
        rule:
          en: "Votes compare epoch, then zxid, then id. Each leader begins a newer epoch."
          zh: "选票依次比较 epoch、zxid、编号。每个 leader 开始一个更新的 epoch。"
        eventually: {event: LeaderEstablished, epoch: ">1", node: "!={before}"}
    hints:
      - cost: 0.5
        en: "Both have the same epoch and the same zxid. What is left to compare?"
        zh: "两台的 epoch 和 zxid 都相同。还能比较什么？"
    explain:
      en: |
        n1 and n3 had the same data, so the higher id decided: n3. It needed 2 of 3
        votes: its own and n1's.
      zh: |
        n1 和 n3 的数据相同，所以由编号决定：n3。它需要 3 票中的 2 票：自己的和 n1 的。
  - id: newer
    say:
      en: |
        Now let their data differ. Start n2 again, and kill n3: the next
        write reaches only n1 and n2. Then kill both, and start n1 and n3. n1 has the
        newer data, n3 the higher id.
      zh: |
        现在让数据不同。重新启动 n2，杀掉 n3：下一次写入只到达 n1 和 n2。
        然后杀掉这两台，再启动 n1 和 n3。n1 的数据较新，n3 的编号较大。
    predict:
      - id: next
        type: node
        ask: {en: "Who leads, n1 or n3?", zh: "谁成为 leader，n1 还是 n3？"}
        answer: "{winner2}"
        points: 2
    do:
      - "labctl start 2"
      - "labctl kill 3"
      - 'labctl do "create {path}-2 1"'
      - "labctl kill 1 2"
      - "labctl start 1 3 --together"
    capture:
      winner2: {match: {event: LeaderEstablished, epoch: ">=4"}, take: node}
    expect:
      - id: written
        say: {en: "The second write was acknowledged without n3", zh: "第二次写入在 n3 缺席时得到确认"}
        rule:
          en: "Two of three disks are a majority; n3 need not be there."
          zh: "三块磁盘中的两块就是多数派；不需要 n3。"
        sequence:
          - {event: NodeEnded, sid: 3, how: killed}
          - {event: ClientDid, op: create, path: "{path}-2"}
      - id: newer-wins
        needs: [written]
        points: 2
        say: {en: "n1, with the newer data, leads n3", zh: "数据较新的 n1 当选，n3 跟随"}
        rule:
          en: "Newer data beats a higher id, so nothing acknowledged is lost: first the epoch is compared, then the zxid, and only then the id."
          zh: "较新的数据胜过较大的编号，所以已确认的写入不会丢失：先比 epoch，再比 zxid，最后才比编号。"
        eventually: {event: LeaderEstablished, node: 1, sids: [3]}
      - id: caught-up
        needs: [newer-wins]
        say: {en: "n3 received what it had missed", zh: "n3 补齐了错过的数据"}
        rule:
          en: "The leader sends a server that is behind only what it missed; the word for this is DIFF."
          zh: "对落后的服务器，leader 只发送它错过的内容；这叫 DIFF。"
        eventually: {event: SyncPlanned, node: 1, sid: 3, mode: DIFF}
    hints:
      - cost: 0.5
        en: "n3 was down during the second write. Which of the two has it?"
        zh: "第二次写入时 n3 已经宕机了。两台中哪一台持有这次写入？"
    explain:
      en: |
        n3 switched its vote to n1. The write it missed was made under a later leader,
        so the epoch alone settled it. If ids were compared first, an acknowledged write
        would be lost.
      zh: |
        n3 改投了 n1。
        它错过的写入发生在更晚的任期，所以比较 epoch 就分出了胜负。
        如果先比编号，已确认的写入就会丢失。
misconceptions:
  - step: equal
    question: next
    answer: 1
    scores: 83.3
    en: "The lowest id has no advantage: with equal data the higher id wins."
    zh: "编号最小没有优势：数据相同时，编号大的获胜。"
  - step: newer
    question: next
    answer: 3
    scores: 83.3
    en: "The highest id does not always win: epoch and zxid are compared before it."
    zh: "编号最大者并不总是获胜：先比 epoch 和 zxid，后比编号。"
