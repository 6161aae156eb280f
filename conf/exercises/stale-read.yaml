apiVersion: labctl/v3
kind: Exercise
id: stale-read
title: {en: "A COMMIT is held back", zh: "被扣住的 COMMIT"}
level: 2
minutes: 15
concepts: [commit, sync]
requires: [first-quorum]
runtimes: [sim, process, docker]
predict: correctness
vars:
  path: {pick: [/price, /stock, /score, /level]}
  old: {pick: [10, 20, 30]}
  new: {pick: [11, 22, 33]}
  newer: {pick: [44, 55, 66]}
# In seconds: `down` leaves time to paste a command, and `trip` is below the 10 s that `do` waits.
cases:
  - {down: 5, up: 1, trip: 6}
  - {down: 4, up: 1, trip: 5}
  - {down: 5, up: 2, trip: 7}
  - {down: 6, up: 2, trip: 8}
steps:
  - id: held
    say:
      en: |
        Three servers, n2 leads, and {path} is {old}. The COMMITs from the leader to n1
        are held back. Then a client of the leader sets {path} to {new}, and you ask all
        three servers for it.
      zh: |
        三台服务器，n2 是 leader，{path} 为 {old}。扣住 leader 发给 n1 的 COMMIT。
        然后 leader 的一个客户端把 {path} 改为 {new}，你再向三台服务器读它。
    limit:
      en: "With --patient, servers wait an hour for held messages, not 10 s."
      zh: "加了 --patient，服务器会等被扣住的消息一小时，而不是 10 秒。"
    predict:
      - id: acked
        type: choice
        ask: {en: "Is the write acknowledged while n1's COMMIT is held?", zh: "n1 的 COMMIT 被扣住时，写入会得到确认吗？"}
        options: [{id: "yes", en: "yes", zh: "是"}, {id: "no", en: "no", zh: "否"}]
        answer: "yes"
        basis: fresh
        points: 1
      - id: shown
        type: number
        ask: {en: "What does n1 return for {path}?", zh: "从 n1 读 {path}，会得到什么？"}
        answer: "{old}"
        basis: stale
        points: 2
    do:
      - "labctl up --nodes 3 --patient"
      - 'labctl do "create {path} {old}"'
      - 'labctl hold "leader->1" --from COMMIT'
      - 'labctl do --node leader "set {path} {new}"'
      - 'labctl call "get {path}"'
    expect:
      - id: agreed
        say: {en: "{path} was set to {new} while the COMMIT was held", zh: "扣住 COMMIT 后，{path} 被改为 {new}"}
        rule:
          en: "A write needs the ACKs of a majority; the leader does not wait for a COMMIT to arrive."
          zh: "写入得到过半的 ACK 就能提交，leader 不会等 COMMIT 送达。"
        sequence:
          - {event: FaultSet, kind: hold}
          - {event: ClientDid, op: set, path: "{path}", value: "{new}"}
      - id: stale
        unordered: true
        needs: [agreed]
        say: {en: "n1 still showed {old}", zh: "n1 仍显示 {old}"}
        rule:
          en: "Each server answers reads from the transactions it has applied."
          zh: "每台服务器都用自己已应用的数据应答读请求。"
        sequence:
          - {event: ClientDid, op: set, path: "{path}", value: "{new}"}
          - {event: ClientDid, op: get, path: "{path}", node: 1, value: "{old}"}
      - id: fresh
        needs: [agreed]
        say: {en: "another server showed {new}", zh: "另一台服务器显示 {new}"}
        rule:
          en: "The ACKs of a majority commit a write, and a server that has its COMMIT shows it."
          zh: "多数派 ACK 之后写入即提交，收到 COMMIT 的服务器就会显示新值。"
        eventually: {event: ClientDid, op: get, path: "{path}", node: [2, 3], value: "{new}"}
    hints:
      - cost: 0.5
        en: "n1 applies a write only when it is told that the write is committed."
        zh: "n1 要等得知写入已提交，才会执行它。"
    explain:
      en: |
        A majority had the write, so it was acknowledged. n1 had not received its
        COMMIT, and answered with the old value. ZooKeeper guarantees one order of
        writes, not that every server is up to date.
      zh: |
        多数派已经落盘，所以写入得到了确认。
        n1 还没收到它的 COMMIT，于是返回旧值。
        ZooKeeper 保证写入顺序一致，但不保证每台服务器都是最新的。
  - id: slow
    say:
      en: |
        Heal the link, and connect client A to n1. Now the link is slow instead: messages
        take {down} s from the leader to n1, and {up} s from n1 to the leader. A client of the
        leader sets {path} to {newer}. Then A reads {path}, calls `sync`, and reads again.

        Run the last two `labctl do` within {down} s to catch n1 lagging in A's first read.
        Your marks do not depend on that.
      zh: |
        恢复链路，让客户端 A 连上 n1。这次链路不是被扣住，而是变慢了：消息从 leader 到 n1 要 {down} 秒，
        从 n1 到 leader 要 {up} 秒。leader 的一个客户端把 {path} 改为 {newer}。
        随后 A 先读 {path}，再调用 `sync`，然后再读一次。

        在 {down} 秒内接连执行最后两条 `labctl do`，就能在 A 第一次读取时看到 n1 落后。手慢了也不影响得分。
    predict:
      - id: wait
        type: number
        ask: {en: "How many whole seconds does A wait for the sync?", zh: "A 的 sync 要等几秒？取整数。"}
        answer: "{trip}"
        basis: synced
        points: 2
      - id: read
        type: choice
        ask: {en: "How long does the read after the sync take?", zh: "sync 之后的那次读取要多久？"}
        options:
          - {id: instant, en: "a few milliseconds", zh: "几毫秒"}
          - {id: one-way, en: "about {down} s", zh: "大约 {down} 秒"}
          - {id: same, en: "as long as the sync", zh: "和 sync 一样久"}
        answer: instant
        basis: caught-up
        points: 1
    ask-after: 4
    do:
      - "labctl heal --all"
      - 'labctl do --client A --node 1 --session-timeout 40s "get {path}"'
      - 'labctl delay "leader->1" {down}s'
      - 'labctl delay "1->leader" {up}s'
      - 'labctl do --node leader "set {path} {newer}"'
      - 'labctl do --client A "get {path}" "sync {path}" "get {path}"'
    expect:
      - id: synced
        say: {en: "The sync went to the leader and back", zh: "sync 到 leader 走了一个来回"}
        rule:
          en: "The leader's answer to a sync travels behind every COMMIT that it has sent before."
          zh: "leader 对 sync 的应答排在它此前发出的所有 COMMIT 之后。"
        sequence:
          - {event: ClientDid, op: set, path: "{path}", value: "{newer}"}
          - {event: ClientDid, op: sync, node: 1, took_ms: ">{down}500"}
      - id: caught-up
        needs: [synced]
        say: {en: "After the sync, n1 showed {newer} at once", zh: "sync 之后，n1 立刻返回了 {newer}"}
        rule:
          en: "A read after a sync is an ordinary read: n1 answers from its own copy."
          zh: "sync 之后的读取仍是普通的读：n1 用本地数据应答。"
        sequence:
          - {event: ClientDid, op: sync, node: 1}
          - {event: ClientDid, op: get, path: "{path}", node: 1, value: "{newer}", took_ms: "<{down}000"}
    hints:
      - cost: 0.5
        en: "Which of A's three requests can n1 answer alone, and which way do the others travel?"
        zh: "A 的三个请求中，哪些 n1 自己就能应答？其余的要走哪条路？"
    explain:
      en: |
        The sync took {up} s to the leader and {down} s back, and the COMMIT was ahead of its
        answer. So the next read had every write that the leader had committed. No majority
        is asked, though: if the leader has been replaced and does not know it yet, a read
        after sync can still be stale.
      zh: |
        sync 到 leader 用了 {up} 秒，返回用了 {down} 秒，而 COMMIT 排在它的应答前面。
        所以之后的读取能看到 leader 当时已提交的全部写入。不过 sync 不经过多数派确认：
        如果 leader 已被取代却还不知情，sync 之后仍可能读到旧值。
misconceptions:
  - step: held
    question: acked
    answer: "no"
    en: "Committed does not mean on every server: a majority is enough."
    zh: "已提交不代表每台服务器都有，多数派有就够了。"
  - step: held
    question: shown
    answer: "{new}"
    en: "Reads can be stale: n1 answers from its own copy, without asking the leader."
    zh: "读到的不一定是最新值：n1 用本地数据应答，不会询问 leader。"
  - step: slow
    question: wait
    answer: "{down}"
    en: "n1 cannot tell how far behind it is, so it does not just wait for the COMMIT: the sync must first reach the leader."
    zh: "n1 不知道自己落后多少，不能只等 COMMIT：sync 得先送到 leader。"
  - step: slow
    question: wait
    answer: 0
    en: "n1 cannot answer a sync alone, even if it is up to date: it has to ask the leader."
    zh: "即使 n1 没有落后，它也不能自己应答 sync，必须去问 leader。"
  - step: slow
    question: read
    answer: same
    en: "sync does not send later reads to the leader. It only lets n1 catch up first."
    zh: "sync 不会让之后的读请求转给 leader，它只是先让 n1 追上进度。"
