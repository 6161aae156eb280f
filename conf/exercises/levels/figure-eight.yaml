apiVersion: labctl/v2
kind: Exercise
id: figure-eight
title:
  en: Figure 8
  zh: Raft 图 8
level: 5
minutes: 10
runtimes:
- sim
steps:
- id: play
  say:
    en: 'Votes ignore the epoch, and compare only the last write. All three servers are down. Bob saved x=A. Then two writes got no answer: another client''s x=B, on n2 alone, and later Bob''s x=C, on n3 alone.'
    zh: 投票不看 epoch，只比较最后一次写入。三台服务器都已宕机。Bob 保存了 x=A，随后有两次写入没有得到答复：另一个客户端写的 x=B 只在 n2 上，后来 Bob 写的 x=C 只在 n3 上。
  puzzle:
    setup:
    - labctl up
    - labctl do --client Bob --node 3 --session-timeout 40s "create /x A"
    - labctl do --async --later --node 2 --session-timeout 40s "set /x B"
    - labctl hold 2-1
    - labctl hold 2-3
    - labctl send
    - labctl kill 2
    - labctl heal --all
    - labctl hold "3->1" --from PROPOSAL
    - labctl do --client Bob "set /x C"
    - labctl kill 1,3
    - labctl heal --all
    moves:
    - kill
    - start
    - read
    par: 6
    limits:
      read: 2
      kill: 2
    reasons:
    - leader-copy
    - overlap
    - everyone
    bug:
      name: vote-ignores-epoch
      correct: return (a.peer_epoch, a.zxid, a.leader) > (b.peer_epoch, b.zxid, b.leader)
      planted: return (a.zxid, a.leader) > (b.zxid, b.leader)
    wrong:
    - - labctl start 1
      - labctl start 2
      - labctl call "get /x"
      - labctl start 3
      - labctl call "get /x"
  expect:
  - id: goal
    say:
      en: Read B, and afterwards read C.
      zh: 先读到 B，之后再读到 C。
    points: 4
    sequence:
    - event: ClientDid
      op: get
      value: B
    - event: ClientDid
      op: get
      value: C
  solve:
  - labctl start 1
  - labctl start 2
  - labctl call "get /x"
  - labctl kill 2
  - labctl start 3
  - labctl call "get /x"
  hints:
  - cost: 0.5
    en: A write can be read only after a leader has copied it to a majority.
    zh: leader 把写入复制到多数派之后，它才能被读到。
  - cost: 0.5
    en: C was written in a later epoch than B, so it beats B in every election.
    zh: C 是在比 B 更晚的 epoch 里写入的，所以每次选举都胜过 B。
  explain:
    en: 'B was on a majority and had been read, and a leader that never had it erased it. This is figure 8 of the Raft paper. Zab prevents it by comparing the current epoch first: whoever adopts a history also adopts its leader''s epoch.'
    zh: B 已经在多数派上，也被读到过，却被从未见过它的 leader 抹掉了。这就是 Raft 论文的图 8。Zab 的对策是先比较 current epoch：接受一段历史，就同时接受那任 leader 的 epoch。
