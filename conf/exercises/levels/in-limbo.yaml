apiVersion: labctl/v2
kind: Exercise
id: in-limbo
title:
  en: In limbo
  zh: 悬而未决
level: 2
minutes: 5
runtimes:
- sim
steps:
- id: play
  say:
    en: 'A client is about to send x=B to the leader, n2. You can hold a link: its messages wait, and for a few seconds nobody notices.'
    zh: 客户端正要把 x=B 发给 leader n2。你可以扣住一条链路：消息会排队等待，几秒之内谁也察觉不到。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    - labctl do --async --later --node 2 --session-timeout 40s --hold 60m "set /x B"
    moves:
    - hold
    - heal
    - send
    par: 3
    limits:
      send: 1
    reasons:
    - everyone
    - client
    - majority
    dead-end:
      eventually:
        event: TxnsLogged
        node: [1, 3]
    wrong:
    - - labctl send
    - - labctl hold 1-2
      - labctl send
  expect:
  - id: goal
    say:
      en: Get B onto n2's disk and no other.
      zh: 让 B 只落到 n2 的磁盘上。
    points: 4
    all:
    - sequence:
      - event: VerbGiven
        verb: send
      - event: TxnsLogged
        node: 2
    - never:
        event: TxnsLogged
        node:
        - 1
        - 3
  solve:
  - labctl hold 1-2
  - labctl hold 2-3
  - labctl send
  hints:
  - cost: 0.5
    en: The leader copies each write over its two links. Hold them before you send.
    zh: leader 通过两条链路复制写入。发送之前先扣住它们。
  explain:
    en: One disk is not a majority, so B is not saved and the client gets no answer. It cannot tell what will become of B. The next two levels show both endings.
    zh: 一块磁盘不是多数派，所以 B 没有保存，客户端也收不到答复，无法知道 B 的结局。接下来两关分别展示两种结局。
