apiVersion: labctl/v2
kind: Exercise
id: hub
title:
  en: Hub and spokes
  zh: 众星捧月
level: 5
minutes: 15
runtimes:
- sim
steps:
- id: play
  say:
    en: Four servers with equal logs, and n4 is down. It has a working link to each of the others. All other links are cut for good.
    zh: 四台服务器的日志完全相同，n4 已宕机。它与其他每台服务器之间的链路都正常，其余链路永久断开。
  puzzle:
    setup:
    - labctl up --nodes 4
    - labctl do "create /x A"
    - labctl kill all
    - labctl cut 1-2
    - labctl cut 1-3
    - labctl cut 2-3
    - labctl start 1,2,3
    moves:
    - kill
    - start
    par: 1
    reasons:
    - majority
    - mesh
    - confirm
    impossible: confirm
    wrong:
    - - labctl start 4
      - labctl kill 4
      - labctl start 4
    - - labctl kill 1
      - labctl start 4
      - labctl start 1
  expect:
  - id: goal
    say:
      en: Get any server to serve clients.
      zh: 让任意一台服务器能为客户端提供服务。
    points: 4
    state:
      servers: '>0'
  hints:
  - cost: 0.5
    en: n4 gets every vote. Who counts the votes, and how many does n1 see?
    zh: n4 得到了全部选票。选票由谁来数？n1 又能看到几票？
  explain:
    en: 'No winner announces the result: each server counts the votes that reach it. n4 sees four and takes the crown, but the others see two and never follow. Raft would work on this network, because only its candidate counts.'
    zh: 没有谁来宣布选举结果：每台服务器各自清点自己收到的选票。n4 看到四票，于是当选；其他服务器只看到两票，永远不会跟随它。Raft 在这样的网络里可以工作，因为它只由候选者计票。
