apiVersion: labctl/v2
kind: Exercise
id: half-a-majority
title:
  en: One character
  zh: 一个字符
level: 5
minutes: 5
runtimes:
- sim
steps:
- id: play
  say:
    en: 'Four servers, and one character changed: exactly half counts as a majority. Only n3 and n4 are running.'
    zh: 四台服务器，代码改了一个字符：正好一半也算多数派。现在只有 n3 和 n4 在运行。
  puzzle:
    setup:
    - labctl up --nodes 4
    - labctl do "create /x A"
    - labctl kill 1
    - labctl kill 2
    moves:
    - kill
    - start
    - write
    par: 5
    reasons:
    - client
    - everyone
    - disk
    bug:
      name: tie-is-a-majority
      correct: return 2 * len(servers) > len(voters)
      planted: return 2 * len(servers) >= len(voters)
    wrong:
    - - labctl do "set /x B"
      - labctl start 1
      - labctl start 2
  expect:
  - id: goal
    say:
      en: 'Lose a saved write: get a leader whose log does not have it.'
      zh: 弄丢一次已保存的写入：让日志里没有它的服务器成为 leader。
    points: 4
    not:
      history: no-lost-writes
  solve:
  - labctl do "set /x B"
  - labctl kill 3
  - labctl kill 4
  - labctl start 1
  - labctl start 2
  hints:
  - cost: 0.5
    en: Two halves need not share a server.
    zh: 两个一半可以没有相同的服务器。
  explain:
    en: One half saved the write, and the other half elected a leader without it. Only more than half guarantees a shared server.
    zh: 一半保存了写入，另一半却选出了没有它的 leader。只有过半数才能保证有相同的服务器。
