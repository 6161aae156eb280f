apiVersion: labctl/v3
kind: Exercise
id: ambiguous-write
title: {en: "The ambiguous write", zh: "结果未知的写入"}
level: 3
minutes: 12
concepts: [session, znode]
requires: [lost-update]
runtimes: [sim, process, docker]
predict: correctness
vars:
  path: {pick: [/hits, /orders, /votes]}
steps:
  - id: blind
    say:
      en: |
        Start three servers and create {path}. A counter is the number of its children.
        A client adds one with a sequential create of {path}/n-. Its connection breaks
        just before the reply, so it sends the create again.
      zh: |
        启动三台服务器并创建 {path}，用它的子节点个数作计数器。
        客户端顺序创建 {path}/n- 来加一。连接恰好在回复到达前断开，于是它又发送了一次。
    predict:
      - id: outcome
        type: number
        ask:
          en: "How many children does {path} have?"
          zh: "{path} 有几个子 znode？"
        answer: "2"
        basis: twice
        points: 2
    do:
      - 'labctl up --nodes 3'
      - 'labctl do "create {path} 0"'
      - 'labctl cut clients --lose reply'
      - 'labctl do "create -s {path}/n- 1"'
      - 'labctl do "create -s {path}/n- 1"'
      - 'labctl do "ls {path}"'
    expect:
      - id: twice
        points: 2
        say:
          en: "The first create was committed, and so was its retry"
          zh: "第一次创建已提交，重试也提交了"
        rule:
          en: "A broken connection does not say whether a write happened."
          zh: "连接断开并不能说明写入是否发生。"
        all:
          - sequence:
              - {event: ReplyLost, op: create, result: OK}
              - {event: ClientDid, op: create, path: "{path}/n-"}
          - count: {match: {event: ClientDid, op: create, path: "{path}/n-", result: ["ok *", unknown]}, is: 2}
    hints:
      - cost: 0.5
        en: "What did the server do before it replied?"
        zh: "服务器在应答之前做了什么？"
    explain:
      en: "Only the reply was lost. The retry was a new request, so one increment counted twice."
      zh: "丢失的只是应答。重试是一个新请求，所以一次加一被算了两次。"
  - id: named
    say:
      en: "This time the client names its increment, {path}/a7, and retries with that name. Again the reply is lost."
      zh: "这一次客户端给这次加一起名为 {path}/a7，重试时也用这个名字。应答再次丢失。"
    predict:
      - id: outcome
        type: choice
        ask:
          en: "What does the retry get?"
          zh: "重试得到什么？"
        options:
          - {id: OK, en: "OK: it succeeds", zh: "OK：成功"}
          - {id: NODE_EXISTS, en: "NODE_EXISTS: the znode is there already", zh: "NODE_EXISTS：znode 已存在"}
          - {id: NO_NODE, en: "NO_NODE: its parent is missing", zh: "NO_NODE：父节点不存在"}
        answer: "NODE_EXISTS"
        basis: once
        points: 2
    do:
      - 'labctl cut clients --lose reply'
      - 'labctl do "create {path}/a7 1"'
      - 'labctl do "create {path}/a7 1"'
    expect:
      - id: once
        points: 2
        say:
          en: "The retry found the first attempt"
          zh: "重试发现了第一次尝试"
        rule:
          en: "A create fails if its path exists."
          zh: "路径已存在时，create 会失败。"
        sequence:
          - {event: ReplyLost, path: "{path}/a7", result: OK}
          - {event: ClientDid, op: create, path: "{path}/a7", result: NODE_EXISTS}
    hints:
      - cost: 0.5
        en: "Who else could have created that name?"
        zh: "还有谁会创建这个名字？"
    explain:
      en: "The name is unique to this increment, so NODE_EXISTS means that it has succeeded."
      zh: "这个名字只属于这次加一，所以 NODE_EXISTS 就表示它已经成功。"
misconceptions:
  - step: blind
    question: outcome
    answer: "1"
    en: "ZooKeeper does not recognize a retry: each request is a new one."
    zh: "ZooKeeper 认不出重试：每个请求都是新的。"
  - step: named
    question: outcome
    answer: "OK"
    en: "The first attempt was committed; only its reply was lost."
    zh: "第一次尝试已经提交，丢失的只是应答。"
