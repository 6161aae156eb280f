apiVersion: labctl/v1
kind: Exercise
id: read-the-log
title: {en: "Read the log", zh: "读日志"}
level: 2
minutes: 15
concepts: [quorum, election, zxid]
requires: [first-quorum]
runtimes: [sim, process, docker]
predict: correctness
vars:
  log: {pick: [behind, ahead]}
steps:
  - id: started
    say:
      en: |
        Three servers were started one after another. These excerpts from their logs
        come from an article: Java's own output, without timestamps. Each line has its
        number, and the id of the server that wrote it.
      zh: |
        三台服务器依次启动，下面的日志摘自一篇文章，是 Java 版的原始输出，不带时间戳。
        每行都标有行号和写下它的服务器的编号。
    logs: [logs/article.log]
    predict:
      - id: majority
        type: number
        ask: {en: "On which line does a server say that a majority made it the leader?", zh: "哪一行表明某台服务器得票过半，当上了 leader？"}
        answer: "{majority}"
        points: 2
      - id: warning
        type: choice
        ask: {en: "Line 8: n1 cannot open a channel to 3. Why?", zh: "第 8 行：n1 连不上 3 号服务器。为什么？"}
        options:
          - {id: not-started, en: "n3 has not been started yet", zh: "n3 还没有启动"}
          - {id: wrong-port, en: "n1's file has the wrong port", zh: "n1 的文件写错了端口"}
          - {id: no-quorum, en: "without n3 there is no quorum", zh: "没有 n3 就无法过半"}
        answer: not-started
        basis: reasoning
        points: 2
      - id: way
        type: choice
        ask: {en: "How did n3 catch up?", zh: "n3 是怎样补齐数据的？"}
        options:
          - {id: DIFF, en: "DIFF: only the writes that it lacks", zh: "DIFF：只补它缺少的写入"}
          - {id: SNAP, en: "SNAP: a copy of the whole tree", zh: "SNAP：整棵树的副本"}
          - {id: TRUNC, en: "TRUNC: it drops its latest writes", zh: "TRUNC：丢掉它最近的写入"}
        answer: "{way}"
        points: 1
    do: ["labctl ex reveal"]
    capture:
      majority: {match: {event: LogChange, key: leading}, take: line, which: first}
      way: {match: {event: LogChange, node: 3, key: [diff, snap, trunc]}, take: key}
    expect:
      - id: read
        say: {en: "The log was explained", zh: "已查看日志的解释"}
        rule:
          en: "A server logs LEADING once it has counted a majority of votes for itself."
          zh: "服务器确认自己得票过半后，才会在日志里记下 LEADING。"
        eventually: {event: LogRead, files: article.log}
      - id: joined
        needs: [read]
        say: {en: "One server led, one followed", zh: "一台成为 leader，一台成为 follower"}
        rule:
          en: "Notifications carry votes; a server changes state once a majority agrees on a vote."
          zh: "选票通过通知传递；多数派投给同一台后，状态才会改变。"
        sequence:
          - {event: LogChange, key: leading}
          - {event: LogChange, key: following}
    hints:
      - cost: 0.5
        en: "Notification lines are votes. Look for a line that has only one word after the dash."
        zh: "Notification 行是选票。请找破折号后只有一个词的行。"
    explain:
      en: |
        When n1 switched its vote, n2 had two out of three and logged LEADING. n1 logged
        FOLLOWING soon after. The warning is normal when servers start in turn: n3 was
        not up yet. Once it was, it received the leader's whole tree.
      zh: |
        n1 改投后，n2 得到三票中的两票，于是记下 LEADING；n1 随后记下 FOLLOWING。
        依次启动时出现那条警告是正常的，因为 n3 还没启动。
        n3 启动后从 leader 收到了整棵树。
  - id: returned
    say:
      en: |
        Now an Apache ZooKeeper 3.8 server starts again after some time down. Its log is
        only a screen or two long. Compare its last zxid with the leader's.
      zh: |
        一台 Apache ZooKeeper 3.8 服务器停机一段时间后重新启动。
        日志只有一两屏。请比较它和 leader 各自最后的 zxid。
    logs: ["logs/{log}-n2.log"]
    predict:
      - id: mode
        type: choice
        ask: {en: "How is it synchronized?", zh: "它用哪种方式同步？"}
        options:
          - {id: DIFF, en: "DIFF: only the writes that it lacks", zh: "DIFF：只补它缺少的写入"}
          - {id: SNAP, en: "SNAP: a copy of the whole tree", zh: "SNAP：整棵树的副本"}
          - {id: TRUNC, en: "TRUNC: it drops its latest writes", zh: "TRUNC：丢掉它最近的写入"}
        answer: "{mode}"
        points: 2
      - id: vote
        type: choice
        ask: {en: "It first voted for itself, but did not become the leader. Why?", zh: "它先投了自己，后来却没有当 leader。为什么？"}
        options:
          - {id: led, en: "the others already have a leader", zh: "其他服务器已在跟随一个 leader"}
          - {id: older, en: "its zxid is too old", zh: "它的 zxid 太旧"}
          - {id: id, en: "its id is lower than the other's", zh: "它的编号比对方小"}
        answer: led
        basis: joined
        points: 2
    do: ["labctl ex reveal"]
    capture:
      mode: {match: {event: LogChange, key: [diff, snap, trunc]}, take: key}
    expect:
      - id: read
        say: {en: "The log was explained", zh: "已查看日志的解释"}
        rule:
          en: "The leader picks the method by comparing the learner's last zxid with its own history."
          zh: "leader 把 learner 的最后 zxid 与自己的历史比较，然后选择方式。"
        eventually: {event: LogRead, step: returned}
      - id: joined
        needs: [read]
        say: {en: "It found a leader and followed it", zh: "它发现已有 leader，便跟随它"}
        rule:
          en: "If a majority already follows a leader, a server joins it, whatever its own zxid and id."
          zh: "只要多数派已有 leader，服务器就直接加入，不论自己的 zxid 和编号多大。"
        eventually: {event: LogChange, key: following, why: joined}
    hints:
      - cost: 0.5
        en: "The word after `synchronization -` in the log names the method."
        zh: "日志里 `synchronization -` 后面的词就是同步方式。"
      - cost: 0.5
        en: "Some notifications have n.state:LEADING or n.state:FOLLOWING."
        zh: "有些通知带着 n.state:LEADING 或 n.state:FOLLOWING。"
    explain:
      en: |
        One peer answered LEADING and the other FOLLOWING, so a majority already had a
        leader. TRUNC removes what the server logged but the leader's history lacks. If it
        lacks transactions that the leader no longer keeps, it gets the whole tree by
        SNAP.
      zh: |
        另外两台分别回复 LEADING 和 FOLLOWING，说明多数派已有 leader。
        它的日志里有、leader 的历史里却没有的事务由 TRUNC 截掉；如果它缺的事务 leader 已不再保留，就用 SNAP 发送整棵树。
