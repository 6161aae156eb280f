apiVersion: labctl/v2
kind: Exercise
id: catch-up
title:
  en: Catching up
  zh: 追赶进度
level: 1
minutes: 5
runtimes:
- sim
steps:
- id: play
  say:
    en: n3 was down while x=B was saved on n1 and n2. Then those two crashed as well.
    zh: x=B 保存到 n1 和 n2 时，n3 正宕机。后来这两台也宕机了。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    - labctl kill 3
    - labctl do "set /x B"
    - labctl kill all
    moves:
    - start
    - read
    par: 3
    reasons:
    - leader-copy
    - majority
    - client
    wrong:
    - - labctl start 3
      - labctl call "get /x"
    - - labctl start 1
      - labctl start 2
      - labctl call "get /x"
  expect:
  - id: goal
    say:
      en: Read B from n3.
      zh: 从 n3 读到 B。
    points: 4
    eventually:
      event: ClientDid
      op: get
      node: 3
      value: B
  solve:
  - labctl start 1
  - labctl start 3
  - labctl call "get /x"
  hints:
  - cost: 0.5
    en: n3 needs a leader that has B. Start one, and n3, then read.
    zh: n3 需要一个存有 B 的 leader。启动这样一台服务器和 n3，然后读取。
  explain:
    en: A crash does not erase a disk. Before a server follows a leader, the leader sends it every write that it has missed.
    zh: 宕机不会清空磁盘。服务器跟随 leader 之前，leader 会把它错过的写入全部补发给它。
