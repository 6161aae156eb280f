apiVersion: labctl/v2
kind: Exercise
id: stop-the-service
title:
  en: Fewest cuts
  zh: 最少的切断
level: 3
minutes: 5
runtimes:
- sim
steps:
- id: play
  say:
    en: All three servers keep running. You have only scissors.
    zh: 三台服务器都保持运行。你手里只有剪刀。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    moves:
    - cut
    - heal
    par: 3
    reasons:
    - loyal
    - reelected
    - relayed
    wrong:
    - - labctl cut 1-2
      - labctl cut 2-3
  expect:
  - id: goal
    say:
      en: Leave the servers without a leader.
      zh: 让集群没有 leader。
    points: 4
    state:
      leader: 0
  solve:
  - labctl cut 1-2
  - labctl cut 2-3
  - labctl cut 1-3
  hints:
  - cost: 0.5
    en: Any two servers that can talk are a majority.
    zh: 任何两台能通信的服务器都是多数派。
  explain:
    en: One working link is enough for a majority of three. Without any, the servers stop rather than risk disagreeing.
    zh: 三台服务器只要还有一条链路可用，就有多数派。一条都没有时，它们宁可停止服务，也不冒不一致的风险。
