apiVersion: labctl/v2
kind: Exercise
id: runner-up
title:
  en: The runner-up
  zh: 屈居第二
level: 5
minutes: 15
runtimes:
- sim
steps:
- id: play
  say:
    en: 'Five servers with equal logs. n3 leads, and n4 and n5 are down. Three links are cut for good: n1–n4, n2–n5 and n3–n5.'
    zh: 五台服务器的日志完全相同。n3 是 leader，n4 和 n5 已宕机。有三条链路永久断开：n1–n4、n2–n5 和 n3–n5。
  puzzle:
    setup:
    - labctl up --nodes 5
    - labctl do "create /x A"
    - labctl kill 4,5
    - labctl cut 1-4
    - labctl cut 2-5
    - labctl cut 3-5
    moves:
    - kill
    - start
    par: 5
    limits:
      kill: 2
    reasons:
    - tie
    - confirm
    - highest
    wrong:
    - - labctl kill 3
      - labctl start 4
      - labctl start 5
    - - labctl kill 3
      - labctl start 3
      - labctl kill 3
      - labctl start 4
    - - labctl kill 3
      - labctl start 3
      - labctl kill 3
      - labctl start 5
    - - labctl kill 3
      - labctl start 4
      - labctl kill 4
      - labctl start 3
  expect:
  - id: goal
    say:
      en: Get n2 to lead and serve clients.
      zh: 让 n2 成为 leader，并为客户端提供服务。
    points: 4
    eventually:
      event: LeaderEstablished
      node: 2
  solve:
  - labctl kill 3
  - labctl start 3
  - labctl kill 3
  - labctl start 4
  - labctl start 5
  hints:
  - cost: 0.5
    en: Without n3, no three servers all reach one another. How can a voter still hear three votes?
    zh: 没有 n3，就找不出三台彼此都能连通的服务器。投票者还能怎样收到三票？
  - cost: 0.5
    en: A server that cannot reach n2 can still vote for it, if n2 beats it. n4 and n5 must both miss an epoch.
    zh: 联系不到 n2 的服务器也能投票给它，只要它比不过 n2。n4 和 n5 都必须错过一个 epoch。
  explain:
    en: n5 cannot reach n2 and never follows it, yet n2 could not lead without n5. It repeated the vote for n2, so that n1 and n4 each counted three. Had n5 been up to date, its own vote would have spread instead.
    zh: n5 联系不到 n2，也始终没有跟随它，可是没有 n5，n2 就当不成 leader。n5 转发了投给 n2 的选票，n1 和 n4 才各自数到三票。假如 n5 没有落后，传开的就会是它自己的选票。
