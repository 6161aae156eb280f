apiVersion: labctl/v3
kind: Exercise
id: trunc-uncommitted
title: {en: "A write that only the leader has", zh: "只有 leader 记下的写入"}
level: 3
minutes: 20
concepts: [proposal, commit, epoch]
requires: [kill-leader]
runtimes: [sim, process, docker]
predict: correctness
vars:
  ghost: {pick: [/ghost, /wraith, /spook, /shade]}
cases:
  - {size: 3, first: 2}
  - {size: 4, first: 3}
  - {size: 5, first: 3}
  - {size: 6, first: 4}
steps:
  - id: silence
    say:
      en: |
        Start {size} servers with `--patient`, and create /base. A client of the leader, n{first}, prepares to
        create {ghost} with the value 1 (`--async --later`). It opens its
        session now, since that is a write too. Hold the leader's messages from PROPOSAL on, and run `labctl send`.
        The leader logs a write that nobody else hears of. Then it dies.
      zh: |
        用 `--patient` 启动 {size} 台服务器，创建 /base。leader n{first} 的客户端准备创建 {ghost}，值为 1
        （`--async --later`）。它要先打开会话，因为打开会话也是写入。
        从 PROPOSAL 起扣住 leader 发出的消息，再运行 `labctl send`。
        于是 leader 记下了一次其他服务器都没收到的写入。然后 leader 宕机。
    limit:
      en: "The servers (--patient) and the client wait an hour for you."
      zh: "服务器（--patient）和客户端会等你一小时。"
    predict:
      - id: ack
        type: choice
        ask: {en: "What has the client been told by the end of this step?", zh: "这一步结束时，客户端得到了什么结果？"}
        options:
          - {id: ok, en: "that it succeeded", zh: "写入成功"}
          - {id: error, en: "an error: its connection was lost", zh: "一个错误：连接断开了"}
          - {id: nothing, en: "nothing: it is still waiting", zh: "什么也没有，它还在等待"}
        answer: error
        basis: unanswered
        points: 1
      - id: next
        type: node
        ask: {en: "Who leads after n{first}?", zh: "n{first} 之后谁是 leader？"}
        answer: "{winner}"
        points: 1
    ask-after: 5
    do:
      - "labctl up --nodes {size} --patient"
      - 'labctl do "create /base 1"'
      - 'labctl do --async --later --node leader --session-timeout 40s --hold 60m "create {ghost} 1"'
      - 'labctl hold "leader->*" --from PROPOSAL'
      - "labctl send"
      - "labctl kill leader"
    capture:
      author: {match: {event: LeaderEstablished, epoch: 1}, take: node, which: first}
      winner: {match: {event: LeaderEstablished, epoch: ">1", voters: "{size}"}, take: node}
    expect:
      - id: held
        say: {en: "Proposals were held at the leader", zh: "提案被扣在 leader 处"}
        rule:
          en: "A leader logs each proposal and sends it to the followers; here it never gets out."
          zh: "leader 会记下提案并发给所有 follower，但这次没能发出去。"
        eventually: {event: FaultSet, kind: hold, detail: "from PROPOSAL"}
      - id: died
        needs: [held]
        say: {en: "The leader that logged it crashed", zh: "发起写入的 leader 宕机了"}
        rule:
          en: "A write that is on only one disk is not committed."
          zh: "只写入了一块磁盘，还没有提交。"
        eventually: {event: NodeEnded, sid: "{author}"}
      - id: unanswered
        needs: [held]
        unordered: true
        points: 0
        say: {en: "The client lost its connection before any reply", zh: "客户端还没收到应答，连接就断了"}
        rule:
          en: "The client gets ConnectionLoss, which does not say whether the write happened."
          zh: "客户端得到的是 ConnectionLoss，它并不说明写入是否发生了。"
        eventually: {event: ClientDid, op: create, path: "{ghost}", result: unknown}
      - id: elected
        needs: [died]
        points: 2
        say: {en: "The others elected a leader", zh: "其余服务器选出了 leader"}
        rule:
          en: "The others have the same last zxid, so the highest id wins."
          zh: "其余服务器最后的 zxid 相同，所以编号最大的获胜。"
        eventually: {event: LeaderEstablished, epoch: ">1", node: "!={author}", voters: "{size}"}
    hints:
      - cost: 0.5
        en: "How many disks have the write? How many are needed?"
        zh: "多少块磁盘上有这次写入？需要多少块？"
    explain:
      en: |
        Only one of the {size} disks had the write. It was never acknowledged, so no
        guarantee is broken, whatever happens to it.
      zh: |
        {size} 块磁盘中只有一块存有这次写入。它从未向客户端确认过，所以无论最终是否保留，
        都不违反任何保证。
  - id: return
    say:
      en: |
        Heal the hold and start n{first} again. Then ask
        every server for {ghost}. Predict as if you had run no commands but the listed ones.
      zh: |
        解除 hold 故障，重新启动 n{first}。
        然后向每台服务器读 {ghost}。预测时只考虑列出的命令。
    limit:
      en: "The client from step 1 stays for an hour; closing its session would be a new write."
      zh: "第 1 步的客户端会保持一小时；它一离开就会产生新的写入。"
    predict:
      - id: sync
        type: choice
        ask: {en: "How is n{first} synchronized?", zh: "n{first} 如何与 leader 同步？"}
        options: ["DIFF", "SNAP", "TRUNC"]
        answer: TRUNC
        basis: trunc
        points: 2
    do: ["labctl heal --all", "labctl start {first}", 'labctl call "get {ghost}"']
    expect:
      - id: trunc
        points: 3
        say: {en: "n{first}'s log was cut back by TRUNC", zh: "n{first} 的日志被 TRUNC 截短"}
        rule:
          en: "If a follower's log goes beyond the new leader's history, the extra part is removed."
          zh: "follower 的日志比新 leader 的历史多出来的部分会被截掉。"
        eventually: {event: SyncPlanned, sid: "{author}", mode: TRUNC}
      - id: gone
        needs: [trunc]
        points: 2
        say: {en: "No server has {ghost}", zh: "所有服务器上都没有 {ghost}"}
        rule:
          en: "The new leader's history becomes everyone's history."
          zh: "新 leader 的历史就是整个集群的历史。"
        all:
          - eventually: {event: ClientDid, op: get, path: "{ghost}", node: "{author}", result: NO_NODE}
          - never: {event: ClientDid, op: get, path: "{ghost}", value: "1"}
    hints:
      - cost: 0
        en: "`labctl log` marks each zxid: committed, pending or cut."
        zh: "`labctl log` 标出每个 zxid：已提交、待定或被截。"
      - cost: 1
        en: "n{first}'s log goes further than n{size}'s, and nothing has been written in n{size}'s epoch yet."
        zh: "n{first} 的日志比 n{size} 的长，而 n{size} 的 epoch 里还没有写入。"
    explain:
      en: |
        n{size} never received {ghost}. Only n{first} had it, so n{first} must drop it before it can
        follow. If the new epoch had already had a write, even the opening of a session,
        n{size} would have sent the whole tree by SNAP instead.
      zh: |
        n{size} 从未收到 {ghost}。只有 n{first} 存有它，所以 n{first} 必须先丢弃它才能跟随。
        如果新的 epoch 已经有过写入，哪怕只是打开一个会话，n{size} 就会改用 SNAP 发送整棵树。
