apiVersion: labctl/v2
kind: Exercise
id: read-the-past
title:
  en: Read the past
  zh: 读到过去
level: 3
minutes: 5
runtimes:
- sim
steps:
- id: play
  say:
    en: x is A everywhere. A read asks each server for its own copy. A held link delays messages without anybody noticing at first.
    zh: 各处的 x 都是 A。读取时每台服务器返回自己的副本。扣住链路会推迟消息，一开始谁也察觉不到。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    moves:
    - hold
    - heal
    - write
    - read
    par: 3
    reasons:
    - everyone
    - overlap
    - knows
    wrong:
    - - labctl do "set /x B"
      - labctl call "get /x"
  expect:
  - id: goal
    say:
      en: Read an old value after a newer one was saved.
      zh: 在新值保存之后读到旧值。
    points: 4
    sequence:
    - event: ClientDid
      op: set
      result: ok *
      value: '!=A'
    - event: ClientDid
      op: get
      value: A
  solve:
  - labctl hold 1-2
  - labctl do --node 2 "set /x B"
  - labctl call "get /x"
  hints:
  - cost: 0.5
    en: Saving needs only two servers. Keep the third one waiting, and write through the leader.
    zh: 保存只需要两台服务器。让第三台等着，再通过 leader 写入。
  explain:
    en: 'Reads do not ask a majority, so a follower may answer from the past. The write is not lost: it is on its way.'
    zh: 读取不经过多数派，所以 follower 可能返回旧值。写入并没有丢，只是还在路上。
