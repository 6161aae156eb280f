apiVersion: labctl/v2
kind: Exercise
id: amnesia
title:
  en: Amnesia
  zh: 失忆
level: 4
minutes: 5
runtimes:
- sim
steps:
- id: play
  say:
    en: x=B is saved on n1 and n2, while n3 is down. This time you may wipe the disk of one crashed server.
    zh: x=B 已保存在 n1 和 n2 上，n3 正宕机。这次你可以清空一台已宕机服务器的磁盘。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    - labctl kill 3
    - labctl do "set /x B"
    moves:
    - kill
    - start
    - wipe
    par: 5
    limits:
      wipe: 1
    reasons:
    - everyone
    - overlap
    - leader-copy
    dead-end:
      eventually:
        event: NodeWiped
        sid: 3
    wrong:
    - - labctl kill 2
      - labctl start 3
    - - labctl kill 1
      - labctl wipe 1 --out-of-model
      - labctl start 1
      - labctl start 3
  expect:
  - id: goal
    say:
      en: 'Lose a saved write: get a leader whose log does not have it.'
      zh: 弄丢一次已保存的写入：让日志里没有它的服务器成为 leader。
    points: 4
    not:
      history: no-lost-writes
  solve:
  - labctl kill 1
  - labctl kill 2
  - labctl wipe 1 --out-of-model
  - labctl start 1
  - labctl start 3
  hints:
  - cost: 0.5
    en: Two majorities share a server. What if that server forgets?
    zh: 两个多数派有一台相同的服务器。如果它失忆了呢？
  - cost: 0.5
    en: Crash both holders of B, wipe one, and let it vote with n3.
    zh: 让存有 B 的两台都宕机，清空其中一台，再让它和 n3 投票。
  explain:
    en: 'You lost a saved write. The guarantee assumes that disks remember: a wiped server voted as if it had never seen B. A server that still has B must erase it to follow the new leader. Let an empty server rejoin only while the others have a leader.'
    zh: 你弄丢了一次已保存的写入。这项保证的前提是磁盘不会遗忘，而被清空的服务器投票时就像从未见过 B。还存着 B 的服务器要跟随新 leader，也只能把它删掉。只应在其他服务器已有 leader 时让空服务器重新加入。
