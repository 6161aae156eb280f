apiVersion: labctl/v2
kind: Exercise
id: cut-off
title:
  en: Cut off
  zh: 与世隔绝
level: 3
minutes: 5
runtimes:
- sim
steps:
- id: play
  say:
    en: No crashes this time. You can cut the link between two servers; they notice when it has been silent for ten seconds.
    zh: 这次不能让服务器宕机。你可以切断两台服务器之间的链路，沉默十秒后它们才会察觉。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    moves:
    - cut
    - heal
    par: 2
    reasons:
    - relayed
    - loyal
    - reelected
    wrong:
    - - labctl cut 1-2
    - - labctl cut 2-3
  expect:
  - id: goal
    say:
      en: Make n3 the leader.
      zh: 让 n3 成为 leader。
    points: 4
    state:
      leader: 3
  solve:
  - labctl cut 1-2
  - labctl cut 2-3
  hints:
  - cost: 0.5
    en: A leader stays as long as it and its followers are a majority.
    zh: 只要 leader 和它的 follower 构成多数派，它就继续担任。
  explain:
    en: To the others, a leader that is cut off looks the same as one that has crashed. They elect a new one, and the old one steps down.
    zh: 在其他服务器看来，失联的 leader 和宕机的没有区别。它们会选出新 leader，旧的则会退位。
