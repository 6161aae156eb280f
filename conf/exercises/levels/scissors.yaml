apiVersion: labctl/v2
kind: Exercise
id: scissors
title:
  en: Scissors and tape
  zh: 剪刀和胶带
level: 4
minutes: 10
runtimes:
- sim
steps:
- id: play
  say:
    en: All three servers keep running, with equal logs. You can cut links and repair them.
    zh: 三台服务器都保持运行，日志完全相同。你可以切断链路，也可以修复。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    moves:
    - cut
    - heal
    par: 4
    reasons:
    - highest
    - relayed
    - tie
    wrong:
    - - labctl cut 2-3
      - labctl cut 1-2
      - labctl heal 1-2
  expect:
  - id: goal
    say:
      en: Make n1 the leader.
      zh: 让 n1 成为 leader。
    points: 4
    state:
      leader: 1
  solve:
  - labctl cut 1-2
  - labctl cut 2-3
  - labctl cut 1-3
  - labctl heal 1-2
  hints:
  - cost: 0.5
    en: n1 beats only a server that has missed an epoch.
    zh: n1 只能胜过错过了一个 epoch 的服务器。
  explain:
    en: 'A cut does what a crash does: a server misses an epoch, and then loses to any server that took part in it.'
    zh: 断网和宕机的效果一样：服务器错过一个 epoch，之后就会输给任何参与过这个 epoch 的服务器。
