apiVersion: labctl/v1
kind: Exercise
id: strangers-log
title: {en: "A stranger's log", zh: "陌生人的日志"}
level: 3
minutes: 15
concepts: [election, leader, syncLimit]
requires: [read-the-log, zombie-leader]
runtimes: [sim, process, docker]
predict: correctness
vars:
  log: {pick: [ended, silent]}
steps:
  - id: change
    say:
      en: |
        Somebody sends you the logs of three Apache ZooKeeper 3.8 servers: "the leader
        changed last night, nobody touched anything". You know nothing else. Find out
        who led, who leads now, and why.

        You can pipe `labctl ex look` into less, or search it.
      zh: |
        有人把三台 Apache ZooKeeper 3.8 服务器的日志发给你：“昨晚 leader 换了，
        可谁也没动过。”此外没有别的线索。请查出原来和现在的 leader 各是谁，
        以及更换的原因。

        可以把 `labctl ex look` 的输出通过管道交给 less 查看或搜索。
    logs: ["logs/{log}-n1.log", "logs/{log}-n2.log", "logs/{log}-n3.log"]
    predict:
      - id: first
        type: node
        ask: {en: "Who led first?", zh: "起初谁是 leader？"}
        answer: "{first}"
        points: 1
      - id: then
        type: node
        ask: {en: "Who leads at the end?", zh: "最后谁是 leader？"}
        answer: "{then}"
        points: 1
      - id: why
        type: choice
        ask: {en: "From the followers' point of view, what happened to the old leader?", zh: "在 follower 看来，旧 leader 出了什么事？"}
        options:
          - {id: eof, en: "its connection closed: it had exited", zh: "连接关闭：进程退出了"}
          - {id: silent, en: "it was silent for longer than syncLimit", zh: "超过 syncLimit 没有任何消息"}
          - {id: outvoted, en: "a better candidate overthrew it", zh: "更好的候选者推翻了它"}
        answer: "{why}"
        points: 2
    do: ["labctl ex reveal"]
    capture:
      first: {match: {event: LogChange, key: leading}, take: node, which: first}
      then: {match: {event: LogChange, key: leading}, take: node, which: last}
      why: {match: {event: LogChange, key: looking, node: 1}, take: why, which: last}
    expect:
      - id: read
        say: {en: "The three logs were explained together", zh: "已查看三份日志的综合解释"}
        rule:
          en: "Each log covers one server; you need all of them to understand the ensemble."
          zh: "一份日志只反映一台服务器，合起来才能看清整个集群。"
        all:
          - eventually: {event: LogRead, files: "{log}-n1.log"}
          - eventually: {event: LogRead, files: "{log}-n3.log"}
      - id: changed
        needs: [read]
        say: {en: "n{first} led, then n{then}", zh: "leader 先是 n{first}，后是 n{then}"}
        rule:
          en: "A follower looks for a leader when its connection to the old one closes or falls silent, not when a better candidate appears."
          zh: "与 leader 的连接断开或长时间没有消息时，follower 会重新选举；出现更好的候选者则不会。"
        sequence:
          - {event: LogChange, key: leading, node: "{first}"}
          - {event: LogChange, key: looking, why: "{why}"}
          - {event: LogChange, key: leading, node: "{then}"}
    hints:
      - cost: 0.5
        en: "Who says `Peer state changed: leading`, and when? `labctl ex look` prints every line."
        zh: "谁写了 `Peer state changed: leading`，何时？`labctl ex look` 会打印每一行。"
      - cost: 1
        en: "Below `Exception when following the leader`: EOFException is a closed connection, SocketTimeoutException is silence."
        zh: "看 `Exception when following the leader` 下面：EOFException 是连接关闭，SocketTimeoutException 是超时无响应。"
    explain:
      en: |
        A crash and a stall both end in a new leader. The followers' exceptions tell
        them apart, and so does the old leader's log: after a crash it shows a fresh
        start, after a stall the same process carries on and steps down.
      zh: |
        崩溃和停顿都会导致换 leader。
        从 follower 的异常可以区分，从旧 leader 的日志也可以：崩溃后会有重新启动的记录；停顿后仍是同一个进程，发现没有 follower 才退位。
  - id: back
    say:
      en: |
        The same three logs. The old leader came back. How, and how did that affect the
        new one?
      zh: |
        还是那三份日志。旧 leader 回来了。它是怎样重新加入的？这对新 leader 有何影响？
    logs: ["logs/{log}-n1.log", "logs/{log}-n2.log", "logs/{log}-n3.log"]
    predict:
      - id: mode
        type: choice
        ask: {en: "How was it synchronized?", zh: "它是用哪种方式同步的？"}
        options: [DIFF, SNAP, TRUNC]
        answer: "{mode}"
        points: 2
      - id: again
        type: choice
        ask: {en: "What did the others do when it came back?", zh: "它回来时其他服务器做了什么？"}
        options:
          - {id: nothing, en: "nothing: it became a follower", zh: "什么都没做，它直接成了 follower"}
          - {id: election, en: "all three held an election", zh: "三台一起选举"}
          - {id: yielded, en: "the new leader gave way to it", zh: "新 leader 让位给它"}
        answer: nothing
        basis: followed
        points: 2
    do: ["labctl ex reveal"]
    capture:
      mode: {match: {event: LogChange, key: [diff, snap, trunc], node: "{first}"}, take: key}
    expect:
      - id: read
        say: {en: "The logs were explained", zh: "已查看日志的解释"}
        rule:
          en: "A former leader rejoins like any other server: it looks for a leader and finds one."
          zh: "旧 leader 重新加入时与其他服务器一样：先寻找 leader，找到后就跟随。"
        eventually: {event: LogRead, step: back}
      - id: followed
        needs: [read]
        say: {en: "n{first} followed the leader that it found", zh: "n{first} 跟随了它发现的 leader"}
        rule:
          en: "An established leader is not overthrown, not even by its predecessor."
          zh: "已确立的 leader 不会被推翻，前任也不行。"
        eventually: {event: LogChange, key: following, node: "{first}", why: joined}
    hints:
      - cost: 0.5
        en: "Read n{first}'s log, starting at its last LOOKING."
        zh: "看 n{first} 的文件，从最后一个 LOOKING 开始。"
    explain:
      en: |
        It found that the others had a leader, and joined. The new leader did not have
        the missing transactions in memory, so it sent the whole tree. One server
        logging LOOKING does not mean a new election.
      zh: |
        它发现已有 leader，便直接加入。
        它缺的事务不在新 leader 的内存里，所以收到了整棵树。
        日志里某一台出现 LOOKING，并不代表集群在重新选举。
misconceptions:
  - step: change
    question: first
    answer: 1
    scores: 91.7
    en: "n1 started first and voted for itself, but that did not make it the leader."
    zh: "n1 最先启动并投了自己，但一票不足以当选。"
  - step: change
    question: why
    answer: outvoted
    scores: 83.3
    en: "It was not overthrown: the followers started an election only after losing contact with it."
    zh: "它不是被推翻的：follower 与它失去联系后才开始选举。"
  - step: change
    question: then
    answer: 1
    scores: 91.7
    en: "n1 ended up as a follower. Check which file says `leading`."
    zh: "n1 最后成了 follower。请看哪个文件里有 `leading`。"
  - step: back
    question: mode
    answer: TRUNC
    scores: 83.3
    en: "TRUNC removes transactions that the new leader lacks. The old leader had none; it was just behind."
    zh: "TRUNC 截掉的是新 leader 没有的事务。旧 leader 没有多余的事务，只是落后了。"
  - step: back
    question: again
    answer: election
    scores: 83.3
    en: "Only the old leader was LOOKING, and that does not start a new election."
    zh: "只有旧 leader 处于 LOOKING，这不代表集群在重新选举。"
