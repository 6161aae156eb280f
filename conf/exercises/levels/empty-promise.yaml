apiVersion: labctl/v2
kind: Exercise
id: empty-promise
title:
  en: An empty promise
  zh: 空头支票
level: 5
minutes: 10
runtimes:
- sim
steps:
- id: play
  say:
    en: A follower that catches up keeps the writes that it missed in memory only. It still saves the new epoch. x=B is saved on n1 and n2, while n3 is down.
    zh: 追赶进度的 follower 只把错过的写入留在内存里，新的 epoch 却照样写入磁盘。x=B 已保存在 n1 和 n2 上，n3 已宕机。
  puzzle:
    setup:
    - labctl up
    - labctl do "create /x A"
    - labctl kill 3
    - labctl do "set /x B"
    moves:
    - kill
    - start
    - read
    par: 7
    limits:
      read: 1
      kill: 3
      start: 3
    reasons:
    - disk
    - client
    - everyone
    bug:
      name: diff-never-logged
      correct: write=self._write_history(),
      planted: write=without_append(self._write_history()),
    wrong:
    - - labctl start 3
      - labctl kill 3
      - labctl kill 1
      - labctl start 3
      - labctl call "get /x"
  expect:
  - id: goal
    say:
      en: Read A, although B was saved.
      zh: B 已经保存了，却要读到 A。
    points: 4
    eventually:
      event: ClientDid
      op: get
      value: A
  solve:
  - labctl kill 2
  - labctl start 3
  - labctl kill 1
  - labctl kill 3
  - labctl start 2
  - labctl start 3
  - labctl call "get /x"
  hints:
  - cost: 0.5
    en: n3 forgets B when it crashes as a follower, but a leader would send it again. So n3 has to win.
    zh: n3 作为 follower 宕机时会忘掉 B，但 leader 会再发给它。所以 n3 必须赢得选举。
  - cost: 0.5
    en: Let n3 catch up in a new epoch that n2 misses.
    zh: 让 n3 在 n2 错过的新 epoch 里追上进度。
  explain:
    en: A saved epoch claims that the server has that leader's whole history. n3 won on that claim, over a server that had B and must erase it. So a follower must put the history on disk first, and the epoch last.
    zh: 磁盘上的 epoch 等于宣称：我有那任 leader 的全部历史。n3 靠这句话当选，输给它的服务器明明存着 B，也只好抹掉。所以 follower 必须先把历史写入磁盘，最后才写 epoch。
