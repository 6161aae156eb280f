apiVersion: labctl/v1
kind: Exercise
id: split-brain-impossible
title: {en: "Is split brain possible?", zh: "会脑裂吗？"}
level: 3
minutes: 20
concepts: [quorum, partition, epoch]
requires: [kill-leader]
runtimes: [sim, process, docker]
predict: correctness
vars:
  path: {pick: [/left, /right, /above, /below]}
steps:
  - id: cut
    say:
      en: |
        Five servers. The leader and n1 are cut off from the other three. Then a client
        of n4 writes {path}.
      zh: |
        五台服务器。leader 和 n1 与其余三台隔开。然后 n4 的一个客户端写入 {path}。
    predict:
      - id: side
        type: choice
        ask: {en: "Which side goes on?", zh: "哪一边继续工作？"}
        options:
          - {id: old-leader, en: "the old leader's", zh: "旧 leader 的一边"}
          - {id: three, en: "the side with three", zh: "三台的一边"}
          - {id: both, en: "both", zh: "两边都继续"}
        answer: three
        basis: elected
        points: 2
    do:
      - "labctl up --nodes 5"
      - "labctl partition leader,1 / rest"
      - 'labctl do --node 4 "create {path} 1"'
    capture:
      old: {match: {event: LeaderEstablished, epoch: 1}, take: node, which: first}
      new: {match: {event: LeaderEstablished, epoch: ">1"}, take: node}
    expect:
      - id: apart
        say: {en: "The network was cut in two", zh: "网络被分成两部分"}
        rule:
          en: "A server that cannot hear a majority cannot know what the majority decides."
          zh: "联系不上多数派的服务器，无法得知多数派的决定。"
        eventually: {event: FaultSet, kind: [partition, cut]}
      - id: stepped-down
        needs: [apart]
        points: 2
        say: {en: "The old leader stepped down", zh: "旧 leader 退位了"}
        rule:
          en: "A leader steps down if it has not heard from a majority within syncLimit."
          zh: "leader 在 syncLimit 内收不到多数派的消息，就会退位。"
        eventually: {event: LeadershipLost, node: "{old}"}
      - id: elected
        needs: [apart]
        points: 2
        say: {en: "Three of five elected a leader", zh: "五台中的三台选出了 leader"}
        rule:
          en: "Two majorities of five always share a server, so there is only one leader per epoch."
          zh: "五台中的任意两个多数派总有共同的服务器，所以每个 epoch 只有一个 leader。"
        eventually: {event: LeaderEstablished, epoch: ">1", node: [3, 4, 5], need: 3}
      - id: written
        needs: [elected]
        say: {en: "The majority acknowledged {path}", zh: "多数派一方确认了 {path}"}
        rule:
          en: "Three disks of five are enough."
          zh: "五块磁盘中的三块就够了。"
        eventually: {event: ClientDid, op: create, path: "{path}", node: [3, 4, 5]}
      - id: no-commit
        needs: [apart]
        points: 2
        say: {en: "The minority committed nothing in a newer epoch", zh: "少数派一方没有提交新 epoch 的内容"}
        rule:
          en: "Two out of five is not a majority: they can neither elect nor commit."
          zh: "五台中的两台不是多数派：既不能选举，也不能提交。"
        never: {event: TxnsCommitted, node: [1, "{old}"], first: ">=0x200000000"}
    hints:
      - cost: 0.5
        en: "Count the servers on each side."
        zh: "数一数每一边的服务器。"
    explain:
      en: |
        Three out of five elected n{new}. The old leader had only two, and stepped down
        after syncLimit. Only one side can have a majority.
      zh: |
        五台中的三台选出了 n{new}。
        旧 leader 那边只有两台，syncLimit 超时后它就退位了。
        多数派只可能在一边。
  - id: heal
    say:
      en: |
        Heal the partition and ask every server for {path}.
      zh: |
        恢复网络，再从每台服务器读取 {path}。
    predict:
      - id: leader
        type: node
        ask: {en: "Who leads once the network has healed?", zh: "重新连通后谁是 leader？"}
        answer: "{new}"
        points: 2
    do: ["labctl heal --all", 'labctl call "get {path}"']
    expect:
      - id: healed
        say: {en: "The partition is healed", zh: "网络已恢复"}
        rule:
          en: "A server without a leader keeps asking all the others."
          zh: "寻找 leader 的服务器会反复询问其他服务器。"
        eventually: {event: FaultHealed}
      - id: follows
        needs: [healed]
        points: 2
        say: {en: "The old leader follows n{new}", zh: "旧 leader 跟随 n{new}"}
        rule:
          en: "A server that looks for a leader and finds one with a majority follows it."
          zh: "寻找 leader 时，遇到有多数派支持的 leader 便跟随它。"
        state: {node: "{old}", word: FOLLOWING, leader: "{new}"}
      - id: kept
        needs: [healed]
        say: {en: "The old leader now has {path}", zh: "旧 leader 现在也有了 {path}"}
        rule:
          en: "It has to catch up before it can serve."
          zh: "它必须先补齐数据，才能提供服务。"
        eventually: {event: ClientDid, op: get, path: "{path}", node: "{old}", value: "1"}
    hints:
      - cost: 0.5
        en: "Is there any reason for a new election?"
        zh: "有必要重新选举吗？"
    explain:
      en: |
        n{new} still has a majority, so it stays the leader. The two that came back
        follow it and catch up.
      zh: |
        n{new} 仍有多数派支持，所以继续当 leader。
        回来的两台跟随它，并补齐了数据。
misconceptions:
  - step: cut
    question: side
    answer: both
    scores: 87.5
    en: "Each side would need three of the five, and only one side can have that many."
    zh: "每一边都需要五台中的三台，而两边不可能同时凑够。"
  - step: cut
    question: side
    answer: old-leader
    scores: 87.5
    en: "Being the leader is not enough: with two out of five, it must step down."
    zh: "身为 leader 还不够：它只有五台中的两台，必须退位。"
  - step: heal
    question: leader
    answer: 1
    scores: 87.5
    en: "Nothing gives n1 an advantage: an established leader stays leader."
    zh: "n1 没有任何优势：已确立的 leader 不会被取代。"
