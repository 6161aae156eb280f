apiVersion: labctl/v1
kind: Exercise
id: even-numbers
title: {en: "Is four better than three?", zh: "四台比三台好吗？"}
level: 1
minutes: 15
concepts: [even, majority, observer]
requires: [first-quorum]
runtimes: [sim, process, docker]
predict: correctness
steps:
  - id: four
    say:
      en: "Three servers survive one failure. To be safer, you run four. Then n1 crashes, and after it n2."
      zh: "三台服务器能容忍一台故障。为了更保险，你用了四台。随后 n1 宕机，接着 n2 也宕机。"
    predict:
      - id: failures
        type: number
        ask: {en: "How many failures can four servers survive?", zh: "四台服务器能容忍几台故障？"}
        answer: 1
        basis: stopped
        points: 2
    do: ["labctl up --nodes 4", "labctl kill 1", "labctl kill 2"]
    expect:
      - id: stopped
        points: 2
        say: {en: "The leader survived the first failure, but not the second", zh: "第一台宕机后 leader 还在，第二台宕机后它退位了"}
        rule:
          en: "A majority is more than half: 3 of 4."
          zh: "多数派必须超过一半：4 台中的 3 台。"
        sequence:
          - {event: LabOpened}
          - {event: LearnerLost, have: 3, voters: 4}
          - {event: LeadershipLost, why: no-quorum}
    hints:
      - {cost: 0.5, en: "What is the smallest number that is more than half of four?", zh: "超过四的一半，最少是几？"}
    explain:
      en: "The fourth server raised the majority from two to three. Four survive one failure, just as three do. To survive two, you need five."
      zh: "加了第四台，多数派就从两台变成了三台。四台和三台一样，只能容忍一台故障。要容忍两台，需要五台。"
  - id: halves
    say:
      en: "All four run again: n1 and n2 in one room, n3 and n4 in another. Then the cable between the rooms is cut. The servers take about ten seconds to notice."
      zh: "四台都恢复运行：n1、n2 在一个机房，n3、n4 在另一个。随后机房之间的网线断了。服务器大约十秒后才会察觉。"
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
    do: ["labctl start 1 2", "labctl partition 1,2 / 3,4"]
    expect:
      - id: nobody
        say: {en: "After the cut, there is no leader", zh: "断网后没有 leader"}
        rule:
          en: "If half were enough, each half could elect its own leader."
          zh: "如果一半就够，两边就能各选出一个 leader。"
        all:
          - sequence: [{event: FaultSet, kind: partition}, {event: LeadershipLost}]
          - state: {serving: false}
    hints:
      - {cost: 0.5, en: "Count the votes that each half can collect.", zh: "数一数每一半能凑到几票。"}
    explain:
      en: "Each half has two votes and needs three. Every server is running, yet none can serve. Cut an odd number in two, and one side always has a majority."
      zh: "每一半只有两票，却需要三票。服务器都在运行，但谁也不能服务。如果是奇数台分成两组，总有一组是多数派。"
  - id: observer
    say:
      en: "Four servers again, but n4 is now an observer: it keeps a copy of the data and has no vote. Again two servers crash, n1 and n4."
      zh: "还是四台，但这次 n4 是 observer：它保存数据副本，却没有投票权。同样有两台宕机：n1 和 n4。"
    predict:
      - id: writes
        type: choice
        ask: {en: "Can the remaining two accept a write?", zh: "剩下的两台还能写入吗？"}
        options:
          - {id: "yes", en: "yes", zh: "能"}
          - {id: "no", en: "no", zh: "不能"}
        answer: "yes"
        basis: written
        points: 2
    do:
      - "labctl down --yes"
      - "labctl up --nodes 3 --observers 1"
      - "labctl kill 1 4"
      - 'labctl do "create /still-here 1"'
    expect:
      - id: written
        say: {en: "A write succeeded without n1 and n4", zh: "没有 n1 和 n4，写入仍然成功"}
        rule:
          en: "Only voters count: n2 and n3 are 2 of 3."
          zh: "只有投票服务器算数：n2 和 n3 是 3 台中的 2 台。"
        all:
          - sequence:
              - {event: ElectionDecided, node: 4, state: OBSERVING}
              - {event: NodeEnded, sid: 1}
              - {event: ClientDid, op: create, result: "!=unknown"}
          - state: {servers: 2, serving: true}
    hints:
      - {cost: 0.5, en: "How many servers have a vote?", zh: "有投票权的服务器有几台？"}
    explain:
      en: "An observer does not raise the majority, so losing it costs no vote. It cannot stand in for a voter either: losing n1 and n3 would have stopped the service."
      zh: "observer 不会抬高多数派的门槛，它宕机也不会少一票。但它也顶替不了投票服务器：如果宕机的是 n1 和 n3，服务就停了。"
misconceptions:
  - step: four
    question: failures
    answer: 2
    scores: 80
    en: "That leaves two of four: exactly half, and a majority is more than half."
    zh: "那样只剩四台中的两台，正好一半，而多数派必须超过一半。"
  - step: halves
    question: side
    answer: leader
    scores: 80
    en: "The leader has no casting vote. With two of four, it has to step down."
    zh: "leader 并不多一票。只有四台中的两台，它就必须退位。"
  - step: halves
    question: side
    answer: both
    scores: 80
    en: "The halves would accept different writes. The majority rule exists to prevent that."
    zh: "那样两边会接受不同的写入。多数派规则正是为了防止这种情况。"
  - step: observer
    question: writes
    answer: "no"
    scores: 80
    en: "Count voters, not machines: two of the three voters are still running."
    zh: "要数投票服务器，而不是机器：三台投票服务器中还有两个在运行。"
