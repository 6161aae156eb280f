apiVersion: labctl/v2
kind: Exercise
id: deja-vu
title:
  en: Déjà vu
  zh: 似曾相识
level: 4
minutes: 10
runtimes:
- sim
steps:
- id: play
  say:
    en: n2 leads epoch 1. Every leader picks a number that no leader has had before. You may wipe one disk.
    zh: n2 是 epoch 1 的 leader。每任 leader 都会选一个没人用过的编号。你可以清空一块磁盘。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    moves:
    - kill
    - start
    - wipe
    par: 6
    limits:
      wipe: 1
      kill: 3
    reasons:
    - knows
    - overlap
    - leader-copy
    wrong:
    - - labctl kill 2
      - labctl kill 1
      - labctl wipe 1 --out-of-model
      - labctl start 1
      - labctl start 2
  expect:
  - id: goal
    say:
      en: Get two leaders, one after the other, that both lead epoch 2.
      zh: 让先后两任 leader 的 epoch 都是 2。
    points: 4
    count:
      match:
        event: LeaderEstablished
        epoch: 2
      is: '>=2'
  solve:
  - labctl kill 2
  - labctl kill 1
  - labctl kill 3
  - labctl wipe 1 --out-of-model
  - labctl start 1
  - labctl start 2
  hints:
  - cost: 0.5
    en: A new leader takes the highest epoch that its voters remember, and adds one.
    zh: 新 leader 取支持者记得的最大 epoch，再加一。
  - cost: 0.5
    en: Keep one server out of the first epoch 2, and make another one forget it.
    zh: 让一台服务器错过第一个 epoch 2，再让另一台忘掉它。
  explain:
    en: Epochs are unique only because a majority keeps each one on disk. Two leaders of one epoch give the same zxids to different writes.
    zh: epoch 之所以不会重复，只是因为多数派把它记在了磁盘上。两任 leader 用了同一个 epoch，就会把相同的 zxid 分给不同的写入。
