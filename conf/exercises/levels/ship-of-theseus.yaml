apiVersion: labctl/v2
kind: Exercise
id: ship-of-theseus
title:
  en: Ship of Theseus
  zh: 忒修斯之船
level: 4
minutes: 5
runtimes:
- sim
steps:
- id: play
  say:
    en: Servers can join and leave while the service runs. Each change of members is saved like a write, and at least two must remain.
    zh: 服务运行时，服务器可以加入或退出。每次成员变更都像写入一样被保存，而且至少要保留两台。
  puzzle:
    setup:
    - labctl up --dynamic
    - labctl do "create /x A"
    moves:
    - add
    - remove
    par: 5
    reasons:
    - leader-copy
    - everyone
    - majority
    wrong:
    - - labctl add 4
      - labctl remove 1
  expect:
  - id: goal
    say:
      en: Remove n1, n2 and n3, and end with a leader that has every saved write.
      zh: 移除 n1、n2 和 n3，最后让 leader 仍存有所有已保存的写入。
    points: 4
    all:
    - eventually:
        event: NodeEnded
        sid: 1
    - eventually:
        event: NodeEnded
        sid: 2
    - eventually:
        event: NodeEnded
        sid: 3
    - state:
        leader: '>3'
    - history: no-lost-writes
  solve:
  - labctl add 4
  - labctl add 5
  - labctl remove 1
  - labctl remove 3
  - labctl remove 2
  hints:
  - cost: 0.5
    en: Add new servers first.
    zh: 先添加新服务器。
  explain:
    en: A change needs a majority of the old members and of the new ones, so every saved write is handed on.
    zh: 成员变更需要新旧成员各自的多数派同意，所以已保存的写入都会传下去。