variants:
  - id: after-a-new-write
    title: {en: "The same write, after another one", zh: "同一次写入，之后又有一次写入"}
    from: return
    steps:
      - id: return-late
        say:
          en: |
            Heal the hold. Before n{first} comes back, the new epoch gets a write of its own:
            /after. Only then start n{first}.
          zh: |
            解除 hold 故障。在 n{first} 回来之前，新的 epoch 有了自己的写入：/after。
            之后才启动 n{first}。
        predict:
          - id: sync
            type: choice
            ask: {en: "How is n{first} synchronized now?", zh: "现在 n{first} 如何与 leader 同步？"}
            options: ["DIFF", "SNAP", "TRUNC"]
            answer: SNAP
            basis: snap
            points: 2
        do: ["labctl heal --all", 'labctl do "create /after 1"', "labctl start {first}", 'labctl call "get {ghost}"']
        expect:
          - id: after
            say: {en: "/after was acknowledged before n{first} came back", zh: "n{first} 回来之前 /after 已确认"}
            rule:
              en: "The servers that are left are a majority, so they can commit."
              zh: "剩下的服务器仍然过半，可以提交写入。"
            before:
              first: {event: ClientDid, op: create, path: /after}
              then: {event: SyncPlanned, sid: "{author}"}
          - id: snap
            needs: [after]
            points: 4
            say: {en: "n{first} got the whole tree by SNAP", zh: "n{first} 通过 SNAP 得到整棵树"}
            rule:
              en: "If the leader does not have a follower's last write, and its own next write is from a later epoch, it sends a SNAP."
              zh: "如果 leader 没有 follower 的最后一次写入，而它自己的下一次写入属于更新的 epoch，它就发送 SNAP。"
            eventually: {event: SyncPlanned, sid: "{author}", mode: SNAP}
        explain:
          en: |
            The histories have diverged: n{first} has {ghost} and n{size} has writes of a newer epoch, such as /after.
            From n{first}'s last zxid alone, n{size} cannot be sure where the two logs part, so it sends the whole tree.
            ZooKeeper 3.4 sent a TRUNC and then the missing writes.
          zh: |
            历史已经分叉：n{first} 有 {ghost}，n{size} 有 /after 等新 epoch 的写入。只凭 n{first} 最后的 zxid，
            n{size} 无法确定两份日志从哪里分叉，所以发送整棵树。ZooKeeper 3.4 的做法是先 TRUNC，再补发缺少的写入。
    misconceptions:
      - step: return-late
        question: sync
        answer: TRUNC
        en: "That was the answer while the new epoch had no writes. Now it has, so the leader cannot be sure where to cut."
        zh: "新的 epoch 还没有写入时才是 TRUNC。现在有了写入，leader 无法确定该截到哪里。"
misconceptions:
  - step: silence
    question: ack
    answer: ok
    en: "The leader's disk is only one of {size}. Without a majority, the write is not acknowledged."
    zh: "只有 leader 自己落了盘，不够多数派，所以不会答复客户端。"
  - step: silence
    question: ack
    answer: nothing
    en: "No server answers, but the connection closes when the leader dies, and the client library reports that as an error."
    zh: "确实没有服务器应答，但 leader 宕机时连接会断开，客户端库会因此报错。"
  - step: silence
    question: next
    answer: "{first}"
    en: "n{first} is down, so the others choose among themselves."
    zh: "n{first} 已经宕机，leader 只能从其余服务器中选出。"
  - step: return
    question: sync
    answer: DIFF
    en: "DIFF only adds transactions, but n{first} has one that must be removed."
    zh: "DIFF 只能补发事务，而 n{first} 有必须截掉的事务。"
