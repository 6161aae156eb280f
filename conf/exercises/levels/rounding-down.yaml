apiVersion: labctl/v2
kind: Exercise
id: rounding-down
title:
  en: Rounding down
  zh: 向下取整
level: 5
minutes: 5
runtimes:
- sim
steps:
- id: play
  say:
    en: 'Five servers that round down: two count as a majority. x=B is saved on n3, n4 and n5. n1 and n2 are down, and cut off from those three.'
    zh: 五台服务器把多数派向下取整：两台就算数。x=B 已保存在 n3、n4 和 n5 上。n1 和 n2 宕机了，而且与那三台不通。
  puzzle:
    setup:
    - labctl up --nodes 5
    - labctl do "create /x A"
    - labctl kill 1
    - labctl kill 2
    - labctl do "set /x B"
    - labctl partition 1,2 / 3,4,5
    moves:
    - start
    - heal
    par: 2
    reasons:
    - knows
    - overlap
    - leader-copy
    bug:
      name: half-is-enough
      correct: return 2 * len(servers) > len(voters)
      planted: return len(servers) >= max(1, len(voters) // 2)
    wrong:
    - - labctl start 1
  expect:
  - id: goal
    say:
      en: 'Lose a saved write: get a leader whose log does not have it.'
      zh: 弄丢一次已保存的写入：让日志里没有它的服务器成为 leader。
    points: 4
    not:
      history: no-lost-writes
  solve:
  - labctl start 1
  - labctl start 2
  hints:
  - cost: 0.5
    en: Would n1 and n2 be enough for an election?
    zh: 只有 n1 和 n2，够不够选出 leader？
  explain:
    en: Both sides have a leader and can save writes, and they disagree about x. This is split brain, which a true majority rules out.
    zh: 两边各有一个 leader，都能保存写入，x 的值却不一致。这就是脑裂，而真正的多数派不会让它发生。
