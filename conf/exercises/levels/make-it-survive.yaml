apiVersion: labctl/v2
kind: Exercise
id: make-it-survive
title:
  en: Make it survive
  zh: 让它留下
level: 2
minutes: 5
runtimes:
- sim
steps:
- id: play
  say:
    en: x=B reached only n2's disk, and its client got no answer. Then all three servers crashed.
    zh: x=B 只落到了 n2 的磁盘上，客户端没有收到答复。随后三台服务器全部宕机。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    - labctl do --async --later --node 2 --session-timeout 40s --hold 60m "set /x B"
    - labctl hold 2-1
    - labctl hold 2-3
    - labctl send
    - labctl kill all
    - labctl heal --all
    moves:
    - start
    - read
    par: 3
    reasons:
    - majority
    - leader-copy
    - everyone
    dead-end:
      eventually:
        event: LeaderEstablished
        node: [1, 3]
    wrong:
    - - labctl start 1
      - labctl start 3
      - labctl start 2
      - labctl call "get /x"
  expect:
  - id: goal
    say:
      en: Read B.
      zh: 读到 B。
    points: 4
    eventually:
      event: ClientDid
      op: get
      value: B
  solve:
  - labctl start 2
  - labctl start 1
  - labctl call "get /x"
  hints:
  - cost: 0.5
    en: Let n2 take part in the first election.
    zh: 让 n2 参加第一次选举。
  explain:
    en: 'n2 had the newest log, won, and copied B to a majority. A write without an answer may still be saved: no answer does not mean no.'
    zh: n2 的日志最新，它当选后把 B 复制给了多数派。没有答复的写入仍可能被保存：没有答复不等于失败。
