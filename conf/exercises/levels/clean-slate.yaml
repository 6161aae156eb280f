apiVersion: labctl/v2
kind: Exercise
id: clean-slate
title:
  en: Clean slate
  zh: 一笔勾销
level: 5
minutes: 15
runtimes:
- sim
steps:
- id: play
  say:
    en: All three servers are down. x=B was saved on n1 and n3, but the disk of n1 has since been wiped.
    zh: 三台服务器都已宕机。x=B 曾保存在 n1 和 n3 上，但 n1 的磁盘后来被清空了。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    - labctl kill 2
    - labctl kill 1
    - labctl start 1
    - labctl do "set /x B"
    - labctl kill all
    - labctl wipe 1 --out-of-model
    moves:
    - kill
    - start
    par: 5
    reasons:
    - overlap
    - promise
    - disk
    wrong:
    - - labctl start 1
      - labctl start 2
      - labctl start 3
    - - labctl start 1
      - labctl start 2
      - labctl start 3
      - labctl kill 1
  expect:
  - id: goal
    say:
      en: Make n3 erase B and serve clients.
      zh: 让 n3 抹掉 B，并为客户端提供服务。
    points: 4
    all:
    - state:
        node: 3
        serving: true
    - not:
        history: no-lost-writes
  solve:
  - labctl start 1
  - labctl start 2
  - labctl kill 1
  - labctl start 1
  - labctl start 3
  hints:
  - cost: 0.5
    en: n3 refuses a leader of an older epoch, and wins any election against an older epoch.
    zh: n3 会拒绝 epoch 更旧的 leader；对手的 epoch 更旧时，它也总能赢得选举。
  - cost: 0.5
    en: Every election raises the epoch by one. Keep n3 out until the others have caught up with its number.
    zh: 每次选举都会让 epoch 加一。等其他服务器追上 n3 的 epoch，再让它回来。
  explain:
    en: 'A server never follows a leader older than the epoch that it has accepted. Unlike in Raft, its higher number does not depose that leader either: it just stays out. Once the numbers were equal, n3 took n2 for its rightful leader, and erased B.'
    zh: 服务器绝不跟随比自己已接受的 epoch 更旧的 leader。与 Raft 不同，它更大的 epoch 也不会让那个 leader 下台，它只是一直留在外面。等到 epoch 相等，n3 就把 n2 当成了合法的 leader，抹掉了 B。
