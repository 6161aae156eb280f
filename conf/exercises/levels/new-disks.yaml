apiVersion: labctl/v2
kind: Exercise
id: new-disks
title:
  en: New disks
  zh: 全换新磁盘
level: 4
minutes: 5
runtimes:
- sim
steps:
- id: play
  say:
    en: All three disks must be replaced. You can wipe the disk of a crashed server.
    zh: 三块磁盘都得更换。你可以清空已宕机服务器的磁盘。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    moves:
    - kill
    - start
    - wipe
    par: 8
    reasons:
    - majority
    - leader-copy
    - everyone
    dead-end:
      not:
        history: no-lost-writes
    wrong:
    - - labctl kill 1
      - labctl kill 2
      - labctl kill 3
      - labctl wipe 1 --out-of-model
      - labctl wipe 2 --out-of-model
      - labctl wipe 3 --out-of-model
      - labctl start 1
      - labctl start 2
  expect:
  - id: goal
    say:
      en: Wipe all three disks, and end with a leader that has every saved write.
      zh: 清空全部三块磁盘，最后让 leader 仍存有所有已保存的写入。
    points: 4
    all:
    - eventually:
        event: NodeWiped
        sid: 1
    - eventually:
        event: NodeWiped
        sid: 2
    - eventually:
        event: NodeWiped
        sid: 3
    - state:
        serving: true
    - history: no-lost-writes
  solve:
  - labctl kill 1
  - labctl wipe 1 --out-of-model
  - labctl start 1
  - labctl kill 3
  - labctl wipe 3 --out-of-model
  - labctl start 3
  - labctl kill 2
  - labctl wipe 2 --out-of-model
  hints:
  - cost: 0.5
    en: One at a time, and let each catch up before the next.
    zh: 一次换一台，等它追上进度再换下一台。
  explain:
    en: An empty server gets everything back from the leader. The data outlives every disk that it was first written to.
    zh: 空的服务器会从 leader 那里取回全部数据。最初存放数据的磁盘都不在了，数据却还在。
