apiVersion: labctl/v2
kind: Exercise
id: middle-seat
title:
  en: The middle seat
  zh: 居中而坐
level: 5
minutes: 15
runtimes:
- sim
steps:
- id: play
  say:
    en: n2 leads, n1 follows it, and n3 is down. The link between n2 and n3 is cut for good. This time you can also write.
    zh: n2 是 leader，n1 跟随它，n3 已宕机。n2 和 n3 之间的链路永久断开。这一次你还可以写入。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    - labctl kill 3
    - labctl cut 2-3
    moves:
    - kill
    - start
    - write
    par: 1
    reasons:
    - mesh
    - tie
    - highest
    impossible: tie
    wrong:
    - - labctl do "set /x B"
      - labctl kill 2
      - labctl start 3
      - labctl start 2
      - labctl kill 1
      - labctl start 1
    - - labctl kill 2
      - labctl start 3
      - labctl kill 3
      - labctl start 2
      - labctl start 3
      - labctl kill 1
      - labctl start 1
  expect:
  - id: goal
    say:
      en: Get all three servers to serve clients.
      zh: 让三台服务器都能为客户端提供服务。
    points: 4
    state:
      servers: 3
  hints:
  - cost: 0.5
    en: Only n1 can lead both, and it must beat both in one election. Can it be ahead of both at once?
    zh: 只有 n1 能同时带领另外两台，而且必须在同一次选举中胜过它们。它能同时领先这两台吗？
  explain:
    en: n1 would have to beat n2 and n3 in the same election. But it needs one of them for every epoch and every saved write, and that one then wins the tie. Only a write that reached n1 alone could break it, and these moves cannot make one.
    zh: n1 必须在同一次选举中胜过 n2 和 n3。可是每个 epoch、每次保存写入，它都需要其中一台参与，而那一台随后就会在平局中胜出。只有仅到达 n1 的写入才能打破平局，但这一关的操作造不出这样的写入。
