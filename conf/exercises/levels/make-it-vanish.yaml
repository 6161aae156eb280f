apiVersion: labctl/v2
kind: Exercise
id: make-it-vanish
title:
  en: Make it vanish
  zh: 让它消失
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
    - client
    - leader-copy
    - disk
    dead-end:
      eventually:
        event: LeaderEstablished
        node: 2
    wrong:
    - - labctl start 2
      - labctl start 1
      - labctl start 3
  expect:
  - id: goal
    say:
      en: Make n2 erase B from its own disk.
      zh: 让 n2 从自己的磁盘上删掉 B。
    points: 4
    eventually:
      event: SyncReceived
      node: 2
      mode:
      - TRUNC
      - SNAP
  solve:
  - labctl start 1
  - labctl start 3
  - labctl start 2
  hints:
  - cost: 0.5
    en: Let the others choose a leader before n2 returns.
    zh: 在 n2 回来之前，让另外两台先选出 leader。
  explain:
    en: 'The new leader never had B, and a follower must make its log match the leader''s. No promise was broken: the client was never told that B was saved.'
    zh: 新 leader 从未有过 B，而 follower 必须让日志与 leader 一致。这没有违背任何保证：客户端从未被告知 B 已保存。
