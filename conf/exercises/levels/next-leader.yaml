apiVersion: labctl/v2
kind: Exercise
id: next-leader
title:
  en: The next leader
  zh: 下一任 leader
level: 1
minutes: 5
runtimes:
- sim
steps:
- id: play
  say:
    en: One server, the leader, puts all writes in order. Right now that is n2.
    zh: 由一台服务器，也就是 leader，给所有写入排定顺序。现在的 leader 是 n2。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    moves:
    - kill
    - start
    par: 1
    reasons:
    - reelected
    - loyal
    - alive
    wrong:
    - - labctl kill 1
    - - labctl kill 3
      - labctl start 3
  expect:
  - id: goal
    say:
      en: Make n3 the leader.
      zh: 让 n3 成为 leader。
    points: 4
    state:
      leader: 3
  solve:
  - labctl kill 2
  hints:
  - cost: 0.5
    en: The servers hold an election only when they have no leader.
    zh: 只有在没有 leader 时，服务器才会选举。
  explain:
    en: 'The other two are a majority, so they elect a new leader. Their logs (their lists of writes) are equal, so the higher id wins. Each new leader starts a new epoch: a numbered term of office.'
    zh: 剩下的两台是多数派，可以选出新的 leader。它们的日志（写入的列表）相同，所以编号大的获胜。每位新 leader 都会开始一个新的 epoch，即带编号的任期。
