apiVersion: labctl/v2
kind: Exercise
id: troublemaker
title:
  en: The troublemaker
  zh: 捣乱者
level: 4
minutes: 10
runtimes:
- sim
steps:
- id: play
  say:
    en: n2 leads, and no server may crash. You can cut one link, and repair it when you like.
    zh: n2 是 leader，任何服务器都不能宕机。你可以切断一条链路，并在任何时候修复它。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    moves:
    - cut
    - heal
    par: 1
    limits:
      cut: 1
    reasons:
    - relayed
    - loyal
    - reelected
    impossible: loyal
    wrong:
    - - labctl cut 2-3
      - labctl heal 2-3
  expect:
  - id: goal
    say:
      en: Force a new epoch.
      zh: 迫使集群进入新的 epoch。
    points: 4
    state:
      epoch: '>1'
  hints:
  - cost: 0.5
    en: Cut a follower off from the leader. Who hears its vote, and what is the answer?
    zh: 切断一台 follower 与 leader 的链路。谁会收到它的选票？又会怎样回答？
  explain:
    en: A server that has a leader answers every vote with that leader, and the epoch rises only after an election is won. So one stranded server disturbs nobody. Raft needs its pre-vote extension for that.
    zh: 已有 leader 的服务器收到选票时，只会回答自己的 leader 是谁；而 epoch 要等选举胜出之后才增加。所以一台落单的服务器打扰不了别人。Raft 要靠 pre-vote 扩展才能做到这一点。
