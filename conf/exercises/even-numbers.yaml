apiVersion: labctl/v3
kind: Exercise
id: even-numbers
title: {en: "Is one more server better?", zh: "多一台就更好吗？"}
level: 1
minutes: 15
concepts: [even, majority, observer]
requires: [first-quorum]
runtimes: [sim, process, docker]
predict: correctness
cases:
  - {size: 4, odd: 3, majority: 3, half: 2, failures: 1, early: "1", left: "1,2", right: "3,4", voter: 1}
  - {size: 4, odd: 3, majority: 3, half: 2, failures: 1, early: "1", left: "1,2", right: "3,4", voter: 2}
  - {size: 6, odd: 5, majority: 4, half: 3, failures: 2, early: "1,2", left: "1,2,3", right: "4,5,6", voter: 1}
  - {size: 6, odd: 5, majority: 4, half: 3, failures: 2, early: "1,2", left: "1,2,3", right: "4,5,6", voter: 2}
steps:
  - id: four
    say:
      en: "You had {odd} servers, and added one to be safer. Now half of the {size} crash, beginning with n1. After each command, look whether there is still a quorum."
      zh: "你原有 {odd} 台服务器，为了更保险又加了一台。现在这 {size} 台从 n1 起依次宕掉一半。每条命令之后，看看集群是否还能服务。"
    predict:
      - id: failures
        type: number
        ask: {en: "How many failures can {size} servers survive?", zh: "{size} 台服务器能容忍几台故障？"}
        answer: "{failures}"
        basis: stopped
        points: 2
    do: ["labctl up --nodes {size}", "labctl kill {early}", "labctl kill {half}"]
    expect:
      - id: stopped
        points: 2
        say: {en: "The leader stepped down once its majority was gone", zh: "失去多数派后，leader 退位了"}
        rule:
          en: "A majority is more than half: {majority} of {size}."
          zh: "多数派必须超过一半：{size} 台中的 {majority} 台。"
        sequence:
          - {event: LabOpened}
          - {event: LearnerLost, have: "{majority}", voters: "{size}"}
          - {event: LeadershipLost, why: no-quorum}
    hints:
      - {cost: 0.5, en: "What is the smallest number that is more than half of {size}?", zh: "超过 {size} 的一半，最少是几？"}
    explain:
      en: "The extra server raised the majority to {majority}. So {size} servers survive no more failures than {odd} do: {failures}."
      zh: "多加一台，多数派就变成了 {majority} 台。{size} 台和 {odd} 台一样，只能容忍 {failures} 台故障。"
  - id: halves
    say:
      en: "All {size} servers run again. Servers {left} are in one room, and {right} in another. Then the cable between the rooms is cut. The servers take about ten seconds to notice."
      zh: "{size} 台都恢复运行：{left} 号在一个机房，{right} 号在另一个。随后机房之间的网线断了。服务器大约十秒后才会察觉。"
    predict:
      - id: side
        type: choice
        ask: {en: "Which half keeps working?", zh: "哪一半还能工作？"}
        options:
          - {id: leader, en: "the half with the leader", zh: "有 leader 的那一半"}
          - {id: both, en: "both", zh: "两边都能"}
          - {id: neither, en: "neither", zh: "两边都不能"}
        answer: neither
        basis: nobody
        points: 2
    do: ["labctl start {left}", "labctl partition {left} / {right}"]
    expect:
      - id: nobody
        say: {en: "After the cut, there is no leader", zh: "断网后没有 leader"}
        rule:
          en: "If half were enough, each half could elect its own leader."
          zh: "如果一半就够，两边就能各选出一个 leader。"
        all:
          - sequence: [{event: FaultSet, kind: [partition, cut]}, {event: LeadershipLost}]
          - state: {serving: false}
    hints:
      - {cost: 0.5, en: "Count the votes that each half can collect.", zh: "数一数每一半能凑到几票。"}
    explain:
      en: "Each half has {half} votes and needs {majority}. Every server is running, yet none can serve. Cut an odd number in two, and one side always has a majority."
      zh: "每一半只有 {half} 票，却需要 {majority} 票。服务器都在运行，但谁也不能服务。如果是奇数台分成两组，总有一组是多数派。"
  - id: observer
    say:
      en: "Now start a new lab with four servers. n4 is an observer: it keeps a copy of the data and has no vote. n2 leads. Then n{voter} and n4 crash, and a client tries to write."
      zh: "现在新建一个四台的实验环境，其中 n4 是 observer：它保存数据副本，却没有投票权。n2 是 leader。随后 n{voter} 和 n4 宕机，客户端尝试写入。"
    predict:
      - id: writes
        type: choice
        ask: {en: "Can the remaining two accept a write?", zh: "剩下的两台还能写入吗？"}
        options:
          - {id: "yes", en: "yes", zh: "能"}
          - {id: "no", en: "no", zh: "不能"}
        answer: "yes"
        basis: written
        points: 1
      - id: leader
        type: node
        ask: {en: "Who leads after the two crashes?", zh: "两台宕机之后谁是 leader？"}
        answer: "{leader}"
        points: 1
    do:
      - "labctl down --yes"
      - "labctl up --nodes 3 --observers 1"
      - "labctl kill {voter} 4"
      - 'labctl do "create /note 1"'
    capture:
      leader: {match: {event: LeaderEstablished}, take: node}
    expect:
      - id: written
        say: {en: "A write succeeded without n{voter} and n4", zh: "没有 n{voter} 和 n4，写入仍然成功"}
        rule:
          en: "Only voters count: 2 of the 3 are left."
          zh: "只有投票服务器算数：3 台中还剩 2 台。"
        all:
          - sequence:
              - {event: ElectionDecided, node: 4, state: OBSERVING}
              - {event: NodeEnded, sid: "{voter}"}
              - {event: ClientDid, op: create}
          - state: {servers: 2, serving: true}
    hints:
      - {cost: 0.5, en: "How many servers have a vote?", zh: "有投票权的服务器有几台？"}
    explain:
      en: "An observer does not raise the majority, so losing it costs no vote. It cannot stand in for a voter either: losing two voters would have stopped the service."
      zh: "observer 不会抬高多数派的门槛，它宕机也不会少一票。但它也顶替不了投票服务器：如果宕机的是两台投票服务器，服务就停了。"
misconceptions:
  - step: observer
    question: leader
    answer: 4
    en: "An observer never leads, whatever its id."
    zh: "observer 永远不会成为 leader，编号再大也不行。"
  - step: four
    question: failures
    answer: "{half}"
    en: "That leaves {half} of {size}: exactly half, and a majority is more than half."
    zh: "那样只剩 {size} 台中的 {half} 台，正好一半，而多数派必须超过一半。"
  - step: halves
    question: side
    answer: leader
    en: "The leader has no casting vote. With {half} of {size}, it has to step down."
    zh: "leader 也只有一票，平局时没有决定权。它这边只有 {size} 台中的 {half} 台，所以必须退位。"
  - step: halves
    question: side
    answer: both
    en: "The halves would accept different writes. The majority rule exists to prevent that."
    zh: "那样两边会接受不同的写入。多数派规则正是为了防止这种情况。"
  - step: observer
    question: writes
    answer: "no"
    en: "Count voters, not machines: two of the three voters are still running."
    zh: "要数投票服务器，而不是机器：三台投票服务器中还有两台在运行。"
