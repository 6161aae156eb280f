apiVersion: labctl/v3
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
cases:
  - {size: 3, majority: 2, first: 2, behind: "3", ahead: "1,2", fresh: 1}
  - {size: 3, majority: 2, first: 2, behind: "3", ahead: "1,2", fresh: 2}
  - {size: 5, majority: 3, first: 3, behind: "4,5", ahead: "1,2,3", fresh: 1}
  - {size: 5, majority: 3, first: 3, behind: "4,5", ahead: "1,2,3", fresh: 2}
  - {size: 5, majority: 3, first: 3, behind: "4,5", ahead: "1,2,3", fresh: 3}
steps:
  - id: equal
    say:
      en: |
        Start {size} servers and write {path}, so that all have the same data. Then kill
        the leader.
      zh: |
        启动 {size} 台服务器并写入 {path}，让它们的数据相同。然后杀掉 leader。
    predict:
      - id: next
        type: node
        ask: {en: "Who leads after the leader n{first} is killed?", zh: "leader n{first} 被杀掉后，谁成为 leader？"}
        answer: "{winner}"
        points: 2
    ask-after: 3
    do: ["labctl up --nodes {size}", 'labctl do "create {path} 1"', "labctl kill leader"]
    capture:
      before: {match: {event: LeaderEstablished, epoch: 1}, take: node, which: first}
      winner: {match: {event: LeaderEstablished, epoch: ">1"}, take: node, which: first}
    expect:
      - id: written
        say: {en: "{path} was written and acknowledged", zh: "{path} 已写入并得到确认"}
        rule:
          en: "A write is acknowledged only after a majority has it on disk."
          zh: "写入保存到多数派的磁盘后，才会得到确认。"
        eventually: {event: ClientDid, op: create, path: "{path}"}
      - id: killed
        say: {en: "The leader was killed", zh: "leader 被杀掉了"}
        rule:
          en: "A follower that loses its leader starts an election."
          zh: "follower 失去 leader 后就会发起选举。"
        eventually: {event: NodeEnded, sid: "{before}"}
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
        en: "They all have the same epoch and the same zxid. What is left to compare?"
        zh: "它们的 epoch 和 zxid 都相同。还能比较什么？"
    explain:
      en: |
        The survivors had the same data, so the highest id decided: n{size}. It needed
        {majority} of {size} votes.
      zh: |
        剩下的服务器数据相同，所以由编号决定：n{size}。它需要 {size} 票中的 {majority} 票。
  - id: newer
    say:
      en: |
        Now let their data differ. Start n{first} again. Then run `kill {behind}`, so that
        the next write, {path}-2, reaches only servers {ahead}. Kill those servers too.
        Finally, start servers {fresh},{behind} at the same time.
      zh: |
        现在让它们的数据不一样。先重新启动 n{first}，再杀掉 {behind} 号，
        这样下一次写入（{path}-2）就只会到达 {ahead} 号。接着把这几台也杀掉，最后同时启动 {fresh},{behind} 号。
    predict:
      - id: next
        type: node
        ask: {en: "Who leads then?", zh: "这时谁成为 leader？"}
        answer: "{winner2}"
        points: 2
    ask-after: 4
    do:
      - "labctl start {first}"
      - "labctl kill {behind}"
      - 'labctl do "create {path}-2 1"'
      - "labctl kill {ahead}"
      - "labctl start {fresh},{behind} --together"
    capture:
      winner2: {match: {event: LeaderEstablished, epoch: ">=4"}, take: node}
    expect:
      - id: written
        say: {en: "The second write was acknowledged without n{size}", zh: "第二次写入在 n{size} 缺席时得到确认"}
        rule:
          en: "{majority} of {size} disks are a majority; n{size} need not be there."
          zh: "{size} 块磁盘中的 {majority} 块就是多数派；不需要 n{size}。"
        sequence:
          - {event: NodeEnded, sid: "{size}"}
          - {event: ClientDid, op: create, path: "{path}-2"}
      - id: newer-wins
        needs: [written]
        points: 2
        say: {en: "n{fresh}, with the newer data, leads n{size}", zh: "数据较新的 n{fresh} 当选，n{size} 跟随"}
        rule:
          en: "Newer data beats a higher id, so nothing acknowledged is lost: first the epoch is compared, then the zxid, and only then the id."
          zh: "较新的数据胜过较大的编号，所以已确认的写入不会丢失：先比 epoch，再比 zxid，最后才比编号。"
        eventually: {event: LeaderEstablished, node: "{fresh}", sids: ["{size}"]}
      - id: caught-up
        unordered: true
        needs: [written]
        say: {en: "n{size} received what it had missed", zh: "n{size} 补齐了错过的数据"}
        rule:
          en: "A server that is a little behind is sent only what it missed; the word for this is DIFF."
          zh: "服务器落后不多时，leader 只补发它缺的部分，这叫 DIFF。"
        eventually: {event: SyncPlanned, node: "{fresh}", sid: "{size}", mode: DIFF}
    hints:
      - cost: 0.5
        en: "n{size} was down during the second write. Which of those that start has it?"
        zh: "第二次写入时 n{size} 已经宕机了。启动的服务器中哪一台持有这次写入？"
    explain:
      en: |
        n{size} switched its vote to n{fresh}. The write that n{size} missed was made in a later
        epoch, so comparing the epochs was enough. If ids were compared first, an
        acknowledged write would be lost.
      zh: |
        n{size} 改投了 n{fresh}。
        它错过的写入发生在更晚的任期，所以比较 epoch 就分出了胜负。
        如果先比编号，已确认的写入就会丢失。
misconceptions:
  - step: equal
    question: next
    answer: 1
    en: "The lowest id has no advantage: with equal data the higher id wins."
    zh: "编号最小没有优势：数据相同时，编号大的获胜。"
  - step: newer
    question: next
    answer: "{size}"
    en: "The highest id does not always win: epoch and zxid are compared before it."
    zh: "编号最大者并不总是获胜：先比 epoch 和 zxid，后比编号。"
