apiVersion: labctl/v3
kind: Exercise
id: lost-update
title: {en: "Two clients, one counter", zh: "两个客户端，一个计数器"}
level: 2
minutes: 12
concepts: [version, zxid]
requires: [first-quorum]
runtimes: [sim, process, docker]
predict: correctness
vars:
  path: {pick: [/counter, /visits, /votes, /tickets]}
# A adds a, and B adds b. by_a and by_b are what they write; again_a and again_b, in step 2.
common: {start: 10, a: 4, b: 7, sum: 21, by_a: 14, by_b: 17, again_a: 21, again_b: 24}
cases:
  - {start: 20, a: 5, b: 8, sum: 33, by_a: 25, by_b: 28, again_a: 33, again_b: 36}
  - {start: 30, a: 9, b: 4, sum: 43, by_a: 39, by_b: 34, again_a: 43, again_b: 38}
  - {start: 40, a: 6, b: 9, sum: 55, by_a: 46, by_b: 49, again_a: 55, again_b: 58}
  - {start: 50, a: 8, b: 5, sum: 63, by_a: 58, by_b: 55, again_a: 63, again_b: 60}
  - {start: 60, a: 4, b: 6, sum: 70, by_a: 64, by_b: 66, again_a: 70, again_b: 72}
  - {start: 70, a: 7, b: 4, sum: 81, by_a: 77, by_b: 74, again_a: 81, again_b: 78}
steps:
  - id: blind
    say:
      en: |
        Start three servers and create {path} with the value {start}. A, a client of n1,
        wants to add {a}, and B, a client of n3, wants to add {b}. Both read {start}, at
        version 0. A writes its result first, and names the version that it read: that is
        the number after the data. Then B writes its result, without a version. Read {path}.
      zh: |
        启动三台服务器，创建 {path}，值为 {start}。n1 的客户端 A 要给它加 {a}，n3 的客户端 B 要给它加 {b}。
        两者都读到 {start}，版本为 0。A 先写回结果，并带上自己读到的版本，也就是数据后面的那个数字。
        随后 B 写回结果，不带版本。最后读取 {path}。
    predict:
      - id: missing
        type: number
        ask: {en: "Both additions together would make {sum}. How much of that is missing in the end? Answer 0 for nothing.", zh: "两次都加上应该是 {sum}。最后的值比它少多少？不少就答 0。"}
        answer: "{a}"
        basis: lost
        points: 2
    ask-after: 5
    do:
      - "labctl up --nodes 3"
      - 'labctl do "create {path} {start}"'
      - 'labctl do --node 1 "get {path}"'
      - 'labctl do --node 3 "get {path}"'
      - 'labctl do --node 1 "set {path} {by_a} 0"'
      - 'labctl do --node 3 "set {path} {by_b}"'
      - 'labctl call "get {path}"'
    expect:
      - id: both
        points: 2
        say: {en: "Both writes were acknowledged", zh: "两次写入都得到确认"}
        rule:
          en: "A set without a version overwrites whatever is there."
          zh: "不带版本号的 set 会直接覆盖原有的值。"
        sequence:
          - {event: ClientDid, op: set, path: "{path}", value: "{by_a}"}
          - {event: ClientDid, op: set, path: "{path}", value: "{by_b}"}
      - id: lost
        needs: [both]
        points: 2
        say: {en: "A's addition was lost", zh: "A 加的那一次丢了"}
        rule:
          en: "Ordering the writes does not make a read followed by a write atomic."
          zh: "写入有统一的顺序，并不代表“先读后写”是原子操作。"
        eventually: {event: ClientDid, op: get, path: "{path}", value: "{by_b}"}
    hints:
      - cost: 0.5
        en: "Which of the two writes does ZooKeeper check, and against what?"
        zh: "这两次写入，ZooKeeper 会检查哪一次？拿什么来比？"
    explain:
      en: |
        Both writes were agreed and in order, but B's was computed from a value that was
        already stale. A version is a condition on one write, not a lock: A's did nothing
        to stop B.
      zh: |
        两次写入都已提交，顺序也一致，但 B 的结果是根据过时的值算出来的。
        版本只是对这一次写入的条件，不是锁：A 带了版本，也拦不住 B。
  - id: versions
    say:
      en: |
        Another round: both have read {by_b}, at version 2, and add the same amounts as
        before. This time both name the version, and B writes first. Then read {path}.
      zh: |
        再来一轮：两者都读到了 {by_b}，版本为 2，要加的数和刚才一样。
        这次两者都带上版本，而且 B 先写。最后读取 {path}。
    predict:
      - id: final
        type: number
        ask: {en: "What is the final value of {path}?", zh: "{path} 最后是多少？"}
        answer: "{again_b}"
        basis: refused
        points: 2
    do:
      - 'labctl do --node 3 "set {path} {again_b} 2"'
      - 'labctl do --node 1 "set {path} {again_a} 2"'
      - 'labctl do "get {path}"'
    expect:
      - id: first
        say: {en: "B's write was accepted", zh: "B 的写入被接受"}
        rule:
          en: "The version was still 2, and each successful set increments it."
          zh: "版本仍是 2；每次 set 成功，版本加一。"
        eventually: {event: ClientDid, op: set, path: "{path}", value: "{again_b}"}
      - id: refused
        needs: [first]
        points: 2
        say: {en: "A's was refused with BAD_VERSION, and changed nothing", zh: "A 的写入被拒绝（BAD_VERSION），值没有变"}
        rule:
          en: "The leader checks the version when it orders the write."
          zh: "leader 给写入排序时比较版本。"
        sequence:
          - {event: ClientDid, op: set, path: "{path}", result: BAD_VERSION}
          - {event: ClientDid, op: get, path: "{path}", value: "{again_b}"}
    hints:
      - cost: 0.5
        en: "Which version does {path} have when the second write arrives?"
        zh: "第二次写入到达时，{path} 的版本是多少？"
    explain:
      en: |
        Now A knows that its value was stale, so it can read again and retry. If every
        writer names a version, no update is lost unnoticed, and no lock is needed.
      zh: |
        这样 A 就知道自己读到的值已经过时，可以重新读取后再试。
        只要每个写入方都带上版本，更新就不会悄悄丢失，也不需要加锁。
misconceptions:
  - step: blind
    question: missing
    answer: 0
    en: "ZooKeeper stores the value that it is given; it does not know that a write was meant as an addition."
    zh: "ZooKeeper 只保存收到的值，并不知道这次写入的本意是做加法。"
  - step: blind
    question: missing
    answer: "{b}"
    en: "B's write is not refused: only a write that names a version is checked against it."
    zh: "B 的写入不会被拒绝：只有带了版本的写入才会检查版本。"
  - step: versions
    question: final
    answer: "{again_a}"
    en: "B's write raised the version to 3, so A's no longer matches."
    zh: "B 的写入使版本变成 3，A 带的版本就对不上了。"
