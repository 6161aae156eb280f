apiVersion: labctl/v3
kind: Exercise
id: disk-loss
title: {en: "Lost disks", zh: "磁盘数据丢失"}
level: 4
minutes: 20
concepts: [quorum, zxid]
requires: [no-majority]
runtimes: [sim, process, docker]
predict: correctness
vars:
  early: {pick: [/early, /first, /old]}
  acked: {pick: [/acked, /agreed, /promised]}
steps:
  - id: one-disk
    say:
      en: |
        Write {early}. Then n3 dies, its disk is replaced by an empty one, and it starts
        again.
      zh: |
        写入 {early}。然后 n3 宕机，它的磁盘换成空的，再重新启动。
    predict:
      - id: mode
        type: choice
        ask: {en: "How does n3 get its data back?", zh: "n3 如何取回数据？"}
        options: ["DIFF", "SNAP", "TRUNC"]
        answer: "{mode}"
        points: 2
    do:
      - "labctl up --nodes 3"
      - 'labctl do "create {early} 1"'
      - "labctl kill 3"
      - "labctl wipe 3 --out-of-model"
      - "labctl start 3"
      - 'labctl call "get {early}"'
    capture:
      mode: {match: {event: SyncPlanned, sid: 3, because: "!=same"}, take: mode}
    expect:
      - id: wiped
        say: {en: "n3's disk was emptied", zh: "n3 的磁盘被清空"}
        rule:
          en: "A server that loses its disk forgets both its data and its promises."
          zh: "磁盘清空后，服务器的数据和它作过的承诺就都丢了。"
        eventually: {event: NodeWiped, sid: 3}
      - id: refilled
        needs: [wiped]
        points: 2
        say: {en: "The leader sent n3 all the data again", zh: "leader 向 n3 重新发送了全部数据"}
        rule:
          en: "A server with an empty log, or one that is behind the leader's window of recent writes, gets the whole tree."
          zh: "日志为空的服务器，或者落后太多、超出 leader 近期写入窗口的服务器，会收到整棵树。"
        sequence:
          - {event: NodeWiped, sid: 3}
          - {event: SyncPlanned, sid: 3, mode: [SNAP, DIFF]}
          - {event: ClientDid, op: get, path: "{early}", node: 3, value: "1"}
    hints:
      - cost: 0.5
        en: "n3's last zxid is 0x0. What does the leader have to send?"
        zh: "n3 最后的 zxid 是 0x0。leader 必须发送什么？"
    explain:
      en: |
        Two of three disks still held everything, so nothing was lost: n3 was sent the
        whole tree.
      zh: |
        三块磁盘中的两块仍有全部内容，所以什么都没有丢失：n3 收到了整棵树。
  - id: two-disks
    say:
      en: |
        n3 dies again, and n1 and n2 agree on {acked} without it. The client gets its
        acknowledgement. Then all die, and the disks of n1 and n2 are emptied. All start
        again, n3 first.
      zh: |
        n3 再次宕机，n1 和 n2 在它缺席时就 {acked} 达成一致，客户端得到确认。
        然后全部宕机，n1 和 n2 的磁盘被清空。全部重新启动，n3 最先。
    predict:
      - id: kept
        type: choice
        ask: {en: "Is {acked}, which was acknowledged, still there?", zh: "已确认的 {acked} 还在吗？"}
        options: [{id: "yes", en: "yes", zh: "是"}, {id: "no", en: "no", zh: "否"}]
        answer: "no"
        basis: lost
        points: 2
      - id: early
        type: choice
        ask: {en: "And {early}?", zh: "{early} 呢？"}
        options: [{id: "yes", en: "yes", zh: "是"}, {id: "no", en: "no", zh: "否"}]
        answer: "yes"
        basis: old-kept
        points: 1
    do:
      - "labctl kill 3"
      - 'labctl do "create {acked} 1"'
      - "labctl kill all"
      - "labctl wipe 1 2 --out-of-model"
      - "labctl start 3"
      - "labctl start down"
      - 'labctl call "get {acked}"'
      - 'labctl call "get {early}"'
    expect:
      - id: promised
        say: {en: "{acked} was acknowledged", zh: "{acked} 得到了确认"}
        rule:
          en: "n1 and n2 were a majority of three."
          zh: "n1 和 n2 是三台中的多数派。"
        eventually: {event: ClientDid, op: create, path: "{acked}"}
      - id: emptied
        needs: [promised]
        say: {en: "Both disks that had it were emptied", zh: "存有它的两块磁盘都被清空"}
        rule:
          en: "ZooKeeper keeps a write only as long as a majority of disks survives."
          zh: "只有多数派的磁盘完好，ZooKeeper 才能保证数据不丢。"
        all:
          - eventually: {event: NodeWiped, sid: 1}
          - eventually: {event: NodeWiped, sid: 2}
      - id: lost
        needs: [emptied]
        points: 2
        say: {en: "An acknowledged write was lost", zh: "一次已确认的写入丢失了"}
        rule:
          en: "The newest surviving history becomes everyone's history."
          zh: "幸存的历史中最新的一份，会成为整个集群的历史。"
        not: {history: no-lost-acks}
      - id: old-kept
        needs: [emptied]
        say: {en: "{early} was recovered from n3", zh: "{early} 从 n3 恢复了"}
        rule:
          en: "n3 had it on its disk, and n3's history won."
          zh: "n3 的磁盘上有它，而 n3 的历史获胜。"
        eventually: {event: ClientDid, op: get, path: "{early}", node: 1, value: "1"}
    hints:
      - cost: 0.5
        en: "Which disk still holds {acked}?"
        zh: "哪块磁盘上还有 {acked}？"
    explain:
      en: |
        No server did anything wrong. A majority of the disks was lost, along with the
        data that only they held. Every guarantee assumes that a majority of disks
        survives.
      zh: |
        服务器都没有出错。
        多数派的磁盘丢了，只存在于这些磁盘上的数据也就丢了。
        所有保证都有一个前提：多数派的磁盘完好。
misconceptions:
  - step: one-disk
    question: mode
    answer: TRUNC
    scores: 84.6
    en: "TRUNC removes extra transactions, but n3 has none at all."
    zh: "TRUNC 用来截掉多余的事务，而 n3 是空的。"
  - step: two-disks
    question: kept
    answer: "yes"
    scores: 84.6
    en: "An acknowledged write is on a majority of disks. It is not safe if those disks are lost."
    zh: "已确认只说明写入了多数派的磁盘；这些磁盘都丢了，数据也就没了。"
  - step: two-disks
    question: early
    answer: "no"
    scores: 92.3
    en: "n3's disk was not wiped this time: it still had {early} and passed it on."
    zh: "这次 n3 的磁盘没有被清空，它还存有 {early}，并同步给了其他服务器。"
