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
cases:
  - {size: 3, victim: 3, others: [1, 2], other: 1, wiped: 2, first: 2, rival: 1}
  - {size: 3, victim: 1, others: [2, 3], other: 3, wiped: 2, first: 2, rival: 3}
  - {size: 5, victim: 2, others: [1, 3, 4, 5], other: 5, wiped: 4, first: 3, rival: 5}
  - {size: 5, victim: 5, others: [1, 2, 3, 4], other: 3, wiped: 4, first: 3, rival: 4}
steps:
  - id: one-disk
    say:
      en: |
        Start {size} servers and write the value 1 to {early}. Then n{victim} dies, its
        disk is replaced by an empty one, and it starts again. Ask it for {early}.
      zh: |
        启动 {size} 台服务器，向 {early} 写入值 1。然后 n{victim} 宕机，它的磁盘换成空的，
        再重新启动。最后从它读取 {early}。
    predict:
      - id: mode
        type: choice
        ask: {en: "How does n{victim} get its data back?", zh: "n{victim} 如何取回数据？"}
        options:
          - {id: DIFF, en: "it is sent only the writes that it lacks", zh: "只收到它缺少的那些写入"}
          - {id: SNAP, en: "it is sent a copy of the whole tree", zh: "收到整棵树的副本"}
          - {id: TRUNC, en: "it is told to drop its latest writes", zh: "被要求丢掉最近的写入"}
        answer: "{mode}"
        points: 2
    ask-after: 4
    do:
      - "labctl up --nodes {size}"
      - 'labctl do "create {early} 1"'
      - "labctl kill {victim}"
      - "labctl wipe {victim} --out-of-model"
      - "labctl start {victim}"
      - 'labctl call "get {early}"'
    capture:
      mode: {match: {event: SyncPlanned, sid: "{victim}", because: "!=same"}, take: mode}
    expect:
      - id: wiped
        say: {en: "n{victim}'s disk was emptied", zh: "n{victim} 的磁盘被清空"}
        rule:
          en: "A server that loses its disk forgets both its data and its promises."
          zh: "磁盘清空后，服务器的数据和它作过的承诺就都丢了。"
        eventually: {event: NodeWiped, sid: "{victim}"}
      - id: refilled
        needs: [wiped]
        points: 2
        say: {en: "The leader sent n{victim} all the data again", zh: "leader 向 n{victim} 重新发送了全部数据"}
        rule:
          en: "A server with an empty log gets the whole tree. So does one that lacks writes which the leader can no longer send one by one."
          zh: "日志为空的服务器会收到整棵树；落后太多、leader 已无法逐条补发时也是如此。"
        sequence:
          - {event: NodeWiped, sid: "{victim}"}
          - {event: SyncPlanned, sid: "{victim}", mode: [SNAP, DIFF]}
          - {event: ClientDid, op: get, path: "{early}", node: "{victim}", value: "1"}
    hints:
      - cost: 0.5
        en: "n{victim}'s last zxid is 0x0. What does the leader have to send?"
        zh: "n{victim} 最后的 zxid 是 0x0。leader 必须发送什么？"
    explain:
      en: |
        The other disks still held everything, so nothing was lost: n{victim} was sent the
        whole tree.
      zh: |
        其余的磁盘仍有全部内容，所以什么都没有丢失：n{victim} 收到了整棵树。
  - id: two-disks
    say:
      en: |
        n{victim} dies again, and the others agree on {acked} without it. The client
        gets its acknowledgement. Then all die, and all disks but n{victim}'s are
        emptied. All start again, n{victim} first. Ask every server for {acked} and
        {early}.
      zh: |
        n{victim} 再次宕机，其余服务器在它缺席时就 {acked} 达成一致，客户端得到确认。
        然后全部宕机，除 n{victim} 以外的磁盘都被清空。全部重新启动，n{victim} 最先。
        最后从每台服务器读取 {acked} 和 {early}。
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
      - id: leader
        type: node
        ask: {en: "Who leads afterwards?", zh: "之后谁是 leader？"}
        answer: "{leader}"
        points: 1
    ask-after: 4
    do:
      - "labctl kill {victim}"
      - 'labctl do "create {acked} 1"'
      - "labctl kill all"
      - "labctl wipe {others} --out-of-model"
      - "labctl start {victim}"
      - "labctl start down"
      - 'labctl call "get {acked}"'
      - 'labctl call "get {early}"'
    capture:
      leader: {match: {event: LeaderEstablished}, take: node}
    expect:
      - id: promised
        say: {en: "{acked} was acknowledged", zh: "{acked} 得到了确认"}
        rule:
          en: "The others were a majority of {size}."
          zh: "其余服务器是 {size} 台中的多数派。"
        eventually: {event: ClientDid, op: create, path: "{acked}"}
      - id: emptied
        needs: [promised]
        say: {en: "All disks that had it were emptied", zh: "存有它的磁盘都被清空"}
        rule:
          en: "ZooKeeper relies on each server to keep what it has acknowledged."
          zh: "ZooKeeper 不丢数据的前提是：每台服务器都保得住自己确认过的写入。"
        count: {match: {event: NodeWiped, sid: "{others}"}, is: ">= {wiped}"}
      - id: lost
        needs: [emptied]
        say: {en: "An acknowledged write was lost", zh: "一次已确认的写入丢失了"}
        rule:
          en: "The newest history among the servers that elect the leader becomes everyone's history."
          zh: "参与选举的服务器中谁的历史最新，整个集群就以谁为准。"
        not: {history: no-lost-acks}
      - id: old-kept
        needs: [emptied]
        say: {en: "{early} was recovered from n{victim}", zh: "{early} 从 n{victim} 恢复了"}
        rule:
          en: "n{victim} had it on its disk, and n{victim}'s history won."
          zh: "n{victim} 的磁盘上有它，而 n{victim} 的历史获胜。"
        eventually: {event: ClientDid, op: get, path: "{early}", node: "{other}", value: "1"}
    hints:
      - cost: 0.5
        en: "Which disk still holds {acked}?"
        zh: "哪块磁盘上还有 {acked}？"
    explain:
      en: |
        No server broke a rule: the write was lost with the disks that held it. Even one
        lost disk of three can be enough, if the emptied server elects a leader together
        with one that missed the write. The level amnesia lets you try that.
      zh: |
        服务器都没有违反协议，只是存有这次写入的磁盘全丢了。
        其实三块磁盘只丢一块也可能丢数据：被清空的服务器和错过写入的服务器凑成多数派，
        就会选出没有这次写入的 leader。可以到关卡 amnesia 里试一试。
misconceptions:
  - step: two-disks
    question: leader
    answer: "{first}"
    en: "Having led before counts for nothing: n{first}'s disk is empty now."
    zh: "当过 leader 不算优势：n{first} 的磁盘已经清空了。"
  - step: two-disks
    question: leader
    answer: "{rival}"
    en: "n{rival}'s disk is empty. Among those that vote, any data beats none, whatever the ids."
    zh: "n{rival} 的磁盘是空的。参与投票的服务器中，有数据的胜过没有数据的，与编号无关。"
  - step: one-disk
    question: mode
    answer: TRUNC
    en: "TRUNC removes extra transactions, but n{victim} has none at all."
    zh: "TRUNC 用来截掉多余的事务，而 n{victim} 是空的。"
  - step: two-disks
    question: kept
    answer: "yes"
    en: "An acknowledged write is on a majority of disks. It is not safe if those disks are lost."
    zh: "已确认只说明写入了多数派的磁盘；这些磁盘都丢了，数据也就没了。"
  - step: two-disks
    question: early
    answer: "no"
    en: "n{victim}'s disk was not wiped this time: it still had {early} and passed it on."
    zh: "这次 n{victim} 的磁盘没有被清空，它还存有 {early}，并同步给了其他服务器。"
