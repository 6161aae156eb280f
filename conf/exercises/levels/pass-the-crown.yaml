apiVersion: labctl/v2
kind: Exercise
id: pass-the-crown
title:
  en: Pass the crown
  zh: 轮流坐庄
level: 3
minutes: 10
runtimes:
- sim
steps:
- id: play
  say:
    en: n2 leads, and nobody can write. You may crash a server four times.
    zh: n2 是 leader，谁也不能写入。你一共可以让服务器宕机四次。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    moves:
    - kill
    - start
    par: 7
    limits:
      kill: 4
    reasons:
    - highest
    - tie
    - reelected
    wrong:
    - - labctl kill 2
      - labctl start 2
      - labctl kill 3
      - labctl start 3
      - labctl kill 2
  expect:
  - id: goal
    say:
      en: Make n1 the leader, then n2, then n3.
      zh: 先让 n1 成为 leader，接着是 n2，最后是 n3。
    points: 4
    sequence:
    - event: LeaderEstablished
      node: 1
    - event: LeaderEstablished
      node: 2
    - event: LeaderEstablished
      node: 3
  solve:
  - labctl kill 2
  - labctl kill 3
  - labctl start 2
  - labctl kill 1
  - labctl start 3
  - labctl kill 2
  - labctl start 1
  hints:
  - cost: 0.5
    en: n1 wins only against a server that has missed an epoch.
    zh: 只有遇到错过了某个 epoch 的服务器，n1 才会赢。
  - cost: 0.5
    en: Another server may lead first. Leave the old leader down until its successor has crashed too.
    zh: 可以先让别的服务器当 leader。等继任者也宕机之后，再启动原来的 leader。
  explain:
    en: Each majority shares a server with the one before it, and that server has the newest epoch. This is how history passes from leader to leader, whoever crashes.
    zh: 每个多数派都和上一个多数派有一台相同的服务器，而它的 epoch 最新。无论谁宕机，历史都是这样从一任 leader 传给下一任的。
