apiVersion: labctl/v2
kind: Exercise
id: full-house
title:
  en: Full house
  zh: 全员到齐
level: 5
minutes: 15
runtimes:
- sim
steps:
- id: play
  say:
    en: n2 leads, n3 follows it, and n1 is down. The link between n1 and n3 is cut for good.
    zh: n2 是 leader，n3 跟随它，n1 已宕机。n1 和 n3 之间的链路永久断开。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    - labctl kill 1
    - labctl cut 1-3
    moves:
    - kill
    - start
    par: 5
    reasons:
    - tie
    - confirm
    - mesh
    wrong:
    - - labctl start 1
    - - labctl start 1
      - labctl kill 2
      - labctl start 2
    - - labctl kill 3
      - labctl start 1
      - labctl start 3
  expect:
  - id: goal
    say:
      en: Get all three servers to serve clients.
      zh: 让三台服务器都能为客户端提供服务。
    points: 4
    state:
      servers: 3
  solve:
  - labctl kill 3
  - labctl start 1
  - labctl start 3
  - labctl kill 2
  - labctl start 2
  hints:
  - cost: 0.5
    en: A latecomer must hear from a majority who leads, and does not count itself. In an election, its own vote counts.
    zh: 后来者必须从多数派那里得知谁是 leader，而且不算它自己。在选举中，它自己的一票是算数的。
  - cost: 0.5
    en: Both n1 and n3 must be waiting when n2 is elected. First give n2 something that beats n3.
    zh: n2 当选时，n1 和 n3 必须都在等待选举。先让 n2 具备胜过 n3 的条件。
  explain:
    en: 'A link to the leader is enough to stay, but not to join: one server that calls itself leader may have been replaced long ago. So a latecomer waits until a majority confirms it. n1 and n3 could only get in together, by electing n2.'
    zh: 只要连得上 leader 就能继续跟随，但要加入还不够：自称 leader 的服务器可能早已被取代，所以后来者要等多数派确认。n1 和 n3 只有一起选出 n2，才能同时加入。
