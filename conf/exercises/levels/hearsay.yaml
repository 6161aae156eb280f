apiVersion: labctl/v2
kind: Exercise
id: hearsay
title:
  en: Stalemate
  zh: 僵局
level: 5
minutes: 10
runtimes:
- sim
steps:
- id: play
  say:
    en: Five servers, and n3 leads. You may crash only one, and cut only two of the ten links.
    zh: 五台服务器，n3 是 leader。你只能让一台宕机，十条链路中也只能切断两条。
  puzzle:
    setup:
    - labctl up --nodes 5
    - labctl do "create /x A"
    moves:
    - kill
    - cut
    par: 3
    limits:
      kill: 1
      cut: 2
    reasons:
    - relayed
    - loyal
    - reelected
    wrong:
    - - labctl kill 1
      - labctl cut 2-3
      - labctl cut 3-4
  expect:
  - id: goal
    say:
      en: Leave the servers without a leader.
      zh: 让集群没有 leader。
    points: 4
    state:
      leader: 0
  solve:
  - labctl cut 2-5
  - labctl cut 4-5
  - labctl kill 3
  hints:
  - cost: 0.5
    en: A server passes on the best vote that it has heard, also to those who cannot reach that candidate.
    zh: 服务器会转发自己收到的最好的选票，哪怕对方联系不到那位候选者。
  explain:
    en: Three servers can talk to one another, and still elect nobody. The one that hears n5 passes its better vote on, so all three choose n5, which cannot reach a majority. A majority is necessary for a leader, but a half-broken network can keep it from finding one.
    zh: 有三台服务器彼此都能通信，却仍然选不出 leader。能联系到 n5 的那一台转发了 n5 更好的选票，于是三台都选 n5，而 n5 联系不到多数派。有多数派是选出 leader 的必要条件，但半通不通的网络仍可能让选举一直失败。
