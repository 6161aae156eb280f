apiVersion: labctl/v2
kind: Exercise
id: four-is-not-better
title:
  en: Four is no better
  zh: 四台并不更好
level: 4
minutes: 5
runtimes:
- sim
steps:
- id: play
  say:
    en: Three servers survive one crash. This time there are four.
    zh: 三台服务器能承受一台宕机。这次有四台。
  puzzle:
    setup:
    - labctl up --nodes 4
    - labctl do "create /x A"
    moves:
    - kill
    - start
    par: 2
    reasons:
    - reelected
    - loyal
    - highest
    wrong:
    - - labctl kill 3
  expect:
  - id: goal
    say:
      en: Leave the servers without a leader.
      zh: 让集群没有 leader。
    points: 4
    state:
      leader: 0
  solve:
  - labctl kill 1
  - labctl kill 2
  hints:
  - cost: 0.5
    en: How many are more than half of four?
    zh: 四台的过半数是几台？
  explain:
    en: A majority of four is three, so four servers survive only one crash, just like three. That is why their number is usually odd.
    zh: 四台的多数派是三台，所以和三台一样只能承受一台宕机。因此服务器的数量通常是奇数。
