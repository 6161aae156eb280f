apiVersion: labctl/v3
kind: Exercise
id: start-order
title: {en: "One after another", zh: "依次启动"}
level: 1
minutes: 5
concepts: [quorum, election, LOOKING]
runtimes: [sim, process, docker]
predict: correctness
cases:  # neither three nor five servers: the README and the course show those
  - {size: 6, majority: 4, half: 3, late: 2}
  - {size: 4, majority: 3, half: 2, late: 1}
  - {size: 7, majority: 4, half: 3, late: 3}
steps:
  - id: in-order
    say:
      en: |
        {size} empty servers start one after another, n1 first. Each votes for the
        highest id that it knows of. To lead, a server needs more than half of the
        {size} votes.
      zh: |
        {size} 台没有数据的服务器从 n1 起依次启动。每台都把票投给自己已知的、编号最大的服务器。
        在 {size} 票中得票过半，才能当选 leader。
    predict:
      - id: leader
        type: node
        ask: {en: "Which server will lead?", zh: "哪台服务器会成为 leader？"}
        answer: "{leader}"
        points: 3
      - id: late
        type: number
        ask: {en: "How many servers start too late to take part in the election?", zh: "有几台服务器启动得太晚，没赶上选举？"}
        answer: "{late}"
        basis: reasoning
        points: 3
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
          zh: "leader 必须得到过半的选票：{size} 票中的 {majority} 票。"
        sequence:
          - {event: LabOpened}
          - {event: ElectionDecided, state: LEADING}
          - {event: LeaderEstablished, voters: "{size}"}
      - id: joined
        needs: [quorum]
        points: 2
        say: {en: "n{size} found a leader and followed it", zh: "n{size} 发现已有 leader，便跟随它"}
        rule:
          en: "Once a majority follows a leader, a higher id does not overthrow it."
          zh: "多数派已跟随一个 leader 之后，编号更大的也不能推翻它。"
        eventually: {event: ElectionDecided, node: "{size}", how: join, state: FOLLOWING, leader: "{leader}"}
    hints:
      - cost: 0.5
        en: "How many servers are running when a majority first becomes possible?"
        zh: "刚好能凑成多数派时，有几台服务器在运行？"
    explain:
      en: |
        Once n{majority} had started, {majority} of the {size} servers were running, which is a majority.
        They elected the one with the highest id. Any later server found a leader and followed it.
      zh: |
        n{majority} 启动后，{size} 台中已有 {majority} 台在运行，正好过半，于是选出了其中编号最大的一台。
        之后启动的服务器发现已有 leader，就直接跟随它。
misconceptions:
  - step: in-order
    question: leader
    answer: "{size}"
    en: "The highest id does not always win: that server must be running when a majority forms."
    zh: "编号最大的不一定当选：多数派形成时它必须在场。"
  - step: in-order
    question: leader
    answer: "{half}"
    en: "{half} of {size} is not more than half, so the election has to wait for one more server."
    zh: "{size} 台中的 {half} 台还没有过半，选举还得再等一台。"
  - step: in-order
    question: late
    answer: 0
    en: "An election waits for a majority, not for everybody."
    zh: "选举只等多数派，不等所有服务器。"
