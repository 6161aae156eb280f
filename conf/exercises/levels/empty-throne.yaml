apiVersion: labctl/v2
kind: Exercise
id: empty-throne
title:
  en: The empty throne
  zh: 虚位以待
level: 5
minutes: 15
runtimes:
- sim
steps:
- id: play
  say:
    en: Four servers with equal logs, and n3 leads. Once n2 has crashed, it must stay down.
    zh: 四台服务器的日志完全相同，n3 是 leader。n2 一旦宕机，就不能再启动。
  puzzle:
    setup:
    - labctl up --nodes 4
    - labctl do "create /x A"
    moves:
    - kill
    - start
    par: 4
    reasons:
    - alive
    - highest
    - confirm
    dead-end:
      eventually:
        event: NodeStarted
        node: 2
    wrong:
    - - labctl kill 2
      - labctl kill 3
      - labctl start 3
    - - labctl kill 4
      - labctl kill 3
      - labctl kill 2
      - labctl start 3
      - labctl start 4
    - - labctl kill 3
      - labctl kill 4
      - labctl start 3
      - labctl kill 2
      - labctl start 4
  expect:
  - id: goal
    say:
      en: Crash n2, and after that get a server to choose it as its leader.
      zh: 先让 n2 宕机，再让某台服务器认定它是自己的 leader。
    points: 4
    all:
    - sequence:
      - event: NodeEnded
        sid: 2
      - event: ElectionDecided
        leader: 2
    - never:
        event: NodeStarted
        node: 2
  solve:
  - labctl kill 3
  - labctl kill 4
  - labctl kill 2
  - labctl start 3
  hints:
  - cost: 0.5
    en: An election without a majority does not end, and nobody takes a vote back.
    zh: 没有多数派的选举不会结束，也没有谁会收回选票。
  - cost: 0.5
    en: Leave n1 voting for n2. The third vote must come from a server that n2 beats.
    zh: 让 n1 一直投着 n2。第三票必须来自一台比不过 n2 的服务器。
  explain:
    en: 'Nobody asks for votes: servers pass on the best one that they have heard, and it can outlive its candidate. n1 even counted the vote that n2 had cast before it crashed. That is safe, because an election only suggests a leader, which must then gather a majority itself.'
    zh: 没有谁去拉票：服务器只是转发自己收到的最好的选票，所以候选者宕机后，选票还可能继续流传。n1 甚至把 n2 宕机前投出的那一票也算上了。这并不危险，因为选举只是推荐一个 leader，它还必须亲自召集到多数派。
