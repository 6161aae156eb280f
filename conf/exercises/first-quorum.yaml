apiVersion: labctl/v3
kind: Exercise
id: first-quorum
title: {en: "The first quorum", zh: "第一次选举"}
level: 1
minutes: 10
concepts: [quorum, election, LOOKING]
runtimes: [sim, process]  # containers start further apart than 200 ms
predict: correctness
common: {size: 3, majority: 2, again: 3, in_turn: 2}
cases:
  - {size: 3, majority: 2, again: 4, in_turn: 3}
  - {size: 4, majority: 3, again: 3, in_turn: 2}
  - {size: 5, majority: 3, again: 4, in_turn: 3}
  - {size: 6, majority: 4, again: 3, in_turn: 2}
steps:
  - id: in-order
    say:
      en: |
        {size} empty servers start one after another. Each votes for itself, and switches
        when it hears of a better candidate. With equal data, the higher id is better.
        To lead, a server needs a majority: more than half of the votes.
      zh: |
        {size} 台没有数据的服务器依次启动。每台先投给自己，得知有更好的候选者就改投。
        数据相同时，编号大的优先。得票过半（即多数派）才能当选 leader。
    predict:
      - id: leader
        type: node
        ask: {en: "Which server will lead?", zh: "哪台服务器会成为 leader？"}
        answer: "{leader}"
        points: 2
    do: ["labctl up --nodes {size}"]
    capture:
      leader:
        after: {event: LabOpened}
        match: {event: LeaderEstablished, voters: "{size}"}
        take: node
        which: first
    expect:
      - id: quorum
        points: 2
        say: {en: "A majority chose a leader", zh: "多数派选出了一个 leader"}
        rule:
          en: "A leader needs the votes of more than half of all voters: {majority} of {size}."
          zh: "leader 需要超过半数投票服务器的选票：{size} 票中的 {majority} 票。"
        sequence:
          - {event: LabOpened}
          - {event: ElectionDecided, state: LEADING}
          - {event: LeaderEstablished, voters: "{size}"}
      - id: joined
        needs: [quorum]
        say: {en: "The last server to start found a leader and followed it", zh: "最后启动的服务器发现已有 leader，便跟随它"}
        rule:
          en: "Once a majority follows a leader, a higher id does not overthrow it."
          zh: "多数派已跟随一个 leader 之后，编号更大的也不能推翻它。"
        eventually: {event: ElectionDecided, how: join, state: FOLLOWING, leader: "{leader}"}
    hints:
      - cost: 0.5
        en: "How many servers were running when a majority first became possible?"
        zh: "刚好能凑成多数派时，有几台服务器在运行？"
    explain:
      en: |
        Once n{majority} had started, {majority} of the {size} servers were running, which is a majority.
        They elected the one with the highest id. Any later server found a leader and followed it.
      zh: |
        n{majority} 启动后，{size} 台中已有 {majority} 台在运行，已经过半，于是选出了其中编号最大的一台。
        之后启动的服务器发现已有 leader，就直接跟随它。
  - id: together
    say:
      en: |
        Now remove the lab, and start {again} new servers at the same moment, with `--together`.
      zh: |
        现在删除实验环境，再用 `--together` 让 {again} 台新服务器同时启动。
    predict:
      - id: leader
        type: node
        ask: {en: "Which server will lead this time?", zh: "这次哪台会成为 leader？"}
        answer: "{second}"
        points: 2
    do: ["labctl down --yes", "labctl up --nodes {again} --together"]
    capture:
      second:
        after: {event: LabOpened}
        match: {event: ElectionDecided, state: LEADING, votes: ["{again}"], voters: "{again}", peer_epoch: 0}
        take: node
        which: first
    expect:
      - id: anew
        say: {en: "A fresh lab was started", zh: "启动了一个全新的实验环境"}
        rule:
          en: "down deletes the data, and with it everything that was agreed before."
          zh: "down 会删除数据；之前达成的一致也随之消失。"
        eventually: {event: LabOpened}
      - id: quorum
        needs: [anew]
        points: 2
        say: {en: "A majority chose a leader, and n{again} voted in time", zh: "多数派选出了一个 leader，n{again} 也及时投了票"}
        rule:
          en: "Among those who vote in time, the highest id wins if their data is the same. A server that starts too slowly misses the vote; a new start gives it another chance."
          zh: "数据相同时，赶上投票的服务器中编号最大的获胜。启动太慢的服务器会错过投票，从头再启动一次才有机会。"
        sequence:
          - {event: LabOpened}
          - {event: ElectionDecided, state: LEADING, votes: ["{again}"], voters: "{again}", peer_epoch: 0}
          - {event: LeaderEstablished}
    hints:
      - cost: 0.5
        en: "Even with a majority, a server waits 200 ms for a better vote."
        zh: "服务器发现票数过半后，还会等 200 毫秒，看有没有更好的选票。"
    explain:
      en: |
        A majority waits 200 ms for a better vote, and this time n{again}'s arrived in time.
        With equal data, the highest id wins among the servers that vote in time.
      zh: |
        多数派形成后会再等 200 毫秒，这次 n{again} 的选票赶上了。
        数据相同时，赶上投票的服务器中编号最大的当选。
misconceptions:
  - step: in-order
    question: leader
    answer: "{size}"
    en: "The highest id does not always win: that server must be running when a majority forms."
    zh: "编号最大者并不总是获胜：多数派形成时它必须在场。"
  - step: in-order
    question: leader
    answer: 1
    en: "Starting first is no advantage: n1 alone is not a majority, and higher ids then beat it."
    zh: "先启动没有优势：n1 一台凑不成多数派，而随后启动的服务器编号更大。"
  - step: together
    question: leader
    answer: "{in_turn}"
    en: "n{in_turn} would lead if they started one after another. This time n{again} votes in time, and its higher id wins."
    zh: "依次启动时才是 n{in_turn} 当选。这次 n{again} 赶上了投票，而它的编号更大。"
