apiVersion: labctl/v2
kind: Exercise
id: dark-horse
title:
  en: Dark horse
  zh: 黑马
level: 3
minutes: 10
runtimes:
- sim
steps:
- id: play
  say:
    en: Five servers with equal logs, and n3 leads. n1 loses every tie, and this time nobody can write.
    zh: 五台服务器的日志完全相同，n3 是 leader。平局时 n1 总是输，而这一次谁也不能写入。
  puzzle:
    setup:
    - labctl up --nodes 5
    - labctl do "create /x A"
    moves:
    - kill
    - start
    par: 6
    reasons:
    - tie
    - highest
    - reelected
    wrong:
    - - labctl kill 5
      - labctl kill 4
      - labctl kill 3
      - labctl kill 2
      - labctl start 4
      - labctl start 5
  expect:
  - id: goal
    say:
      en: Make n1 the leader.
      zh: 让 n1 成为 leader。
    points: 4
    state:
      leader: 1
  solve:
  - labctl kill 2
  - labctl kill 3
  - labctl kill 4
  - labctl kill 5
  - labctl start 2
  - labctl start 3
  hints:
  - cost: 0.5
    en: Voters compare three things. Logs and ids cannot change here.
    zh: 投票时要比较三样东西。在这一关里，日志和编号都改变不了。
  - cost: 0.5
    en: Let two servers miss an epoch that n1 takes part in. Then let only those three vote.
    zh: 让两台服务器错过 n1 参与的一个 epoch，再只让这三台投票。
  explain:
    en: An epoch counts even if nothing was written in it. n1 had adopted the history of a later leader, so it beat two higher ids with the same log.
    zh: 即使没有任何写入，epoch 也算数。n1 接受过更晚的 leader 的历史，所以胜过了日志相同、编号更大的两台服务器。
