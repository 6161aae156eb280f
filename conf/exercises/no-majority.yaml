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
common: {size: 3, majority: 2, survivor: 2, rest: "3", back: "3", down: 1}
cases:
  - {size: 3, majority: 2, survivor: 2, rest: "3", back: "1", down: 3}
  - {size: 3, majority: 2, survivor: 2, rest: "3", back: "3", down: 1}
  - {size: 5, majority: 3, survivor: 3, rest: "2,4,5", back: "1,4", down: 5}
  - {size: 5, majority: 3, survivor: 3, rest: "2,4,5", back: "2,5", down: 4}
steps:
  - id: two-dead
    say:
      en: |
        Start {size} servers and write the value 1 to {path}. Kill the follower n1 first, and
        then all the other followers. The server that is left has all the data on its disk.
      zh: |
        启动 {size} 台服务器，向 {path} 写入值 1。先杀掉 follower n1，再杀掉其余的 follower。
        最后只剩一台服务器，它的磁盘上有全部数据。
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
        ask: {en: "Does the last server still answer reads?", zh: "最后一台还会处理读请求吗？"}
        options: [{id: "yes", en: "yes", zh: "是"}, {id: "no", en: "no", zh: "否"}]
        answer: "no"
        basis: silent
        points: 2
    do:
      - "labctl up --nodes {size}"
      - 'labctl do "create {path} 1"'
      - "labctl kill 1"
      - "labctl kill {rest}"
    expect:
      - id: calm
        points: 1
        say: {en: "The first crash started no election", zh: "第一台宕机后没有选举"}
        rule:
          en: "A leader that keeps a majority stays leader: {majority} of {size} is enough."
          zh: "只要还有多数派支持，leader 就不变：{size} 台中有 {majority} 台就够了。"
        before:
          first: {event: LearnerLost, have: ">={majority}"}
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
          en: "A server that is looking for a leader does not even answer reads, unless read-only mode has been enabled."
          zh: "正在寻找 leader 的服务器连读请求也不处理，除非开启了只读模式。"
        state: {servers: 0, serving: false}
    hints:
      - cost: 0.5
        en: "`labctl why {survivor}` says what n{survivor} is doing and why."
        zh: "`labctl why {survivor}` 说明 n{survivor} 在做什么、为什么。"
    explain:
      en: |
        With one follower gone, a majority was still running. With the others gone as well, n{survivor}
        had only one of the {size} votes, so it stepped down and is looking for a leader. The data is safe
        on its disk, but nobody may read it.
      zh: |
        一个 follower 宕机后，多数派仍在运行。其余的 follower 也宕机后，
        n{survivor} 只有 {size} 票中的一票：它只好退位，重新寻找 leader。数据仍完好地保存在磁盘上，
        只是暂时无法读取。
  - id: back
    say:
      en: |
        n{survivor} is still running. Run `start {back}`, and then try to read {path}.
      zh: |
        n{survivor} 仍在运行。重新启动 {back} 号，再尝试读取 {path}。
    predict:
      - id: enough
        type: choice
        ask: {en: "Is that enough to serve again?", zh: "这样就能恢复服务了吗？"}
        options:
          - {id: "yes", en: "yes", zh: "是"}
          - {id: "no", en: "no, all {size} are needed", zh: "不够，{size} 台都需要"}
        answer: "yes"
        basis: quorum
        points: 1
      - id: leader
        type: node
        ask: {en: "If it is, who leads?", zh: "如果能，谁是 leader？"}
        answer: "{leader}"
        points: 1
    do: ["labctl start {back}", 'labctl do "get {path}"']
    capture:
      leader: {match: {event: LeaderEstablished}, take: node, which: first}
    expect:
      - id: quorum
        say: {en: "There is a leader again", zh: "又有了 leader"}
        rule:
          en: "Any {majority} of the {size} are a majority."
          zh: "{size} 台中的任意 {majority} 台都能构成多数派。"
        eventually: {event: LeaderEstablished, epoch: ">1"}
      - id: kept
        needs: [quorum]
        points: 1
        say: {en: "{path} is still there", zh: "{path} 还在"}
        rule:
          en: "Any two majorities share a server, so at least one server of the new majority has the write."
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
        Of the servers with the newest log, the one with the highest id leads the new epoch. The
        acknowledged write is still there.
      zh: |
        日志最新的服务器中，编号最大的当选，开启新的 epoch。已确认的写入还在。
misconceptions:
  - step: back
    question: leader
    answer: "{down}"
    en: "n{down} is still down. Only a running server can be elected."
    zh: "n{down} 仍处于宕机状态。leader 只能从参与投票的服务器中产生。"
  - step: two-dead
    question: after-one
    answer: election
    en: "Losing a follower does not cause an election: the leader still has a majority."
    zh: "follower 宕机不会引起选举：leader 仍有多数派。"
  - step: two-dead
    question: after-two
    answer: "yes"
    en: "A lone server cannot know whether the others have agreed on something newer."
    zh: "单独一台服务器无法知道其他服务器是否已提交了新的写入。"
  - step: back
    question: enough
    answer: "no"
    en: "More than half is enough: {majority} of {size}."
    zh: "超过一半就够了：{size} 台中的 {majority} 台。"
