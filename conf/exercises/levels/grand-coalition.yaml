apiVersion: labctl/v2
kind: Exercise
id: grand-coalition
title:
  en: The grand coalition
  zh: 大团圆
level: 5
minutes: 15
runtimes:
- sim
steps:
- id: play
  say:
    en: n4 leads n1 and n2, while n3 and n5 have been down since the last epoch. The links from n5 to n3 and to n4 are cut for good.
    zh: n4 是 leader，n1 和 n2 跟随它；n3 和 n5 从上一个 epoch 起就一直宕机。n5 与 n3、n4 之间的链路永久断开。
  puzzle:
    setup:
    - labctl up --nodes 5
    - labctl do "create /x A"
    - labctl kill 5
    - labctl kill 3
    - labctl cut 3-5
    - labctl cut 4-5
    moves:
    - kill
    - start
    par: 6
    limits:
      kill: 2
    reasons:
    - tie
    - confirm
    - mesh
    wrong:
    - - labctl start 3
      - labctl start 5
      - labctl kill 4
      - labctl start 4
    - - labctl kill 4
      - labctl start 5
      - labctl start 3
      - labctl start 4
    - - labctl kill 4
      - labctl start 5
      - labctl start 3
      - labctl kill 1
      - labctl start 1
      - labctl start 4
  expect:
  - id: goal
    say:
      en: Get all five servers to serve clients.
      zh: 让五台服务器都能为客户端提供服务。
    points: 4
    state:
      servers: 5
  solve:
  - labctl kill 1
  - labctl kill 4
  - labctl start 3
  - labctl start 5
  - labctl start 1
  - labctl start 4
  hints:
  - cost: 0.5
    en: n5 can get in only through an election, and n4 only afterwards. How many servers must n4 then hear?
    zh: n5 只能通过选举加入，n4 只能在那之后加入。到那时，n4 必须收到几台服务器的确认？
  - cost: 0.5
    en: Four servers must take part in one election. Find three that cannot finish it without the fourth.
    zh: 必须有四台服务器参加同一次选举。找出这样的三台：少了第四台，它们就无法完成选举。
  explain:
    en: Three servers are a majority, yet n3 and n5 could not finish the election, because each heard only two votes. That kept it open for a fourth server, and then n4 had three witnesses. On a half-broken network, who gets in depends on the order of arrival.
    zh: 三台服务器已经是多数派，但 n3 和 n5 各自只能收到两票，无法完成选举。选举因此一直等到了第四台服务器，随后 n4 也就有了三个证人。在半通不通的网络里，谁能加入取决于到达的顺序。
