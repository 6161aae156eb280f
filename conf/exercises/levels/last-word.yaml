apiVersion: labctl/v2
kind: Exercise
id: last-word
title:
  en: The last word
  zh: 盖棺定论
level: 5
minutes: 15
runtimes:
- sim
steps:
- id: play
  say:
    en: All three servers are down. x=B was saved on n1 and n3, but the disk of n1 has since been wiped. The link between n1 and n3 is now cut for good.
    zh: 三台服务器都已宕机。x=B 曾保存在 n1 和 n3 上，但 n1 的磁盘后来被清空了。现在 n1 和 n3 之间的链路永久断开。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    - labctl kill 2
    - labctl do "set /x B"
    - labctl kill all
    - labctl wipe 1 --out-of-model
    - labctl cut 1-3
    moves:
    - kill
    - start
    par: 6
    reasons:
    - confirm
    - promise
    - overlap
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
  - labctl kill 1
  - labctl start 3
  hints:
  - cost: 0.5
    en: n3 hears only n2, so it can get in only through an election. It has to lose that election.
    zh: n3 只能联系到 n2，所以只能通过选举加入，而且必须输掉这次选举。
  - cost: 0.5
    en: 'An equal epoch is not enough this time: n3 would win with its longer log.'
    zh: 这一次，epoch 相等还不够：n3 会凭更长的日志胜出。
  explain:
    en: 'An equal epoch lets a server join a leader, but to lose an election with the longer log it must be an epoch behind. A wiped disk does its damage slowly: B could have come back until the others had overtaken n3.'
    zh: epoch 相等时，服务器可以加入现有的 leader；但日志更长的服务器要输掉选举，就必须落后一个 epoch。清空磁盘的后果是慢慢显现的：在其他服务器超过 n3 之前，B 都还有机会回来。
