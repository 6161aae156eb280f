apiVersion: labctl/v1
kind: Exercise
id: first-quorum
title: {en: "The first quorum", zh: "第一次选举"}
level: 1
minutes: 10
concepts: [quorum, election, LOOKING]
runtimes: [sim, process]  # containers start further apart than 200 ms
predict: correctness
steps:
  - id: in-order
    say:
      en: |
        Three servers start one after another, without any data. Each votes for itself
        first, and changes its vote when it hears of a better one. As long as their data
        is the same, the vote for the higher id is better. Two of three are a majority.
      zh: |
        三台服务器依次启动，都还没有数据。每台先投自己，收到更好的选票就改投。
        数据相同时，编号大的优先。三台中的两台就是多数派。
    predict:
      - id: leader
        type: node
        ask: {en: "Which server will lead?", zh: "哪台服务器会成为 leader？"}
        answer: "{leader}"
        points: 2
    do: ["labctl up --nodes 3"]
    capture:
      leader:
        after: {event: LabOpened}
        match: {event: LeaderEstablished}
        take: node
        which: first
    expect:
      - id: quorum
        points: 2
        say: {en: "A majority chose a leader", zh: "多数派选出了一个 leader"}
        rule:
          en: "A leader needs the votes of more than half of all voters: 2 of 3."
          zh: "leader 需要超过半数投票服务器的选票：3 票中的 2 票。"
        sequence:
          - {event: LabOpened}
          - {event: ElectionDecided, state: LEADING}
          - {event: LeaderEstablished}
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
        When n2 arrived, n1 and n2 were two of three: a majority. They agreed on the
        higher of their two ids. n3 came later and found a leader.
      zh: |
        n2 启动后，n1 和 n2 就构成了多数派。它们选了两者中编号大的。n3 来得晚，
        发现已有 leader。
  - id: together
    say:
      en: |
        Now the same three, all at once: end the lab, then start it again with --together.
      zh: |
        现在让这三台同时启动：结束实验环境，再用 --together 重新开始。
    predict:
      - id: leader
        type: node
        ask: {en: "Which server will lead this time?", zh: "这次哪台会成为 leader？"}
        answer: "{second}"
        points: 2
    do: ["labctl down --yes", "labctl up --nodes 3 --together"]
    capture:
      second:
        after: {event: LabOpened}
        match: {event: ElectionDecided, state: LEADING, votes: [3], peer_epoch: 0}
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
        say: {en: "A majority chose a leader, and n3 voted in time", zh: "多数派选出了一个 leader，n3 也及时投了票"}
        rule:
          en: "Among those who vote in time, the highest id wins if their data is the same. If n3 came too late on your machine, start once more: labctl down, labctl up --together."
          zh: "数据相同时，赶上投票的服务器中编号最大的获胜。如果在你的机器上 n3 来晚了，请再启动一次：labctl down，labctl up --together。"
        sequence:
          - {event: LabOpened}
          - {event: ElectionDecided, state: LEADING, votes: [3], peer_epoch: 0}
          - {event: LeaderEstablished}
    hints:
      - cost: 0.5
        en: "Even with a majority, a server waits 200 ms for a better vote."
        zh: "服务器发现票数过半后，还会等 200 毫秒，看有没有更好的选票。"
    explain:
      en: |
        A majority waits 200 ms for a better vote, and this time n3's arrived in time.
        With equal data, the highest id wins among those who are there to vote.
      zh: |
        多数派形成后会再等 200 毫秒，这次 n3 的选票赶上了。
        数据相同时，赶上投票的服务器中编号最大的当选。
misconceptions:
  - step: in-order
    question: leader
    answer: 3
    scores: 80
    en: "The highest id does not always win: it must be there when a majority forms."
    zh: "编号最大者并不总是获胜：多数派形成时它必须在场。"
  - step: in-order
    question: leader
    answer: 1
    scores: 80
    en: "Starting first is no advantage: n1 alone is not a majority, and n2 then beats it."
    zh: "先启动没有优势：n1 一台凑不成多数派，而随后启动的 n2 编号更大。"
  - step: together
    question: leader
    answer: 2
    scores: 80
    en: "There is no fixed leader: if n3 votes in time, its higher id wins."
    zh: "leader 不是固定的：只要 n3 赶上投票，编号最大的就是它。"
