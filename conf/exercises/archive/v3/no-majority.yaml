apiVersion: labctl/v3
kind: Exercise
id: no-majority
title: {en: "The last server standing", zh: "只剩一台服务器"}
level: 1
minutes: 12
concepts: [quorum, LOOKING]
requires: [first-quorum]
runtimes: [sim, process, docker]
predict: correctness
vars:
  path: {pick: [/north, /south, /east, /west]}
steps:
  - id: two-dead
    say:
      en: |
        Start three servers and write once. Then kill a follower, and then a second
        server. The one that is left has all the data on its disk.
      zh: |
        启动三台服务器并写入一次。然后杀掉两台：先杀一个 follower，再杀一台。
        剩下一台服务器，磁盘上有全部数据。
    predict:
      - id: after-one
        type: choice
        ask: {en: "What does the first crash cause?", zh: "第一台宕机后会怎样？"}
        options:
          - {id: nothing, en: "nothing", zh: "什么也不会发生"}
          - {id: election, en: "an election", zh: "重新选举"}
        answer: nothing
        basis: calm
        points: 1
      - id: after-two
        type: choice
        ask: {en: "May the last server answer reads?", zh: "最后一台可以应答读请求吗？"}
        options: [{id: "yes", en: "yes", zh: "是"}, {id: "no", en: "no", zh: "否"}]
        answer: "no"
        basis: silent
        points: 2
    do:
      - "labctl up --nodes 3"
      - 'labctl do "create {path} 1"'
      - "labctl kill 1"
      - "labctl kill 3"
    expect:
      - id: calm
        points: 1
        say: {en: "The first crash started no election", zh: "第一台宕机后没有选举"}
        rule:
          en: "A leader that keeps a majority stays leader: 2 of 3 is enough."
          zh: "只要还有多数派支持，leader 就不变：3 台中有 2 台就够了。"
        before:
          first: {event: LearnerLost, have: ">=2"}
          then: {event: LeadershipLost}
      - id: gave-up
        points: 2
        say: {en: "The last server stepped down", zh: "最后一台不再担任 leader"}
        rule:
          en: "A leader without a majority steps down: it cannot know what the others are doing."
          zh: "失去多数派的 leader 必须退位：它无法知道其他服务器在做什么。"
        eventually: {event: LeadershipLost, why: no-quorum}
      - id: silent
        needs: [gave-up]
        say: {en: "It no longer serves clients", zh: "它不再提供服务"}
        rule:
          en: "Without a leader no server answers, not even a read."
          zh: "没有 leader，任何服务器都不应答，读也不行。"
        state: {servers: 0, serving: false}
    hints:
      - cost: 0.5
        en: "`labctl why 2` says what n2 is doing and why."
        zh: "`labctl why 2` 说明 n2 在做什么、为什么。"
    explain:
      en: |
        With n1 gone, n2 and n3 were still two of three. With n3 gone as well, n2 had
        one vote of three: it stepped down and is looking for a leader. The data is safe
        on its disk, but nobody may read it.
      zh: |
        n1 宕机后，n2 和 n3 仍是三台中的两台。n3 也宕机后，
        n2 只有三票中的一票：它只好退位，重新寻找 leader。数据仍完好地保存在磁盘上，
        只是暂时无法读取。
  - id: back
    say:
      en: |
        Restart either of the two.
      zh: |
        重新启动两台中的任意一台。
    predict:
      - id: enough
        type: choice
        ask: {en: "Is one more server enough?", zh: "再来一台就够了吗？"}
        options:
          - {id: "yes", en: "yes", zh: "是"}
          - {id: "no", en: "no, all three are needed", zh: "不够，三台都需要"}
        answer: "yes"
        basis: quorum
        points: 1
    do: ["labctl start 3", 'labctl do "get {path}"']
    expect:
      - id: quorum
        points: 2
        say: {en: "There is a leader again", zh: "又有了 leader"}
        rule:
          en: "Any two of the three are a majority."
          zh: "三台中的任意两台都能构成多数派。"
        eventually: {event: LeaderEstablished, epoch: ">1"}
      - id: kept
        needs: [quorum]
        points: 1
        say: {en: "{path} is still there", zh: "{path} 还在"}
        rule:
          en: "Any two majorities share a server, so each knows what earlier ones agreed on."
          zh: "任意两个多数派必有交集，所以已提交的写入，新的多数派中至少有一台持有。"
        all:
          - eventually: {event: ClientDid, op: get, path: "{path}", value: "1"}
          - history: no-lost-acks
    hints:
      - cost: 0.5
        en: "`labctl status` shows how many servers are serving."
        zh: "`labctl status` 会显示有几台在服务。"
    explain:
      en: |
        The two servers elected a leader for a new epoch, and the acknowledged write is
        still there.
      zh: |
        两台服务器选出了 leader，开启新的 epoch，已确认的写入还在。
misconceptions:
  - step: two-dead
    question: after-one
    answer: election
    scores: 90.9
    en: "Losing a follower does not cause an election: the leader still has a majority."
    zh: "follower 宕机不会引起选举：leader 仍有多数派。"
  - step: two-dead
    question: after-two
    answer: "yes"
    scores: 81.8
    en: "A lone server cannot know whether the others have agreed on something newer."
    zh: "单独一台服务器无法知道其他服务器是否已提交了新的写入。"
  - step: back
    question: enough
    answer: "no"
    scores: 90.9
    en: "More than half is enough: two of three."
    zh: "超过一半就够了：三台中的两台。"