misconceptions:
  - step: started
    question: majority
    answer: 13
    scores: 84.6
    en: "One vote is not a majority: line 13 is just n2 receiving its own first vote."
    zh: "一票不算多数派：第 13 行只是 n2 收到了自己投给自己的第一票。"
  - step: started
    question: majority
    answer: 19
    scores: 84.6
    en: "FOLLOWING comes from the other server. The leader's own line is earlier."
    zh: "FOLLOWING 是另一台记下的，leader 自己的那一行在前面。"
  - step: started
    question: warning
    answer: no-quorum
    scores: 84.6
    en: "Two of three are a quorum. The line only says that nothing is listening on n3's port yet."
    zh: "三台中有两台就已过半。这一行只说明 n3 的端口还没有开始监听。"
  - step: started
    question: way
    answer: TRUNC
    scores: 92.3
    en: "TRUNC removes extra transactions, but n3 was empty."
    zh: "TRUNC 用来截掉多余的事务，而 n3 是空的。"
  - step: returned
    question: mode
    answer: DIFF
    scores: 84.6
    en: "DIFF works only if the leader still has every missing transaction and nothing has to be removed."
    zh: "DIFF 逐条补发事务，前提是 leader 还保留着所有缺少的事务，而且无需截断。"
  - step: returned
    question: vote
    answer: id
    scores: 84.6
    en: "A higher id helps only in an election. Here there was already a leader."
    zh: "编号大只在选举时占优势，而这里已经有 leader 了。"
